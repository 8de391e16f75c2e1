import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import type { Failure } from '../../model/failure.ts';
import { checkCommitEpoch, checkFetchEpoch } from '../epoch_checks.ts';
import type { Group, OffsetClient, OffsetCommit } from '../group.ts';
import type { TargetEpoch } from '../group_epochs.ts';
import type { StoredOffset } from '../offsets/stored_offset.ts';
import type { ConfiguredTopology } from './configured_topology.ts';
import type { Endpoints } from './endpoints.ts';
import { type CurrentTasks, NEW_MEMBER, type StreamsFacts, type StreamsMember } from './streams_member.ts';
import {
  groupTombstones,
  memberTombstones,
  NOT_VALIDATED,
  type StreamsEpoch,
  type StreamsRecord,
} from './streams_records.ts';
import { type HeldTasks, hasTasks, isSameTasks, NO_TASKS, type Role, type Tasks } from './tasks.ts';
import { sourcesOf, type Topology } from './topology.ts';

/** The names of the states in ListGroups and StreamsGroupDescribe. */
type StreamsGroupState = 'Empty' | 'NotReady' | 'Assigning' | 'Reconciling' | 'Stable';

/** The group's topology with the cluster's topics. */
export interface GroupTopology extends ConfiguredTopology {
  /** The layout of the cluster's topics. */
  readonly layout: number;
  /** See `topicsHash`. */
  readonly hash: bigint;
  readonly endpoints: Endpoints;
}

/** A new group has this epoch, and an empty target assignment of this epoch. */
const FIRST_EPOCH = 1;

/**
 * A group of the streams protocol (KIP-1071): the members run one Kafka Streams application, and this broker assigns its
 * tasks.
 *
 *     Empty        no members
 *     NotReady     topics of the application are missing, or have wrong numbers of partitions
 *     Assigning    the members, topics or settings have changed since the target assignment was computed
 *     Reconciling  some members have not reached the target assignment
 *     Stable       all members have
 *
 * Only records change a group, apart from the fields that are marked as not stored.
 */
