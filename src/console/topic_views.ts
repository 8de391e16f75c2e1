import type { FoundOffset } from '../client/list_offsets.ts';
import type { LogBounds } from '../client/log_bounds.ts';
import { partitionKey } from '../client/topic_partition.ts';
import { offlineReplicas } from '../handlers/cluster_view.ts';
import type { TopicImage } from '../metadata/image/topics_image.ts';
import { type Failure, failed } from '../model/failure.ts';
import { asPartitionIndex } from '../model/ids.ts';
import { isInternalTopic } from '../model/topic_name.ts';
import type { ClusterOffsets } from '../monitor/cluster_offsets.ts';
import { minInsyncReplicas } from '../monitor/cluster_tally.ts';
import { partitionHealth } from '../monitor/partition_health.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import { isHalfRestored, mirrorIn } from '../settings/import_status.ts';
import type { Partition, Topic, TopicDetails, TopicRates } from './api/topics.ts';
import type { StoredSizes } from './cluster_facts.ts';
import type { ConsoleNode } from './console_node.ts';
import { copiedBytesOf } from './move_views.ts';

/** Data about topics that the metadata does not contain. */
export interface TopicFacts {
  readonly node: ConsoleNode;
  readonly sizes: StoredSizes | undefined;
  readonly offsets: ClusterOffsets | undefined;
  readonly rates: ReadonlyMap<string, TopicRates> | undefined;
}

const NO_TRAFFIC: TopicRates = { messagesInPerSecond: 0, bytesInPerSecond: 0, bytesOutPerSecond: 0 };

export function topicView({ id, name, partitions }: TopicImage, facts: TopicFacts): Topic {
  const { node, offsets, rates, sizes } = facts;
  const { image, parts } = node;
  const minIsr = minInsyncReplicas(image, name, parts.node.current.minInsyncReplicas);
  const tally = { underReplicated: 0, underMinIsr: 0, offline: 0 };
  for (const partition of partitions) {
    const { isOffline, isUnderMinIsr, isUnderReplicated } = partitionHealth(partition, minIsr);
    if (isUnderReplicated) tally.underReplicated++;
    if (isUnderMinIsr) tally.underMinIsr++;
    if (isOffline) tally.offline++;
  }
  const sizeBytes = sizes === undefined ? null : String(sizes.topics.get(name) ?? 0n);
  const remote = sizes?.remote.get(name);
  const own = image.configs.of({ type: ConfigResourceType.TOPIC, name });
  const mirror = mirrorIn(own);
  return {
    name,
    topicId: id,
    isInternal: isInternalTopic(name),
    ...(isHalfRestored(own) && { isHalfRestored: true }),
    ...(mirror !== undefined && { mirror }),
    partitions: partitions.length,
    replicationFactor: partitions[0]?.targetReplicas.length ?? 0,
    ...tally,
    records: offsets === undefined ? null : recordsIn(name, partitions.length, offsets),
    sizeBytes,
    ...(remote && { remoteBytes: String([...remote.values()].reduce((sum, bytes) => sum + bytes)) }),
    rates: rates === undefined ? null : (rates.get(name) ?? NO_TRAFFIC),
    configs: Object.fromEntries(image.configs.of({ type: ConfigResourceType.TOPIC, name })),
  };
}

function recordsIn(topic: string, partitions: number, offsets: ClusterOffsets): string | null {
  let records = 0n;
  for (let partition = 0; partition < partitions; partition++) {
    const known = offsets.of(topic, partition);
    if (known === undefined) return null;
    records += known.end - known.oldest;
  }
  return String(records);
}

interface TopicDetailFacts extends TopicFacts {
  readonly bounds: ReadonlyMap<string, LogBounds | Failure>;
  /** The first record of each partition. */
  readonly times: ReadonlyMap<string, FoundOffset | Failure>;
  readonly groups: readonly string[];
}

export function topicDetails(topic: TopicImage, facts: TopicDetailFacts): TopicDetails {
  const { image, parts } = facts.node;
  return {
    ...topicView(topic, facts),
    partitionDetails: topic.partitions.map((_, index) => partitionView(topic, index, facts)),
    groups: facts.groups,
    minInsyncReplicas: minInsyncReplicas(image, topic.name, parts.node.current.minInsyncReplicas),
  };
}

function partitionView(topic: TopicImage, index: number, facts: TopicDetailFacts): Partition {
  const { node, sizes } = facts;
  const { image, parts } = node;
  const partition = topic.partitions[index]!;
  const key = partitionKey({ topic: topic.name, partition: asPartitionIndex(index) });
  const [bounds, first] = [facts.bounds.get(key), facts.times.get(key)];
  const isKnown = bounds !== undefined && !failed(bounds);
  const held = sizes?.replicas.get(key);
  const size = held?.get(partition.leader);
  const remote = sizes?.remote.get(topic.name)?.get(index);
  const hasFirst = first !== undefined && !failed(first) && first.offset >= 0n;
  const minIsr = minInsyncReplicas(image, topic.name, parts.node.current.minInsyncReplicas);
  const { isOffline, isUnderMinIsr, isUnderReplicated } = partitionHealth(partition, minIsr);
  return {
    partition: index,
    leader: partition.leader,
    leaderEpoch: partition.leaderEpoch,
    replicas: partition.replicas,
    isr: partition.isr,
    elr: partition.elr,
    offlineReplicas: offlineReplicas(image, partition, node.listenerName),
    addingReplicas: partition.addingReplicas,
    removingReplicas: partition.removingReplicas,
    copiedBytes: copiedBytesOf(partition, held),
    isOffline,
    isUnderReplicated,
    isUnderMinIsr,
    startOffset: isKnown ? String(bounds.earliest) : null,
    endOffset: isKnown ? String(bounds.latest) : null,
    sizeBytes: size === undefined ? null : String(size),
    ...(remote !== undefined && { remoteBytes: String(remote) }),
    earliestTimestampMs: hasFirst ? Number(first.timestamp) : null,
  };
}
