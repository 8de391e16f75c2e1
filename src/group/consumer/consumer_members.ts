import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import type { Uuid } from '../../model/ids.ts';
import { type Assignment, isSameAssignment, NOTHING_ASSIGNED } from '../assignment.ts';
import { isAssignmentDue } from '../assignment_due.ts';
import type { Subscriber } from '../assignors/assignor.ts';
import { CONSUMER_ASSIGNORS } from '../assignors/consumer_assignors.ts';
import { type GroupContext, type GroupResult, NO_RECORDS } from '../group_context.ts';
import { topicsHash } from '../group_topics.ts';
import { AWAY } from '../member_state.ts';
import { downgrade, downgradeSoon } from '../migration/downgrade.ts';
import { isSameSet } from '../same_set.ts';
import { ConsumerGroup, type MembershipChange } from './consumer_group.ts';
import {
  type ConsumerMember,
  type CurrentAssignment,
  hasFacts,
  type MemberFacts,
  NEW_MEMBER,
} from './consumer_member.ts';
import {
  currentRecord,
  groupEpochRecord,
  memberRecord,
  memberTombstones,
  oldTombstone,
  regexTombstone,
  targetEpochRecord,
  targetRecord,
} from './consumer_records.ts';
import { reconcile } from './reconcile.ts';
import { SilentMembers } from './silent_members.ts';

/** A member with its new facts, and what it owns. */
interface MemberChange {
  readonly facts: MemberFacts;
  /** The id of the last run of the same static member, which this one replaces. */
  readonly replacedId?: string;
  /** Undefined if the client did not say. */
  readonly owned: Assignment | undefined;
  /** The epoch that the client sent, unless it joins. It is the one before the present epoch if a response got lost. */
  readonly toldEpoch?: number;
}

interface MemberUpdate {
  readonly records: CoordinatorRecord[];
  readonly before: CurrentAssignment;
  readonly current: CurrentAssignment;
}

/** A group's target assignment, and the records that change it. */
interface Target {
  readonly epoch: number;
  readonly records: readonly CoordinatorRecord[];
  readonly ofMember: Assignment;
}

/** Joins, moves and removes the members of consumer groups. */
export class ConsumerMembers {
  readonly #context: GroupContext;
  readonly #silent: SilentMembers;

