import type { Clock } from '../../model/ports.ts';

/** Clients get this time of one turn of the event loop. */
const SLICE_MS = 20;
/** A slice begins after this much work, so that a node with little load needs few timers. */
const UNTIMED_MS = 2;

/**
 * Keeps the turns of the event loop short when clients ask for more than the node can do. Once their slice is used up,
 * their connections wait in the order of arrival, and are not read. Timers, disk calls and the connections of other nodes
 * are served in every turn, so heartbeats, the quorum and replication wait for one slice, however many clients there are.
 *
 * A timer without a delay marks the end of a turn.
 */
export class ClientTurns {
  readonly #clock: Clock;
  /** At most one for each connection. Empty unless a slice has begun. */
  readonly #waiting = new Set<() => void>();
  #untimedMs = 0;
  /** The end of the present slice; undefined if none has begun. */
  #untilMs: number | undefined;
  /** The connection that has just been called. */
  #called: (() => void) | undefined;
  /** Number of times that a connection had to wait. */
  waits = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * @param resume the same function for each request of a connection
   * @returns whether a request may start now. If not, `resume` is called when one may
   */
  take(resume: () => void): boolean {
    if (this.#untilMs === undefined) return true;
    if ((this.#waiting.size === 0 || this.#called === resume) && !this.#isUsedUp()) return true;
    if (!this.#waiting.has(resume)) this.waits++;
    this.#waiting.add(resume);
    return false;
  }

  /** Counts the time of a request. */
  spent(durationMs: number): void {
    if (this.#untilMs !== undefined) return;
    this.#untimedMs += durationMs;
    if (this.#untimedMs >= UNTIMED_MS) this.#beginSlice();
  }

  /** @returns whether the connection was waiting */
  forget(resume: () => void): boolean {
    return this.#waiting.delete(resume);
  }

  #isUsedUp(): boolean {
    return this.#untilMs !== undefined && this.#clock.monotonicMs() >= this.#untilMs;
  }

  #beginSlice(): void {
    this.#untilMs = this.#clock.monotonicMs() + SLICE_MS - this.#untimedMs;
    this.#untimedMs = 0;
    this.#clock.startTimer(0, () => {
      this.#untilMs = undefined;
      if (this.#waiting.size > 0) void this.#callWaiting();
    });
  }

  async #callWaiting(): Promise<void> {
    this.#beginSlice();
    for (const resume of this.#waiting) {
      this.#waiting.delete(resume);
      this.#called = resume;
      resume();
      this.#called = undefined;
      // Handlers go on in promises, whose time belongs to the slice too.
      await Promise.resolve();
      if (this.#isUsedUp()) return;
    }
  }
}
