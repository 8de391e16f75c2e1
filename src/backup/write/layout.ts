import { hasCapability } from '../../metadata/capabilities.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import { asPartitionIndex, type LeaderEpoch, type NodeId, type PartitionIndex } from '../../model/ids.ts';
import {
  GROUP_OFFSETS_TOPIC,
  isInternalTopic,
  REMOTE_METADATA_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from '../../model/topic_name.ts';
import { crc32c } from '../../records/crc32c.ts';
import type { BackupParts } from './backup_parts.ts';

export interface LedPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly index: PartitionIndex;
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
}

/** The brokers and partitions of a round, as one broker's metadata has them. */
export interface Layout {
  readonly brokerIds: readonly NodeId[];
  readonly topics: readonly TopicImage[];
  readonly partitions: readonly LedPartition[];
  /** The partitions of __transaction_state. They are not copied. */
  readonly coordinators: readonly LedPartition[];
  /** Covers all of the above. Leader epochs only rise, so a digest never comes back after a change of a leader. */
  readonly digest: number;
}

/** @param patterns `backup.topics`. If they only exclude topics, all others are chosen */
export function isBackedUp(topic: string, patterns: readonly string[]): boolean {
  // With a restored catalog, a cluster would delete the remote segments of the one that was backed up.
  if (topic === REMOTE_METADATA_TOPIC) return false;
  if (isInternalTopic(topic)) return topic === GROUP_OFFSETS_TOPIC;
  const matches = (pattern: string) =>
    pattern.endsWith('*') ? topic.startsWith(pattern.slice(0, -1)) : topic === pattern;
  if (patterns.some(pattern => pattern.startsWith('!') && matches(pattern.slice(1)))) return false;
  return patterns.some(matches) || patterns.every(pattern => pattern.startsWith('!'));
}

const inService = ({ cluster }: MetadataImage) =>
  [...cluster.brokers.values()].filter(({ fenced }) => !fenced).sort((one, other) => one.id - other.id);

/** The broker that runs the rounds. Two brokers may believe that they do: only one can write the next manifest. */
export const coordinatorIn = (image: MetadataImage) =>
  inService(image).find(broker => hasCapability(broker, 'backup'));

export function currentLayout(parts: BackupParts): Layout {
  const image = parts.image();
  const brokerIds = inService(image).map(({ id }) => id);
  const topics = [...image.topics.all()]
    .filter(({ name }) => isBackedUp(name, parts.node.current.backupTopics))
    .sort((one, other) => (one.name < other.name ? -1 : 1));
  const states = image.topics.byName(TRANSACTION_STATE_TOPIC);
  const epochs = [...topics, states].map(
    topic => topic && `${topic.id}${topic.partitions.map(({ leaderEpoch }) => leaderEpoch)}`,
  );
  return {
    brokerIds,
    topics,
    partitions: topics.flatMap(partitionsOf),
    coordinators: states === undefined ? [] : partitionsOf(states),
    digest: crc32c(Buffer.from(`${brokerIds} ${epochs.join(' ')}`)),
  };
}

function partitionsOf({ id, name, partitions }: TopicImage): LedPartition[] {
  return partitions.map(({ leader, leaderEpoch }, index) => ({
    topic: name,
    topicId: id,
    index: asPartitionIndex(index),
    leader,
    leaderEpoch,
  }));
}
