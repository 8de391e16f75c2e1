import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import type { Failure } from '../../model/failure.ts';
import { type Assignment, NOTHING_ASSIGNED } from '../assignment.ts';
import type { Group } from '../group.ts';
import type { GroupContext } from '../group_context.ts';
import type { GroupEpoch, TargetEpoch } from '../group_epochs.ts';
import { groupNotFound, noOffsets, otherType } from '../group_failures.ts';
import type { StoredOffset } from '../offsets/stored_offset.ts';
import { type MemberFacts, NEW_MEMBER, type ShareMember } from './share_member.ts';
import { groupTombstones, memberTombstones, type ShareRecord } from './share_records.ts';
import { NO_STATE_TOPICS, type StateTopics } from './state_topics.ts';

/** A new group has this epoch, and an empty target assignment of this epoch. */
const FIRST_EPOCH = 1;

/**
 * A share group (KIP-932): its members may have the same partitions, whose leaders give each record to one of them. So a
 * member gets its new partitions at once, and the group is either `Empty` or `Stable`. Only records change a group.
 */
export class ShareGroup implements Group {
  readonly type = 'share';
  readonly protocolType = 'share';
  /** The positions of the group are stored elsewhere, and do not expire. */
  readonly isDeletedWithoutOffsets = false;
  readonly id: string;
  #epoch: GroupEpoch = { epoch: FIRST_EPOCH, topicsHash: 0n };
  #target: TargetEpoch = { epoch: FIRST_EPOCH, assignedMs: 0 };
  readonly #members = new Map<string, ShareMember>();
  /** Each member's part of the target assignment. May have members whose other records are not replayed yet. */
  readonly #targets = new Map<string, Assignment>();
  /** The partitions in the members' targets, by topic id. Undefined after a change, until somebody asks. */
  #assigned: ReadonlyMap<string, ReadonlySet<number>> | undefined;
  #states = NO_STATE_TOPICS;
  /** The number of members that subscribe to each topic; never 0. */
  readonly #subscribers = new Map<string, number>();
  /**
   * The layout of the cluster's topics for which all partitions of the group were found to be initialized and assigned.
   * Not stored.
   */
  settledLayout = -1;
  /** No initialization begins before this time, since the last one failed. Monotonic milliseconds; not stored. */
  initializesMs = 0;

  constructor(id: string) {
    this.id = id;
  }

  get epoch(): number {
    return this.#epoch.epoch;
  }

  get topicsHash(): bigint {
    return this.#epoch.topicsHash;
  }

  get targetEpoch(): number {
    return this.#target.epoch;
  }

  /** When the target assignment was computed, in wall-clock milliseconds. */
  get assignedMs(): number {
    return this.#target.assignedMs;
  }

  get isEmpty(): boolean {
    return this.#members.size === 0;
  }

  get memberCount(): number {
    return this.#members.size;
  }

  get state(): 'Empty' | 'Stable' {
    return this.isEmpty ? 'Empty' : 'Stable';
  }

  get members(): ReadonlyMap<string, ShareMember> {
    return this.#members;
  }

  get targets(): ReadonlyMap<string, Assignment> {
    return this.#targets;
  }

  get states(): StateTopics {
    return this.#states;
  }

  member(id: string): ShareMember | undefined {
    return this.#members.get(id);
  }

  instanceIdOf(id: string): null | undefined {
    return this.#members.has(id) ? null : undefined;
  }

