import type {
  DescribeTopicPartitions,
  DescribeTopicPartitionsRequest,
} from '../../messages/75_describe_topic_partitions.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { NO_NODE } from '../../model/ids.ts';
import { isInternalTopic, topicNameProblem } from '../../model/topic_name.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { accessOf } from '../authorization/access.ts';
import { OPERATIONS_NOT_ASKED_FOR } from '../authorization/authorized_operations.ts';
import type { Services } from '../broker_services.ts';
import { brokerNode, offlineReplicas } from '../cluster_view.ts';
import type { RequestContext } from '../request_context.ts';

type Uses = Services<'authorizer' | 'metadata' | 'peerLiveness' | 'settings'>;

type Response = MessageInput<(typeof DescribeTopicPartitions)['response']>;
type TopicResponse = Response['topics'][number];

/** Describes partitions in pages, sorted by topic name. A page ends with the cursor of the next one. */
export async function handleDescribeTopicPartitions(
  request: DescribeTopicPartitionsRequest,
  context: RequestContext,
  services: Uses,
): Promise<Response> {
  await services.peerLiveness.confirmed();
  return describeTopicPartitions(request, context, services);
}

function describeTopicPartitions(
  request: DescribeTopicPartitionsRequest,
  context: RequestContext,
  services: Uses,
): Response {
  const access = accessOf(context, services);
  const { image } = services.metadata;
  const { cursor, responsePartitionLimit } = request;
  const isForAll = request.topics.length === 0;
  const named = isForAll
    ? Array.from(image.topics.all(), topic => topic.name)
    : request.topics.map(topic => topic.name);
  const names = [...new Set(named)].filter(name => name >= (cursor?.topicName ?? '')).sort(byCodeUnits);
  if (cursor !== null && (cursor.partitionIndex < 0 || (!isForAll && !names.includes(cursor.topicName)))) {
    const visible = isForAll ? named.filter(name => access.allows('DESCRIBE Topic', name)) : named;
    return { topics: visible.map(name => failedTopic(name, Errors.INVALID_REQUEST)) };
  }
  const limit = services.settings.maxRequestPartitionSizeLimit;
  let room = Math.max(1, Math.min(limit, responsePartitionLimit));
  const topics: TopicResponse[] = [];
  for (const name of names) {
    if (isForAll && !access.allows('DESCRIBE Topic', name)) continue;
    const denied = isForAll ? undefined : access.check('DESCRIBE Topic', name);
    if (denied !== undefined) {
      topics.push({ ...failedTopic(name, denied.code), isInternal: false });
      continue;
    }
    const start = cursor?.topicName === name ? cursor.partitionIndex : 0;
    if (room === 0) return { topics, nextCursor: { topicName: name, partitionIndex: start } };
    const topic = image.topics.byName(name);
    if (topic === undefined) {
      const isIllegal = topicNameProblem(name) !== undefined;
      if (isForAll) continue;
      const code = isIllegal ? Errors.INVALID_TOPIC_EXCEPTION : Errors.UNKNOWN_TOPIC_OR_PARTITION;
      topics.push({
        ...failedTopic(name, code),
        topicAuthorizedOperations: access.operationsOn('Topic', name),
      });
      continue;
    }
    const page = topic.partitions.slice(start, start + room);
    topics.push({
      ...failedTopic(name, Errors.NONE),
      topicId: topic.id,
      partitions: page.map((each, at) => describe(image, each, start + at, context.client.listenerName)),
      topicAuthorizedOperations: access.operationsOn('Topic', name),
    });
    room -= page.length;
    if (start + page.length < topic.partitions.length) {
      return { topics, nextCursor: { topicName: name, partitionIndex: start + page.length } };
    }
  }
  return { topics };
}

const byCodeUnits = (left: string, right: string) => (left < right ? -1 : left > right ? 1 : 0);

function failedTopic(name: string, errorCode: ErrorCode): TopicResponse {
  return {
    errorCode,
    name,
    topicId: ZERO_UUID,
    isInternal: isInternalTopic(name),
    partitions: [],
    topicAuthorizedOperations: OPERATIONS_NOT_ASKED_FOR,
  };
}

function describe(
  image: MetadataImage,
  partition: PartitionRegistration,
  partitionIndex: number,
  listenerName: string,
): TopicResponse['partitions'][number] {
  const { leader, leaderEpoch, replicas, isr, elr, lastKnownElr } = partition;
  return {
    errorCode: Errors.NONE,
    partitionIndex,
    leaderId: brokerNode(image, leader, listenerName) === undefined ? NO_NODE : leader,
    leaderEpoch,
    replicaNodes: replicas,
    isrNodes: isr,
    eligibleLeaderReplicas: elr,
    lastKnownElr,
    offlineReplicas: offlineReplicas(image, partition, listenerName),
  };
}
