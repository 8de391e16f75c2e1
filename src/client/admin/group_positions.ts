import {
  DescribeShareGroupOffsets,
  type DescribeShareGroupOffsetsResponse,
} from '../../messages/90_describe_share_group_offsets.ts';
import { AlterShareGroupOffsets } from '../../messages/91_alter_share_group_offsets.ts';
import { DeleteShareGroupOffsets } from '../../messages/92_delete_share_group_offsets.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asLeaderEpoch, asOffset, asPartitionIndex } from '../../model/ids.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { commitOffsets, fetchOffsets, type GroupOffset } from '../group/group_offsets.ts';
import { groupByTopic, partitionKey, type TopicPartition } from '../topic_partition.ts';
import { answeredFailure, type Outcome } from './answers.ts';
import { coordinatorOf, type DescribedGroup, describeGroup } from './describe_group.ts';

/** The offset from which a group continues in a partition: the committed one, or the start offset of a share group. */
export interface GroupPosition extends GroupOffset {
  /** The records that a share group has yet to finish, if its coordinator knows. */
  readonly lag?: bigint;
}

/**
 * Reads where a group of any kind continues, by {@link partitionKey}. Partitions without an offset are left out.
 */
export async function groupPositions(
  client: ClusterClient,
  { groupId, type }: Pick<DescribedGroup, 'groupId' | 'type'>,
): Promise<Map<string, GroupPosition> | Failure> {
  if (type !== 'share') return await fetchOffsets(client, groupId, 'all');
  const starts = await readShareStarts(client, groupId);
  return failed(starts) ? starts : starts.positions;
}

/** As {@link groupPositions}, for a group whose kind is not known. A group that does not exist has no offsets. */
export async function findPositions(
  client: ClusterClient,
  groupId: string,
): Promise<
  { readonly group: DescribedGroup | undefined; readonly positions: Map<string, GroupPosition> } | Failure
> {
  const group = await describeGroup(client, groupId);
  if (failed(group) && group.code !== Errors.GROUP_ID_NOT_FOUND) return group;
  const known = failed(group) ? undefined : group;
  const positions = await groupPositions(client, known ?? { groupId, type: 'classic' });
  return failed(positions) ? positions : { group: known, positions };
}

interface ShareStarts {
  readonly positions: Map<string, GroupPosition>;
  /** The partitions that are listed without a start offset. Kafka also lists those so whose state it could not read. */
  readonly unknown: TopicPartition[];
}

export async function readShareStarts(
  client: ClusterClient,
  groupId: string,
): Promise<ShareStarts | Failure> {
  const what = `Cannot read the offsets of the share group "${groupId}"`;
  const response = await client.request(
    coordinatorOf(groupId),
    DescribeShareGroupOffsets,
    { groups: [{ groupId, topics: null }] },
    {
      errorOf: ({ groups: [group] }) => {
        const partitions = group?.topics
          .flatMap(topic => topic.partitions)
          .filter(({ errorCode }) => !isGone(errorCode));
        const wrong = [group, ...(partitions ?? [])].find(each => each?.errorCode !== Errors.NONE) ?? group;
        return answeredFailure(wrong?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR, wrong?.errorMessage, what);
      },
    },
  );
  return failed(response) ? response : positionsIn(response.groups[0]!);
}

const isGone = (code: number) =>
  code === Errors.UNKNOWN_TOPIC_OR_PARTITION || code === Errors.UNKNOWN_TOPIC_ID;

function positionsIn({ topics }: DescribeShareGroupOffsetsResponse['groups'][number]): ShareStarts {
  const unknown: TopicPartition[] = [];
  const positions = new Map<string, GroupPosition>();
  for (const { partitions, topicName: topic } of topics) {
    for (const { errorCode, lag, leaderEpoch, partitionIndex, startOffset } of partitions) {
      if (errorCode !== Errors.NONE) continue;
      const target = { topic, partition: asPartitionIndex(partitionIndex) };
      if (startOffset < 0n) unknown.push(target);
      else
        positions.set(partitionKey(target), {
          ...target,
          offset: asOffset(startOffset),
          leaderEpoch: asLeaderEpoch(leaderEpoch),
          ...(lag >= 0n && { lag }),
        });
    }
  }
  return { positions, unknown };
}

/**
 * Moves a group without members to other offsets.
 * @returns the failures by {@link partitionKey}, or one failure for the whole request
 */
export async function moveGroup(
  client: ClusterClient,
  { groupId, type }: Pick<DescribedGroup, 'groupId' | 'type'>,
  offsets: readonly GroupOffset[],
): Promise<Map<string, Failure> | Failure> {
  if (type === 'share') return await alterShareOffsets(client, groupId, offsets);
  return await commitOffsets(client, { groupId }, offsets);
}

async function alterShareOffsets(
  client: ClusterClient,
  groupId: string,
  offsets: readonly GroupOffset[],
): Promise<Map<string, Failure> | Failure> {
  const what = `Cannot change the offsets of the share group "${groupId}"`;
  const response = await client.request(
    coordinatorOf(groupId),
    AlterShareGroupOffsets,
    {
      groupId,
      topics: Array.from(groupByTopic(offsets), ([topicName, group]) => ({
        topicName,
        partitions: group.map(({ offset, partition }) => ({
          partitionIndex: partition,
          startOffset: offset,
        })),
      })),
    },
    { errorOf: ({ errorCode, errorMessage }) => answeredFailure(errorCode, errorMessage, what) },
  );
  if (failed(response)) return response;
  const failures = new Map<string, Failure>();
  for (const { partitions, topicName: topic } of response.responses) {
    for (const { errorCode, errorMessage, partitionIndex } of partitions) {
      const key = partitionKey({ topic, partition: asPartitionIndex(partitionIndex) });
      const failure = answeredFailure(errorCode, errorMessage, `Cannot change the start offset of ${key}`);
      if (failure !== undefined) failures.set(key, failure);
    }
  }
  return failures;
}

/** Deletes what a share group without members knows of topics, by topic: Kafka deletes no single partitions. */
export async function deleteShareOffsets(
  client: ClusterClient,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<Outcome[] | Failure> {
  const what = `Cannot delete offsets of the share group "${groupId}"`;
  const response = await client.request(
    coordinatorOf(groupId),
    DeleteShareGroupOffsets,
    { groupId, topics: Array.from(groupByTopic(partitions).keys(), topicName => ({ topicName })) },
    { errorOf: ({ errorCode, errorMessage }) => answeredFailure(errorCode, errorMessage, what) },
  );
  if (failed(response)) return response;
  return response.responses.map(({ errorCode, errorMessage, topicName: name }) => ({
    name,
    failure: answeredFailure(errorCode, errorMessage, `Cannot delete the offsets in the topic "${name}"`),
  }));
}

/** Whether a group could not be moved because it has members, or is of another type. */
export function isGroupInUse(code: number): boolean {
  return (
    code === Errors.UNKNOWN_MEMBER_ID || code === Errors.NON_EMPTY_GROUP || code === Errors.GROUP_ID_NOT_FOUND
  );
}
