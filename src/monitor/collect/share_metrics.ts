import type { FeatureServices } from '../../handlers/broker_services.ts';
import type { Clock } from '../../model/ports.ts';
import { SHARE_STATE_TOPIC } from '../../model/topic_name.ts';
import type { SharePartition } from '../../share/partitions/share_partition.ts';
import type { SharePartitions } from '../../share/partitions/share_partitions.ts';
import type { ShareStateCoordinator } from '../../share/state/share_state_coordinator.ts';
import {
  counter,
  counters,
  gauge,
  gauges,
  type Labels,
  type MetricFamily,
  NO_LABELS,
  type Sample,
} from '../metric.ts';
import { recentTimes } from './recent_times.ts';
import { summary } from './summary.ts';

/** Metrics of the partitions that share groups read from this node, and of those whose state it stores. */
export function* shareMetrics(
  {
    shareCoordinator,
    sharePartitions,
    shareSessions,
  }: Pick<FeatureServices, 'shareCoordinator' | 'sharePartitions' | 'shareSessions'>,
  clock: Clock,
): Iterable<MetricFamily> {
  yield* coordinatorMetrics(shareCoordinator, clock.monotonicMs());
  const cache = 'kafka_server_sharesessioncache';
  yield gauge(
    { name: `${cache}_sharesessionscount`, help: 'Members of share groups that read from this node.' },
    shareSessions.count,
  );
  yield gauge(
    { name: `${cache}_sharepartitionscount`, help: 'Partitions that these members read.' },
    shareSessions.partitionCount,
  );
  yield* groupMetrics(sharePartitions, clock.monotonicMs());
  yield* partitionMetrics(sharePartitions);
  yield* deadLetterMetrics(sharePartitions);
}

function* coordinatorMetrics(
  { loadTimes, prunedOffsets, writeCount, writeTimes }: ShareStateCoordinator,
  nowMs: number,
): Iterable<MetricFamily> {
  const prefix = 'kafka_server_share_coordinator_metrics';
  const load = {
    name: `${prefix}_partition_load_time`,
    what: 'time to load a partition of __share_group_state',
  };
  yield* recentTimes(loadTimes, { ...load, nowMs });
  const write = { name: `${prefix}_write_latency`, what: 'time to store a change of share partitions' };
  yield* recentTimes(writeTimes, { ...write, nowMs });
  yield counter(
    { name: `${prefix}_write`, help: 'Changes of share partitions that were stored.' },
    writeCount,
  );
  yield gauges(
    {
      name: `${prefix}_last_pruned_offset`,
      help: 'Offset before which the records of a partition of __share_group_state were deleted last.',
    },
    Array.from(prunedOffsets, ([partition, value]) => ({
      labels: { topic: SHARE_STATE_TOPIC, partition: String(partition) },
      value,
    })),
  );
}

function* groupMetrics({ statistics }: SharePartitions, nowMs: number): Iterable<MetricFamily> {
  const prefix = 'kafka_server_sharegroupmetrics';
  yield counters(
    {
      name: `${prefix}_recordacknowledgements`,
      help: 'Records by what members of share groups said of them.',
    },
    Object.entries(statistics.acknowledged).map(([ackType, value]) => ({ labels: { ackType }, value })),
  );
  yield summary([[NO_LABELS, statistics.loadTimes]], {
    name: `${prefix}_partitionloadtimems`,
    help: 'Time to load the state of a share partition, in milliseconds.',
    scale: 1,
    nowMs,
  });
  const groups = [...statistics.groups].map(([group, times]) => ({ labels: { group }, times }));
  yield summary(
    groups.map(({ labels, times }) => [labels, times.acquireTimes]),
    {
      name: `${prefix}_topicpartitionsacquiretimems`,
      help: 'Time until a fetch of a share group acquired records, in milliseconds.',
      scale: 1,
      nowMs,
    },
  );
  yield summary(
    groups.map(({ labels, times }) => [labels, times.ratios]),
    {
      name: `${prefix}_requesttopicpartitionsfetchratio`,
      help: 'Percentage of the partitions in a fetch of which it acquired records.',
      scale: 1,
      nowMs,
    },
  );
}

function* partitionMetrics(sharePartitions: SharePartitions): Iterable<MetricFamily> {
  const prefix = 'kafka_server_sharepartitionmetrics';
  const samples = function* (countOf: (share: SharePartition) => number): Iterable<Sample> {
    for (const share of sharePartitions.all()) yield { labels: labelsOf(share), value: countOf(share) };
  };
  yield gauges(
    {
      name: `${prefix}_inflightmessagecount`,
      help: 'Records that were delivered, and that the group is not done with.',
    },
    samples(({ table }) => table?.openCount ?? 0),
  );
  yield gauges(
    {
      name: `${prefix}_inflightbatchcount`,
      help: 'Ranges of records with the same state that the leader remembers.',
    },
    samples(({ table }) => table?.runs.length ?? 0),
  );
  yield counters(
    {
      name: `${prefix}_acquisitionlocktimeout`,
      help: 'Records whose member did not acknowledge them in time.',
    },
    samples(({ table }) => table?.expiredCount ?? 0),
  );
}

function labelsOf({ groupId: group, partition: { index, topic } }: SharePartition): Labels {
  return { group, topic, partition: String(index) };
}

function* deadLetterMetrics({ deadLetterCounts }: SharePartitions): Iterable<MetricFamily> {
  const families = [
    ['records', 'recordcount', 'Records that were written to the dead-letter topic of the group.'],
    ['requests', 'totalproducerequests', 'Attempts to write to the dead-letter topic of the group.'],
    ['failures', 'failedproducerequests', 'Writes to the dead-letter topic that failed for good.'],
  ] as const;
  for (const [counter, name, help] of families) {
    yield counters(
      { name: `kafka_server_sharegroupmetrics_deadletterqueue${name}`, help },
      Array.from(deadLetterCounts, ([group, counts]) => ({ labels: { group }, value: counts[counter] })),
    );
  }
}
