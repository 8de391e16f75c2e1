import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import { assert } from '../../model/assert.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import type { Failure } from '../../model/failure.ts';
import { CONSUMER_PROTOCOL_TYPE, subscribedTopicsOf } from '../consumer_protocol.ts';
import type { Group, OffsetCommit } from '../group.ts';
import { nonEmpty } from '../group_failures.ts';
import { groupTombstone } from '../group_records.ts';
import type { StoredOffset } from '../offsets/stored_offset.ts';
import type { ClassicMember, MemberProtocol } from './classic_member.ts';
import { checkClassicCommit, retainedSinceMs } from './classic_offsets.ts';
import {
  type JoinResponse,
  joinRefused,
  type Respond,
  type SyncResponse,
  syncRefused,
} from './classic_responses.ts';
import type { ClassicState } from './classic_state.ts';

const TRANSITIONS: Readonly<Record<ClassicState, readonly ClassicState[]>> = {
  Empty: ['PreparingRebalance'],
  PreparingRebalance: ['CompletingRebalance', 'Empty'],
  CompletingRebalance: ['Stable', 'PreparingRebalance'],
  Stable: ['PreparingRebalance'],
};

const NO_ASSIGNMENT = Buffer.alloc(0);

interface ClassicGroupOptions {
  readonly id: string;
  readonly state: 'Empty' | 'Stable';
  readonly generation?: number;
  readonly protocolType?: string;
  readonly protocolName?: string;
  readonly leaderId?: string;
  /** Undefined if the group has no record, or its record does not have it. */
  readonly stateTimestampMs: number | undefined;
  /** See `ClassicGroup.isUnassigned`. */
  readonly isUnassigned?: boolean;
}

/**
 * A group of the classic protocol: its members join for each rebalance, and one of them, the leader, assigns partitions.
 *
 *     Empty               → PreparingRebalance   a member joins
 *     PreparingRebalance  → CompletingRebalance  all members have joined, or the rebalance timeout is over
 *     PreparingRebalance  → Empty                the last member has left
 *     CompletingRebalance → Stable               the leader's assignment is committed
 *     CompletingRebalance → PreparingRebalance   a member joins, leaves or times out, or the assignment is not committed
 *     Stable              → PreparingRebalance   a member joins, leaves or times out, or the leader joins again
 *
 * A group without members, offsets and a record does not exist. Clients see it in the state Dead.
 */
export class ClassicGroup implements Group {
  readonly type = 'classic';
  readonly isDeletedWithoutOffsets = true;
  readonly id: string;
  /**
   * Whether the group was a consumer group before, and its members still have to share the partitions of a member that
   * left. The record of such a group has no leader.
   */
  readonly isUnassigned: boolean;
  #state: ClassicState;
  /** Undefined before the first transition. */
  #previousState: ClassicState | undefined;
  #stateTimestampMs: number | undefined;
  /** Counts the rebalances. */
  #generation: number;
  /** Undefined while no member has ever joined: the group only stores offsets. */
  #protocolType: string | undefined;
  /** The assignor of the present generation. */
  #protocolName: string | undefined;
  /** A member, unless the group has none. */
  #leaderId: string | undefined;
  readonly #members = new Map<string, ClassicMember>();
  /** Number of members that support an assignor, by its name. */
  readonly #supporters = new Map<string, number>();
  /** The ids of all static members, by instance id. */
  readonly #staticMembers = new Map<string, string>();
  /** JoinGroup requests that wait for the end of the rebalance, by member id. */
  readonly #joins = new Map<string, Respond<JoinResponse>>();
  /** SyncGroup requests that wait for the leader's assignment, by member id. */
  readonly #syncs = new Map<string, Respond<SyncResponse>>();
  /** Ids that were assigned with MEMBER_ID_REQUIRED and whose clients have not joined yet. None is a member. */
  readonly pendingJoins = new Set<string>();
  /** Members that have not sent SyncGroup in the present generation. */
  readonly pendingSyncs = new Set<string>();
  /** The topics of all members in the present generation; undefined if they are unknown. */
  #subscribedTopics: ReadonlySet<string> | undefined;
  /** Whether a member has joined since an initial rebalance was last extended. */
  hasNewMember = false;

