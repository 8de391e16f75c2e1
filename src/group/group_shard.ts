import type {
  CoordinatorRecord,
  CoordinatorResult,
  CoordinatorShard,
  RecordOrigin,
} from '../coordinator/coordinator_shard.ts';
import type { DescribeGroupsResponse } from '../messages/15_describe_groups.ts';
import type { ListGroupsResponse } from '../messages/16_list_groups.ts';
import type { DeleteGroupsResponse } from '../messages/42_delete_groups.ts';
import type { GroupMetadataValue } from '../messages/group/02_group_metadata.ts';
import { Errors } from '../model/error_codes.ts';
import { type Failure, failed } from '../model/failure.ts';
import { NO_PRODUCER_ID } from '../model/ids.ts';
import type { MessageInput } from '../protocol/schema.ts';
import { ClassicGroup } from './classic/classic_group.ts';
import { ClassicJoin } from './classic/classic_join.ts';
import { ClassicMembership } from './classic/classic_membership.ts';
import { ClassicRebalance } from './classic/classic_rebalance.ts';
import { storedClassicGroup } from './classic/stored_classic_group.ts';
import { ConsumerGroup } from './consumer/consumer_group.ts';
import { ConsumerHeartbeat } from './consumer/consumer_heartbeat.ts';
import { ConsumerMembers } from './consumer/consumer_members.ts';
import { type ConsumerRecord, readConsumerRecord } from './consumer/consumer_records.ts';
import { type ConsumerDescription, describeGroup } from './consumer/describe_group.ts';
import type { Group } from './group.ts';
import { classicGroup, type GroupContext, type GroupResult, NO_RECORDS } from './group_context.ts';
import { groupNotFound, nonEmpty, otherType } from './group_failures.ts';
import { type OffsetKey, readGroupRecord } from './group_records.ts';
import { GroupStatistics } from './group_statistics.ts';
import { MemberConnections, type MemberName } from './member_connections.ts';
import { MemberSessions } from './member_sessions.ts';
import { ClassicMembers } from './migration/classic_members.ts';
import { OffsetOperations } from './offsets/offset_operations.ts';
import { OffsetStore } from './offsets/offset_store.ts';
import { OffsetSweep } from './offsets/offset_sweep.ts';
import type { StoredOffset } from './offsets/stored_offset.ts';
import { SweepRunner } from './offsets/sweep_runner.ts';
import { ShareGroup } from './share/share_group.ts';
import { readShareRecord } from './share/share_records.ts';
import { ShareShard } from './share/share_shard.ts';
import { StreamsGroup } from './streams/streams_group.ts';
import { readStreamsRecord } from './streams/streams_records.ts';
import { StreamsShard } from './streams/streams_shard.ts';

export type GroupDescription = MessageInput<typeof DescribeGroupsResponse>['groups'][number];
export type GroupListing = MessageInput<typeof ListGroupsResponse>['groups'][number];
export type GroupDeletion = MessageInput<typeof DeleteGroupsResponse>['results'][number];

const DEAD = 'Dead';
const EXPIRY = 'expiry';
const SESSIONS = 'sessions';
/** After this number of sessions, other requests have their turn. */
const STARTED_AT_ONCE = 5_000;

type GroupShardOptions = Omit<GroupContext, 'groups' | 'sessions'>;

function readRecord(record: CoordinatorRecord, { offset }: RecordOrigin) {
  return (
    readConsumerRecord(record) ??
    readShareRecord(record) ??
    readStreamsRecord(record) ??
    readGroupRecord(record, offset)
  );
}

/**
 * The groups of one partition of __consumer_offsets. A classic group is written when it becomes stable or empty. A
 * rebalance is only in memory, and begins again when another broker becomes coordinator. Groups of the other kinds
 * change only by records.
 */
