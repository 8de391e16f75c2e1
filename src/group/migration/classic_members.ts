import type { CoordinatorResult } from '../../coordinator/coordinator_shard.ts';
import type { HeartbeatRequest } from '../../messages/12_heartbeat.ts';
import type { SyncGroupRequest } from '../../messages/14_sync_group.ts';
import type { ConsumerProtocolSubscription } from '../../messages/consumer_protocol/consumer_protocol_subscription.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import type { Failure } from '../../model/failure.ts';
import { hasPartition } from '../assignment.ts';
import { joinedMembers } from '../classic/classic_rebalance.ts';
import {
  joinRefused,
  type LeaveResponse,
  type LeavingMember,
  type Respond,
  type SyncResponse,
  syncRefused,
} from '../classic/classic_responses.ts';
import type { Join } from '../classic/join.ts';
import type { ConsumerGroup } from '../consumer/consumer_group.ts';
import type { ClassicFacts, ConsumerMember, MemberFacts } from '../consumer/consumer_member.ts';
import type { ConsumerMembers } from '../consumer/consumer_members.ts';
import {
  CONSUMER_PROTOCOL_TYPE,
  partitionsById,
  readSubscription,
  writeAssignment,
} from '../consumer_protocol.ts';
import { classicGroup, type GroupContext, type GroupResult, NO_RECORDS } from '../group_context.ts';
import { newMemberId } from '../member_id.ts';
import { downgrade } from './downgrade.ts';

/** The first version in which a new member gets an id before it joins (KIP-394). */
const FIRST_VERSION_WITH_ASSIGNED_IDS = 4;
/** The first version with `skip_assignment`, which tells a leader to keep the assignment (KIP-814). */
const FIRST_VERSION_WITH_SKIPPED_ASSIGNMENT = 9;
const NO_MEMBER = '';

/**
 * Serves members of the classic protocol in consumer groups. Each of them joins and syncs alone, once for every step to
 * its target assignment, and its generation is its member epoch. Heartbeats tell it when to take the next step.
 */
export class ClassicMembers {
  readonly #context: GroupContext;
  readonly #members: ConsumerMembers;

  constructor(context: GroupContext, members: ConsumerMembers) {
    this.#context = context;
    this.#members = members;
  }

  /** Handles JoinGroup: the member's next step. Answers when the step is committed. */
  join(group: ConsumerGroup, join: Join): GroupResult {
    const { client, protocols, request, respond } = join;
    const { groupInstanceId: instanceId, memberId } = request;
    const known = instanceId === null ? group.member(memberId) : group.staticMember(instanceId);
    const subscription = protocols[0] && readSubscription(protocols[0].metadata);
    const problem = this.#checkJoin(group, join, known);
    if (problem !== Errors.NONE || subscription === undefined) {
      respond(joinRefused(NO_MEMBER, problem || Errors.INCONSISTENT_GROUP_PROTOCOL));
      return NO_RECORDS;
    }
    const newId = newMemberId(instanceId ?? client.clientId, this.#context.random);
    const needsId = memberId === NO_MEMBER && instanceId === null;
    if (needsId && client.apiVersion >= FIRST_VERSION_WITH_ASSIGNED_IDS) {
      respond(joinRefused(newId, Errors.MEMBER_ID_REQUIRED));
      return NO_RECORDS;
    }
    const facts = factsOf(memberId === NO_MEMBER ? newId : memberId, { join, subscription, known });
    const replaced = known !== undefined && known.facts.id !== facts.id ? known : undefined;
    const ended = replaced && this.#replaceLast(group, { join, facts, replaced });
    if (ended !== undefined) return ended;
    const update = this.#members.update(group, {
      facts,
      owned: partitionsById(subscription.ownedPartitions, this.#context.topics()),
      ...(replaced !== undefined && { replacedId: replaced.facts.id }),
    });
    this.#members.heardFrom(group, facts, update);
    this.#awaitStep(group, facts);
    const completed = (failure: Failure | undefined) => {
      if (failure === undefined) respond(joinedAlone(facts, update.current.epoch));
    };
    return { records: update.records, response: undefined, completed };
  }

