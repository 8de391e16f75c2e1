import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import { type Assignment, isSameAssignment, NOTHING_ASSIGNED } from '../assignment.ts';
import { isAssignmentDue } from '../assignment_due.ts';
import type { Subscriber } from '../assignors/assignor.ts';
import { assignSimply } from '../assignors/simple.ts';
import { type GroupContext, type GroupResult, NO_RECORDS } from '../group_context.ts';
import { type GroupTopic, topicsHash } from '../group_topics.ts';
import { isSameSet } from '../same_set.ts';
import { ShareGroup } from './share_group.ts';
import { type CurrentAssignment, type MemberFacts, NEW_MEMBER } from './share_member.ts';
import {
  currentRecord,
  groupEpochRecord,
  memberRecord,
  memberTombstones,
  stateTopicsRecord,
  targetEpochRecord,
  targetRecord,
} from './share_records.ts';
import { initializing, type TopicPartitions } from './state_topics.ts';

/** Share partitions whose state has to be initialized before members get them. */
export interface Initialization {
  /** The epoch of the group, which refuses older initializations that arrive later. */
  readonly stateEpoch: number;
  readonly topics: TopicPartitions;
  /** Those of {@link topics} that the group reads already: their new partitions are read from the beginning. */
  readonly knownTopics: ReadonlySet<string>;
}

/** The content of a member's heartbeat. */
interface MemberChange {
  readonly facts: MemberFacts;
  /** The epoch that the member has, or 0 if it joins. */
  readonly epoch: number;
}

interface MemberUpdate {
  readonly records: CoordinatorRecord[];
  readonly before: CurrentAssignment;
  readonly current: CurrentAssignment;
  /** Undefined if no initialization begins now. */
  readonly initialization: Initialization | undefined;
  /** Whether the member may get other partitions soon. */
  readonly isWaiting: boolean;
}

/** The topics of the members after a change, and what is missing for them. */
interface Needs {
  readonly topicsHash: bigint;
  /** The initialized partitions by topic id, as numbers of partitions from 0 on. */
  readonly counts: ReadonlyMap<string, number>;
  readonly uninitialized: TopicPartitions;
}

/** Joins and removes the members of share groups, and assigns partitions to them. */
export class ShareMembers {
  readonly #context: GroupContext;

  constructor(context: GroupContext) {
    this.#context = context;
  }

  /**
   * Brings a group up to date with what a member told.
   * @param mayInitialize whether no other initialization or deletion of the group's states is under way
   */
  update(group: ShareGroup, { epoch: told, facts }: MemberChange, mayInitialize: boolean): MemberUpdate {
    const known = group.member(facts.id);
    const before = known?.current ?? NEW_MEMBER;
    const hasNewSubscription = known === undefined || !isSameSet(known.facts.topics, facts.topics);
    const records: CoordinatorRecord[] = [];
    if (known === undefined || !isSameMember(known.facts, facts)) records.push(memberRecord(group.id, facts));
    const layout = this.#context.topicsLayout();
    if (!hasNewSubscription && group.settledLayout === layout && before.epoch === group.epoch) {
      return { records, before, current: before, initialization: undefined, isWaiting: false };
    }
    const needs = this.#needs(group, facts);
    const initialized = mayInitialize ? this.#initialize(group, needs) : undefined;
    const isRaised =
      hasNewSubscription ||
      needs.topicsHash !== group.topicsHash ||
      initialized?.isRetry === true ||
      (group.epoch === group.targetEpoch && !group.targetsCover(needs.counts));
    const epoch = group.epoch + (isRaised ? 1 : 0);
    if (isRaised) records.push(groupEpochRecord(group.id, { epoch, topicsHash: needs.topicsHash }));
    const target = this.#target(group, facts, { epoch, counts: needs.counts });
    records.push(...target.records);
    const current = arrive(before, {
      epoch: target.epoch,
      // After several lost responses the member still has the epoch that it tells.
      previousEpoch: told === before.previousEpoch ? told : before.epoch,
      assigned: this.#onlySubscribed(target.ofMember, facts),
    });
    if (current !== known?.current) records.push(currentRecord(group.id, facts.id, current));
    if (initialized !== undefined) {
      records.push(stateTopicsRecord(group.id, initializing(group.states, initialized.topics)));
    }
    const isWaiting = needs.uninitialized.size > 0 || target.epoch !== epoch;
    if (records.length === 0 && !isWaiting) group.settledLayout = layout;
    const initialization = initialized && { ...initialized, stateEpoch: epoch };
    return { records, before, current, initialization, isWaiting };
  }