export class GroupShard implements CoordinatorShard {
  readonly #context: GroupContext;
  readonly #store = new OffsetStore();
  readonly #statistics: GroupStatistics;
  readonly #rebalance: ClassicRebalance;
  readonly join: ClassicJoin;
  readonly membership: ClassicMembership;
  readonly consumers: ConsumerHeartbeat;
  readonly streams: StreamsShard;
  readonly offsets: OffsetOperations;
  readonly shares: ShareShard;
  readonly connections: MemberConnections;
  readonly #consumerMembers: ConsumerMembers;
  readonly #topicSweeps: SweepRunner;
  readonly #expirySweeps: SweepRunner;
  #isActive = false;

  constructor(options: GroupShardOptions, statistics = new GroupStatistics()) {
    this.#statistics = statistics;
    this.#context = { ...options, groups: new Map(), sessions: new MemberSessions(options.timers) };
    this.#rebalance = new ClassicRebalance(this.#context);
    this.#consumerMembers = new ConsumerMembers(this.#context);
    const inConsumerGroups = new ClassicMembers(this.#context, this.#consumerMembers);
    this.join = new ClassicJoin(this.#context, this.#rebalance, inConsumerGroups);
    this.membership = new ClassicMembership(this.#context, this.#rebalance, inConsumerGroups);
    this.consumers = new ConsumerHeartbeat(this.#context, this.#consumerMembers);
    this.streams = new StreamsShard(this.#context);
    this.offsets = new OffsetOperations(this.#context, this.#store, this.#rebalance);
    this.shares = new ShareShard(this.#context);
    this.connections = new MemberConnections(this.#context, member => this.#expire(member));
    this.#topicSweeps = new SweepRunner(options.timers, 'topic sweep', () => ({
      sweep: this.newSweep({ expires: false }),
      succeeded: this.offsets.trashed.sweepBegins(),
    }));
    this.#expirySweeps = new SweepRunner(options.timers, 'expiry sweep', () => ({
      sweep: this.newSweep({ expires: true }),
    }));
  }

  get groups(): Iterable<Group> {
    return this.#context.groups.values();
  }

  /** Number of members of consumer, share and streams groups. */
  get memberCount(): number {
    return this.#context.sessions.size;
  }

  /** Number of committed offsets. */
  get offsetCount(): number {
    return this.#store.size;
  }

  offsetCountOf(groupId: string): number {
    return this.#store.countOf(groupId);
  }

  replay(record: CoordinatorRecord, origin: RecordOrigin): void {
    const read = readRecord(record, origin);
    if (failed(read)) {
      this.#context.logger.error('Skipped an invalid record of __consumer_offsets', {
        offset: origin.offset,
        error: read.toString(),
      });
      return;
    }
    if (this.#isActive) this.#count(read);
    if ('share' in read) this.shares.replay(read.share);
    else if ('streams' in read) this.streams.replay(read.streams, origin);
    else if (read.kind === 'offset') this.#replayOffset(read.key, read.value, origin);
    else if (read.kind === 'group') this.#replayGroup(read.group, read.value);
    else if (read.kind !== 'unknown') this.#replayConsumers(read, origin);
  }

  #count(read: Exclude<ReturnType<typeof readRecord>, Failure>): void {
    const { rebalances } = this.#statistics;
    if ('share' in read) {
      if (read.share.kind === 'epoch' && read.share.value !== undefined) rebalances.share++;
    } else if ('streams' in read) {
      if (read.streams.kind === 'epoch' && read.streams.value !== undefined) rebalances.streams++;
    } else if (read.kind === 'offset') {
      if (read.value !== undefined) this.#statistics.committedOffsets++;
    } else if (read.kind === 'group') {
      // A classic group is written when it has become stable or empty.
      if (read.value !== undefined && read.value.members.length > 0) rebalances.classic++;
    } else if (read.kind === 'epoch' && read.value !== undefined) rebalances.consumer++;
  }

