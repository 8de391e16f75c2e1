import type { CoordinatorResult } from '../../coordinator/coordinator_shard.ts';
import type { HeartbeatRequest } from '../../messages/12_heartbeat.ts';
import type { SyncGroupRequest } from '../../messages/14_sync_group.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import type { Failure } from '../../model/failure.ts';
import {
  classicGroup,
  consumerGroup,
  type GroupContext,
  type GroupResult,
  NO_RECORDS,
} from '../group_context.ts';
import type { ClassicMembers } from '../migration/classic_members.ts';
import type { ClassicGroup } from './classic_group.ts';
import type { ClassicRebalance } from './classic_rebalance.ts';
import {
  type LeaveResponse,
  type LeavingMember,
  type Respond,
  type SyncResponse,
  syncRefused,
} from './classic_responses.ts';
import { groupRecord } from './stored_classic_group.ts';

const NO_MEMBER = '';
const NO_ASSIGNMENT = Buffer.alloc(0);

/** Handles SyncGroup, Heartbeat and LeaveGroup. */
export class ClassicMembership {
  readonly #context: GroupContext;
  readonly #rebalance: ClassicRebalance;
  readonly #inConsumerGroups: ClassicMembers;

  constructor(context: GroupContext, rebalance: ClassicRebalance, inConsumerGroups: ClassicMembers) {
    this.#context = context;
    this.#rebalance = rebalance;
    this.#inConsumerGroups = inConsumerGroups;
  }