  constructor(context: GroupContext) {
    this.#context = context;
    this.#silent = new SilentMembers(
      context.timers,
      (group, members) => this.throwOut(group, members, 'Removed a member whose session timed out').records,
    );
  }

  /** Brings a group up to date with what a member told, and the member a step nearer to its target assignment. */
  update(group: ConsumerGroup, change: MemberChange): MemberUpdate {
    const { facts, owned, replacedId } = change;
    const records: CoordinatorRecord[] = [];
    if (group.hasOldRecord) records.push(oldTombstone(group.id));
    const stored = group.member(replacedId ?? facts.id);
    const known = stored && returned(stored, replacedId !== undefined);
    if (replacedId !== undefined) records.push(...replacement(group, known!, facts.id));
    if (known === undefined || !isSameMember(known.facts, facts)) records.push(memberRecord(group.id, facts));
    const removed = known === undefined ? [] : [known.facts];
    for (const regex of group.unusedRegexes({ added: facts, removed })) {
      records.push(regexTombstone(group.id, regex));
    }
    // Without an epoch, not all records of the member's join were stored.
    const isNew = stored === undefined || stored.current.epoch === 0;
    const hasNewSubscription = isNew || !isSameSubscription(known!.facts, facts);
    const epoch = this.#nextEpoch(group, change, { before: known?.facts, hasNewSubscription });
    if (epoch.record !== undefined) records.push(epoch.record);
    const target = this.#target(group, change, epoch.epoch);
    records.push(...target.records);
    const before = known?.current ?? NEW_MEMBER;
    const current = reconcile(before, {
      toldEpoch: change.toldEpoch ?? before.epoch,
      epoch: target.epoch,
      target: target.ofMember,
      hasNewSubscription,
      owned,
      isSubscribed: topicId => {
        const topic = this.#context.topics().byId(topicId as Uuid);
        return topic !== undefined && group.subscribes(facts, topic.name);
      },
      isFree: (topicId, partition) => {
        const owner = group.ownerOf(topicId, partition);
        return owner === undefined || owner === facts.id || owner === replacedId;
      },
    });
    if (current !== before) records.push(currentRecord(group.id, facts.id, current));
    return { records, before, current };
  }

  /** The group's epoch after a change, which rises if the group needs a new assignment. */
  #nextEpoch(
    group: ConsumerGroup,
    { facts: after, replacedId }: MemberChange,
    {
      before,
      hasNewSubscription,
    }: { readonly before: MemberFacts | undefined; readonly hasNewSubscription: boolean },
  ): { readonly epoch: number; readonly record: CoordinatorRecord | undefined } {
    const hasNewAssignor =
      (before?.assignor ?? null) !== after.assignor &&
      this.assignorOf(group) !== this.assignorOf(group, after, replacedId);
    if (!hasNewSubscription && !hasNewAssignor && !this.#hasNewTopics(group)) {
      return { epoch: group.epoch, record: undefined };
    }
    const hash = this.#hashTopics(group, { added: after, ...(before && { removed: [before] }) });
    const epoch = group.epoch + 1;
    return { epoch, record: groupEpochRecord(group.id, { epoch, topicsHash: hash }) };
  }

  /** Whether subscribed topics were created or deleted, or have other partitions. */
  #hasNewTopics(group: ConsumerGroup): boolean {
    const { hash, layout } = group.hashed;
    if (layout === this.#context.topicsLayout() && hash === group.topicsHash) return false;
    return this.#hashTopics(group) !== group.topicsHash;
  }

  /** The hash of the subscribed topics after a change, which most changes leave as they were. */
  #hashTopics(group: ConsumerGroup, change: MembershipChange = {}): bigint {
    const { topics, topicsLayout } = this.#context;
    const layout = topicsLayout();
    const names = group.subscribedTopics(change);
    const { hashed } = group;
    if (hashed.layout === layout && isSameSet(hashed.names, names)) return hashed.hash;
    group.hashed = { layout, names, hash: topicsHash(names, topics()) };
    return group.hashed.hash;
  }

  /**
   * The assignor that most members want; the first one of the broker's list if they want none.
   * @param changed facts of a member that replace the present ones
   */
  assignorOf(group: ConsumerGroup, changed?: MemberFacts, replacedId?: string): string {
    const votes = new Map<string, number>();
    const count = ({ assignor }: MemberFacts) => {
      if (assignor !== null) votes.set(assignor, (votes.get(assignor) ?? 0) + 1);
    };
    for (const [id, { facts }] of group.members) if (id !== changed?.id && id !== replacedId) count(facts);
    if (changed !== undefined) count(changed);
    const { groupConsumerAssignors: names } = this.#context.settings();
    let [winner = ''] = names;
    // A member may have joined when the broker had other assignors.
    for (const name of names) if ((votes.get(name) ?? 0) > (votes.get(winner) ?? 0)) winner = name;
    return winner;
  }

  /** Computes a new target assignment if the group needs one and the last one is old enough. */
  #target(group: ConsumerGroup, { facts, replacedId }: MemberChange, epoch: number): Target {
    const present = group.targetOf(replacedId ?? facts.id);
    if (group.targetEpoch >= epoch || !this.#isAssignmentDue(group)) {
      return { epoch: group.targetEpoch, records: [], ofMember: present };
    }
    const subscribers = this.#subscribers(group, facts, replacedId);
    const assign = CONSUMER_ASSIGNORS.get(this.assignorOf(group, facts, replacedId))!;
    const assigned = assign(subscribers, this.#partitionCounts(subscribers));
    const records: CoordinatorRecord[] = [];
    for (const { id, last } of subscribers) {
      const next = assigned.get(id) ?? NOTHING_ASSIGNED;
      const isKnown = id === facts.id ? group.hasTarget(replacedId ?? id) : group.hasTarget(id);
      if (!isKnown || !isSameAssignment(last, next)) records.push(targetRecord(group.id, id, next));
    }
    records.push(targetEpochRecord(group.id, { epoch, assignedMs: this.#context.clock.nowMs() }));
    return { epoch, records, ofMember: assigned.get(facts.id) ?? NOTHING_ASSIGNED };
  }

  /** Whether the last target assignment is old enough for the next one. */
  #isAssignmentDue(group: ConsumerGroup): boolean {
    const { clock, settingsOf } = this.#context;
    const { consumerAssignmentIntervalMs: intervalMs } = settingsOf(group.id);
    return isAssignmentDue(group, { intervalMs, nowMs: clock.nowMs() });
  }

  /** Whether the next update of a member computes a new target assignment. */
  needsUpdate(group: ConsumerGroup): boolean {
    return group.epoch > group.targetEpoch ? this.#isAssignmentDue(group) : this.#hasNewTopics(group);
  }

  #subscribers(group: ConsumerGroup, changed: MemberFacts, replacedId: string | undefined): Subscriber[] {
    const topicsOf = this.#subscribedTopics(group);
    const subscribers: Subscriber[] = [];
    for (const [id, { facts }] of group.members) {
      if (id === changed.id || id === replacedId) continue;
      subscribers.push({
        id,
        instanceId: facts.instanceId,
        topics: topicsOf(facts),
        last: group.targetOf(id),
      });
    }
    const { id, instanceId } = changed;
    subscribers.push({
      id,
      instanceId,
      topics: topicsOf(changed),
      last: group.targetOf(replacedId ?? id),
    });
    return subscribers;
  }

  /** Finds the ids of a member's topics. Members with the same subscription get the same object. */
  #subscribedTopics(group: ConsumerGroup): (facts: MemberFacts) => ReadonlySet<string> {
    const topics = this.#context.topics();
    const found = new Map<string, ReadonlySet<string>>();
    let [last, lastIds]: [MemberFacts | undefined, ReadonlySet<string>] = [undefined, new Set()];
    return facts => {
      // Most members have the same subscription.
      if (facts.topics === last?.topics && facts.regex === last.regex) return lastIds;
      last = facts;
      // Names of topics have no line breaks.
      const subscription = [...facts.topics, '', facts.regex].join('\n');
      let ids = found.get(subscription);
      if (ids === undefined) {
        const names = [...facts.topics, ...(group.regexes.get(facts.regex)?.topics ?? [])];
        ids = new Set(names.map(name => topics.byName(name)?.id).filter(id => id !== undefined));
        found.set(subscription, ids);
      }
      lastIds = ids;
      return ids;
    };
  }

  #partitionCounts(subscribers: readonly Subscriber[]): ReadonlyMap<string, number> {
    const topics = this.#context.topics();
    const counts = new Map<string, number>();
    for (const subscription of new Set(subscribers.map(each => each.topics))) {
      for (const id of subscription) counts.set(id, topics.byId(id as Uuid)!.partitions.length);
    }
    return counts;
  }

  /** Removes members that have left or that sent no heartbeat. The group needs a new assignment then. */
  remove(group: ConsumerGroup, memberIds: readonly string[]): CoordinatorRecord[] {
    const left = new Set(memberIds);
    const ended = downgrade(this.#context, group, { left });
    if (ended !== undefined) return [...ended.records];
    const records = memberIds.flatMap(id => memberTombstones(group.id, id));
    const removed = memberIds.map(id => group.member(id)!.facts);
    for (const regex of group.unusedRegexes({ removed })) records.push(regexTombstone(group.id, regex));
    const epoch = group.epoch + 1;
    const hash = this.#hashTopics(group, { removed });
    records.push(groupEpochRecord(group.id, { epoch, topicsHash: hash }));
    // An empty group has nothing to assign.
    if (removed.length === group.memberCount)
      records.push(targetEpochRecord(group.id, { epoch, assignedMs: 0 }));
    return records;
  }

  /** Restarts the session of a member, and the time that it has to give up partitions if that has just begun. */
  heardFrom(group: ConsumerGroup, facts: MemberFacts, { before, current }: MemberUpdate): void {
    const { sessions, settingsOf } = this.#context;
    const timeoutMs = facts.classic?.sessionTimeoutMs ?? settingsOf(group.id).consumerSessionTimeoutMs;
    this.#silent.heardFrom(group.id, facts.id);
    sessions.restart(group.id, facts.id, timeoutMs, () => {
      this.#silent.add(group.id, facts.id);
      return NO_RECORDS;
    });
    // `ClassicMembers` limits the time of the others.
    if (facts.classic !== undefined) return;
    if (current.state !== 'unrevoked') sessions.revoked(group.id, facts.id);
    else if (before !== current) this.#awaitRevocation(group.id, facts, current.epoch);
  }

  #awaitRevocation(groupId: string, { id, rebalanceTimeoutMs }: MemberFacts, epoch: number): void {
    this.#context.sessions.awaitRevocation(groupId, id, rebalanceTimeoutMs, () => {
      const current = this.#find(groupId)?.member(id)?.current;
      if (current?.state !== 'unrevoked' || current.epoch !== epoch) return NO_RECORDS;
      return this.throwOut(groupId, [id], 'Removed a member that did not give up partitions in time');
    });
  }

  /** Removes those of the members that the group still has. */
  throwOut(groupId: string, memberIds: readonly string[], message: string): GroupResult {
    const group = this.#find(groupId);
    const present = memberIds.filter(id => group?.member(id) !== undefined);
    if (group === undefined || present.length === 0) return NO_RECORDS;
    for (const member of present) this.#context.logger.info(message, { group: groupId, member });
    return { records: this.remove(group, present), response: undefined };
  }

  #find(groupId: string): ConsumerGroup | undefined {
    const group = this.#context.groups.get(groupId);
    return group instanceof ConsumerGroup ? group : undefined;
  }

  /** Starts the timers of all members, after this broker has loaded the group. */
  activated(group: ConsumerGroup): void {
    if (!group.isEmpty && [...group.members.values()].every(({ facts }) => facts.classic !== undefined)) {
      downgradeSoon(this.#context, group);
    }
    for (const member of group.members.values()) {
      const { current, facts } = member;
      // A member whose subscription is lost has to join again.
      if (!hasFacts(member)) this.#silent.add(group.id, facts.id);
      else this.heardFrom(group, facts, { records: [], before: NEW_MEMBER, current });
    }
  }
}

