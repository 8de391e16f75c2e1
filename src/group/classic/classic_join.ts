import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import type { JoinGroupRequest } from '../../messages/11_join_group.ts';
import { Errors } from '../../model/error_codes.ts';
import type { Failure } from '../../model/failure.ts';
import { MAX_PENDING_MEMBER_IDS } from '../../model/limits.ts';
import { ConsumerGroup } from '../consumer/consumer_group.ts';
import { CONSUMER_PROTOCOL_TYPE, subscribedTopicsOf } from '../consumer_protocol.ts';
import type { Group } from '../group.ts';
import type { GroupClient } from '../group_client.ts';
import { type GroupContext, type GroupResult, NO_RECORDS } from '../group_context.ts';
import { newMemberId } from '../member_id.ts';
import type { ClassicMembers } from '../migration/classic_members.ts';
import { giveWay } from '../migration/empty_groups.ts';
import { isSameSet } from '../same_set.ts';
import { ClassicGroup } from './classic_group.ts';
import { ClassicMember } from './classic_member.ts';
import { type ClassicRebalance, joinedMembers } from './classic_rebalance.ts';
import { type JoinResponse, joinRefused, type Respond } from './classic_responses.ts';
import type { Join } from './join.ts';
import { groupRecord, newGroupRecord } from './stored_classic_group.ts';

/** The first version in which a new member gets an id before it joins (KIP-394). */
const FIRST_VERSION_WITH_ASSIGNED_IDS = 4;
/** The first version with `skip_assignment`, which tells a leader to keep the assignment (KIP-814). */
const FIRST_VERSION_WITH_SKIPPED_ASSIGNMENT = 9;
const NO_MEMBER = '';

/** Handles JoinGroup. */
export class ClassicJoin {
  readonly #context: GroupContext;
  readonly #rebalance: ClassicRebalance;
  readonly #inConsumerGroups: ClassicMembers;

  constructor(context: GroupContext, rebalance: ClassicRebalance, inConsumerGroups: ClassicMembers) {
    this.#context = context;
    this.#rebalance = rebalance;
    this.#inConsumerGroups = inConsumerGroups;
  }

  /** Answers at once, or when the next generation begins. */
  join(request: JoinGroupRequest, client: GroupClient, respond: Respond<JoinResponse>): GroupResult {
    const { groupId, memberId, protocolType } = request;
    const protocols = request.protocols.map(({ name, metadata }) => ({
      name,
      metadata: Buffer.from(metadata),
    }));
    const join: Join = { request, client, protocols, respond };
    const present = this.#context.groups.get(groupId);
    if (present instanceof ConsumerGroup && !present.isEmpty)
      return this.#inConsumerGroups.join(present, join);
    const known = present instanceof ClassicGroup ? present : undefined;
    // An empty group of another kind becomes a classic one. Its offsets stay.
    const removal = present === undefined || known !== undefined ? [] : giveWay(present, 'classic');
    if (removal === undefined) {
      respond(joinRefused(memberId, Errors.INCONSISTENT_GROUP_PROTOCOL));
      return NO_RECORDS;
    }
    if (known === undefined && memberId !== NO_MEMBER) {
      respond(joinRefused(memberId, Errors.UNKNOWN_MEMBER_ID));
      return NO_RECORDS;
    }
    const group = known ?? this.#create(groupId);
    if (!this.#hasRoom(group, memberId)) {
      group.remove(memberId);
      this.#rebalance.forget(group, memberId);
      respond(joinRefused(NO_MEMBER, Errors.GROUP_MAX_SIZE_REACHED));
      return NO_RECORDS;
    }
    if (!group.supports(protocolType, protocols)) {
      // The group was only created for this request.
      if (known === undefined) this.#putBack(groupId, present);
      respond(joinRefused(memberId, Errors.INCONSISTENT_GROUP_PROTOCOL));
      return NO_RECORDS;
    }
    const result = memberId === NO_MEMBER ? this.#joinNew(group, join) : this.#joinKnown(group, join);
    return known === undefined ? this.#record(group, { before: present, removal }) : result;
  }

  #create(id: string): ClassicGroup {
    const group = new ClassicGroup({ id, state: 'Empty', stateTimestampMs: this.#context.clock.nowMs() });
    this.#context.groups.set(id, group);
    return group;
  }

  #putBack(groupId: string, before: Group | undefined): void {
    if (before === undefined) this.#context.groups.delete(groupId);
    else this.#context.groups.set(groupId, before);
  }