  #replayConsumers(record: ConsumerRecord, { writtenMs }: RecordOrigin): void {
    const { groups } = this.#context;
    const present = groups.get(record.groupId);
    if (record.kind === 'epoch' && record.value === undefined) {
      if (present?.type === 'consumer') groups.delete(record.groupId);
      return;
    }
    if (present instanceof ConsumerGroup) {
      present.replay(record, writtenMs);
      const isRemoval = record.kind === 'member' && record.value === undefined;
      if (isRemoval && this.#isActive) this.#context.sessions.end(present.id, record.memberId);
      return;
    }
    // Tombstones may outlast what they delete.
    if (record.value === undefined) return;
    // The group was of another kind before, or only its offsets are replayed.
    const group = new ConsumerGroup(record.groupId);
    group.replay(record, writtenMs);
    groups.set(group.id, group);
  }

  replayTransactionEnd({ producerId }: RecordOrigin, committed: boolean): void {
    this.#store.endTransaction(producerId, committed);
  }

  #replayOffset(key: OffsetKey, stored: StoredOffset | undefined, { producerId }: RecordOrigin): void {
    if (stored === undefined) {
      this.#store.delete(key);
      return;
    }
    if (!this.#context.groups.has(key.group)) this.#addGroupOfOffsets(key.group);
    if (producerId === NO_PRODUCER_ID) this.#store.set(key, stored);
    else this.#store.setPending(producerId, key, stored);
  }

