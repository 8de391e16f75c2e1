import { realTimers } from '../real_timers.ts';

/** The time of one turn of the event loop after which no further handshake begins. One takes about a millisecond. */
const SLICE_MS = 10;

/**
 * Spreads TLS handshakes over the turns of the event loop. OpenSSL signs on the main thread, so thousands
 * of clients that reconnect together would hold up heartbeats for seconds.
 *
 * Handshakes wait in lanes, which take turns: one in an empty lane does not wait for a crowded lane. The connection limits
 * bound their number.
 */
export class HandshakeQueue {
  /** The lane that is next comes first. None is empty. */
  readonly #lanes = new Map<string, Set<() => void>>();
  readonly #monotonicMs: () => number;
  #isRunning = false;
  #hasAccepted = false;

  constructor(monotonicMs = realTimers.monotonic) {
    this.#monotonicMs = monotonicMs;
  }

  /** Calls `begin` when it has its turn. @returns a function that takes it out of the queue */
  add(lane: string, begin: () => void): () => void {
    const waiting = this.#lanes.get(lane) ?? new Set();
    this.#lanes.set(lane, waiting.add(begin));
    if (!this.#isRunning) this.#runInNextTurn();
    return () => {
      if (waiting.delete(begin) && waiting.size === 0) this.#lanes.delete(lane);
    };
  }

  /**
   * To be called for each new connection. Node accepts only one in a turn, so for up to a slice such turns have no
   * handshakes. Otherwise the system's backlog would overflow, and hold up the connections of nodes too.
   */
  accepted(): void {
    this.#hasAccepted = true;
  }

  #runInNextTurn(latestMs = this.#monotonicMs() + SLICE_MS): void {
    this.#isRunning = true;
    realTimers.setImmediate(() => {
      const nowMs = this.#monotonicMs();
      const givesWay = this.#hasAccepted && nowMs < latestMs;
      this.#hasAccepted = false;
      if (givesWay) this.#runInNextTurn(latestMs);
      else this.#run(nowMs + SLICE_MS);
    });
  }

  #run(untilMs: number): void {
    const [next] = this.#lanes;
    if (next === undefined) {
      this.#isRunning = false;
      return;
    }
    const [lane, waiting] = next;
    const [begin] = waiting;
    waiting.delete(begin!);
    this.#lanes.delete(lane);
    if (waiting.size > 0) this.#lanes.set(lane, waiting);
    begin!();
    // Node passes the client's first bytes to OpenSSL in a tick, which runs before this one.
    process.nextTick(() => (this.#monotonicMs() < untilMs ? this.#run(untilMs) : this.#runInNextTurn()));
  }
}
