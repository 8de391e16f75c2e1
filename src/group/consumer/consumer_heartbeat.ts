import type { CoordinatorRecord, CoordinatorResult } from '../../coordinator/coordinator_shard.ts';
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from '../../messages/68_consumer_group_heartbeat.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { MAX_OWNED_PARTITIONS, MAX_SUBSCRIPTION_CHARACTERS } from '../../model/limits.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { assignmentOf, hasPartition, isSameAssignment, topicPartitionsOf } from '../assignment.ts';
import { ClassicGroup } from '../classic/classic_group.ts';
import type { ConsumerClient, GroupClient } from '../group_client.ts';
import type { GroupContext } from '../group_context.ts';
import { groupFull, groupGone } from '../group_failures.ts';
import { heartbeatIntervalMs } from '../heartbeat_interval.ts';
import { NOTHING_HELD, withoutEpochs } from '../held_partitions.ts';
import { randomUuidText } from '../member_id.ts';
import { AWAY } from '../member_state.ts';
import { giveWay } from '../migration/empty_groups.ts';
import { upgrade } from '../migration/upgrade.ts';
import { findJoiningMember, findLiveMember, findMember } from '../named_member.ts';
import { RegexResolver } from '../regexes/regex_resolver.ts';
import { ConsumerGroup } from './consumer_group.ts';
import type { ConsumerMember, CurrentAssignment, MemberFacts } from './consumer_member.ts';
import type { ConsumerMembers } from './consumer_members.ts';
import { currentRecord } from './consumer_records.ts';

export type ConsumerHeartbeatResponse = MessageInput<typeof ConsumerGroupHeartbeatResponse>;

const JOIN = 0;
const LEAVE = -1;
/** The first version in which clients choose their member id themselves (KIP-1082). */
const FIRST_VERSION_WITH_OWN_IDS = 1;

interface Found {
  readonly group: ConsumerGroup;
  /** The records that make a group of another kind the consumer group. */
  readonly conversion: readonly CoordinatorRecord[];
}

/** Handles ConsumerGroupHeartbeat: members join, leave, and learn which partitions they have. */
export class ConsumerHeartbeat {
  readonly #context: GroupContext;
  readonly #members: ConsumerMembers;
  readonly #regexes: RegexResolver;

  constructor(context: GroupContext, members: ConsumerMembers) {
    this.#context = context;
    this.#members = members;
    this.#regexes = new RegexResolver(context);
  }

  handle(
    request: ConsumerGroupHeartbeatRequest,
    client: ConsumerClient,
  ): CoordinatorResult<ConsumerHeartbeatResponse> | Failure {
    const invalid = this.#checkRequest(request, client.apiVersion);
    if (invalid !== undefined) return invalid;
    const found = this.#groupFor(request);
    if (failed(found)) return found;
    const { conversion, group } = found;
    if (request.memberEpoch < 0) return this.#leave(group, request);
    const member = request.memberEpoch === JOIN ? this.#joining(group, request) : alive(group, request);
    if (failed(member)) return member;
    const invalidRegex = this.#regexes.check(group, request.subscribedTopicRegex ?? '');
    if (invalidRegex !== undefined) return invalidRegex;
    const result = this.#update(group, member, request, client);
    // A target assignment of many members needs several batches. If the last ones are missing, the next heartbeat
    // computes another one; until then, each partition stays with its owner.
    if (conversion.length === 0) return { ...result, isDivisible: true };
    return { ...result, records: [...conversion, ...result.records] };
  }

