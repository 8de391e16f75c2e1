import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { isAssignmentDue } from '../assignment_due.ts';
import { type GroupContext, type GroupResult, NO_RECORDS } from '../group_context.ts';
import { topicsHash } from '../group_topics.ts';
import { AWAY } from '../member_state.ts';
import { configureTopology } from './configured_topology.ts';
import { Endpoints } from './endpoints.ts';
import { reconcileTasks } from './reconcile_tasks.ts';
import { type GroupStatus, STATUS } from './status.ts';
import { type Assignee, assignSticky } from './sticky.ts';
import { type GroupTopology, StreamsGroup } from './streams_group.ts';
import { type CurrentTasks, NEW_MEMBER, type StreamsFacts, type StreamsMember } from './streams_member.ts';
import {
  currentRecord,
  groupEpochRecord,
  memberRecord,
  memberTombstones,
  NOT_VALIDATED,
  targetEpochRecord,
  targetRecord,
  topologyRecord,
} from './streams_records.ts';
import { isSameTasks, NO_TASKS, type Role, type Tasks } from './tasks.ts';
import { requiredTopics, type Topology } from './topology.ts';

/** A member with its new facts, and what it has. */
interface MemberChange {
  readonly facts: StreamsFacts;
  /** The id of the last run of the same static member, which this one replaces. */
  readonly replacedId?: string;
  /** Undefined if the client did not say. */
  readonly owned: Tasks | undefined;
  /** The epoch that the client sent, unless it joins. It is an older one if responses got lost. */
  readonly toldEpoch?: number;
  /** The topology of the group; a new group gets that of its first member. */
  readonly topology: Topology;
}

export interface MemberUpdate {
  readonly records: CoordinatorRecord[];
  readonly before: CurrentTasks;
  readonly current: CurrentTasks;
  readonly configured: GroupTopology;
  /** Set if the group needs a new assignment that is not due yet. */
  readonly delay: GroupStatus | undefined;
}

/** A group's target assignment, and the records that change it. */
interface Target {
  readonly epoch: number;
  readonly records: readonly CoordinatorRecord[];
  readonly ofMember: Tasks;
  readonly delay?: GroupStatus;
}

/** A member for which tasks are assigned. */
interface AssignedMember extends Assignee {
  readonly topologyEpoch: number;
  /** Whether the member has a part of the last target assignment, perhaps an empty one. */
  readonly hasTarget: boolean;
}

/** The group as it is after a change, for a new target assignment. */
interface Assigned {
  readonly epoch: number;
  readonly configured: GroupTopology;
  readonly topology: Topology;
}

const DELAYED_AT_FIRST = 'The group waits for more members (streams.initial.rebalance.delay.ms)';
const DELAYED_AGAIN = 'The last assignment is too recent (streams.assignment.interval.ms)';

/** A coordinator begins with an endpoint epoch below this one, so that the epochs do not run out. */
const FIRST_ENDPOINT_EPOCHS = 2 ** 30;

/** The name under which records have `streams.num.standby.replicas`. */
const STANDBY_SETTING = 'num.standby.replicas';

/** Joins, moves and removes the members of streams groups. */
export class StreamsMembers {
  readonly #context: GroupContext;

  constructor(context: GroupContext) {
    this.#context = context;
  }

  /** Brings a group up to date with what a member told, and the member a step nearer to its target assignment. */
  update(group: StreamsGroup, change: MemberChange): MemberUpdate | Failure {
    const { facts, owned, replacedId, topology } = change;
    const configured = this.#configure(group, topology);
    if (failed(configured)) return configured;
    const stored = group.member(replacedId ?? facts.id);
    const known = stored && returned(stored);
    const records = replacedId === undefined ? [] : replacement(group, known!, facts.id);
    const isChanged = known === undefined || !isSameMember(known.facts, facts);
    if (isChanged) records.push(memberRecord(group.id, facts));
    if (group.topology === undefined) records.push(topologyRecord(group.id, topology));
    const epoch = this.#nextEpoch(group, { configured, isChanged, topology });
    if (epoch.record !== undefined) records.push(epoch.record);
    if (group.isEmpty) this.#delayFirstAssignment(group.id);
    const target = this.#target(group, change, { epoch: epoch.epoch, configured, topology });
    records.push(...target.records);
    const before = known?.current ?? NEW_MEMBER;
    const current = reconcileTasks(before, {
      toldEpoch: change.toldEpoch ?? before.epoch,
      epoch: target.epoch,
      target: target.ofMember,
      owned,
      isFree: this.#freeTasks(group, change),
    });
    if (current !== before) records.push(currentRecord(group.id, facts.id, current));
    return { records, before, current, configured, delay: target.delay };
  }