  /** Handles SyncGroup. Members get their assignment when the leader's request is committed. */
  sync(request: SyncGroupRequest, respond: Respond<SyncResponse>): GroupResult {
    const { groupId, memberId } = request;
    const consumers = consumerGroup(this.#context, groupId);
    if (consumers !== undefined) return this.#inConsumerGroups.sync(consumers, request, respond);
    const group = classicGroup(this.#context, groupId);
    const problem =
      group === undefined || group.isEmpty ? Errors.UNKNOWN_MEMBER_ID : checkSync(group, request);
    if (group === undefined || problem !== Errors.NONE) {
      respond(syncRefused(problem));
      return NO_RECORDS;
    }
    const member = group.member(memberId)!;
    this.#rebalance.synced(group, memberId);
    if (group.state === 'CompletingRebalance') {
      group.awaitSync(member, respond);
      return group.isLeader(memberId) ? this.#assign(group, request) : NO_RECORDS;
    }
    respond({
      errorCode: Errors.NONE,
      protocolType: group.protocolType ?? null,
      protocolName: group.protocolName ?? null,
      assignment: member.assignment,
    });
    return NO_RECORDS;
  }

  /** Writes the leader's assignment, which takes effect when it is committed. */
  #assign(group: ClassicGroup, request: SyncGroupRequest): GroupResult {
    const { generation } = group;
    const assignments = new Map<string, Buffer>();
    for (const { id } of group.members) assignments.set(id, NO_ASSIGNMENT);
    for (const { memberId, assignment } of request.assignments) {
      if (assignments.has(memberId)) assignments.set(memberId, Buffer.from(assignment));
    }
    const completed = (failure: Failure | undefined) => {
      // Another rebalance has begun, or an earlier request of the leader was committed first.
      if (group.state !== 'CompletingRebalance' || group.generation !== generation) return;
      // It has become a consumer group.
      if (classicGroup(this.#context, group.id) !== group) return;
      if (failure === undefined) this.#stabilize(group, assignments);
      else this.#assignmentLost(group, failure);
    };
    return { records: [groupRecord(group, { assignments })], response: undefined, completed };
  }

  #stabilize(group: ClassicGroup, assignments: ReadonlyMap<string, Buffer>): void {
    group.propagateAssignments(assignments, member => this.#rebalance.heardFrom(group, member));
    group.transitionTo('Stable', this.#context.clock.nowMs());
  }

  #assignmentLost(group: ClassicGroup, failure: Failure): void {
    group.dropAssignments(failure.code, member => this.#rebalance.heardFrom(group, member));
    // The result has no records, since no member has joined the new rebalance yet.
    this.#rebalance.prepare(group, `the assignment could not be written: ${failure.message}`);
  }

  /** Handles Heartbeat. REBALANCE_IN_PROGRESS tells the member to join again. */
  heartbeat(request: HeartbeatRequest): ErrorCode {
    const { groupId, memberId, groupInstanceId, generationId } = request;
    const consumers = consumerGroup(this.#context, groupId);
    if (consumers !== undefined) return this.#inConsumerGroups.heartbeat(consumers, request);
    const group = classicGroup(this.#context, groupId);
    if (group === undefined) return Errors.UNKNOWN_MEMBER_ID;
    const problem = group.checkMember(memberId, groupInstanceId);
    if (problem !== Errors.NONE) return problem;
    if (generationId !== group.generation) return Errors.ILLEGAL_GENERATION;
    this.#rebalance.heardFrom(group, group.member(memberId)!);
    return group.state === 'PreparingRebalance' ? Errors.REBALANCE_IN_PROGRESS : Errors.NONE;
  }

  /** Handles LeaveGroup for one or more members. */
  leave(groupId: string, leaving: readonly LeavingMember[]): CoordinatorResult<LeaveResponse> {
    const consumers = consumerGroup(this.#context, groupId);
    if (consumers !== undefined) return this.#inConsumerGroups.leave(consumers, leaving);
    const group = classicGroup(this.#context, groupId);
    const left: string[] = [];
    const members = leaving.map(member => {
      const { memberId, groupInstanceId } = member;
      const errorCode = group === undefined ? Errors.UNKNOWN_MEMBER_ID : this.#leave(group, member);
      if (errorCode === Errors.NONE) left.push(memberId === NO_MEMBER ? (groupInstanceId ?? '') : memberId);
      return { memberId, groupInstanceId, errorCode };
    });
    const result =
      group === undefined || left.length === 0 || group.isEmpty
        ? NO_RECORDS
        : this.#rebalance.membersChanged(group, `${left.join(', ')} left`);
    return { ...result, response: { errorCode: Errors.NONE, members } };
  }

  #leave(group: ClassicGroup, { memberId, groupInstanceId, reason }: LeavingMember): ErrorCode {
    let id = memberId;
    if (memberId === NO_MEMBER) {
      // An administrator removes a static member by its instance id.
      const staticId = groupInstanceId === null ? undefined : group.staticMemberId(groupInstanceId);
      if (staticId === undefined) return Errors.UNKNOWN_MEMBER_ID;
      id = staticId;
    } else if (!group.pendingJoins.has(memberId)) {
      const problem = group.checkMember(memberId, groupInstanceId);
      if (problem !== Errors.NONE) return problem;
    }
    group.remove(id);
    this.#rebalance.forget(group, id);
    this.#context.logger.info('Member left', { group: group.id, member: id, reason: reason ?? undefined });
    return Errors.NONE;
  }
}

function checkSync(group: ClassicGroup, request: SyncGroupRequest): ErrorCode {
  const { memberId, groupInstanceId, generationId, protocolType, protocolName } = request;
  const problem = group.checkMember(memberId, groupInstanceId);
  if (problem !== Errors.NONE) return problem;
  if (generationId !== group.generation) return Errors.ILLEGAL_GENERATION;
  if (differs(protocolType, group.protocolType) || differs(protocolName, group.protocolName)) {
    return Errors.INCONSISTENT_GROUP_PROTOCOL;
  }
  return group.state === 'PreparingRebalance' ? Errors.REBALANCE_IN_PROGRESS : Errors.NONE;
}

/** Requests before version 5 have neither protocol field. */
const differs = (requested: string | null, present: string | undefined) =>
  requested !== null && present !== undefined && requested !== present;
