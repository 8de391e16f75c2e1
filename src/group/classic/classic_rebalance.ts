import { Errors } from '../../model/error_codes.ts';
import { classicGroup, type GroupContext, type GroupResult, NO_RECORDS } from '../group_context.ts';
import type { ClassicGroup } from './classic_group.ts';
import type { ClassicMember } from './classic_member.ts';
import { groupRecord } from './stored_classic_group.ts';

/** The session timeout of a new member until its first JoinGroup is answered: it can't send heartbeats before. */
const NEW_MEMBER_TIMEOUT_MS = 5 * 60_000;

/** Rebalances classic groups, and removes members whose session has timed out. */
export class ClassicRebalance {
  readonly #context: GroupContext;

  constructor(context: GroupContext) {
    this.#context = context;
  }

  /** Starts the sessions of a group that was stored, and a rebalance if its members do not have their assignments. */
  loaded(group: ClassicGroup): void {
    for (const member of group.members) {
      this.#context.sessions.end(group.id, member.id);
      this.heardFrom(group, member);
    }
    const { groupMaxSize } = this.#context.settings();
    const { isUnassigned, memberCount } = group;
    // The results have no records, since no member has joined again yet.
    if (isUnassigned) this.prepare(group, 'it was a consumer group before');
    else if (memberCount > groupMaxSize) {
      this.prepare(group, `it has ${memberCount} members, above group.max.size=${groupMaxSize}`);
    }
  }

  /** Begins a rebalance after a change of members, or completes the present one if all members have joined. */
  membersChanged(group: ClassicGroup, reason: string): GroupResult {
    return group.canRebalance ? this.prepare(group, reason) : this.completeIfJoined(group);
  }

  /** Begins a rebalance. All members have to join again within the rebalance timeout. */
  prepare(group: ClassicGroup, reason: string): GroupResult {
    const { clock, logger } = this.#context;
    if (group.state === 'CompletingRebalance') {
      group.dropAssignments(Errors.REBALANCE_IN_PROGRESS, member => this.heardFrom(group, member));
    }
    this.#forgetSyncs(group);
    const isInitial = group.isEmpty;
    group.transitionTo('PreparingRebalance', clock.nowMs());
    logger.info('Group rebalances', { group: group.id, generation: group.generation, reason });
    if (!isInitial) return this.#completeOrWait(group);
    group.hasNewMember = false;
    const { groupInitialRebalanceDelayMs: delayMs } = this.#context.settings();
    this.#waitForMore(group, delayMs, Math.max(group.rebalanceTimeoutMs - delayMs, 0));
    return NO_RECORDS;
  }

  /** Completes a rebalance if all members have joined. An initial one always waits, for members that are still starting. */
  completeIfJoined(group: ClassicGroup): GroupResult {
    const isWaiting =
      group.state === 'PreparingRebalance' && group.previousState !== 'Empty' && group.hasAllMembersJoined;
    return isWaiting ? this.#completeJoin(group) : NO_RECORDS;
  }