export class StreamsGroup implements Group {
  readonly type = 'streams';
  readonly protocolType = 'streams';
  readonly isDeletedWithoutOffsets = true;
  readonly id: string;
  #epoch: StreamsEpoch = {
    epoch: FIRST_EPOCH,
    topicsHash: 0n,
    validatedTopologyEpoch: NOT_VALIDATED,
    assignmentSettings: new Map(),
  };
  /** When the epoch was last written, in wall-clock milliseconds. In an empty group, the last member left then. */
  #epochWrittenMs = 0;
  #target: TargetEpoch = { epoch: FIRST_EPOCH, assignedMs: 0 };
  #topology: Topology | undefined;
  /** By topic: the subtopology that reads it. */
  #readers: ReadonlyMap<string, string> = new Map();
  readonly #members = new Map<string, StreamsMember>();
  /** The tasks of members whose facts are not replayed yet: compaction may leave them further back in the log. */
  readonly #early = new Map<string, CurrentTasks>();
  readonly #targets = new Map<string, Tasks>();
  /** The members that have a task or have yet to give it up, by role, subtopology and partition. */
  readonly #holders: Readonly<Record<Role, Map<string, Map<number, readonly string[]>>>> = {
    active: new Map(),
    standby: new Map(),
  };
  /** The ids of static members by instance id. */
  readonly #staticMembers = new Map<string, string>();
  /** Undefined after a change, until somebody asks. */
  #state: StreamsGroupState | undefined;
  /** The topology with the topics that exist; undefined until it is needed. Not stored. */
  configured: GroupTopology | undefined;
  /** The member that asked all members to stop. Not stored: it asks again with each heartbeat. */
  shutdownRequestedBy: string | undefined;
  /** Rises when a member with an endpoint gets or loses tasks. Not stored: a coordinator begins with a random one. */
  endpointEpoch = 0;

  constructor(id: string) {
    this.id = id;
  }

  get epoch(): StreamsEpoch {
    return this.#epoch;
  }

  get targetEpoch(): number {
    return this.#target.epoch;
  }

  /** When the target assignment was computed, in wall-clock milliseconds. */
  get assignedMs(): number {
    return this.#target.assignedMs;
  }

  get topology(): Topology | undefined {
    return this.#topology;
  }

  get isEmpty(): boolean {
    return this.#members.size === 0;
  }

  get memberCount(): number {
    return this.#members.size;
  }

  get members(): ReadonlyMap<string, StreamsMember> {
    return this.#members;
  }

  get state(): StreamsGroupState {
    this.#state ??= this.#computeState();
    return this.#state;
  }

  #computeState(): StreamsGroupState {
    if (this.isEmpty) return 'Empty';
    if (this.#epoch.validatedTopologyEpoch !== this.#topology?.epoch) return 'NotReady';
    if (this.#epoch.epoch > this.targetEpoch) return 'Assigning';
    for (const { current } of this.#members.values()) {
      if (current.state !== 'stable' || current.epoch !== this.targetEpoch) return 'Reconciling';
    }
    return 'Stable';
  }

  member(id: string): StreamsMember | undefined {
    return this.#members.get(id);
  }

  instanceIdOf(id: string): string | null | undefined {
    return this.#members.get(id)?.facts.instanceId;
  }

  staticMember(instanceId: string): StreamsMember | undefined {
    const id = this.#staticMembers.get(instanceId);
    return id === undefined ? undefined : this.#members.get(id);
  }

  /** Each member's part of the target assignment. May have members whose other records are not replayed yet. */
  get targets(): ReadonlyMap<string, Tasks> {
    return this.#targets;
  }

  /** Whether the target assignment has any tasks. */
  get hasAssigned(): boolean {
    for (const target of this.#targets.values()) if (hasTasks(target)) return true;
    return false;
  }

  targetOf(memberId: string): Tasks {
    return this.#targets.get(memberId) ?? NO_TASKS;
  }

  /** The members that have the task in this role, or that have yet to give it up. */
  holdersOf(role: Role, subtopologyId: string, partition: number): readonly string[] {
    return this.#holders[role].get(subtopologyId)?.get(partition) ?? [];
  }

  isSubscribedTo(topic: string): boolean {
    return !this.isEmpty && this.#readers.has(topic);
  }

  /** Applies a record of the group. Must accept any order, since compaction removes records. */
  replay(record: StreamsRecord, writtenMs: number): void {
    this.#state = undefined;
    switch (record.kind) {
      case 'epoch':
        if (record.value === undefined) break;
        this.#epoch = record.value;
        this.#epochWrittenMs = writtenMs;
        break;
      case 'topology':
        this.#replaceTopology(record.value);
        break;
      case 'target epoch':
        if (record.value !== undefined) this.#target = record.value;
        break;
      case 'target':
        if (record.value === undefined) this.#targets.delete(record.memberId);
        else this.#targets.set(record.memberId, record.value);
        break;
      case 'member':
        if (record.value === undefined) this.#remove(record.memberId);
        else this.#put(record.value);
        break;
      case 'current':
        this.#replaceCurrent(record.memberId, record.value);
        break;
    }
  }

  #replaceTopology(topology: Topology | undefined): void {
    this.#topology = topology;
    this.configured = undefined;
    const readers = new Map<string, string>();
    for (const subtopology of topology?.subtopologies ?? []) {
      for (const topic of sourcesOf(subtopology)) readers.set(topic, subtopology.subtopologyId);
    }
    this.#readers = readers;
  }

  #put(facts: StreamsFacts): void {
    const { id, instanceId } = facts;
    const known = this.#members.get(id);
    if (known !== undefined) this.#forgetInstance(known.facts);
    const current = known?.current ?? this.#early.get(id) ?? NEW_MEMBER;
    this.#early.delete(id);
    this.#members.set(id, { facts, current });
    if (instanceId !== null) this.#staticMembers.set(instanceId, id);
    if (known === undefined) this.#hold(id, current);
  }

  #remove(memberId: string): void {
    const known = this.#members.get(memberId);
    if (known === undefined) return;
    this.#forgetInstance(known.facts);
    this.#release(memberId, known.current);
    this.#members.delete(memberId);
    if (this.isEmpty) this.shutdownRequestedBy = undefined;
  }

  #forgetInstance({ id, instanceId }: StreamsFacts): void {
    if (instanceId !== null && this.#staticMembers.get(instanceId) === id) {
      this.#staticMembers.delete(instanceId);
    }
  }

  #replaceCurrent(memberId: string, current: CurrentTasks | undefined): void {
    const known = this.#members.get(memberId);
    if (known === undefined) {
      if (current === undefined) this.#early.delete(memberId);
      else this.#early.set(memberId, current);
      return;
    }
    const next = current ?? NEW_MEMBER;
    this.#release(memberId, known.current);
    this.#members.set(memberId, { facts: known.facts, current: next });
    this.#hold(memberId, next);
    if (known.facts.endpoint !== null && !isSameTasks(known.current.assigned, next.assigned)) {
      this.endpointEpoch++;
    }
  }

  #hold(memberId: string, { assigned, revoking }: CurrentTasks): void {
    for (const [holders, partition] of this.#placesOf(assigned, revoking)) {
      const known = holders.get(partition);
      if (known?.includes(memberId)) continue;
      holders.set(partition, known === undefined ? [memberId] : [...known, memberId]);
    }
  }

  #release(memberId: string, { assigned, revoking }: CurrentTasks): void {
    for (const [holders, partition] of this.#placesOf(assigned, revoking)) {
      const others = holders.get(partition)?.filter(id => id !== memberId) ?? [];
      if (others.length === 0) holders.delete(partition);
      else holders.set(partition, others);
    }
  }

  *#placesOf(...all: readonly HeldTasks[]): Generator<[Map<number, readonly string[]>, number]> {
    for (const held of all) {
      for (const role of ['active', 'standby'] as const) {
        for (const [subtopologyId, partitions] of held[role]) {
          let holders = this.#holders[role].get(subtopologyId);
          if (holders === undefined) {
            holders = new Map();
            this.#holders[role].set(subtopologyId, holders);
          }
          for (const partition of partitions.keys()) yield [holders, partition];
        }
      }
    }
  }

  checkCommit(commit: OffsetCommit): Failure | undefined {
    const current = this.#members.get(commit.memberId)?.current;
    return checkCommitEpoch(
      this,
      commit,
      current && {
        epoch: current.epoch,
        isClassic: false,
        hasHeldSince: (topic, epoch) => this.#hasHeldSince(current, topic, epoch),
      },
    );
  }

  /** Whether the member got the active tasks of these partitions at or before the epoch. */
  #hasHeldSince(
    { assigned, revoking }: CurrentTasks,
    { name, partitions }: OffsetCommit['topics'][number],
    epoch: number,
  ): boolean {
    const reader = this.#readers.get(name);
    if (reader === undefined) return false;
    return partitions.every(({ partitionIndex }) => {
      const since =
        assigned.active.get(reader)?.get(partitionIndex) ?? revoking.active.get(reader)?.get(partitionIndex);
      return since !== undefined && since <= epoch;
    });
  }

  checkFetch(client: OffsetClient): Failure | undefined {
    return checkFetchEpoch(this, client, this.#members.get(client.memberId)?.current.epoch);
  }

  checkOffsetDelete(): Failure | undefined {
    return undefined;
  }

  retainedSinceMs({ commitTimestampMs }: StoredOffset): number {
    return this.isEmpty ? Math.max(this.#epochWrittenMs, commitTimestampMs) : commitTimestampMs;
  }

  tombstones(): CoordinatorRecord[] {
    const members = Array.from(this.#members.keys(), id => memberTombstones(this.id, id));
    return [...members.flat(), ...groupTombstones(this.id)];
  }
}