  /** Whether the target assignment has any partitions. */
  get hasAssigned(): boolean {
    for (const target of this.#targets.values()) if (target.size > 0) return true;
    return false;
  }

  targetOf(memberId: string): Assignment {
    return this.#targets.get(memberId) ?? NOTHING_ASSIGNED;
  }

  /** The names of the topics that members subscribe to, once this member subscribes to `topics`. */
  topicsAfter(memberId: string, topics: Iterable<string>): ReadonlySet<string> {
    const before = this.#members.get(memberId)?.facts.topics;
    const names = new Set<string>();
    for (const [name, count] of this.#subscribers) if (count > 1 || !before?.has(name)) names.add(name);
    for (const name of topics) names.add(name);
    return names;
  }

  #countSubscriber(facts: MemberFacts | undefined, change: 1 | -1): void {
    for (const name of facts?.topics ?? []) {
      const count = (this.#subscribers.get(name) ?? 0) + change;
      if (count === 0) this.#subscribers.delete(name);
      else this.#subscribers.set(name, count);
    }
  }

  /** The facts of all members. @param changed replaces the facts of the same member, or adds a member */
  *facts(changed?: MemberFacts): Iterable<MemberFacts> {
    for (const { facts } of this.#members.values()) if (facts.id !== changed?.id) yield facts;
    if (changed !== undefined) yield changed;
  }

  /** Whether the members' targets have these numbers of partitions, by topic id. */
  targetsCover(counts: ReadonlyMap<string, number>): boolean {
    this.#assigned ??= this.#collectTargets();
    for (const [topicId, count] of counts) if (this.#assigned.get(topicId)?.size !== count) return false;
    return true;
  }

  #collectTargets(): Map<string, Set<number>> {
    const assigned = new Map<string, Set<number>>();
    // There may be targets of members that are gone: compaction removes tombstones one by one.
    for (const memberId of this.#members.keys()) {
      for (const [topicId, partitions] of this.targetOf(memberId)) {
        const known = assigned.get(topicId) ?? new Set();
        for (const partition of partitions.keys()) known.add(partition);
        assigned.set(topicId, known);
      }
    }
    return assigned;
  }

  isSubscribedTo(topic: string): boolean {
    return this.#subscribers.has(topic);
  }

  /** Applies a record of the group. Must accept any order, since compaction removes records. */
  replay(record: ShareRecord): void {
    this.settledLayout = -1;
    switch (record.kind) {
      case 'epoch':
        if (record.value !== undefined) this.#epoch = record.value;
        break;
      case 'target epoch':
        if (record.value !== undefined) this.#target = record.value;
        break;
      case 'target':
        if (record.value === undefined) this.#targets.delete(record.memberId);
        else this.#targets.set(record.memberId, record.value);
        this.#assigned = undefined;
        break;
      case 'member': {
        this.#assigned = undefined;
        this.#countSubscriber(record.value, 1);
        this.#countSubscriber(this.#members.get(record.memberId)?.facts, -1);
        if (record.value === undefined) this.#members.delete(record.memberId);
        else {
          const { current = NEW_MEMBER } = this.#members.get(record.memberId) ?? {};
          this.#members.set(record.memberId, { facts: record.value, current });
        }
        break;
      }
      case 'current': {
        const known = this.#members.get(record.memberId);
        // The member may be removed already: compaction removes tombstones one by one.
        if (known === undefined) break;
        this.#members.set(record.memberId, { facts: known.facts, current: record.value ?? NEW_MEMBER });
        break;
      }
      case 'states':
        this.#states = record.value ?? NO_STATE_TOPICS;
        break;
    }
  }

  checkCommit(): Failure {
    return noOffsets(this);
  }

  /** As in Kafka, clients learn that the group has no offsets. */
  checkFetch(): undefined {
    return undefined;
  }

  checkOffsetDelete(): Failure {
    return noOffsets(this);
  }

  retainedSinceMs({ commitTimestampMs }: StoredOffset): number {
    return commitTimestampMs;
  }

  tombstones(): CoordinatorRecord[] {
    const members = Array.from(this.#members.keys(), id => memberTombstones(this.id, id));
    return [...members.flat(), ...groupTombstones(this.id)];
  }
}

export function findShareGroup({ groups }: GroupContext, id: string): ShareGroup | Failure {
  const group = groups.get(id);
  if (group === undefined) return groupNotFound(id);
  return group instanceof ShareGroup ? group : otherType(group, 'share');
}
