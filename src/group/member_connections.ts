import { type GroupContext, type GroupResult, NO_RECORDS } from './group_context.ts';

/** A member, as its requests name it. */
export interface MemberName {
  readonly groupId: string;
  readonly memberId: string;
}

interface Attendance extends MemberName {
  /** The open connections on which the member has sent requests; never empty. */
  readonly connections: Set<string>;
  /** Whether the broker has closed one of them since the member's last request. */
  isExcused: boolean;
}

/** A timer that is later than this was held up, and so may the member's return have been. */
const LATE_MS = 500;
/** Former members are forgotten whenever the number of entries has doubled, from this number on. */
const FIRST_SWEEP_AT = 100;

/**
 * The connections of the members of one shard. With `disconnect.timeout.ms`, a member that has closed all of them and
 * does not return in time is removed. A member that never had one, as after a change of the coordinator, keeps its session.
 */
export class MemberConnections {
  readonly #context: GroupContext;
  readonly #remove: (member: MemberName) => GroupResult;
  readonly #byMember = new Map<string, Attendance>();
  readonly #byConnection = new Map<string, Set<Attendance>>();
  #sweepAt = FIRST_SWEEP_AT;

  constructor(context: GroupContext, remove: (member: MemberName) => GroupResult) {
    this.#context = context;
    this.#remove = remove;
  }

  /** Called when a request of a member has arrived. */
  used({ groupId, memberId }: MemberName, connectionId: string): void {
    if (this.#instanceIdOf({ groupId, memberId }) === undefined) return;
    const key = keyOf({ groupId, memberId });
    let attendance = this.#byMember.get(key);
    if (attendance === undefined) {
      if (this.#byMember.size >= this.#sweepAt) this.#sweep();
      this.#context.timers.cancel(key);
      attendance = { groupId, memberId, connections: new Set(), isExcused: false };
      this.#byMember.set(key, attendance);
    }
    attendance.isExcused = false;
    if (attendance.connections.has(connectionId)) return;
    attendance.connections.add(connectionId);
    this.#byConnection.set(connectionId, (this.#byConnection.get(connectionId) ?? new Set()).add(attendance));
  }

  closed(connectionId: string, isByClient: boolean): void {
    for (const attendance of this.#byConnection.get(connectionId) ?? []) {
      attendance.connections.delete(connectionId);
      attendance.isExcused ||= !isByClient;
      if (attendance.connections.size > 0) continue;
      this.#byMember.delete(keyOf(attendance));
      if (!attendance.isExcused) this.#awaitReturn(attendance);
    }
    this.#byConnection.delete(connectionId);
  }

  #awaitReturn(member: MemberName): void {
    const { clock, logger, timers } = this.#context;
    const timeoutMs = this.#timeoutOf(member);
    if (timeoutMs === undefined) return;
    const dueMs = clock.monotonicMs() + timeoutMs;
    timers.schedule(keyOf(member), timeoutMs, () => {
      // An operation that was refused runs again, also if the member has returned since.
      if (this.#byMember.has(keyOf(member))) return NO_RECORDS;
      if (clock.monotonicMs() > dueMs + LATE_MS || this.#timeoutOf(member) !== timeoutMs) {
        this.#awaitReturn(member);
        return NO_RECORDS;
      }
      logger.info('The session of a member ends early, because it has closed its connections', {
        group: member.groupId,
        member: member.memberId,
        timeoutMs,
      });
      return this.#remove(member);
    });
  }

  /** Undefined if the member is gone or static, or if its group waits for the end of the session. */
  #timeoutOf(member: MemberName): number | undefined {
    const { disconnectTimeoutMs } = this.#context.settingsOf(member.groupId);
    return disconnectTimeoutMs >= 0 && this.#instanceIdOf(member) === null ? disconnectTimeoutMs : undefined;
  }

  #instanceIdOf({ groupId, memberId }: MemberName): string | null | undefined {
    return this.#context.groups.get(groupId)?.instanceIdOf(memberId);
  }

  #sweep(): void {
    for (const [key, attendance] of this.#byMember) {
      if (this.#instanceIdOf(attendance) !== undefined) continue;
      this.#byMember.delete(key);
      for (const id of attendance.connections) {
        const others = this.#byConnection.get(id)!;
        if (others.delete(attendance) && others.size === 0) this.#byConnection.delete(id);
      }
    }
    this.#sweepAt = Math.max(FIRST_SWEEP_AT, 2 * this.#byMember.size);
  }
}

// Clients choose both ids. The length makes the key unique although the ids may contain spaces.
const keyOf = ({ groupId, memberId }: MemberName) => `return ${groupId.length} ${groupId} ${memberId}`;
