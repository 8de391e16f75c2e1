import { ListGroups } from '../../messages/16_list_groups.ts';
import { DeleteGroups } from '../../messages/42_delete_groups.ts';
import { OffsetDelete } from '../../messages/47_offset_delete.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex, type NodeId } from '../../model/ids.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { groupByTopic, partitionKey, type TopicPartition } from '../topic_partition.ts';
import { answeredFailure, type Outcome } from './answers.ts';
import { coordinatorOf } from './describe_group.ts';

interface ListedGroup {
  readonly groupId: string;
  readonly protocolType: string;
  /** Empty in responses of older brokers. */
  readonly state: string;
  /** Empty in responses of older brokers. */
  readonly type: string;
  readonly coordinator: NodeId;
}

/**
 * Lists the groups of all brokers. Fails if one broker does not answer, because its groups would be missing.
 * @param fenced brokers that are not asked. The metadata still names them for a while.
 */
export async function listGroups(
  client: ClusterClient,
  fenced: readonly number[] = [],
): Promise<ListedGroup[] | Failure> {
  const refreshed = await client.refreshMetadata();
  if (refreshed !== undefined) return refreshed;
  const answers = await Promise.all(
    [...client.metadata.brokers.keys()]
      .filter(id => !fenced.includes(id))
      .map(async nodeId => {
        const response = await client.request(
          { node: nodeId },
          ListGroups,
          { statesFilter: [], typesFilter: [] },
          {
            errorOf: ({ errorCode }) =>
              answeredFailure(errorCode, undefined, `Cannot list the groups of broker ${nodeId}`),
          },
        );
        if (failed(response)) return response;
        return response.groups.map(({ groupId, groupState, groupType, protocolType }) => ({
          groupId,
          protocolType,
          state: groupState,
          type: groupType,
          coordinator: nodeId,
        }));
      }),
  );
  const failure = answers.find(failed);
  if (failure !== undefined) return failure;
  return (answers as ListedGroup[][]).flat().sort((left, right) => (left.groupId < right.groupId ? -1 : 1));
}

/** Deletes groups with their offsets. Groups with members can't be deleted. */
export async function deleteGroups(client: ClusterClient, groupIds: readonly string[]): Promise<Outcome[]> {
  return await Promise.all(
    groupIds.map(async groupId => {
      const what = `Cannot delete the group "${groupId}"`;
      const response = await client.request(
        coordinatorOf(groupId),
        DeleteGroups,
        { groupsNames: [groupId] },
        {
          errorOf: ({ results: [result] }) =>
            answeredFailure(result?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR, result?.errorMessage, what),
        },
      );
      return { name: groupId, failure: failed(response) ? response : undefined };
    }),
  );
}

/** Deletes offsets of a group. This fails for topics to which a member subscribes. */
export async function deleteOffsets(
  client: ClusterClient,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<Outcome[] | Failure> {
  const what = `Cannot delete offsets of the group "${groupId}"`;
  const response = await client.request(
    coordinatorOf(groupId),
    OffsetDelete,
    {
      groupId,
      topics: Array.from(groupByTopic(partitions), ([name, group]) => ({
        name,
        partitions: group.map(({ partition }) => ({ partitionIndex: partition })),
      })),
    },
    { errorOf: ({ errorCode }) => answeredFailure(errorCode, undefined, what) },
  );
  if (failed(response)) return response;
  return response.topics.flatMap(({ name: topic, partitions: answered }) =>
    answered.map(({ errorCode, partitionIndex }) => {
      const name = partitionKey({ topic, partition: asPartitionIndex(partitionIndex) });
      return { name, failure: answeredFailure(errorCode, undefined, `Cannot delete the offset of ${name}`) };
    }),
  );
}