  #checkRequest(request: ConsumerGroupHeartbeatRequest, apiVersion: number): Failure | undefined {
    const { groupId, instanceId, memberEpoch, memberId, rackId, serverAssignor } = request;
    const refuse = (why: string) => new Failure(Errors.INVALID_REQUEST, why);
    if (groupId.trim() === '') return refuse('GroupId is empty');
    if (instanceId?.trim() === '') return refuse('InstanceId is empty');
    if (rackId?.trim() === '') return refuse('RackId is empty');
    const needsId = apiVersion >= FIRST_VERSION_WITH_OWN_IDS || memberEpoch > JOIN || memberEpoch === LEAVE;
    if (needsId && memberId.trim() === '') return refuse('MemberId is empty');
    if (memberEpoch < AWAY) return refuse(`MemberEpoch ${memberEpoch} is invalid`);
    if (memberEpoch === AWAY && instanceId === null) {
      return refuse('MemberEpoch -2 is only for static members, which have an InstanceId');
    }
    if (memberEpoch === JOIN) {
      if (request.rebalanceTimeoutMs < 0) return refuse('A joining member needs RebalanceTimeoutMs');
      if (request.topicPartitions === null || request.topicPartitions.length > 0) {
        return refuse('A joining member must send TopicPartitions, and must not own any');
      }
      if (request.subscribedTopicNames === null && request.subscribedTopicRegex === null) {
        return refuse('A joining member needs SubscribedTopicNames or SubscribedTopicRegex');
      }
    }
    const tooLarge = checkSize(request);
    if (tooLarge !== undefined) return refuse(tooLarge);
    const { groupConsumerAssignors: assignors } = this.#context.settings();
    if (serverAssignor === null || assignors.includes(serverAssignor)) return undefined;
    return new Failure(
      Errors.UNSUPPORTED_ASSIGNOR,
      `Assignor ${serverAssignor} is not supported: this broker has ${assignors.join(', ')}`,
    );
  }

  #groupFor({ groupId, memberEpoch, memberId }: ConsumerGroupHeartbeatRequest): Found | Failure {
    const group = this.#context.groups.get(groupId);
    if (group instanceof ConsumerGroup) return { group, conversion: [] };
    if (memberEpoch !== JOIN) return groupGone(groupId, memberId);
    const removal = group === undefined ? [] : giveWay(group, 'consumer');
    if (removal !== undefined) return { group: new ConsumerGroup(groupId), conversion: removal };
    if (group instanceof ClassicGroup) {
      const upgraded = upgrade(this.#context, group);
      if (failed(upgraded)) return upgraded;
      for (const { current, facts } of upgraded.group.members.values()) {
        this.#members.heardFrom(upgraded.group, facts, { records: [], before: current, current });
      }
      return { group: upgraded.group, conversion: upgraded.records };
    }
    return new Failure(Errors.GROUP_ID_NOT_FOUND, `Group ${groupId} is a ${group!.type} group`);
  }

  /** @returns the member that joins again, or undefined if it is new */
  #joining(
    group: ConsumerGroup,
    request: ConsumerGroupHeartbeatRequest,
  ): ConsumerMember | undefined | Failure {
    // A member of the classic protocol gives way, as it does among its own kind.
    const known = findJoiningMember(group, request, ({ facts }) => facts.classic !== undefined);
    const isFull = group.memberCount >= this.#context.settings().groupConsumerMaxSize;
    return known === undefined && isFull ? groupFull(group, 'group.consumer.max.size') : known;
  }

  #update(
    group: ConsumerGroup,
    known: ConsumerMember | undefined,
    request: ConsumerGroupHeartbeatRequest,
    client: ConsumerClient,
  ): CoordinatorResult<ConsumerHeartbeatResponse> {
    const facts = this.#factsOf(known?.facts, request, client);
    const owned = request.topicPartitions === null ? undefined : assignmentOf(request.topicPartitions);
    const replaced = known !== undefined && known.facts.id !== facts.id ? known.facts.id : undefined;
    const update = this.#members.update(group, {
      facts,
      owned,
      ...(replaced !== undefined && { replacedId: replaced }),
      ...(request.memberEpoch !== JOIN && { toldEpoch: request.memberEpoch }),
    });
    this.#members.heardFrom(group, facts, update);
    this.#regexes.heardFrom(group, facts, client.mayDescribe);
    const { before, current, records } = update;
    const isComplete =
      request.rebalanceTimeoutMs >= 0 &&
      request.topicPartitions !== null &&
      (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null);
    const isTold =
      request.memberEpoch === JOIN || isComplete || !isSameAssignment(before.assigned, current.assigned);
    const isRebalancing = records.length > 0 || group.state !== 'Stable';
    return {
      records,
      response: {
        throttleTimeMs: 0,
        errorCode: Errors.NONE,
        memberId: facts.id,
        memberEpoch: current.epoch,
        heartbeatIntervalMs: this.#intervalFor(group, facts, { client, isRebalancing }),
        assignment: isTold ? { topicPartitions: topicPartitionsOf(current.assigned) } : null,
      },
    };
  }

  #intervalFor(
    group: ConsumerGroup,
    { instanceId }: MemberFacts,
    { client, isRebalancing }: { readonly client: ConsumerClient; readonly isRebalancing: boolean },
  ): number {
    const { consumerHeartbeatIntervalMs: longestMs, disconnectTimeoutMs } = this.#context.settingsOf(
      group.id,
    );
    // With `disconnect.timeout.ms`, a dynamic member whose connection breaks must send its next heartbeat soon.
    const mustReturnSoon = disconnectTimeoutMs >= 0 && instanceId === null;
    if (client.needsFullInterval && !mustReturnSoon) return longestMs;
    return heartbeatIntervalMs({ longestMs, memberCount: this.#context.memberCount(), isRebalancing });
  }

  /** The member's facts with what the request changes: null stands for unchanged. */
  #factsOf(
    known: MemberFacts | undefined,
    request: ConsumerGroupHeartbeatRequest,
    { clientHost, clientId }: GroupClient,
  ): MemberFacts {
    const { instanceId, memberId, rackId, rebalanceTimeoutMs, serverAssignor } = request;
    const { subscribedTopicNames: names, subscribedTopicRegex: regex } = request;
    return {
      id: memberId === '' ? randomUuidText(this.#context.random) : memberId,
      instanceId: instanceId ?? known?.instanceId ?? null,
      rackId: rackId ?? known?.rackId ?? null,
      clientId,
      clientHost,
      topics: names === null ? (known?.topics ?? new Set()) : new Set(names),
      regex: regex ?? known?.regex ?? '',
      rebalanceTimeoutMs: rebalanceTimeoutMs < 0 ? known!.rebalanceTimeoutMs : rebalanceTimeoutMs,
      assignor: serverAssignor ?? known?.assignor ?? null,
      classic: undefined,
    };
  }

  #leave(
    group: ConsumerGroup,
    request: ConsumerGroupHeartbeatRequest,
  ): CoordinatorResult<ConsumerHeartbeatResponse> | Failure {
    const member = findMember(group, request);
    if (failed(member)) return member;
    const { current, facts } = member;
    const { memberEpoch, memberId } = request;
    const response = {
      throttleTimeMs: 0,
      errorCode: Errors.NONE,
      memberId,
      memberEpoch,
      heartbeatIntervalMs: 0,
    };
    if (memberEpoch === AWAY) {
      const away = {
        ...current,
        epoch: AWAY,
        assigned: withoutEpochs(current.assigned),
        revoking: NOTHING_HELD,
      };
      return { records: [currentRecord(group.id, facts.id, away)], response };
    }
    this.#context.logger.info('Member left', { group: group.id, member: facts.id });
    return { records: this.#members.remove(group, [facts.id]), response };
  }
}