  /** The topology with the topics that exist now. */
  #configure(group: StreamsGroup, topology: Topology): GroupTopology | Failure {
    const layout = this.#context.topicsLayout();
    if (group.configured?.layout === layout) return group.configured;
    const topics = this.#context.topics();
    const configured = configureTopology(topology, topics);
    if (failed(configured)) return configured;
    group.configured = {
      ...configured,
      layout,
      hash: topicsHash(requiredTopics(topology), topics),
      endpoints: new Endpoints(topology, topics),
    };
    return group.configured;
  }

  /** The group's epoch after a change, which rises if the group needs a new assignment. */
  #nextEpoch(
    group: StreamsGroup,
    {
      configured,
      isChanged,
      topology,
    }: { readonly configured: GroupTopology; readonly isChanged: boolean; readonly topology: Topology },
  ): { readonly epoch: number; readonly record: CoordinatorRecord | undefined } {
    const present = group.epoch;
    const validatedTopologyEpoch = configured.problem === undefined ? topology.epoch : NOT_VALIDATED;
    const standbyReplicas = String(this.#context.settingsOf(group.id).streamsNumStandbyReplicas);
    const isSame =
      !isChanged &&
      configured.hash === present.topicsHash &&
      validatedTopologyEpoch === present.validatedTopologyEpoch &&
      standbyReplicas === present.assignmentSettings.get(STANDBY_SETTING);
    if (isSame) return { epoch: present.epoch, record: undefined };
    const epoch = present.epoch + 1;
    const assignmentSettings = new Map([[STANDBY_SETTING, standbyReplicas]]);
    const next = { epoch, topicsHash: configured.hash, validatedTopologyEpoch, assignmentSettings };
    return { epoch, record: groupEpochRecord(group.id, next) };
  }

  /** Lets a group without members wait for more of them before it gets its first tasks. */
  #delayFirstAssignment(groupId: string): void {
    const { settingsOf, timers } = this.#context;
    const { streamsInitialRebalanceDelayMs: delayMs } = settingsOf(groupId);
    const key = delayKey(groupId);
    if (delayMs === 0 || timers.isScheduled(key)) return;
    timers.schedule(key, delayMs, () => {
      const group = this.#find(groupId);
      if (group?.topology === undefined || group.isEmpty || group.epoch.epoch <= group.targetEpoch) {
        return NO_RECORDS;
      }
      const configured = this.#configure(group, group.topology);
      // Topics may have changed since the last heartbeat. The next one raises the epoch for them.
      if (failed(configured)) return NO_RECORDS;
      const next = { epoch: group.epoch.epoch, configured, topology: group.topology };
      return { records: this.#assign(group, membersOf(group), next).records, response: undefined };
    });
  }

  #target(group: StreamsGroup, { facts, replacedId }: MemberChange, next: Assigned): Target {
    const present = group.targetOf(replacedId ?? facts.id);
    const unchanged = { epoch: group.targetEpoch, records: [], ofMember: present };
    if (group.targetEpoch >= next.epoch) return unchanged;
    const delayed = (statusDetail: string): Target => ({
      ...unchanged,
      delay: { statusCode: STATUS.ASSIGNMENT_DELAYED, statusDetail },
    });
    if (this.#context.timers.isScheduled(delayKey(group.id))) return delayed(DELAYED_AT_FIRST);
    if (!this.#isDue(group)) return delayed(DELAYED_AGAIN);
    const others = membersOf(group).filter(({ id }) => id !== facts.id && id !== replacedId);
    const hasTarget = group.targets.has(replacedId ?? facts.id);
    const { assigned, records } = this.#assign(
      group,
      [...others, { ...facts, last: present, hasTarget }],
      next,
    );
    return { epoch: next.epoch, records, ofMember: assigned.get(facts.id) ?? NO_TASKS };
  }

  #isDue(group: StreamsGroup): boolean {
    const { clock, settingsOf } = this.#context;
    const { streamsAssignmentIntervalMs: intervalMs } = settingsOf(group.id);
    return isAssignmentDue(group, { intervalMs, nowMs: clock.nowMs() });
  }

  /** Computes a new target assignment: nothing for all while topics are missing. */
  #assign(
    group: StreamsGroup,
    members: readonly AssignedMember[],
    { configured, epoch, topology }: Assigned,
  ): { readonly assigned: ReadonlyMap<string, Tasks>; readonly records: CoordinatorRecord[] } {
    const stateful = topology.subtopologies.filter(each => each.stateChangelogTopics.length > 0);
    // A member with an older topology may lack the code for some tasks.
    const able = members.filter(({ topologyEpoch }) => topologyEpoch >= topology.epoch);
    const assigned = assignSticky(able, {
      taskCounts: configured.taskCounts,
      stateful: new Set(stateful.map(({ subtopologyId }) => subtopologyId)),
      standbyCount: this.#context.settingsOf(group.id).streamsNumStandbyReplicas,
    });
    const records: CoordinatorRecord[] = [];
    for (const { hasTarget, id, last } of members) {
      const next = assigned.get(id) ?? NO_TASKS;
      if (!hasTarget || !isSameTasks(last, next)) records.push(targetRecord(group.id, id, next));
    }
    records.push(targetEpochRecord(group.id, { epoch, assignedMs: this.#context.clock.nowMs() }));
    return { assigned, records };
  }

  /** Whether a member may begin a task now. */
  #freeTasks(group: StreamsGroup, { facts, replacedId }: MemberChange) {
    const isOther = (id: string) => id !== facts.id && id !== replacedId;
    const isNeighbour = (id: string) => isOther(id) && group.member(id)?.facts.processId === facts.processId;
    return (role: Role, subtopologyId: string, partition: number): boolean => {
      const active = group.holdersOf('active', subtopologyId, partition);
      const standby = group.holdersOf('standby', subtopologyId, partition);
      if (role === 'active' ? active.some(isOther) : active.some(isNeighbour)) return false;
      // Members of one process share a state directory.
      return !standby.some(isNeighbour);
    };
  }

  /** Removes members that have left or that sent no heartbeat. The group needs a new assignment then. */
  remove(group: StreamsGroup, memberId: string): CoordinatorRecord[] {
    const epoch = group.epoch.epoch + 1;
    const records = [
      ...memberTombstones(group.id, memberId),
      groupEpochRecord(group.id, { ...group.epoch, epoch }),
    ];
    // An empty group has nothing to assign.
    if (group.memberCount === 1) records.push(targetEpochRecord(group.id, { epoch, assignedMs: 0 }));
    return records;
  }

  /** Restarts the session of a member, and the time that it has to give up tasks if that has just begun. */
  heardFrom(
    group: StreamsGroup,
    facts: StreamsFacts,
    { before, current }: Pick<MemberUpdate, 'before' | 'current'>,
  ): void {
    const { sessions, settingsOf } = this.#context;
    const { streamsSessionTimeoutMs } = settingsOf(group.id);
    sessions.restart(group.id, facts.id, streamsSessionTimeoutMs, () =>
      this.#throwOut(group.id, facts.id, 'Removed a member whose session timed out'),
    );
    if (current.state !== 'unrevoked') sessions.revoked(group.id, facts.id);
    else if (before !== current) this.#awaitRevocation(group.id, facts, current.epoch);
  }

  #awaitRevocation(groupId: string, { id, rebalanceTimeoutMs }: StreamsFacts, epoch: number): void {
    this.#context.sessions.awaitRevocation(groupId, id, rebalanceTimeoutMs, () => {
      const current = this.#find(groupId)?.member(id)?.current;
      if (current?.state !== 'unrevoked' || current.epoch !== epoch) return NO_RECORDS;
      return this.#throwOut(groupId, id, 'Removed a member that did not give up tasks in time');
    });
  }

  #throwOut(groupId: string, memberId: string, message: string): GroupResult {
    const group = this.#find(groupId);
    if (group?.member(memberId) === undefined) return NO_RECORDS;
    this.#context.logger.info(message, { group: groupId, member: memberId });
    return { records: this.remove(group, memberId), response: undefined };
  }

  #find(groupId: string): StreamsGroup | undefined {
    const group = this.#context.groups.get(groupId);
    return group instanceof StreamsGroup ? group : undefined;
  }

  /** Starts the timers of all members, after this broker has loaded the group. */
  activated(group: StreamsGroup): void {
    // Members know an epoch of the last coordinator, which should not come again.
    group.endpointEpoch = Math.floor(this.#context.random.fraction() * FIRST_ENDPOINT_EPOCHS);
    for (const { current, facts } of group.members.values()) {
      this.heardFrom(group, facts, { before: NEW_MEMBER, current });
    }
  }
}

