import type { CoordinatorResult, CoordinatorTimers } from '../coordinator/coordinator_shard.ts';

/** The sessions of the members of consumer, share and streams groups: a member without heartbeats is removed. */
export class MemberSessions {
  readonly #timers: CoordinatorTimers;
  /** The operation that ends each session. */
  readonly #running = new Map<string, () => CoordinatorResult<void>>();

  constructor(timers: CoordinatorTimers) {
    this.#timers = timers;
  }

  /** Number of members with a session. */
  get size(): number {
    return this.#running.size;
  }

  /** Starts the session of a member again. `ended` removes the member if no heartbeat arrives in time. */
  restart(group: string, member: string, timeoutMs: number, ended: () => CoordinatorResult<void>): void {
    const key = sessionKey(group, member);
    this.#running.set(key, ended);
    this.#timers.schedule(key, timeoutMs, () => {
      this.#running.delete(key);
      return ended();
    });
  }

  /** Lets the session of a member time out now. */
  expire(group: string, member: string): void {
    const ended = this.#running.get(sessionKey(group, member));
    if (ended !== undefined) this.restart(group, member, 0, ended);
  }

  /** Forgets a member that has left. */
  end(group: string, member: string): void {
    const key = sessionKey(group, member);
    this.#running.delete(key);
    this.#timers.cancel(key);
    this.#timers.cancel(rebalanceKey(group, member));
  }

  /** Starts the time that a member has to give up partitions. */
  awaitRevocation(
    group: string,
    member: string,
    timeoutMs: number,
    missed: () => CoordinatorResult<void>,
  ): void {
    this.#timers.schedule(rebalanceKey(group, member), timeoutMs, missed);
  }

  /** Whether the time to give up partitions is running. */
  isAwaited(group: string, member: string): boolean {
    return this.#timers.isScheduled(rebalanceKey(group, member));
  }

  revoked(group: string, member: string): void {
    this.#timers.cancel(rebalanceKey(group, member));
  }
}

// Clients choose both ids. The length makes the key unique although the ids may contain spaces.
const sessionKey = (group: string, member: string) => `session ${group.length} ${group} ${member}`;
const rebalanceKey = (group: string, member: string) => `rebalance ${group.length} ${group} ${member}`;
