import type { GroupCoordinator } from '../../group/group_coordinator.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';

/** The epoch of a member that leaves its group. */
const LEAVE = -1;
const CLIENT = { apiVersion: 1, clientId: '', clientHost: '', mayDescribe: () => true };
const UNCHANGED = {
  memberEpoch: LEAVE,
  rackId: null,
  subscribedTopicNames: null,
};

const STREAMS = {
  memberEpoch: LEAVE,
  endpointInformationEpoch: 0,
  instanceId: null,
  rackId: null,
  rebalanceTimeoutMs: -1,
  topology: null,
  activeTasks: null,
  standbyTasks: null,
  warmupTasks: null,
  processId: null,
  userEndpoint: null,
  clientTags: null,
  taskOffsets: null,
  taskEndOffsets: null,
  shutdownApplication: false,
};

/** Ends the session of a member, as if its heartbeats had stopped. @returns whether the group had the member */
export async function endSession(
  groups: GroupCoordinator,
  groupId: string,
  memberId: string,
): Promise<boolean> {
  const member = { memberId, groupInstanceId: null, reason: 'its session was ended' };
  const { members } = await groups.leave(groupId, [member]);
  if (members?.[0]?.errorCode === Errors.NONE) return true;
  const request = { ...UNCHANGED, groupId, memberId };
  const ofConsumers = await groups.consumerHeartbeat(
    {
      ...request,
      instanceId: null,
      rebalanceTimeoutMs: -1,
      subscribedTopicRegex: null,
      serverAssignor: null,
      topicPartitions: null,
    },
    CLIENT,
  );
  if (!failed(ofConsumers) || !failed(await groups.shares.heartbeat(request, CLIENT))) return true;
  return !failed(await groups.streamsHeartbeat({ ...STREAMS, groupId, memberId }, CLIENT));
}