/** @returns what is too large in the request */
function checkSize({
  subscribedTopicNames: names,
  topicPartitions,
}: ConsumerGroupHeartbeatRequest): string | undefined {
  let characters = 0;
  for (const name of names ?? []) characters += name.length;
  if (characters > MAX_SUBSCRIPTION_CHARACTERS) {
    return `SubscribedTopicNames has ${characters} characters, and ${MAX_SUBSCRIPTION_CHARACTERS} are allowed: subscribe to a regular expression`;
  }
  let owned = 0;
  for (const { partitions } of topicPartitions ?? []) owned += partitions.length;
  if (owned <= MAX_OWNED_PARTITIONS) return undefined;
  return `TopicPartitions has ${owned} partitions, and a member may own ${MAX_OWNED_PARTITIONS}`;
}

/** Whether the member owns no more than it was told. */
function holdsAll(
  { assigned, revoking }: CurrentAssignment,
  owned: NonNullable<ConsumerGroupHeartbeatRequest['topicPartitions']>,
): boolean {
  return owned.every(({ partitions, topicId }) =>
    partitions.every(each => hasPartition(assigned, topicId, each) || hasPartition(revoking, topicId, each)),
  );
}

/** Finds the member of a heartbeat, and checks its epoch. */
function alive(group: ConsumerGroup, request: ConsumerGroupHeartbeatRequest): ConsumerMember | Failure {
  const { topicPartitions: owned } = request;
  return findLiveMember(group, request, ({ current }) => owned !== null && holdsAll(current, owned));
}