  #needs(group: ShareGroup, changed: MemberFacts): Needs {
    const names = group.topicsAfter(changed.id, changed.topics);
    const topics = this.#context.topics();
    const counts = new Map<string, number>();
    const uninitialized = new Map<string, { name: string; partitions: Set<number> }>();
    for (const name of names) {
      const topic = topics.byName(name);
      if (topic === undefined) continue;
      const missing = missingPartitions(group, topic);
      const count = missing[0] ?? topic.partitions.length;
      // The rest of an incomplete topic follows soon.
      if (count > 0) counts.set(topic.id, count);
      if (missing.length > 0) uninitialized.set(topic.id, { name, partitions: new Set(missing) });
    }
    return { topicsHash: topicsHash(names, topics), counts, uninitialized };
  }

  /** The initialization that begins now, without its epoch. */
  #initialize({ initializesMs, states }: ShareGroup, { uninitialized }: Needs) {
    if (uninitialized.size === 0 || this.#context.clock.monotonicMs() < initializesMs) return undefined;
    const ids = [...uninitialized.keys()];
    return {
      topics: uninitialized,
      knownTopics: new Set(ids.filter(topicId => states.initialized.has(topicId))),
      // The last attempt may still be on its way to the share coordinator. A higher epoch makes it void.
      isRetry: ids.some(topicId => states.initializing.has(topicId)),
    };
  }

  /** Computes a new target assignment if the group needs one and the last one is old enough. */
  #target(
    group: ShareGroup,
    facts: MemberFacts,
    { counts, epoch }: { readonly counts: ReadonlyMap<string, number>; readonly epoch: number },
  ): { readonly epoch: number; readonly records: CoordinatorRecord[]; readonly ofMember: Assignment } {
    const nowMs = this.#context.clock.nowMs();
    const { shareAssignmentIntervalMs: intervalMs } = this.#context.settingsOf(group.id);
    if (group.targetEpoch === epoch || !isAssignmentDue(group, { intervalMs, nowMs })) {
      return { epoch: group.targetEpoch, records: [], ofMember: group.targetOf(facts.id) };
    }
    const subscribers = this.#subscribers(group, facts, counts);
    const assigned = assignSimply(subscribers, counts);
    const records: CoordinatorRecord[] = [];
    for (const { id, last } of subscribers) {
      const next = assigned.get(id) ?? NOTHING_ASSIGNED;
      if (!group.targets.has(id) || !isSameAssignment(last, next))
        records.push(targetRecord(group.id, id, next));
    }
    records.push(targetEpochRecord(group.id, { epoch, assignedMs: nowMs }));
    return { epoch, records, ofMember: assigned.get(facts.id) ?? NOTHING_ASSIGNED };
  }

  #subscribers(
    group: ShareGroup,
    changed: MemberFacts,
    counts: ReadonlyMap<string, number>,
  ): readonly Subscriber[] {
    const topics = this.#context.topics();
    const found = new Map<string, ReadonlySet<string>>();
    return Array.from(group.facts(changed), ({ id, topics: names }) => {
      const subscription = [...names].sort().join(' ');
      let ids = found.get(subscription);
      if (ids === undefined) {
        const all = Array.from(names, name => topics.byName(name)?.id).filter(
          topicId => topicId !== undefined,
        );
        ids = new Set(all.filter(topicId => counts.has(topicId)));
        found.set(subscription, ids);
      }
      return { id, instanceId: null, topics: ids, last: group.targetOf(id) };
    });
  }

  /** The last target may have topics to which the member does not subscribe any more. */
  #onlySubscribed(target: Assignment, facts: MemberFacts): Assignment {
    const topics = this.#context.topics();
    const ids = new Set(Array.from(facts.topics, name => topics.byName(name)?.id as string | undefined));
    return new Map([...target].filter(([topicId]) => ids.has(topicId)));
  }

  /** Removes a member that has left or that sent no heartbeat. The others get its partitions. */
  remove(group: ShareGroup, memberId: string): CoordinatorRecord[] {
    const hash = topicsHash(group.topicsAfter(memberId, []), this.#context.topics());
    return [
      ...memberTombstones(group.id, memberId),
      groupEpochRecord(group.id, { epoch: group.epoch + 1, topicsHash: hash }),
    ];
  }

  /** Restarts the session of a member. */
  heardFrom(groupId: string, memberId: string): void {
    const { sessions, settingsOf } = this.#context;
    const timeoutMs = settingsOf(groupId).shareSessionTimeoutMs;
    sessions.restart(groupId, memberId, timeoutMs, () => this.#expire(groupId, memberId));
  }

  #expire(groupId: string, memberId: string): GroupResult {
    const group = this.#context.groups.get(groupId);
    if (!(group instanceof ShareGroup) || group.member(memberId) === undefined) return NO_RECORDS;
    this.#context.logger.info('Removed a member whose session timed out', {
      group: groupId,
      member: memberId,
    });
    return { records: this.remove(group, memberId), response: undefined };
  }

  /** Starts the sessions of all members, after this broker has loaded the group. */
  activated(group: ShareGroup): void {
    for (const id of group.members.keys()) this.heardFrom(group.id, id);
  }
}

/** The partitions of a topic whose state is not initialized, in order. */
function missingPartitions({ states }: ShareGroup, { id, partitions }: GroupTopic): number[] {
  const initialized = states.initialized.get(id)?.partitions;
  const missing: number[] = [];
  for (let partition = 0; partition < partitions.length; partition++) {
    if (initialized?.has(partition) !== true) missing.push(partition);
  }
  return missing;
}

/** The member's assignment when it has reached the target; `before` itself if nothing changes. */
function arrive(before: CurrentAssignment, next: CurrentAssignment): CurrentAssignment {
  const isThere = before.epoch === next.epoch && isSameAssignment(before.assigned, next.assigned);
  return isThere ? before : next;
}

function isSameMember(left: MemberFacts, right: MemberFacts): boolean {
  return (
    isSameSet(left.topics, right.topics) &&
    left.rackId === right.rackId &&
    left.clientId === right.clientId &&
    left.clientHost === right.clientHost
  );
}