  constructor(options: ClassicGroupOptions) {
    this.id = options.id;
    this.#state = options.state;
    this.#stateTimestampMs = options.stateTimestampMs;
    this.#generation = options.generation ?? 0;
    this.#protocolType = options.protocolType;
    this.#protocolName = options.protocolName;
    this.#leaderId = options.leaderId;
    this.isUnassigned = options.isUnassigned ?? false;
  }

  get state(): ClassicState {
    return this.#state;
  }

  get previousState(): ClassicState | undefined {
    return this.#previousState;
  }

  /** The time of the last transition, in wall-clock milliseconds. */
  get stateTimestampMs(): number | undefined {
    return this.#stateTimestampMs;
  }

  get generation(): number {
    return this.#generation;
  }

  get protocolType(): string | undefined {
    return this.#protocolType;
  }

  get protocolName(): string | undefined {
    return this.#protocolName;
  }

  get leaderId(): string | undefined {
    return this.#leaderId;
  }

  get isEmpty(): boolean {
    return this.#state === 'Empty';
  }

  get members(): Iterable<ClassicMember> {
    return this.#members.values();
  }

  get memberCount(): number {
    return this.#members.size;
  }

  member(id: string): ClassicMember | undefined {
    return this.#members.get(id);
  }

  instanceIdOf(id: string): string | null | undefined {
    return this.#members.get(id)?.instanceId;
  }

  staticMemberId(instanceId: string): string | undefined {
    return this.#staticMembers.get(instanceId);
  }

  isLeader(memberId: string): boolean {
    return this.#leaderId === memberId;
  }

  isAwaitingJoin(memberId: string): boolean {
    return this.#joins.has(memberId);
  }

  get awaitingJoinCount(): number {
    return this.#joins.size;
  }

  get hasAllMembersJoined(): boolean {
    return this.#members.size === this.#joins.size && this.pendingJoins.size === 0;
  }