// Clients choose the id. No other timer has this prefix.
const delayKey = (groupId: string) => `first streams assignment ${groupId}`;

function membersOf(group: StreamsGroup): AssignedMember[] {
  return Array.from(group.members.values(), ({ facts }) => ({
    ...facts,
    last: group.targetOf(facts.id),
    hasTarget: group.targets.has(facts.id),
  }));
}

/** A static member that was away begins again with the tasks that it kept. */
function returned(member: StreamsMember): StreamsMember {
  const { current, facts } = member;
  return current.epoch === AWAY ? { facts, current: { ...current, epoch: 0, previousEpoch: 0 } } : member;
}

/** The records that move all that a static member has to the id of its new run. */
function replacement(
  group: StreamsGroup,
  { current, facts }: StreamsMember,
  id: string,
): CoordinatorRecord[] {
  return [
    ...memberTombstones(group.id, facts.id),
    memberRecord(group.id, { ...facts, id }),
    targetRecord(group.id, id, group.targetOf(facts.id)),
    currentRecord(group.id, id, current),
  ];
}

function isSameMember(left: StreamsFacts, right: StreamsFacts): boolean {
  return (
    left.instanceId === right.instanceId &&
    left.rackId === right.rackId &&
    left.clientId === right.clientId &&
    left.clientHost === right.clientHost &&
    left.rebalanceTimeoutMs === right.rebalanceTimeoutMs &&
    left.topologyEpoch === right.topologyEpoch &&
    left.processId === right.processId &&
    left.endpoint?.host === right.endpoint?.host &&
    left.endpoint?.port === right.endpoint?.port &&
    left.clientTags.size === right.clientTags.size &&
    [...left.clientTags].every(([key, value]) => right.clientTags.get(key) === value)
  );
}