  #completeOrWait(group: ClassicGroup): GroupResult {
    if (group.hasAllMembersJoined) return this.#completeJoin(group);
    this.#scheduleJoin(group, group.rebalanceTimeoutMs, found => this.#completeJoin(found));
    return NO_RECORDS;
  }

  /** Extends an initial rebalance while members join, up to the rebalance timeout. */
  #waitForMore(group: ClassicGroup, delayMs: number, remainingMs: number): void {
    this.#scheduleJoin(group, delayMs, found => {
      if (!found.hasNewMember || remainingMs === 0) return this.#completeJoin(found);
      found.hasNewMember = false;
      const { groupInitialRebalanceDelayMs } = this.#context.settings();
      const nextMs = Math.min(groupInitialRebalanceDelayMs, remainingMs);
      this.#waitForMore(found, nextMs, Math.max(remainingMs - delayMs, 0));
      return NO_RECORDS;
    });
  }

  #scheduleJoin({ id }: ClassicGroup, delayMs: number, due: (group: ClassicGroup) => GroupResult): void {
    this.#context.timers.schedule(joinKey(id), delayMs, () => {
      const group = classicGroup(this.#context, id);
      if (group?.state === 'PreparingRebalance') return due(group);
      // A repeated operation: the record of the empty group was refused the first time.
      return group?.isEmpty === true ? this.#recordEmpty(group) : NO_RECORDS;
    });
  }

  /** Begins the next generation with the members that have joined. */
  #completeJoin(group: ClassicGroup): GroupResult {
    const { clock, logger, timers } = this.#context;
    timers.cancel(joinKey(group.id));
    this.#removeAbsent(group);
    if (group.memberCount > 0 && !group.electJoinedLeader()) {
      logger.warn('No member joined the rebalance of a group in time: waiting again', { group: group.id });
      this.#scheduleJoin(group, group.rebalanceTimeoutMs, found => this.#completeJoin(found));
      return NO_RECORDS;
    }
    group.beginGeneration(clock.nowMs());
    const { generation, memberCount: members } = group;
    if (group.isEmpty) {
      logger.info('Group is empty', { group: group.id, generation });
      return this.#recordEmpty(group);
    }
    logger.info('Group has a new generation', { group: group.id, generation, members });
    for (const member of group.members) this.#answerJoin(group, member);
    this.#scheduleSync(group);
    return NO_RECORDS;
  }

  /** Removes members that did not join again. Static members stay until their session times out. */
  #removeAbsent(group: ClassicGroup): void {
    for (const member of [...group.members]) {
      if (member.instanceId !== null || group.isAwaitingJoin(member.id)) continue;
      this.#context.logger.info('Removed a member that did not rejoin in time', {
        group: group.id,
        member: member.id,
      });
      group.remove(member.id);
      this.forget(group, member.id);
    }
  }

  #recordEmpty(group: ClassicGroup): GroupResult {
    return { records: [groupRecord(group)], response: undefined };
  }

  #answerJoin(group: ClassicGroup, member: ClassicMember): void {
    const isLeader = group.isLeader(member.id);
    group.completeJoin(member.id, {
      errorCode: Errors.NONE,
      generationId: group.generation,
      protocolType: group.protocolType ?? null,
      protocolName: group.protocolName ?? null,
      leader: group.leaderId ?? '',
      memberId: member.id,
      members: isLeader ? joinedMembers(group) : [],
    });
    member.isNew = false;
    this.heardFrom(group, member);
    group.pendingSyncs.add(member.id);
  }

  /** Removes members that send no SyncGroup within the rebalance timeout, and rebalances the others. */
  #scheduleSync({ id, generation, rebalanceTimeoutMs }: ClassicGroup): void {
    this.#context.timers.schedule(syncKey(id), rebalanceTimeoutMs, () => {
      const group = classicGroup(this.#context, id);
      if (group === undefined || group.generation !== generation || group.pendingSyncs.size === 0) {
        return NO_RECORDS;
      }
      if (group.state !== 'CompletingRebalance' && group.state !== 'Stable') return NO_RECORDS;
      const silent = [...group.pendingSyncs];
      for (const memberId of silent) {
        group.remove(memberId);
        this.forget(group, memberId);
      }
      return this.prepare(group, `${silent.join(', ')} did not sync in time`);
    });
  }

  /** Called when a member has sent SyncGroup. */
  synced(group: ClassicGroup, memberId: string): void {
    group.pendingSyncs.delete(memberId);
    if (group.pendingSyncs.size === 0) this.#context.timers.cancel(syncKey(group.id));
  }

  #forgetSyncs(group: ClassicGroup): void {
    group.pendingSyncs.clear();
    this.#context.timers.cancel(syncKey(group.id));
  }

  /** Restarts a member's session timeout. */
  heardFrom(group: ClassicGroup, member: ClassicMember): void {
    this.#scheduleSession(group, member.id, member.sessionTimeoutMs);
  }

  /** Starts the session of a member whose first JoinGroup waits. */
  added(group: ClassicGroup, member: ClassicMember): void {
    this.#scheduleSession(group, member.id, NEW_MEMBER_TIMEOUT_MS);
  }

  /** Reserves an id that was assigned with MEMBER_ID_REQUIRED. Its client has to join within the session timeout. */
  idAssigned(group: ClassicGroup, memberId: string, sessionTimeoutMs: number): void {
    group.pendingJoins.add(memberId);
    this.#scheduleSession(group, memberId, sessionTimeoutMs);
  }

  /** Cancels the session timeout of a removed member. */
  forget(group: ClassicGroup, memberId: string): void {
    this.#context.timers.cancel(sessionKey(group.id, memberId));
  }

  #scheduleSession({ id }: ClassicGroup, memberId: string, timeoutMs: number): void {
    this.#context.timers.schedule(sessionKey(id, memberId), timeoutMs, () => {
      const group = classicGroup(this.#context, id);
      return group === undefined ? NO_RECORDS : this.#sessionTimedOut(group, memberId);
    });
  }

  #sessionTimedOut(group: ClassicGroup, memberId: string): GroupResult {
    const { logger } = this.#context;
    if (group.pendingJoins.has(memberId)) {
      logger.info('Dropped an assigned member id whose client did not join', {
        group: group.id,
        member: memberId,
      });
      group.remove(memberId);
      return this.#completeIfAllJoined(group);
    }
    const member = group.member(memberId);
    if (member === undefined || group.satisfiesHeartbeat(member)) return NO_RECORDS;
    return this.expire(group, memberId);
  }

  /** Ends the session of a member, also if a request of it waits. */
  expire(group: ClassicGroup, memberId: string): GroupResult {
    this.#context.logger.info('Removed a member whose session timed out', {
      group: group.id,
      member: memberId,
    });
    group.remove(memberId);
    this.forget(group, memberId);
    if (group.state !== 'PreparingRebalance')
      return this.prepare(group, `the session of ${memberId} timed out`);
    return this.#completeIfAllJoined(group);
  }

  /** Like {@link completeIfJoined}, but also completes an initial rebalance. */
  #completeIfAllJoined(group: ClassicGroup): GroupResult {
    const isDone = group.state === 'PreparingRebalance' && group.hasAllMembersJoined;
    return isDone ? this.#completeJoin(group) : NO_RECORDS;
  }

  /** Cancels all timers of a deleted group. */
  drop(group: ClassicGroup): void {
    this.#context.timers.cancel(joinKey(group.id));
    this.#context.timers.cancel(syncKey(group.id));
    for (const { id } of group.members) this.forget(group, id);
    for (const id of group.pendingJoins) this.forget(group, id);
  }
}

/** The members as the group's leader gets them in its JoinGroup response. */
export function joinedMembers(group: ClassicGroup) {
  return Array.from(group.members, member => ({
    memberId: member.id,
    groupInstanceId: member.instanceId,
    metadata: member.metadataOf(group.protocolName),
  }));
}

// Clients choose both ids. The length makes the key unique although the ids may contain spaces.
const sessionKey = (group: string, member: string) => `classic session ${group.length} ${group} ${member}`;
const joinKey = (group: string) => `join ${group}`;
const syncKey = (group: string) => `sync ${group}`;