  /**
   * Writes the first record of a group. The group is removed again if that fails.
   * @param replaced the group of another kind that it replaces
   */
  #record(group: ClassicGroup, { before, removal }: Replaced): GroupResult {
    const completed = (failure: Failure | undefined) => {
      if (failure === undefined || this.#context.groups.get(group.id) !== group) return;
      this.#rebalance.drop(group);
      group.failAll(failure.code);
      this.#putBack(group.id, before);
    };
    const records = [...removal, newGroupRecord(group)];
    return { records, response: undefined, completed };
  }

  #hasRoom(group: ClassicGroup, memberId: string): boolean {
    const { groupMaxSize } = this.#context.settings();
    switch (group.state) {
      case 'Empty':
        return true;
      case 'PreparingRebalance':
        return group.isAwaitingJoin(memberId) || group.awaitingJoinCount < groupMaxSize;
      default:
        return group.member(memberId) !== undefined || group.memberCount < groupMaxSize;
    }
  }

  #joinNew(group: ClassicGroup, join: Join): GroupResult {
    const { request, client, respond } = join;
    const { groupInstanceId, sessionTimeoutMs } = request;
    const newId = newMemberId(groupInstanceId ?? client.clientId, this.#context.random);
    if (groupInstanceId !== null) {
      const replacedId = group.staticMemberId(groupInstanceId);
      const replaced = replacedId === undefined ? undefined : group.member(replacedId);
      if (replaced !== undefined) return this.#replaceStatic(group, replaced, newId, join);
    } else if (client.apiVersion >= FIRST_VERSION_WITH_ASSIGNED_IDS) {
      if (group.pendingJoins.size >= MAX_PENDING_MEMBER_IDS) {
        respond(joinRefused(NO_MEMBER, Errors.COORDINATOR_NOT_AVAILABLE));
        return NO_RECORDS;
      }
      this.#rebalance.idAssigned(group, newId, sessionTimeoutMs);
      respond(joinRefused(newId, Errors.MEMBER_ID_REQUIRED));
      return NO_RECORDS;
    }
    return this.#addMember(group, newId, join);
  }

  #addMember(group: ClassicGroup, id: string, { request, client, protocols, respond }: Join): GroupResult {
    const member = new ClassicMember({
      id,
      instanceId: request.groupInstanceId,
      clientId: client.clientId,
      clientHost: client.clientHost,
      ...timeoutsOf(request),
      protocols,
    });
    member.isNew = true;
    if (group.state === 'PreparingRebalance' && group.previousState === 'Empty') group.hasNewMember = true;
    group.add(member, request.protocolType, respond);
    this.#rebalance.added(group, member);
    return this.#rebalance.membersChanged(group, `${id} joins: ${reasonOf(request)}`);
  }

  #joinKnown(group: ClassicGroup, join: Join): GroupResult {
    const { request, respond } = join;
    const { memberId, groupInstanceId } = request;
    if (group.pendingJoins.has(memberId) && groupInstanceId === null) {
      return this.#addMember(group, memberId, join);
    }
    const problem = group.checkMember(memberId, groupInstanceId);
    if (problem !== Errors.NONE) {
      respond(joinRefused(memberId, problem));
      return NO_RECORDS;
    }
    const member = group.member(memberId)!;
    const isUnchanged = member.offers(join.protocols);
    // The leader joins a stable group again to request a rebalance, for example because partitions were added.
    const isLeader = group.isLeader(memberId);
    if (group.state === 'PreparingRebalance' || !isUnchanged || (group.state === 'Stable' && isLeader)) {
      group.update(member, { protocols: join.protocols, ...timeoutsOf(request) });
      group.awaitJoin(member, respond);
      return this.#rebalance.membersChanged(group, `${memberId} joins again: ${reasonOf(request)}`);
    }
    // A retry: the client missed the response to its last request.
    const isAssigning = group.state === 'CompletingRebalance' && isLeader;
    respond(presentGeneration(group, memberId, isAssigning ? joinedMembers(group) : []));
    return NO_RECORDS;
  }

  /** Handles the join of a restarted static member, which does not know its member id and replaces its last run. */
  #replaceStatic(group: ClassicGroup, old: ClassicMember, newId: string, join: Join): GroupResult {
    const { request, protocols, respond } = join;
    const leaderBefore = group.leaderId ?? '';
    const member = new ClassicMember({ ...old, id: newId });
    group.replaceStatic(old, member);
    this.#rebalance.forget(group, old.id);
    this.#rebalance.heardFrom(group, member);
    group.update(member, { protocols, ...timeoutsOf(request) });
    group.awaitJoin(member, respond);
    this.#context.logger.info('Static member rejoined with a new id', {
      group: group.id,
      instance: member.instanceId,
      member: newId,
      replaced: old.id,
    });
    const reason = `the static member ${newId} restarted: ${reasonOf(request)}`;
    if (group.state === 'CompletingRebalance') return this.#rebalance.prepare(group, reason);
    if (group.state !== 'Stable') return this.#rebalance.completeIfJoined(group);
    if (group.selectProtocol() !== group.protocolName) return this.#rebalance.membersChanged(group, reason);
    // Kafka keeps the old assignment here, so nobody reads a new topic until something else causes a rebalance.
    if (hasOtherTopics(group, old, member)) {
      return this.#rebalance.membersChanged(group, `the static member ${newId} restarted with other topics`);
    }
    return this.#keepGeneration(group, { old, member, leaderBefore, join });
  }

  /** Lets a restarted static member rejoin without a rebalance. Only its new id is written. */
  #keepGeneration(group: ClassicGroup, { old, member, leaderBefore, join }: Replacement): GroupResult {
    const completed = (failure: Failure | undefined) => {
      // The member was replaced again meanwhile, or left.
      if (group.member(member.id) !== member || !group.isAwaitingJoin(member.id)) return;
      if (failure !== undefined) {
        group.completeJoin(member.id, joinRefused(NO_MEMBER, failure.code));
        group.replaceStatic(member, old);
        this.#rebalance.forget(group, member.id);
        this.#rebalance.heardFrom(group, old);
        return;
      }
      // A leader without support for `skip_assignment` would assign again, so it is not told that it is the leader.
      const isTold = join.client.apiVersion >= FIRST_VERSION_WITH_SKIPPED_ASSIGNMENT;
      const isLeader = isTold && group.isLeader(member.id);
      const response = presentGeneration(group, member.id, isLeader ? joinedMembers(group) : []);
      group.completeJoin(
        member.id,
        isTold ? { ...response, skipAssignment: isLeader } : { ...response, leader: leaderBefore },
      );
    };
    return { records: [groupRecord(group)], response: undefined, completed };
  }
}

