import { OffsetCommit } from '../../messages/08_offset_commit.ts';
import { OffsetFetch, type OffsetFetchResponse } from '../../messages/09_offset_fetch.ts';
import { type ErrorCode, Errors, errorText, isRetriable } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import {
  asLeaderEpoch,
  asOffset,
  asPartitionIndex,
  type LeaderEpoch,
  type NodeId,
  type Offset,
} from '../../model/ids.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { ClusterClient, RequestOptions } from '../cluster_client.ts';
import { groupByTopic, partitionKey, type TopicPartition } from '../topic_partition.ts';

/** A committed offset of a group: the offset of the next record to read. */
export interface GroupOffset extends TopicPartition {
  readonly offset: Offset;
  /** The leader epoch of the last record read, or -1 if it is not known. */
  readonly leaderEpoch?: LeaderEpoch;
  readonly metadata?: string | null;
}

/** The sender of a commit: a member in a generation, or, if the group has no members, any client. */
export interface Committer {
  readonly groupId: string;
  readonly generation?: number;
  readonly memberId?: string;
  readonly groupInstanceId?: string | null;
}

/** The first versions that name topics by id, or several groups in one request. */
const FIRST_COMMIT_BY_ID = 10;
const FIRST_FETCH_BY_ID = 10;
const FIRST_FETCH_OF_GROUPS = 8;
const FIRST_FETCH_OF_STABLE = 7;
const FIRST_FETCH_OF_ALL = 2;
const FIRST_COMMIT_WITH_INSTANCE = 7;

/**
 * Commits a group's offsets.
 * @returns the failures by {@link partitionKey}, which are none if all offsets were committed; or one failure for the
 *   whole request, such as UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION or REBALANCE_IN_PROGRESS
 */
export async function commitOffsets(
  client: ClusterClient,
  { generation = -1, groupId, groupInstanceId = null, memberId = '' }: Committer,
  offsets: readonly GroupOffset[],
  options: Pick<RequestOptions<typeof OffsetCommit>, 'isWanted' | 'timeoutMs'> = {},
): Promise<Map<string, Failure> | Failure> {
  const topics = groupByTopic(offsets);
  const ids = topicIds(client, topics.keys());
  const response = await client.request(
    { coordinatorOf: { type: 'group', key: groupId } },
    OffsetCommit,
    version => ({
      groupId,
      generationIdOrMemberEpoch: generation,
      memberId,
      groupInstanceId: version >= FIRST_COMMIT_WITH_INSTANCE ? groupInstanceId : null,
      topics: Array.from(topics, ([name, partitions]) => ({
        name,
        topicId: ids.get(name) ?? ZERO_UUID,
        partitions: partitions.map(({ leaderEpoch, metadata, offset, partition }) => ({
          partitionIndex: partition,
          committedOffset: offset,
          committedLeaderEpoch: leaderEpoch ?? -1,
          committedMetadata: metadata ?? '',
        })),
      })),
    }),
    {
      ...options,
      ...(ids.size < topics.size && { maxVersion: FIRST_COMMIT_BY_ID - 1 }),
      errorOf: answer => {
        const codes = answer.topics.flatMap(topic => topic.partitions.map(({ errorCode }) => errorCode));
        return firstFailure(codes, `Cannot commit the offsets of the group "${groupId}"`);
      },
    },
  );
  if (failed(response)) return response;
  const names = new Map(Array.from(ids, ([name, id]) => [id, name]));
  const failures = new Map<string, Failure>();
  for (const { name, partitions, topicId } of response.topics) {
    for (const { errorCode, partitionIndex } of partitions) {
      if (errorCode === Errors.NONE) continue;
      const code = errorCode as ErrorCode;
      const key = `${name || names.get(topicId)}-${partitionIndex}`;
      failures.set(key, new Failure(code, `Cannot commit the offset of ${key}: ${errorText(code)}`));
    }
  }
  return failures;
}

/**
 * Errors of the whole group, which the coordinator repeats for each partition, and errors after which a retry helps.
 */
const WHOLE_ERRORS: ReadonlySet<ErrorCode> = new Set([
  Errors.UNKNOWN_MEMBER_ID,
  Errors.ILLEGAL_GENERATION,
  Errors.STALE_MEMBER_EPOCH,
  Errors.GROUP_ID_NOT_FOUND,
  Errors.REBALANCE_IN_PROGRESS,
  Errors.FENCED_INSTANCE_ID,
  Errors.GROUP_AUTHORIZATION_FAILED,
  Errors.INVALID_GROUP_ID,
]);

function firstFailure(codes: readonly number[], text: string): Failure | undefined {
  const code = codes.find(each => {
    const mayMend = isRetriable(each as ErrorCode) && !isOfOnePartition(each as ErrorCode);
    return WHOLE_ERRORS.has(each as ErrorCode) || mayMend;
  });
  return code === undefined
    ? undefined
    : new Failure(code as ErrorCode, `${text}: ${errorText(code as ErrorCode)}`);
}

/**
 * Reads the committed offsets of a group, for the given partitions or for all. Partitions without a committed offset
 * are left out.
 */
