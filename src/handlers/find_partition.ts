import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asPartitionIndex, asUuid } from '../model/ids.ts';
import { ZERO_UUID } from '../model/uuid.ts';
import type { Partition } from '../replica/partition.ts';
import type { Services } from './broker_services.ts';

/**
 * Returns the name of a topic that a request names by name or by id.
 * @returns UNKNOWN_TOPIC_ID if no topic has the id
 */
export function topicNameOf(
  name: string,
  topicId: string,
  { metadata }: Services<'metadata'>,
): string | Failure {
  if (topicId === ZERO_UUID && name !== '') return name;
  const topic = metadata.image.topics.byId(asUuid(topicId));
  if (topic !== undefined) return topic.name;
  return new Failure(
    Errors.UNKNOWN_TOPIC_ID,
    `There is no topic with the id ${topicId}: refresh the metadata`,
  );
}

/**
 * Finds this broker's replica of a partition.
 * @returns UNKNOWN_TOPIC_OR_PARTITION if there is no such partition, NOT_LEADER_OR_FOLLOWER if only other brokers have
 * it
 */
export function findPartition(
  topic: string,
  index: number,
  { metadata, replicas }: Services<'metadata' | 'replicas'>,
): Partition | Failure {
  const partition = replicas.partition(topic, asPartitionIndex(index));
  if (!failed(partition)) return partition;
  if (metadata.image.topics.byName(topic)?.partitions[index] === undefined) {
    return new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, `This broker knows no partition ${topic}-${index}`);
  }
  return new Failure(
    Errors.NOT_LEADER_OR_FOLLOWER,
    `This broker has no replica of ${topic}-${index}: refresh the metadata`,
  );
}