interface Replaced {
  readonly before: Group | undefined;
  /** The records that remove it. */
  readonly removal: readonly CoordinatorRecord[];
}

interface Replacement {
  readonly old: ClassicMember;
  readonly member: ClassicMember;
  readonly leaderBefore: string;
  readonly join: Join;
}

/** Compares only the topics of two subscriptions: owned partitions and user data change with every restart. */
function hasOtherTopics(group: ClassicGroup, old: ClassicMember, member: ClassicMember): boolean {
  if (group.protocolType !== CONSUMER_PROTOCOL_TYPE) return false;
  const before = subscribedTopicsOf(old.metadataOf(group.protocolName));
  const now = subscribedTopicsOf(member.metadataOf(group.protocolName));
  return before !== undefined && now !== undefined && !isSameSet(new Set(before), new Set(now));
}

function presentGeneration(
  group: ClassicGroup,
  memberId: string,
  members: JoinResponse['members'],
): JoinResponse {
  return {
    errorCode: Errors.NONE,
    generationId: group.generation,
    protocolType: group.protocolType ?? null,
    protocolName: group.protocolName ?? null,
    leader: group.leaderId ?? '',
    memberId,
    members,
  };
}

/** Version 0 has no rebalance timeout and uses the session timeout. */
export function timeoutsOf({ rebalanceTimeoutMs, sessionTimeoutMs }: JoinGroupRequest) {
  return {
    rebalanceTimeoutMs: rebalanceTimeoutMs < 0 ? sessionTimeoutMs : rebalanceTimeoutMs,
    sessionTimeoutMs,
  };
}

const reasonOf = ({ reason }: JoinGroupRequest) =>
  reason === null || reason === '' ? 'no reason given' : reason;
