import { findIncapableNode, hasCapability } from '../../metadata/capabilities.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import { listed } from '../../model/counted.ts';
import { asPartitionIndex, type LeaderEpoch, type NodeId, type PartitionIndex } from '../../model/ids.ts';
import {
  isInternalTopic,
  isOfBrokers,
  REMOTE_METADATA_TOPIC,
  SCHEMAS_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from '../../model/topic_name.ts';
import { crc32c } from '../../records/crc32c.ts';
import type { BackupParts } from './backup_parts.ts';

const MAX_NAMED = 5;
const MAX_QUOTED = 250;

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
  if (isInternalTopic(topic)) return topic !== TRANSACTION_STATE_TOPIC;
  const matches = (pattern: string) => isMatch(topic, pattern);
  if (patterns.some(pattern => pattern.startsWith('!') && matches(pattern.slice(1)))) return false;
  return patterns.some(matches) || patterns.every(pattern => pattern.startsWith('!'));
}

const NO_SCHEMAS = `The backup leaves out ${SCHEMAS_TOPIC}, without which records with a schema can't be read. Add ${SCHEMAS_TOPIC} to backup.topics, or !${SCHEMAS_TOPIC} if they have none`;

function isMatch(topic: string, pattern: string): boolean {
  return pattern.endsWith('*') ? topic.startsWith(pattern.slice(0, -1)) : topic === pattern;
}

/** Names the entries of `backup.topics` that choose nothing while topics are left out, as after a typo. Says so if records lack their schemas. */
export function findTopicsProblem(topics: readonly string[], patterns: readonly string[]): string {
  const own = topics.filter(name => !isOfBrokers(name));
  const leftOut = own.filter(name => !isBackedUp(name, patterns));
  if (leftOut.length === 0) return '';
  const unused = patterns.filter(
    pattern => !pattern.startsWith('!') && !own.some(name => isMatch(name, pattern)),
  );
  const isEmpty = leftOut.length === own.length;
  const lacksSchemas = leftOut.includes(SCHEMAS_TOPIC) && !patterns.includes(`!${SCHEMAS_TOPIC}`);
  if (unused.length === 0 && !isEmpty) return lacksSchemas ? NO_SCHEMAS : '';
  const named = listed(
    unused.map(pattern => `"${pattern.slice(0, MAX_QUOTED)}"`),
    MAX_NAMED,
  );
  const cause =
    unused.length === 0 ? 'backup.topics excludes every topic' : `No topic matches ${named} in backup.topics`;
  return `${cause}, and the backup ${isEmpty ? 'has no topic at all' : `leaves out ${listed(leftOut, MAX_NAMED)}`}. The setting takes names, and prefixes followed by *, but no regular expressions`;
}

/** Whether all brokers in service know partial rounds and __share_group_state. */
export const hasRepairs = ({ cluster }: MetadataImage): boolean =>
  findIncapableNode(cluster, 'backup.repairs', 'unfenced brokers') === undefined;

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
    .filter(({ name }) => name !== SHARE_STATE_TOPIC || hasRepairs(image))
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