  /** Adds a group without members, which only stores offsets. */
  #addGroupOfOffsets(id: string): void {
    this.#context.groups.set(id, new ClassicGroup({ id, state: 'Empty', stateTimestampMs: undefined }));
  }

  #replayGroup(id: string, value: GroupMetadataValue | undefined): void {
    const { groups } = this.#context;
    const group = classicGroup(this.#context, id);
    if (value === undefined) {
      if (group === undefined) return;
      if (this.#isActive) this.#rebalance.drop(group);
      groups.delete(id);
      // The group becomes a consumer group, in which its members have to join again.
      group.failAll(Errors.REBALANCE_IN_PROGRESS);
      return;
    }
    // While the shard is active, the group in memory is more complete than the record that was made from it.
    if (this.#isActive && group !== undefined) return;
    const stored = storedClassicGroup(id, value);
    groups.set(id, stored);
    // The group was a consumer group until now.
    if (this.#isActive) this.#rebalance.loaded(stored);
  }

  activated(): void {
    this.#isActive = true;
    for (const group of this.groups) {
      if (group instanceof ClassicGroup) this.#rebalance.loaded(group);
      if (group instanceof ShareGroup) this.shares.activated(group);
    }
    this.#startSessions(this.#context.groups.values());
    // Topics may have been deleted while the groups had no coordinator.
    this.#topicSweeps.schedule();
    this.#scheduleExpiry();
  }

  /** Starts the sessions of the members of consumer and streams groups, some at a time. */
  #startSessions(groups: Iterator<Group>): GroupResult {
    let started = 0;
    while (started < STARTED_AT_ONCE) {
      const next = groups.next();
      if (next.done === true) return NO_RECORDS;
      const group = next.value;
      if (group instanceof ConsumerGroup) this.#consumerMembers.activated(group);
      else if (group instanceof StreamsGroup) this.streams.activated(group);
      else continue;
      started += group.memberCount;
    }
    this.#context.timers.schedule(SESSIONS, 0, () => this.#startSessions(groups));
    return NO_RECORDS;
  }

  dismiss(): void {
    for (const group of this.groups) {
      if (group instanceof ClassicGroup) group.failAll(Errors.NOT_COORDINATOR);
    }
  }

  #expire({ groupId, memberId }: MemberName): GroupResult {
    const classic = classicGroup(this.#context, groupId);
    if (classic !== undefined) return this.#rebalance.expire(classic, memberId);
    this.#context.sessions.expire(groupId, memberId);
    return NO_RECORDS;
  }

  #scheduleExpiry(): void {
    const { timers, settings } = this.#context;
    timers.schedule(EXPIRY, settings().offsetsRetentionCheckIntervalMs, () => {
      this.#scheduleExpiry();
      this.#expirySweeps.schedule();
      return NO_RECORDS;
    });
  }

  newSweep({ expires }: { readonly expires: boolean }): OffsetSweep {
    return new OffsetSweep({
      groups: this.#context.groups,
      offsets: this.offsets,
      expires,
      finish: group => this.shares.sweep([group]),
      countExpired: count => {
        this.#statistics.expiredOffsets += count;
      },
    });
  }

  /** Begins to move or delete the offsets whose topic is gone. */
  followTopics(): GroupResult {
    return this.#topicSweeps.run();
  }

  /** Hides the offsets of deleted topics at once, and begins to remove them. */
  deleteTopics(topics: readonly string[]): GroupResult {
    this.offsets.trashed.topicsDeleted(topics);
    return this.followTopics();
  }

  /** Handles ListGroups. The filters are in lower case; an empty filter matches every group. */
  list(states: ReadonlySet<string>, types: ReadonlySet<string>): GroupListing[] {
    const listed: GroupListing[] = [];
    for (const { id, protocolType = '', state, type } of this.groups) {
      if (types.size > 0 && !types.has(type)) continue;
      if (states.size > 0 && !states.has(state.toLowerCase())) continue;
      listed.push({ groupId: id, protocolType, groupState: state, groupType: type });
    }
    return listed;
  }

  /** Handles DescribeGroups. A group that is not classic is Dead, and newer clients also get an error. */
  describe(groupId: string, tellsNotFound: boolean): GroupDescription {
    const group = classicGroup(this.#context, groupId);
    if (group === undefined) {
      const { code, message } = groupNotFound(groupId);
      const error = tellsNotFound ? { errorCode: code, errorMessage: message } : { errorCode: Errors.NONE };
      return { ...error, groupId, groupState: DEAD, protocolType: '', protocolData: '', members: [] };
    }
    const isStable = group.state === 'Stable';
    return {
      errorCode: Errors.NONE,
      groupId,
      groupState: group.state,
      protocolType: group.protocolType ?? '',
      protocolData: isStable ? (group.protocolName ?? '') : '',
      members: Array.from(group.members, member => ({
        memberId: member.id,
        groupInstanceId: member.instanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        memberMetadata: member.metadataOf(isStable ? group.protocolName : undefined),
        memberAssignment: member.assignment,
      })),
    };
  }

  /** Handles ConsumerGroupDescribe. */
  describeConsumerGroup(groupId: string): ConsumerDescription | Failure {
    const group = this.#context.groups.get(groupId);
    if (group === undefined) return groupNotFound(groupId);
    if (!(group instanceof ConsumerGroup)) return otherType(group, 'consumer');
    const assignorName = this.#consumerMembers.assignorOf(group);
    return describeGroup(group, { assignorName, topics: this.#context.topics() });
  }

  /** Handles DeleteGroups: deletes groups without members, and their offsets. */
  delete(groupIds: readonly string[]): CoordinatorResult<GroupDeletion[]> {
    const records: CoordinatorRecord[] = [];
    const response = groupIds.map((groupId): GroupDeletion => {
      const problem = this.#checkDelete(groupId);
      if (problem !== undefined) return { groupId, errorCode: problem.code, errorMessage: problem.message };
      for (const record of this.offsets.deleteAll(groupId)) records.push(record);
      for (const record of this.#context.groups.get(groupId)!.tombstones()) records.push(record);
      return { groupId, errorCode: Errors.NONE };
    });
    return { records, response, isDivisible: true };
  }

  #checkDelete(groupId: string): Failure | undefined {
    const group = this.#context.groups.get(groupId);
    if (group === undefined) return groupNotFound(groupId);
    return group.isEmpty ? undefined : nonEmpty(group);
  }
}
