import type { CoordinatorResult } from '../../coordinator/coordinator_shard.ts';
import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from '../../messages/88_streams_group_heartbeat.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { MAX_STREAMS_TASKS } from '../../model/limits.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { type Assignment, hasPartition } from '../assignment.ts';
import type { GroupClient } from '../group_client.ts';
import type { GroupContext } from '../group_context.ts';
import { groupFull, groupGone, otherType } from '../group_failures.ts';
import { heartbeatIntervalMs } from '../heartbeat_interval.ts';
import { withoutEpochs } from '../held_partitions.ts';
import { AWAY } from '../member_state.ts';
import { giveWay } from '../migration/empty_groups.ts';
import { findJoiningMember, findLiveMember, findMember } from '../named_member.ts';
import type { InternalTopic } from './configured_topology.ts';
import { type GroupStatus, STATUS } from './status.ts';
import { StreamsGroup } from './streams_group.ts';
import type { CurrentTasks, StreamsFacts, StreamsMember } from './streams_member.ts';
import type { MemberUpdate, StreamsMembers } from './streams_members.ts';
import { currentRecord } from './streams_records.ts';
import { isSameTasks, NO_TASKS, type Tasks, taskIdsOf, tasksOf } from './tasks.ts';
import { isSameTopology, type Topology, topologyProblem } from './topology.ts';

export interface StreamsHeartbeatAnswer {
  readonly response: MessageInput<typeof StreamsGroupHeartbeatResponse> & {
    readonly status: readonly GroupStatus[];
  };
  /** Internal topics that the caller has to create. The group gets its tasks when they are there. */
  readonly missingTopics: readonly InternalTopic[];
}

type Answered = CoordinatorResult<StreamsHeartbeatAnswer>;

const JOIN = 0;

/** Handles StreamsGroupHeartbeat: members join, leave, and learn which tasks they have. */
export class StreamsHeartbeat {
  readonly #context: GroupContext;
  readonly #members: StreamsMembers;

  constructor(context: GroupContext, members: StreamsMembers) {
    this.#context = context;
    this.#members = members;
  }

  handle(request: StreamsGroupHeartbeatRequest, client: GroupClient): Answered | Failure {
    const invalid = checkRequest(request);
    if (invalid !== undefined) return invalid;
    const found = this.#groupFor(request);
    if (failed(found)) return found;
    const { conversion, group } = found;
    if (request.memberEpoch < JOIN) return this.#leave(group, request);
    const owned = ownedTasks(request);
    const member =
      request.memberEpoch === JOIN
        ? this.#joining(group, request)
        : findLiveMember(group, request, ({ current }) => owned !== undefined && hasAll(current, owned));
    if (failed(member)) return member;
    const result = this.#update(group, member, { request, client, owned });
    return failed(result) ? result : { ...result, records: [...conversion, ...result.records] };
  }

