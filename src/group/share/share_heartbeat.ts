import type { CoordinatorResult } from '../../coordinator/coordinator_shard.ts';
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from '../../messages/76_share_group_heartbeat.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { MAX_SUBSCRIPTION_CHARACTERS } from '../../model/limits.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { isSameAssignment, topicPartitionsOf } from '../assignment.ts';
import type { GroupClient } from '../group_client.ts';
import type { GroupContext } from '../group_context.ts';
import { groupFull, groupGone, otherType } from '../group_failures.ts';
import { heartbeatIntervalMs } from '../heartbeat_interval.ts';
import { ShareGroup } from './share_group.ts';
import type { MemberFacts, ShareMember } from './share_member.ts';
import type { Initialization, ShareMembers } from './share_members.ts';

export type ShareHeartbeatResponse = MessageInput<typeof ShareGroupHeartbeatResponse>;

interface ShareHeartbeatResult extends CoordinatorResult<ShareHeartbeatResponse> {
  /** The caller has to begin it when the records are committed. */
  readonly initialization?: Initialization | undefined;
}

const JOIN = 0;
const LEAVE = -1;
const MAX_MEMBER_ID_LENGTH = 36;

/** Handles ShareGroupHeartbeat: members join, leave, and learn which partitions they have. */
export class ShareHeartbeat {
  readonly #context: GroupContext;
  readonly #members: ShareMembers;

  constructor(context: GroupContext, members: ShareMembers) {
    this.#context = context;
    this.#members = members;
  }

  /** @param mayInitialize see {@link ShareMembers.update} */
  handle(
    request: ShareGroupHeartbeatRequest,
    client: GroupClient,
    mayInitialize: boolean,
  ): ShareHeartbeatResult | Failure {
    const invalid = checkRequest(request);
    if (invalid !== undefined) return invalid;
    const group = this.#groupFor(request);
    if (failed(group)) return group;
    if (request.memberEpoch === LEAVE) return this.#leave(group, request.memberId);
    const member = request.memberEpoch === JOIN ? this.#joining(group, request) : alive(group, request);
    if (failed(member)) return member;
    const { before, current, initialization, isWaiting, records } = this.#members.update(
      group,
      { facts: factsOf(member?.facts, request, client), epoch: request.memberEpoch },
      mayInitialize,
    );
    this.#members.heardFrom(group.id, request.memberId);
    const isTold =
      request.subscribedTopicNames !== null || !isSameAssignment(before.assigned, current.assigned);
    return {
      records,
      initialization,
      response: {
        throttleTimeMs: 0,
        errorCode: Errors.NONE,
        memberId: request.memberId,
        memberEpoch: current.epoch,
        heartbeatIntervalMs: heartbeatIntervalMs({
          longestMs: this.#context.settingsOf(group.id).shareHeartbeatIntervalMs,
          memberCount: this.#context.memberCount(),
          isRebalancing: isWaiting || records.length > 0,
        }),
        assignment: isTold ? { topicPartitions: topicPartitionsOf(current.assigned) } : null,
      },
    };
  }

  #groupFor({ groupId, memberEpoch, memberId }: ShareGroupHeartbeatRequest): ShareGroup | Failure {
    const group = this.#context.groups.get(groupId);
    if (group instanceof ShareGroup) return group;
    if (memberEpoch !== JOIN) return groupGone(groupId, memberId);
    // As in Kafka, a group of another type does not become a share group, not even an empty one.
    return group === undefined ? new ShareGroup(groupId) : otherType(group, 'share');
  }

  /** @returns the member that joins again, or undefined if it is new */
  #joining(group: ShareGroup, { memberId }: ShareGroupHeartbeatRequest): ShareMember | undefined | Failure {
    const known = group.member(memberId);
    const isFull = group.memberCount >= this.#context.settings().groupShareMaxSize;
    return known === undefined && isFull ? groupFull(group, 'group.share.max.size') : known;
  }

  #leave(group: ShareGroup, memberId: string): ShareHeartbeatResult | Failure {
    const member = findMember(group, memberId);
    if (failed(member)) return member;
    this.#context.logger.info('Member left', { group: group.id, member: memberId });
    return {
      records: this.#members.remove(group, memberId),
      response: {
        throttleTimeMs: 0,
        errorCode: Errors.NONE,
        memberId,
        memberEpoch: LEAVE,
        heartbeatIntervalMs: 0,
      },
    };
  }
}

function checkRequest(request: ShareGroupHeartbeatRequest): Failure | undefined {
  const { groupId, memberEpoch, memberId, rackId, subscribedTopicNames } = request;
  const refuse = (why: string) => new Failure(Errors.INVALID_REQUEST, why);
  if (memberId.trim() === '') return refuse('MemberId is empty');
  if (memberId.length > MAX_MEMBER_ID_LENGTH) {
    return refuse(`MemberId has ${memberId.length} characters where ${MAX_MEMBER_ID_LENGTH} are allowed`);
  }
  if (groupId.trim() === '') return refuse('GroupId is empty');
  if (rackId?.trim() === '') return refuse('RackId is empty');
  if (memberEpoch < LEAVE) return refuse(`MemberEpoch ${memberEpoch} is invalid`);
  const names = subscribedTopicNames ?? [];
  if (memberEpoch === JOIN && names.length === 0)
    return refuse('A joining member needs SubscribedTopicNames');
  const characters = names.reduce((sum, name) => sum + name.length, 0);
  if (characters <= MAX_SUBSCRIPTION_CHARACTERS) return undefined;
  return refuse(
    `SubscribedTopicNames has ${characters} characters, and ${MAX_SUBSCRIPTION_CHARACTERS} are allowed`,
  );
}

function findMember(group: ShareGroup, memberId: string): ShareMember | Failure {
  const member = group.member(memberId);
  if (member !== undefined) return member;
  return new Failure(Errors.UNKNOWN_MEMBER_ID, `${memberId} is not a member of group ${group.id}`);
}

/** Finds the member of a heartbeat, and checks its epoch. */
function alive(
  group: ShareGroup,
  { memberEpoch, memberId }: ShareGroupHeartbeatRequest,
): ShareMember | Failure {
  const member = findMember(group, memberId);
  if (failed(member)) return member;
  const { epoch, previousEpoch } = member.current;
  // With the previous epoch, the member missed the last response.
  if (memberEpoch === epoch || memberEpoch === previousEpoch) return member;
  return new Failure(
    Errors.FENCED_MEMBER_EPOCH,
    `The epoch of ${memberId} in group ${group.id} is ${epoch}, not ${memberEpoch}: it has to join again`,
  );
}

/** The member's facts with what the request changes: null stands for unchanged. */
function factsOf(
  known: MemberFacts | undefined,
  { memberId, rackId, subscribedTopicNames: names }: ShareGroupHeartbeatRequest,
  { clientHost, clientId }: GroupClient,
): MemberFacts {
  return {
    id: memberId,
    rackId: rackId ?? known?.rackId ?? null,
    clientId,
    clientHost,
    topics: names === null ? (known?.topics ?? new Set()) : new Set(names),
  };
}