/** A static member that was away or has a new run begins again with the partitions that it kept. */
function returned(member: ConsumerMember, isReplaced: boolean): ConsumerMember {
  const { current, facts } = member;
  if (current.epoch !== AWAY && !isReplaced) return member;
  return { facts, current: { ...current, epoch: 0, previousEpoch: 0 } };
}

/** The records that move all that a static member has to the id of its new run. */
function replacement(group: ConsumerGroup, { current, facts }: ConsumerMember, id: string) {
  return [
    ...memberTombstones(group.id, facts.id),
    memberRecord(group.id, { ...facts, id }),
    targetRecord(group.id, id, group.targetOf(facts.id)),
    currentRecord(group.id, id, current),
  ];
}

function isSameMember(left: MemberFacts, right: MemberFacts): boolean {
  return (
    isSameSubscription(left, right) &&
    left.instanceId === right.instanceId &&
    left.rackId === right.rackId &&
    left.clientId === right.clientId &&
    left.clientHost === right.clientHost &&
    left.rebalanceTimeoutMs === right.rebalanceTimeoutMs &&
    left.assignor === right.assignor &&
    left.classic === right.classic
  );
}

function isSameSubscription(left: MemberFacts, right: MemberFacts): boolean {
  return left.regex === right.regex && isSameSet(left.topics, right.topics);
}