  #groupFor({ groupId, memberEpoch, memberId }: StreamsGroupHeartbeatRequest) {
    const group = this.#context.groups.get(groupId);
    if (group instanceof StreamsGroup) return { group, conversion: [] };
    if (memberEpoch !== JOIN) return groupGone(groupId, memberId);
    if (group === undefined) return { group: new StreamsGroup(groupId), conversion: [] };
    const conversion = giveWay(group, 'streams');
    if (conversion === undefined) return otherType(group, 'streams');
    return { group: new StreamsGroup(groupId), conversion };
  }

  /** @returns the member that joins again, or undefined if it is new */
  #joining(group: StreamsGroup, request: StreamsGroupHeartbeatRequest): StreamsMember | undefined | Failure {
    const known = findJoiningMember(group, request);
    const isFull = group.memberCount >= this.#context.settings().groupStreamsMaxSize;
    return known === undefined && isFull ? groupFull(group, 'group.streams.max.size') : known;
  }

  #update(
    group: StreamsGroup,
    known: StreamsMember | undefined,
    { client, owned, request }: Heard,
  ): Answered | Failure {
    const topology = topologyFor(group, request.topology);
    if (failed(topology)) return topology;
    const facts = factsOf(known?.facts, request, client);
    const replacedId = known !== undefined && known.facts.id !== facts.id ? known.facts.id : undefined;
    const update = this.#members.update(group, {
      facts,
      owned,
      topology,
      ...(replacedId !== undefined && { replacedId }),
      ...(request.memberEpoch !== JOIN && { toldEpoch: request.memberEpoch }),
    });
    if (failed(update)) return update;
    this.#members.heardFrom(group, facts, update);
    if (request.shutdownApplication) group.shutdownRequestedBy ??= facts.id;
    const { assigned, epoch } = update.current;
    const isChanged = !isSameTasks(update.before.assigned, assigned);
    // A member that missed a response lacks tasks that it was told then, or still has some that it must give up.
    const isBehind = owned !== undefined && !isSameTasks(owned, assigned);
    const isTold =
      request.memberEpoch === JOIN || request.memberEpoch < update.before.epoch || isChanged || isBehind;
    const endpointEpoch = group.endpointEpoch + (isChanged && facts.endpoint !== null ? 1 : 0);
    const { acceptableRecoveryLag, intervals } = this.#settingsFor(group, update);
    return {
      records: update.records,
      response: {
        missingTopics: update.configured.missing,
        response: {
          throttleTimeMs: 0,
          errorCode: Errors.NONE,
          memberId: facts.id,
          memberEpoch: epoch,
          ...intervals,
          acceptableRecoveryLagLegacy: client.apiVersion === 0 ? acceptableRecoveryLag : 0,
          acceptableRecoveryLag: BigInt(acceptableRecoveryLag),
          status: this.#statusOf(group, { client, facts, topology, update }),
          activeTasks: isTold ? taskIdsOf(assigned.active) : null,
          standbyTasks: isTold ? taskIdsOf(assigned.standby) : null,
          warmupTasks: isTold ? [] : null,
          endpointInformationEpoch: endpointEpoch,
          partitionsByUserEndpoint:
            request.endpointInformationEpoch === endpointEpoch
              ? null
              : update.configured.endpoints.partitionsOf([
                  ...[...group.members.values()].filter(other => other.facts.id !== facts.id),
                  { facts, current: update.current },
                ]),
        },
      },
    };
  }

  #statusOf(group: StreamsGroup, { client, facts, topology, update }: Told): GroupStatus[] {
    const status: GroupStatus[] = [];
    if (facts.topologyEpoch < topology.epoch) {
      status.push({
        statusCode: STATUS.STALE_TOPOLOGY,
        statusDetail: `The member has topology epoch ${facts.topologyEpoch}, and the group ${topology.epoch}: it gets no tasks`,
      });
    }
    if (update.delay !== undefined) status.push(update.delay);
    if (update.configured.problem !== undefined) status.push(update.configured.problem);
    if (group.shutdownRequestedBy !== undefined) {
      status.push({
        statusCode: STATUS.SHUTDOWN_APPLICATION,
        statusDetail: `Member ${group.shutdownRequestedBy} asked all members of the application to stop`,
      });
    }
    const { streamsRackAwareAssignmentTags: tags } = this.#context.settingsOf(group.id);
    const missing = tags.filter(tag => !facts.clientTags.has(tag));
    // Clients of version 0 do not know this status, and fail.
    if (missing.length > 0 && client.apiVersion > 0) {
      const statusDetail = `The member lacks client tags (streams.rack.aware.assignment.tags): ${missing.join(', ')}`;
      status.push({ statusCode: STATUS.MISSING_CLIENT_TAGS, statusDetail });
    }
    return status;
  }

  /** The group's settings in a response. */
  #settingsFor(group: StreamsGroup, { configured, delay, records }: MemberUpdate) {
    const settings = this.#context.settingsOf(group.id);
    // Nothing comes of a hurry while the assignment is delayed, or somebody has to correct the topics.
    const isBlocked =
      delay !== undefined || (configured.problem !== undefined && configured.missing.length === 0);
    const isRebalancing = !isBlocked && (records.length > 0 || group.state !== 'Stable');
    return {
      acceptableRecoveryLag: settings.streamsAcceptableRecoveryLag,
      intervals: {
        heartbeatIntervalMs: heartbeatIntervalMs({
          longestMs: settings.streamsHeartbeatIntervalMs,
          memberCount: this.#context.memberCount(),
          isRebalancing,
        }),
        taskOffsetIntervalMs: settings.streamsTaskOffsetIntervalMs,
      },
    };
  }

  #leave(group: StreamsGroup, request: StreamsGroupHeartbeatRequest): Answered | Failure {
    const member = findMember(group, request);
    if (failed(member)) return member;
    const { current, facts } = member;
    const { memberEpoch, memberId, shutdownApplication } = request;
    if (shutdownApplication) group.shutdownRequestedBy ??= facts.id;
    const response = {
      missingTopics: [],
      response: {
        throttleTimeMs: 0,
        errorCode: Errors.NONE,
        memberId,
        memberEpoch,
        heartbeatIntervalMs: 0,
        acceptableRecoveryLagLegacy: 0,
        taskOffsetIntervalMs: 0,
        status: [],
        endpointInformationEpoch: 0,
      },
    };
    if (memberEpoch === AWAY) {
      const { assigned } = current;
      const away = {
        ...current,
        epoch: AWAY,
        assigned: { ...assigned, active: withoutEpochs(assigned.active) },
        revoking: NO_TASKS,
      };
      return { records: [currentRecord(group.id, facts.id, away)], response };
    }
    this.#context.logger.info('Member left', { group: group.id, member: facts.id });
    return { records: this.#members.remove(group, facts.id), response };
  }
}

/** A heartbeat with the tasks that the member says it has. */
interface Heard {
  readonly request: StreamsGroupHeartbeatRequest;
  readonly client: GroupClient;
  readonly owned: Tasks | undefined;
}

