import { isActive } from '../../metadata/image/broker_registration.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import { formatHostPort } from '../../settings/address.ts';
import type { ClusterOffsets, PartitionOffsets } from '../cluster_offsets.ts';
import { gauge, gauges, type Labels, type MetricFamily, type Sample } from '../metric.ts';
import { partitionHealth } from '../partition_health.ts';
import type { NodeSource } from '../scrape_source.ts';

/**
 * The metrics of Kafka Exporter. Only the active controller exports them, because its dashboards add up the values of
 * all nodes.
 */
export function* exporterMetrics(source: NodeSource, offsets: ClusterOffsets): Iterable<MetricFamily> {
  yield* brokerMetrics(source);
  yield* partitionMetrics(source, offsets);
  yield* groupMetrics(offsets);
}

function* brokerMetrics({ parts }: NodeSource): Iterable<MetricFamily> {
  const { image } = parts.metadata;
  const brokers = [...image.cluster.brokers.values()].filter(isActive);
  yield gauge({ name: 'kafka_brokers', help: 'Registered brokers that are not fenced.' }, brokers.length);
  yield gauges(
    { name: 'kafka_broker_info', help: 'The address of each broker; always 1.' },
    brokers.map(({ id, listeners }) => ({
      labels: { id: String(id), address: listeners[0] === undefined ? '' : formatHostPort(listeners[0]) },
      value: 1,
    })),
  );
}

type Measure = (
  partition: PartitionRegistration,
  offsets: PartitionOffsets | undefined,
) => number | bigint | undefined;

const PARTITION_GAUGES: readonly (readonly [name: string, help: string, measure: Measure])[] = [
  ['current_offset', 'Offset after the last record that consumers can read.', (_, offsets) => offsets?.end],
  ['oldest_offset', 'Log start offset.', (_, offsets) => offsets?.oldest],
  ['in_sync_replica', 'Number of in-sync replicas.', ({ isr }) => isr.length],
  ['leader', 'Broker that leads the partition; -1 for none.', ({ leader }) => leader],
  [
    'leader_is_preferred',
    '1 if the preferred replica leads the partition.',
    ({ leader, replicas }) => Number(leader === replicas[0]),
  ],
  ['replicas', 'Number of replicas.', ({ replicas }) => replicas.length],
  [
    'under_replicated_partition',
    '1 if the partition is under-replicated.',
    partition => Number(partitionHealth(partition, 1).isUnderReplicated),
  ],
];

function* partitionMetrics({ parts }: NodeSource, offsets: ClusterOffsets): Iterable<MetricFamily> {
  const { topics } = parts.metadata.image;
  const counts = function* (): Iterable<Sample> {
    for (const { name, partitions } of topics.all()) {
      yield { labels: { topic: name }, value: partitions.length };
    }
  };
  yield gauges({ name: 'kafka_topic_partitions', help: 'Number of partitions of a topic.' }, counts());
  const samples = function* (measure: Measure): Iterable<Sample> {
    for (const { name, partitions } of topics.all()) {
      for (const [index, partition] of partitions.entries()) {
        const value = measure(partition, offsets.of(name, index));
        if (value !== undefined) yield { labels: { topic: name, partition: String(index) }, value };
      }
    }
  };
  for (const [name, help, measure] of PARTITION_GAUGES) {
    yield gauges({ name: `kafka_topic_partition_${name}`, help }, samples(measure));
  }
}

function* groupMetrics(offsets: ClusterOffsets): Iterable<MetricFamily> {
  const groups = [...offsets.groups.values()].filter(({ isStale }) => isStale !== true);
  const partitions = function* (pick: 'offset' | 'lag'): Iterable<Sample> {
    for (const group of groups) {
      for (const each of offsets.lagOf(group)) {
        const value = each[pick];
        if (value === undefined) continue;
        const labels = { consumergroup: group.id, topic: each.topic, partition: String(each.partition) };
        yield { labels, value };
      }
    }
  };
  const sums = function* (pick: 'offset' | 'lag'): Iterable<Sample> {
    for (const group of groups) {
      const byTopic = new Map<string, bigint>();
      const incomplete = new Set<string>();
      for (const each of offsets.lagOf(group)) {
        if (each[pick] === undefined) incomplete.add(each.topic);
        byTopic.set(each.topic, (byTopic.get(each.topic) ?? 0n) + (each[pick] ?? 0n));
      }
      for (const [topic, value] of byTopic) {
        if (incomplete.has(topic)) continue;
        const labels: Labels = { consumergroup: group.id, topic };
        yield { labels, value };
      }
    }
  };
  const family = (name: string, help: string, samples: Iterable<Sample>) =>
    gauges({ name: `kafka_consumergroup_${name}`, help }, samples);
  yield family('current_offset', 'Committed offset of a group.', partitions('offset'));
  yield family(
    'current_offset_sum',
    "Sum of a group's committed offsets in the partitions of a topic.",
    sums('offset'),
  );
  yield family('lag', 'Records after the committed offset of a group.', partitions('lag'));
  yield family(
    'lag_sum',
    "Records after a group's committed offsets in the partitions of a topic.",
    sums('lag'),
  );
  yield family(
    'members',
    'Number of members of a group.',
    groups.map(({ id, members }) => ({ labels: { consumergroup: id }, value: members })),
  );
}