  #checkJoin(group: ConsumerGroup, { request }: Join, known: ConsumerMember | undefined): ErrorCode {
    const { groupInstanceId, memberId } = request;
    const { groupConsumerMaxSize, groupConsumerMigrationPolicy } = this.#context.settings();
    if (known === undefined && group.memberCount >= groupConsumerMaxSize) {
      return Errors.GROUP_MAX_SIZE_REACHED;
    }
    if (groupConsumerMigrationPolicy === 'disabled' || !supports(group, request, known)) {
      return Errors.INCONSISTENT_GROUP_PROTOCOL;
    }
    if (groupInstanceId === null || memberId === NO_MEMBER) return Errors.NONE;
    if (known === undefined) return Errors.UNKNOWN_MEMBER_ID;
    return known.facts.id === memberId ? Errors.NONE : Errors.FENCED_INSTANCE_ID;
  }

  /** Makes a classic group of the consumer group, if the replaced member was its last one of the consumer protocol. */
  #replaceLast(
    group: ConsumerGroup,
    {
      facts,
      join,
      replaced,
    }: { readonly join: Join; readonly facts: MemberFacts; readonly replaced: ConsumerMember },
  ): GroupResult | undefined {
    if (replaced.facts.classic !== undefined) return undefined;
    const canLead = join.client.apiVersion >= FIRST_VERSION_WITH_SKIPPED_ASSIGNMENT;
    const ended = downgrade(this.#context, group, {
      left: new Set([replaced.facts.id]),
      replacement: { facts, replaced, canLead },
    });
    if (ended === undefined) return undefined;
    const completed = (failure: Failure | undefined) => {
      if (failure !== undefined) return;
      const joined = joinedAlone(facts, ended.generation);
      const classic = classicGroup(this.#context, group.id);
      const isLeader = classic?.state === 'Stable' && classic.isLeader(facts.id);
      const asLeader = isLeader && {
        leader: facts.id,
        members: joinedMembers(classic),
        skipAssignment: true,
      };
      join.respond({ ...joined, ...asLeader });
    };
    return { records: ended.records, response: undefined, completed };
  }

  /** Gives a member its rebalance timeout to join, and then to sync. */
  #awaitStep({ id: groupId }: ConsumerGroup, { id, rebalanceTimeoutMs }: MemberFacts): void {
    this.#context.sessions.awaitRevocation(groupId, id, rebalanceTimeoutMs, () =>
      this.#members.throwOut(groupId, [id], 'Removed a classic member that did not join and sync in time'),
    );
  }

  /** Handles SyncGroup: tells the member its partitions. The request's own assignments are ignored. */
  sync(group: ConsumerGroup, request: SyncGroupRequest, respond: Respond<SyncResponse>): GroupResult {
    const { protocolName, protocolType } = request;
    const member = findMember(group, request);
    if (typeof member === 'number') {
      respond(syncRefused(member));
      return NO_RECORDS;
    }
    const { current, facts } = member;
    const [protocol] = facts.classic!.protocols;
    const isOther = protocolName !== null && protocolName !== protocol!.name;
    if (isOther || (protocolType !== null && protocolType !== CONSUMER_PROTOCOL_TYPE)) {
      respond(syncRefused(Errors.INCONSISTENT_GROUP_PROTOCOL));
      return NO_RECORDS;
    }
    // A member that has to give up partitions learns of that here, and joins again without them.
    if (current.state !== 'unrevoked' && current.epoch < group.targetEpoch) {
      respond(syncRefused(Errors.REBALANCE_IN_PROGRESS));
      return NO_RECORDS;
    }
    this.#context.sessions.revoked(group.id, facts.id);
    this.#heardFrom(group, member);
    const assignment = writeAssignment(current.assigned, this.#context.topics(), protocol!.metadata);
    const completed = (failure: Failure | undefined) => {
      if (failure === undefined) respond({ errorCode: Errors.NONE, protocolType, protocolName, assignment });
    };
    return { ...NO_RECORDS, completed };
  }

  /** Handles Heartbeat. REBALANCE_IN_PROGRESS tells the member to join for its next step. */
  heartbeat(group: ConsumerGroup, request: HeartbeatRequest): ErrorCode {
    const member = findMember(group, request);
    if (typeof member === 'number') return member;
    this.#heardFrom(group, member);
    if (!this.#hasToJoin(group, member)) return Errors.NONE;
    const { id } = member.facts;
    if (!this.#context.sessions.isAwaited(group.id, id)) this.#awaitStep(group, member.facts);
    return Errors.REBALANCE_IN_PROGRESS;
  }

  #heardFrom(group: ConsumerGroup, { current, facts }: ConsumerMember): void {
    this.#members.heardFrom(group, facts, { records: [], before: current, current });
  }

  #hasToJoin(group: ConsumerGroup, { current, facts }: ConsumerMember): boolean {
    if (current.epoch < group.targetEpoch || this.#members.needsUpdate(group)) return true;
    if (current.state !== 'unreleased') return current.state === 'unrevoked';
    // Joining for some of the partitions would only make the member stop once more for the others.
    for (const [topicId, partitions] of group.targetOf(facts.id)) {
      for (const partition of partitions.keys()) {
        const isMissing = !hasPartition(current.assigned, topicId, partition);
        if (isMissing && group.ownerOf(topicId, partition) !== undefined) return false;
      }
    }
    return true;
  }

  /** Handles LeaveGroup, also for members of the consumer protocol that an administrator removes. */
  leave(group: ConsumerGroup, leaving: readonly LeavingMember[]): CoordinatorResult<LeaveResponse> {
    const left = new Set<string>();
    const members = leaving.map(({ groupInstanceId, memberId, reason }) => {
      const known = groupInstanceId === null ? group.member(memberId) : group.staticMember(groupInstanceId);
      if (known === undefined) return { memberId, groupInstanceId, errorCode: Errors.UNKNOWN_MEMBER_ID };
      const { id } = known.facts;
      if (memberId !== NO_MEMBER && memberId !== id) {
        return { memberId, groupInstanceId, errorCode: Errors.FENCED_INSTANCE_ID };
      }
      this.#context.logger.info('Member left', { group: group.id, member: id, reason: reason ?? undefined });
      left.add(id);
      return { memberId, groupInstanceId, errorCode: Errors.NONE };
    });
    return {
      records: left.size === 0 ? [] : this.#members.remove(group, [...left]),
      response: { errorCode: Errors.NONE, members },
    };
  }
}

/** Whether the member offers an assignor that all other classic members of the group have. */
function supports(
  group: ConsumerGroup,
  { protocols, protocolType }: Join['request'],
  known: ConsumerMember | undefined,
): boolean {
  if (protocolType !== CONSUMER_PROTOCOL_TYPE) return false;
  let common = protocols.map(({ name }) => name);
  for (const member of group.members.values()) {
    const { classic } = member.facts;
    if (classic === undefined || member === known) continue;
    common = common.filter(name => classic.protocols.some(protocol => protocol.name === name));
  }
  return common.length > 0;
}

function factsOf(
  id: string,
  {
    join,
    known,
    subscription,
  }: {
    readonly join: Join;
    readonly known: ConsumerMember | undefined;
    readonly subscription: ConsumerProtocolSubscription;
  },
): MemberFacts {
  const { client, protocols, request } = join;
  const { rebalanceTimeoutMs, sessionTimeoutMs } = request;
  return {
    id,
    instanceId: request.groupInstanceId,
    rackId: subscription.rackId === '' ? null : subscription.rackId,
    clientId: client.clientId,
    clientHost: client.clientHost,
    topics: new Set(subscription.topics),
    regex: '',
    rebalanceTimeoutMs: rebalanceTimeoutMs < 0 ? sessionTimeoutMs : rebalanceTimeoutMs,
    assignor: null,
    classic: unlessSame(known?.facts.classic, { sessionTimeoutMs, protocols }),
  };
}

/** Returns the known facts if they are the same, so that the member's record is not written again. */
function unlessSame(known: ClassicFacts | undefined, next: ClassicFacts): ClassicFacts {
  const isSame =
    known?.sessionTimeoutMs === next.sessionTimeoutMs &&
    known.protocols.length === next.protocols.length &&
    known.protocols.every(({ metadata, name }, at) => {
      const other = next.protocols[at]!;
      return other.name === name && other.metadata.equals(metadata);
    });
  return isSame ? known : next;
}

/** The answer to a member that need not wait for others: without a leader, since the broker assigns the partitions. */
function joinedAlone({ classic, id }: MemberFacts, generationId: number) {
  return {
    errorCode: Errors.NONE,
    generationId,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    protocolName: classic!.protocols[0]!.name,
    leader: '',
    memberId: id,
    members: [],
  };
}

/** The classic member of a request, or the error if there is none of this generation. */
function findMember(
  group: ConsumerGroup,
  {
    generationId,
    groupInstanceId,
    memberId,
  }: Pick<HeartbeatRequest, 'generationId' | 'groupInstanceId' | 'memberId'>,
): ConsumerMember | ErrorCode {
  const member = groupInstanceId === null ? group.member(memberId) : group.staticMember(groupInstanceId);
  if (member === undefined) return Errors.UNKNOWN_MEMBER_ID;
  if (member.facts.id !== memberId) return Errors.FENCED_INSTANCE_ID;
  if (member.facts.classic === undefined) return Errors.UNKNOWN_MEMBER_ID;
  return member.current.epoch === generationId ? member : Errors.ILLEGAL_GENERATION;
}
