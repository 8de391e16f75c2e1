import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import type { Failure } from '../../model/failure.ts';
import { type Assignment, NOTHING_ASSIGNED } from '../assignment.ts';
import { checkCommitEpoch, checkFetchEpoch } from '../epoch_checks.ts';
import type { Group, OffsetClient, OffsetCommit } from '../group.ts';
import type { GroupEpoch, TargetEpoch } from '../group_epochs.ts';
import type { HeldPartitions } from '../held_partitions.ts';
import type { StoredOffset } from '../offsets/stored_offset.ts';
import { isSameSet } from '../same_set.ts';
import {
  type ConsumerMember,
  type CurrentAssignment,
  type MemberFacts,
  NEW_MEMBER,
  unknownFacts,
} from './consumer_member.ts';
import {
  type ConsumerRecord,
  groupTombstones,
  memberTombstones,
  type ResolvedRegex,
  regexTombstone,
} from './consumer_records.ts';

/** The names of the states in ListGroups and ConsumerGroupDescribe. */
type ConsumerGroupState = 'Empty' | 'Assigning' | 'Reconciling' | 'Stable';

/** A new group has this epoch, and an empty target assignment of this epoch. */
const FIRST_EPOCH = 1;

interface HashedTopics {
  /** See `GroupContext.topicsLayout`. */
  readonly layout: number;
  readonly names: ReadonlySet<string>;
  readonly hash: bigint;
}

/** Members that leave, and one that joins. A member that changes is both. */
export interface MembershipChange {
  readonly removed?: readonly MemberFacts[];
  readonly added?: MemberFacts;
}

/**
 * A group of the consumer protocol (KIP-848): this broker assigns partitions, and each member moves to its new
 * assignment with its own heartbeats.
 *
 *     Empty        no members
 *     Assigning    the members, subscriptions or topics have changed since the target assignment was computed
 *     Reconciling  some members have not reached the target assignment
 *     Stable       all members have
 *
 * Only records change a group.
 */
export class ConsumerGroup implements Group {
  readonly type = 'consumer';
  readonly protocolType = 'consumer';
  readonly isDeletedWithoutOffsets = true;
  readonly id: string;
  #epoch: GroupEpoch = { epoch: FIRST_EPOCH, topicsHash: 0n };
  /** The lowest epoch that fits the other records: a new assignment needs a higher one if the group's own is lost. */
  #leastEpoch = FIRST_EPOCH;
  /** When the epoch was last written, in wall-clock milliseconds. In an empty group, the last member left then. */
  #epochWrittenMs = 0;
  #target: TargetEpoch = { epoch: FIRST_EPOCH, assignedMs: 0 };
  readonly #members = new Map<string, ConsumerMember>();
  /** Each member's part of the target assignment. May have members whose other records are not replayed yet. */
  readonly #targets = new Map<string, Assignment>();
  /** The member that owns a partition or has yet to give it up, by topic id and partition. */
  readonly #owners = new Map<string, Map<number, string>>();
  /** The ids of static members by instance id. */
  readonly #staticMembers = new Map<string, string>();
  /** Number of members that subscribe to a topic by its name. */
  readonly #subscribers = new Map<string, number>();
  readonly #regexes = new Map<string, ResolvedRegex>();
  /** Number of members with a regular expression. */
  readonly #regexMembers = new Map<string, number>();
  /** The last subscription to names. Most members have the same one, and share its set. */
  #commonTopics: ReadonlySet<string> = new Set();
  /** Whether the log has a record of the group that releases of Kafka before 4.1 wrote. */
  hasOldRecord = false;
  /** Number of members that have not reached the target. Undefined after a new target, until somebody asks. */
  #behind: number | undefined;
  /** The topics whose hash was last computed, and the layout of the cluster's topics at that time. Not stored. */
  hashed: HashedTopics = { layout: -1, names: new Set(), hash: 0n };

  constructor(id: string) {
    this.id = id;
  }