export async function fetchOffsets(
  client: ClusterClient,
  groupId: string,
  partitions: readonly TopicPartition[] | 'all',
  { isStable = false, timeoutMs }: { readonly isStable?: boolean; readonly timeoutMs?: number } = {},
): Promise<Map<string, GroupOffset> | Failure> {
  const topics = partitions === 'all' ? undefined : groupByTopic(partitions);
  // The response for all topics must name them, because the ids of some are not known here.
  const ids = topics === undefined ? new Map<string, string>() : topicIds(client, topics.keys());
  const asked = (byVersion: boolean) =>
    topics === undefined
      ? null
      : Array.from(topics, ([name, group]) => ({
          name,
          ...(byVersion && { topicId: ids.get(name) ?? ZERO_UUID }),
          partitionIndexes: group.map(({ partition }) => partition),
        }));
  const request = (isById: boolean) =>
    client.request(
      { coordinatorOf: { type: 'group', key: groupId } },
      OffsetFetch,
      version =>
        version >= FIRST_FETCH_OF_GROUPS
          ? { groupId: '', topics: [], groups: [{ groupId, topics: asked(true) }], requireStable: isStable }
          : {
              groupId,
              topics: asked(false),
              groups: [],
              requireStable: isStable && version >= FIRST_FETCH_OF_STABLE,
            },
      {
        ...(timeoutMs !== undefined && { timeoutMs }),
        ...(!isById && { maxVersion: FIRST_FETCH_BY_ID - 1 }),
        ...(topics === undefined && { minVersion: FIRST_FETCH_OF_ALL }),
        errorOf: answer => {
          const code = codesIn(answer).find(each => each !== Errors.NONE && !isOfOnePartition(each));
          if (code === undefined) return undefined;
          return new Failure(code, `Cannot read the offsets of the group "${groupId}": ${errorText(code)}`);
        },
      },
    );
  let response = await request(ids.size === topics?.size);
  // An undeleted topic has its offsets under a new id, which this client or the coordinator may not know yet.
  if (!failed(response) && codesIn(response).includes(Errors.UNKNOWN_TOPIC_ID))
    response = await request(false);
  if (failed(response)) return response;
  return offsetsIn(response, new Map(Array.from(ids, ([name, id]) => [id, name])));
}

/**
 * Reads all offsets of several groups of one coordinator in one request.
 * @returns by group, without those that have an error; UNSUPPORTED_VERSION from Kafka before 3.0
 */
export async function fetchOffsetsOfGroups(
  client: ClusterClient,
  coordinator: NodeId,
  groupIds: readonly string[],
  { isStable = false } = {},
): Promise<Map<string, Map<string, GroupOffset>> | Failure> {
  const groups = groupIds.map(groupId => ({ groupId, topics: null }));
  const response = await client.request(
    { node: coordinator },
    OffsetFetch,
    { groupId: '', topics: [], groups, requireStable: isStable },
    { minVersion: FIRST_FETCH_OF_GROUPS, maxVersion: FIRST_FETCH_BY_ID - 1 },
  );
  if (failed(response)) return response;
  const found = new Map<string, Map<string, GroupOffset>>();
  for (const group of response.groups) {
    const own = { ...response, groups: [group] };
    if (codesIn(own).every(code => code === Errors.NONE)) found.set(group.groupId, offsetsIn(own, new Map()));
  }
  return found;
}

function codesIn(response: OffsetFetchResponse): ErrorCode[] {
  const { errorCode, topics } = groupAnswer(response);
  return [errorCode, ...topics.flatMap(topic => topic.partitions.map(each => each.errorCode))] as ErrorCode[];
}

function isOfOnePartition(code: ErrorCode): boolean {
  return code === Errors.UNKNOWN_TOPIC_OR_PARTITION || code === Errors.UNKNOWN_TOPIC_ID;
}

function groupAnswer({ errorCode, groups, topics }: OffsetFetchResponse) {
  const [group] = groups;
  return group ?? { errorCode, topics: topics.map(topic => ({ ...topic, topicId: ZERO_UUID as string })) };
}

function offsetsIn(
  response: OffsetFetchResponse,
  names: ReadonlyMap<string, string>,
): Map<string, GroupOffset> {
  const offsets = new Map<string, GroupOffset>();
  for (const { name, partitions, topicId } of groupAnswer(response).topics) {
    const topic = name || names.get(topicId);
    if (topic === undefined) continue;
    for (const { committedLeaderEpoch, committedOffset, errorCode, metadata, partitionIndex } of partitions) {
      if (committedOffset < 0n || errorCode !== Errors.NONE) continue;
      const target = { topic, partition: asPartitionIndex(partitionIndex) };
      offsets.set(partitionKey(target), {
        ...target,
        offset: asOffset(committedOffset),
        leaderEpoch: asLeaderEpoch(committedLeaderEpoch),
        metadata,
      });
    }
  }
  return offsets;
}

/** The ids of the topics, as far as they are known. */
function topicIds(client: ClusterClient, topics: Iterable<string>): Map<string, string> {
  const ids = new Map<string, string>();
  for (const topic of topics) {
    const id = client.metadata.topic(topic)?.topicId ?? ZERO_UUID;
    if (id !== ZERO_UUID) ids.set(topic, id);
  }
  return ids;
}