  /** The longest rebalance timeout of a member. */
  get rebalanceTimeoutMs(): number {
    let longest = 0;
    for (const member of this.#members.values()) longest = Math.max(longest, member.rebalanceTimeoutMs);
    return longest;
  }

  get canRebalance(): boolean {
    return TRANSITIONS[this.#state].includes('PreparingRebalance');
  }

  get isOfConsumers(): boolean {
    return this.#protocolType === CONSUMER_PROTOCOL_TYPE;
  }

  /** Whether a member without heartbeats stays in the group, since it waits for the coordinator's response. */
  satisfiesHeartbeat(member: ClassicMember): boolean {
    return !member.isNew && (this.#joins.has(member.id) || this.#syncs.has(member.id));
  }

  /** @returns NONE, UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID */
  checkMember(memberId: string, instanceId: string | null): ErrorCode {
    if (instanceId !== null) {
      const known = this.#staticMembers.get(instanceId);
      if (known === undefined) return Errors.UNKNOWN_MEMBER_ID;
      if (known !== memberId) return Errors.FENCED_INSTANCE_ID;
    }
    return this.#members.has(memberId) ? Errors.NONE : Errors.UNKNOWN_MEMBER_ID;
  }

  /** Whether a member with these assignors can join. A rebalance can have lost all members, and then takes any assignor. */
  supports(protocolType: string, protocols: readonly { readonly name: string }[]): boolean {
    if (this.#state === 'Empty') return protocolType !== '' && protocols.length > 0;
    if (protocolType !== this.#protocolType) return false;
    return protocols.some(({ name }) => (this.#supporters.get(name) ?? 0) === this.#members.size);
  }

  /** Adds a member. The first one determines the protocol type and becomes leader. */
  add(member: ClassicMember, protocolType: string, join?: Respond<JoinResponse>): void {
    assert(!this.#members.has(member.id), `${member.id} is already a member of ${this.id}`);
    if (this.#members.size === 0) this.#protocolType = protocolType;
    assert(this.#protocolType === protocolType, `a member with another protocol type joins ${this.id}`);
    if (member.instanceId !== null) {
      assert(!this.#staticMembers.has(member.instanceId), `${member.instanceId} joins ${this.id} twice`);
      this.#staticMembers.set(member.instanceId, member.id);
    }
    this.#leaderId ??= member.id;
    this.#put(member);
    if (join !== undefined) this.awaitJoin(member, join);
    this.pendingJoins.delete(member.id);
  }

  /** Removes a member or a pending id. Its waiting requests fail. */
  remove(memberId: string): void {
    const member = this.#members.get(memberId);
    if (member !== undefined) this.#drop(member);
    this.completeJoin(memberId, joinRefused('', Errors.UNKNOWN_MEMBER_ID));
    this.completeSync(memberId, syncRefused(Errors.UNKNOWN_MEMBER_ID));
    if (member !== undefined && member.instanceId !== null) this.#staticMembers.delete(member.instanceId);
    if (this.#leaderId === memberId) this.#leaderId = this.#members.keys().next().value;
    this.pendingJoins.delete(memberId);
    this.pendingSyncs.delete(memberId);
  }

  /** Replaces a static member by the next run of the same instance. Waiting requests with the old id are fenced. */
  replaceStatic(old: ClassicMember, successor: ClassicMember): void {
    assert(
      old.instanceId !== null && old.instanceId === successor.instanceId,
      'a static member is replaced by another instance',
    );
    this.completeJoin(old.id, joinRefused(old.id, Errors.FENCED_INSTANCE_ID));
    this.completeSync(old.id, syncRefused(Errors.FENCED_INSTANCE_ID));
    this.#drop(old);
    this.#put(successor);
    this.#staticMembers.set(old.instanceId, successor.id);
    if (this.#leaderId === old.id) this.#leaderId = successor.id;
    if (this.pendingSyncs.delete(old.id)) this.pendingSyncs.add(successor.id);
  }

  update(
    member: ClassicMember,
    change: {
      readonly protocols: readonly MemberProtocol[];
      readonly rebalanceTimeoutMs: number;
      readonly sessionTimeoutMs: number;
    },
  ): void {
    this.#countSupport(member, -1);
    member.protocols = change.protocols;
    this.#countSupport(member, 1);
    member.rebalanceTimeoutMs = change.rebalanceTimeoutMs;
    member.sessionTimeoutMs = change.sessionTimeoutMs;
  }

  /** Makes a JoinGroup request wait. An earlier one of the same member fails, since its client has given it up. */
  awaitJoin({ id }: ClassicMember, respond: Respond<JoinResponse>): void {
    this.completeJoin(id, joinRefused(id, Errors.REBALANCE_IN_PROGRESS));
    this.#joins.set(id, respond);
  }

  completeJoin(memberId: string, response: JoinResponse): void {
    const respond = this.#joins.get(memberId);
    this.#joins.delete(memberId);
    respond?.(response);
  }

  awaitSync({ id }: ClassicMember, respond: Respond<SyncResponse>): void {
    this.completeSync(id, syncRefused(Errors.REBALANCE_IN_PROGRESS));
    this.#syncs.set(id, respond);
  }

  /** @returns whether a SyncGroup request of the member was waiting */
  completeSync(memberId: string, response: SyncResponse): boolean {
    const respond = this.#syncs.get(memberId);
    this.#syncs.delete(memberId);
    respond?.(response);
    return respond !== undefined;
  }

  /** Replaces a leader that has not joined the rebalance by a member that has. @returns false if no member has */
  electJoinedLeader(): boolean {
    if (this.#leaderId !== undefined && this.#joins.has(this.#leaderId)) return true;
    for (const id of this.#members.keys()) {
      if (!this.#joins.has(id)) continue;
      this.#leaderId = id;
      return true;
    }
    return false;
  }

  transitionTo(state: ClassicState, nowMs: number): void {
    assert(
      TRANSITIONS[this.#state].includes(state),
      `group ${this.id} cannot change from ${this.#state} to ${state}`,
    );
    this.#previousState = this.#state;
    this.#state = state;
    this.#stateTimestampMs = nowMs;
  }

  /** Begins the next generation with the present members. */
  beginGeneration(nowMs: number): void {
    this.#generation++;
    this.#protocolName = this.#members.size === 0 ? undefined : this.selectProtocol();
    this.computeSubscribedTopics();
    this.transitionTo(this.#members.size === 0 ? 'Empty' : 'CompletingRebalance', nowMs);
    this.pendingSyncs.clear();
  }

  /** The assignor that most members prefer, out of those that all members support. */
  selectProtocol(): string {
    const candidates = this.#candidates();
    const votes = new Map<string, number>();
    for (const member of this.#members.values()) {
      const choice = member.vote(candidates);
      votes.set(choice, (votes.get(choice) ?? 0) + 1);
    }
    let winner = '';
    for (const [name, count] of votes) if (count > (votes.get(winner) ?? 0)) winner = name;
    return winner;
  }

  /** The assignors that all members support. */
  #candidates(): ReadonlySet<string> {
    const candidates = new Set<string>();
    for (const [name, count] of this.#supporters) if (count === this.#members.size) candidates.add(name);
    return candidates;
  }

  #put(member: ClassicMember): void {
    this.#members.set(member.id, member);
    this.#countSupport(member, 1);
  }

  #drop(member: ClassicMember): void {
    this.#members.delete(member.id);
    this.#countSupport(member, -1);
  }

  #countSupport({ protocols }: ClassicMember, change: number): void {
    for (const name of new Set(protocols.map(protocol => protocol.name))) {
      const count = (this.#supporters.get(name) ?? 0) + change;
      if (count === 0) this.#supporters.delete(name);
      else this.#supporters.set(name, count);
    }
  }

  /** Sets the assignment of every member, empty unless the leader sent one, and answers waiting SyncGroup requests. */
  propagateAssignments(
    assignments: ReadonlyMap<string, Buffer>,
    answered: (member: ClassicMember) => void,
  ): void {
    for (const member of this.#members.values()) {
      member.assignment = assignments.get(member.id) ?? NO_ASSIGNMENT;
      const isAnswered = this.completeSync(member.id, {
        errorCode: Errors.NONE,
        protocolType: this.#protocolType ?? null,
        protocolName: this.#protocolName ?? null,
        assignment: member.assignment,
      });
      if (isAnswered) answered(member);
    }
  }

  /** Clears the assignments of this generation. Waiting SyncGroup requests fail. */
  dropAssignments(errorCode: ErrorCode, answered: (member: ClassicMember) => void): void {
    for (const member of this.#members.values()) {
      member.assignment = NO_ASSIGNMENT;
      if (this.completeSync(member.id, syncRefused(errorCode))) answered(member);
    }
  }

  /** Fails all waiting requests. */
  failAll(errorCode: ErrorCode): void {
    for (const memberId of [...this.#joins.keys()])
      this.completeJoin(memberId, joinRefused(memberId, errorCode));
    for (const memberId of [...this.#syncs.keys()]) this.completeSync(memberId, syncRefused(errorCode));
  }

  /** To be called when the members and the assignor of a generation are set. */
  computeSubscribedTopics(): void {
    this.#subscribedTopics = this.#readSubscriptions();
  }

  #readSubscriptions(): ReadonlySet<string> | undefined {
    if (!this.isOfConsumers) return undefined;
    const all = new Set<string>();
    if (this.#members.size === 0) return all;
    if (this.#protocolName === undefined) return undefined;
    for (const member of this.#members.values()) {
      const topics = subscribedTopicsOf(member.metadataOf(this.#protocolName));
      if (topics === undefined) return undefined;
      for (const topic of topics) all.add(topic);
    }
    return all;
  }

  /** Whether a consumer of the group subscribes to the topic; true if the subscriptions are unknown. */
  isSubscribedTo(topic: string): boolean {
    return this.#subscribedTopics?.has(topic) ?? this.isOfConsumers;
  }

  get knowsSubscriptions(): boolean {
    return this.#subscribedTopics !== undefined;
  }

  checkCommit(commit: OffsetCommit): Failure | undefined {
    return checkClassicCommit(this, commit);
  }

  checkFetch(): undefined {
    return undefined;
  }

  /** While consumers are members, the offsets of topics that nobody subscribes to can be deleted. */
  checkOffsetDelete(): Failure | undefined {
    return this.isEmpty || this.isOfConsumers ? undefined : nonEmpty(this);
  }

  retainedSinceMs(stored: StoredOffset): number | undefined {
    return retainedSinceMs(this, stored);
  }

  tombstones(): CoordinatorRecord[] {
    return [groupTombstone(this.id)];
  }
}