  get epoch(): number {
    return Math.max(this.#epoch.epoch, this.#leastEpoch);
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

  get members(): ReadonlyMap<string, ConsumerMember> {
    return this.#members;
  }

  /** The regular expressions of members whose topics are known. */
  get regexes(): ReadonlyMap<string, ResolvedRegex> {
    return this.#regexes;
  }

  /** All regular expressions of members. */
  get subscribedRegexes(): ReadonlySet<string> {
    const regexes = new Set(this.#regexMembers.keys());
    regexes.delete('');
    return regexes;
  }

  get state(): ConsumerGroupState {
    if (this.isEmpty) return 'Empty';
    if (this.epoch > this.targetEpoch) return 'Assigning';
    this.#behind ??= [...this.#members.values()].filter(({ current }) => this.#isBehind(current)).length;
    return this.#behind > 0 ? 'Reconciling' : 'Stable';
  }

  #isBehind({ epoch, state }: CurrentAssignment): boolean {
    return state !== 'stable' || epoch !== this.targetEpoch;
  }

  #countBehind(current: CurrentAssignment, change: 1 | -1): void {
    if (this.#behind !== undefined && this.#isBehind(current)) this.#behind += change;
  }

  member(id: string): ConsumerMember | undefined {
    return this.#members.get(id);
  }

  instanceIdOf(id: string): string | null | undefined {
    return this.#members.get(id)?.facts.instanceId;
  }

  staticMember(instanceId: string): ConsumerMember | undefined {
    const id = this.#staticMembers.get(instanceId);
    return id === undefined ? undefined : this.#members.get(id);
  }

  targetOf(memberId: string): Assignment {
    return this.#targets.get(memberId) ?? NOTHING_ASSIGNED;
  }

  /** Whether the member has a part of the target assignment, perhaps an empty one. */
  hasTarget(memberId: string): boolean {
    return this.#targets.has(memberId);
  }

  /** Whether the target assignment has any partitions. */
  get hasAssigned(): boolean {
    for (const target of this.#targets.values()) if (target.size > 0) return true;
    return false;
  }

  /** The member that owns the partition, or that has yet to give it up. */
  ownerOf(topicId: string, partition: number): string | undefined {
    return this.#owners.get(topicId)?.get(partition);
  }

  /** Whether a member subscribes to the topic by its name. */
  isNamed(topic: string): boolean {
    return this.#subscribers.has(topic);
  }

  isSubscribedTo(topic: string): boolean {
    if (this.isNamed(topic)) return true;
    for (const { topics } of this.#regexes.values()) if (topics.has(topic)) return true;
    return false;
  }

  /** Whether the member subscribes to the topic, by name or by regular expression. */
  subscribes({ regex, topics }: MemberFacts, topic: string): boolean {
    return topics.has(topic) || this.#regexes.get(regex)?.topics.has(topic) === true;
  }

  /** The topics of all members after a change. @param regexes the topics of regular expressions */
  subscribedTopics(change: MembershipChange = {}, regexes = this.regexes): Set<string> {
    const topics = new Set(this.#subscribers.keys());
    const left = new Map<string, number>();
    for (const facts of change.removed ?? []) for (const topic of facts.topics) count(left, topic, 1);
    for (const [topic, number] of left) if (this.#subscribers.get(topic) === number) topics.delete(topic);
    for (const topic of change.added?.topics ?? []) topics.add(topic);
    const unused = new Set(this.unusedRegexes(change));
    for (const [regex, { topics: matching }] of regexes) {
      if (!unused.has(regex)) for (const topic of matching) topics.add(topic);
    }
    return topics;
  }

  /** The resolved regular expressions that no member has after a change. */
  unusedRegexes({ added, removed = [] }: MembershipChange): string[] {
    const left = new Map<string, number>();
    for (const { regex } of removed) count(left, regex, 1);
    return [...this.#regexes.keys()].filter(
      regex => regex !== added?.regex && (this.#regexMembers.get(regex) ?? 0) === (left.get(regex) ?? 0),
    );
  }

  /** Applies a record of the group. Must accept any order, since compaction removes records. */
  replay(record: ConsumerRecord, writtenMs: number): void {
    switch (record.kind) {
      case 'epoch':
        if (record.value === undefined) break;
        this.#epoch = record.value;
        this.#epochWrittenMs = writtenMs;
        break;
      case 'target epoch':
        if (record.value === undefined) break;
        this.#target = record.value;
        this.#leastEpoch = Math.max(this.#leastEpoch, record.value.epoch);
        this.#behind = undefined;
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
        if (record.value !== undefined || this.#members.has(record.memberId))
          this.#replaceCurrent(record.memberId, record.value ?? NEW_MEMBER);
        break;
      case 'regex':
        if (record.value === undefined) this.#regexes.delete(record.regex);
        else this.#regexes.set(record.regex, record.value);
        break;
      case 'old':
        this.hasOldRecord = record.value !== undefined;
        break;
    }
  }

  #put(facts: MemberFacts): void {
    const { id, instanceId, regex } = facts;
    const known = this.#members.get(id);
    if (known === undefined) this.#countBehind(NEW_MEMBER, 1);
    else this.#forgetFacts(known.facts);
    if (!isSameSet(facts.topics, this.#commonTopics)) this.#commonTopics = facts.topics;
    const topics = this.#commonTopics;
    this.#members.set(id, { facts: { ...facts, topics }, current: known?.current ?? NEW_MEMBER });
    if (instanceId !== null) this.#staticMembers.set(instanceId, id);
    for (const topic of topics) count(this.#subscribers, topic, 1);
    count(this.#regexMembers, regex, 1);
  }

  #remove(memberId: string): void {
    const known = this.#members.get(memberId);
    if (known === undefined) return;
    this.#forgetFacts(known.facts);
    this.#release(memberId, known.current);
    this.#countBehind(known.current, -1);
    this.#members.delete(memberId);
  }

  #forgetFacts({ id, instanceId, regex, topics }: MemberFacts): void {
    if (instanceId !== null && this.#staticMembers.get(instanceId) === id)
      this.#staticMembers.delete(instanceId);
    for (const topic of topics) count(this.#subscribers, topic, -1);
    count(this.#regexMembers, regex, -1);
  }

  #replaceCurrent(memberId: string, current: CurrentAssignment): void {
    if (!this.#members.has(memberId)) this.#put(unknownFacts(memberId));
    const known = this.#members.get(memberId)!;
    this.#release(memberId, known.current);
    this.#countBehind(known.current, -1);
    this.#countBehind(current, 1);
    if (current.epoch > this.targetEpoch) this.#leastEpoch = Math.max(this.#leastEpoch, current.epoch + 1);
    this.#members.set(memberId, { facts: known.facts, current });
    for (const held of [current.assigned, current.revoking]) this.#own(memberId, held);
  }

  #own(memberId: string, held: HeldPartitions): void {
    for (const [topicId, partitions] of held) {
      let owners = this.#owners.get(topicId);
      if (owners === undefined) {
        owners = new Map();
        this.#owners.set(topicId, owners);
      }
      for (const partition of partitions.keys()) owners.set(partition, memberId);
    }
  }

  #release(memberId: string, { assigned, revoking }: CurrentAssignment): void {
    for (const held of [assigned, revoking]) {
      for (const [topicId, partitions] of held) {
        const owners = this.#owners.get(topicId);
        if (owners === undefined) continue;
        // Another member may have got the partition in a record that compaction kept longer.
        for (const partition of partitions.keys())
          if (owners.get(partition) === memberId) owners.delete(partition);
        if (owners.size === 0) this.#owners.delete(topicId);
      }
    }
  }

  checkCommit(commit: OffsetCommit): Failure | undefined {
    const member = this.#members.get(commit.memberId);
    return checkCommitEpoch(
      this,
      commit,
      member && {
        epoch: member.current.epoch,
        isClassic: member.facts.classic !== undefined,
        hasHeldSince: (topic, epoch) => hasHeldSince(member.current, topic, epoch),
      },
    );
  }

  checkFetch(client: OffsetClient): Failure | undefined {
    return checkFetchEpoch(this, client, this.#members.get(client.memberId)?.current.epoch);
  }

  checkOffsetDelete(): Failure | undefined {
    return undefined;
  }

  retainedSinceMs({ commitTimestampMs }: StoredOffset): number | undefined {
    if (this.isEmpty) return Math.max(this.#epochWrittenMs, commitTimestampMs);
    // A regular expression that is not resolved yet may match the offset's topic.
    for (const regex of this.#regexMembers.keys())
      if (regex !== '' && !this.#regexes.has(regex)) return undefined;
    return commitTimestampMs;
  }

  tombstones(): CoordinatorRecord[] {
    const members = Array.from(this.#members.keys(), id => memberTombstones(this.id, id));
    const regexes = Array.from(this.#regexes.keys(), regex => regexTombstone(this.id, regex));
    return [...members.flat(), ...regexes, ...groupTombstones(this.id)];
  }
}

/** Whether the member got all of these partitions at or before the epoch. */
function hasHeldSince(
  { assigned, revoking }: CurrentAssignment,
  { partitions, topicId }: OffsetCommit['topics'][number],
  epoch: number,
): boolean {
  return partitions.every(({ partitionIndex }) => {
    const since = assigned.get(topicId)?.get(partitionIndex) ?? revoking.get(topicId)?.get(partitionIndex);
    return since !== undefined && since <= epoch;
  });
}

/** Adds to a count. None is zero. */
function count(counts: Map<string, number>, key: string, change: 1 | -1): void {
  const number = (counts.get(key) ?? 0) + change;
  if (number === 0) counts.delete(key);
  else counts.set(key, number);
}