interface Told {
  readonly client: GroupClient;
  readonly facts: StreamsFacts;
  readonly topology: Topology;
  readonly update: MemberUpdate;
}

function checkRequest(request: StreamsGroupHeartbeatRequest): Failure | undefined {
  const { activeTasks, groupId, instanceId, memberEpoch, memberId, rackId, standbyTasks, warmupTasks } =
    request;
  const refuse = (why: string) => new Failure(Errors.INVALID_REQUEST, why);
  if (memberId.trim() === '') return refuse('MemberId is empty');
  if (groupId.trim() === '') return refuse('GroupId is empty');
  if (instanceId?.trim() === '') return refuse('InstanceId is empty');
  if (rackId?.trim() === '') return refuse('RackId is empty');
  if (memberEpoch < AWAY) return refuse(`MemberEpoch ${memberEpoch} is invalid`);
  if (memberEpoch === AWAY && instanceId === null) {
    return refuse('MemberEpoch -2 is only for static members, which have an InstanceId');
  }
  const tasks = [activeTasks, standbyTasks, warmupTasks];
  if (tasks.some(each => each === null) && tasks.some(each => each !== null)) {
    return refuse('ActiveTasks, StandbyTasks and WarmupTasks belong together: send all of them, or none');
  }
  let count = 0;
  for (const each of tasks) for (const { partitions } of each ?? []) count += partitions.length;
  if (count > MAX_STREAMS_TASKS) {
    return refuse(`The member says that it has ${count} tasks where ${MAX_STREAMS_TASKS} are allowed`);
  }
  if ((warmupTasks ?? []).length > 0)
    return refuse('Warm-up tasks are not assigned, so no member can have any');
  if (memberEpoch !== JOIN) {
    return request.topology === null ? undefined : refuse('Only a joining member may send its Topology');
  }
  if (request.rebalanceTimeoutMs < 0) return refuse('A joining member needs RebalanceTimeoutMs');
  if (tasks.some(each => (each ?? []).length > 0)) return refuse('A joining member must not have tasks');
  if (request.topology === null) return refuse('A joining member needs its Topology');
  if (request.topology.subtopologies.some(({ sourceTopicRegex }) => sourceTopicRegex.length > 0)) {
    return refuse('Patterns for source topics (SourceTopicRegex) are not supported: name the topics');
  }
  const problem = topologyProblem(request.topology);
  return problem === undefined ? undefined : new Failure(Errors.STREAMS_INVALID_TOPOLOGY, problem);
}

function ownedTasks({ activeTasks, standbyTasks }: StreamsGroupHeartbeatRequest): Tasks | undefined {
  if (activeTasks === null || standbyTasks === null) return undefined;
  return { active: tasksOf(activeTasks), standby: tasksOf(standbyTasks) };
}

/** Whether the member has no more tasks than it was told. A standby task may have become an active one since then. */
function hasAll({ assigned, revoking }: CurrentTasks, owned: Tasks): boolean {
  const active = [assigned.active, revoking.active];
  const any = [...active, assigned.standby, revoking.standby];
  const isIn = (places: readonly Assignment[], tasks: Assignment) =>
    [...tasks].every(([id, partitions]) =>
      [...partitions.keys()].every(partition => places.some(place => hasPartition(place, id, partition))),
    );
  return isIn(active, owned.active) && isIn(any, owned.standby);
}

/** The topology of the group: that of its first member. Others must have the same one, or an older one. */
function topologyFor({ id, topology }: StreamsGroup, sent: Topology | null): Topology | Failure {
  if (topology === undefined) {
    // Only a joining member may send it, and only an incomplete log lacks it while there are members.
    return sent ?? new Failure(Errors.UNKNOWN_MEMBER_ID, `Group ${id} has no topology: join it again`);
  }
  if (sent === null || sent.epoch < topology.epoch || isSameTopology(sent, topology)) return topology;
  return new Failure(
    Errors.INVALID_REQUEST,
    `Group ${id} runs another topology: use another application.id, or delete the group after all its members have stopped`,
  );
}

/** The member's facts with what the request changes: null stands for unchanged. */
function factsOf(
  known: StreamsFacts | undefined,
  request: StreamsGroupHeartbeatRequest,
  { clientHost, clientId }: GroupClient,
): StreamsFacts {
  const { clientTags, instanceId, memberId, processId, rackId, rebalanceTimeoutMs, topology, userEndpoint } =
    request;
  return {
    id: memberId,
    instanceId: instanceId ?? known?.instanceId ?? null,
    rackId: rackId ?? known?.rackId ?? null,
    clientId,
    clientHost,
    rebalanceTimeoutMs: rebalanceTimeoutMs < 0 ? known!.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topologyEpoch: topology?.epoch ?? known!.topologyEpoch,
    processId: processId ?? known?.processId ?? '',
    endpoint: userEndpoint ?? known?.endpoint ?? null,
    clientTags:
      clientTags === null
        ? (known?.clientTags ?? new Map())
        : new Map(clientTags.map(({ key, value }) => [key, value])),
  };
}
