import { NOWHERE, type Scheduled, TimerHeap } from '../io/timer_heap.ts';
import { assert } from '../model/assert.ts';
import type { Timer } from '../model/ports.ts';

/** More events than this at one instant mean that timers of 0 ms start each other in a circle. */
const MAX_EVENTS_PER_INSTANT = 100_000;
/**
 * After this many events the real event loop gets a turn. So signals and test timeouts still work, and rejected
 * promises that nobody handles are reported.
 */
const EVENTS_PER_TURN = 256;

/**
 * The time of a simulated world: one queue of events, which run in the exact order of their time and, at the same
 * time, of their creation. Time stands still until a method lets it pass. After each event all promise callbacks that
 * it causes run before the next event starts, so asynchronous code runs in the same order each time.
 */
export class SimulatedTime {
  readonly #heap = new TimerHeap<ScheduledEvent>();
  #nowMs = 0;
  #sequence = 0;
  #executed = 0;
  #running = false;
  /** Called before each event. */
  onEvent: ((sequence: number) => void) | undefined;
  /** Called after each event and everything that it caused. An exception ends the run. */
  afterEvent: (() => void) | undefined;

  /** Milliseconds since the start of the world, with fractions. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Number of events that have run. */
  get executedCount(): number {
    return this.#executed;
  }

  /** Number of events that wait. */
  get pendingCount(): number {
    return this.#heap.size;
  }

  /** When the next event is due; undefined if there is none. */
  get nextEventMs(): number | undefined {
    return this.#heap.first?.atMs;
  }

  /** Runs `callback` after `delayMs` (0 or more), never synchronously. */
  schedule(delayMs: number, callback: () => void): Timer {
    // The message is only created when it is needed, because formatting the number takes as long as an event.
    if (!(delayMs >= 0 && delayMs < Infinity)) assert(false, `an event ${delayMs} ms ahead`);
    const event = new ScheduledEvent(this.#heap, this.#nowMs + delayMs, this.#sequence++, callback);
    this.#heap.add(event);
    return event;
  }

  /** Runs all events of the next `ms` milliseconds, and stops exactly after them. */
  async advance(ms: number): Promise<void> {
    assert(ms >= 0 && ms < Infinity, `time advanced by ${ms} ms`);
    const endMs = this.#nowMs + ms;
    await this.#run(endMs, () => false);
    this.#nowMs = endMs;
  }

  /**
   * Runs events until `condition` holds. It is checked before the first event and after each one. Throws when it does
   * not hold within `limitMs`, or when no event is left.
   */
  async runUntil(condition: () => boolean, { limitMs = 3_600_000 } = {}): Promise<void> {
    const endMs = this.#nowMs + limitMs;
    if (await this.#run(endMs, condition)) return;
    const next = this.nextEventMs;
    throw new Error(
      next === undefined
        ? `Cannot continue at ${this.#nowMs} ms: the condition does not hold, and no event is left`
        : `The condition did not hold within ${limitMs} simulated ms; the next event is at ${next} ms`,
    );
  }

  /** Runs events until `promise` is settled, and returns its result. */
  async run<T>(promise: Promise<T>, options?: { readonly limitMs?: number }): Promise<T> {
    let settled = false;
    const settle = (): void => {
      settled = true;
    };
    promise.then(settle, settle);
    await this.runUntil(() => settled, options);
    return promise;
  }

  /** Runs events until `stop` returns true; returns false when none is left up to `endMs`. */
  async #run(endMs: number, stop: () => boolean): Promise<boolean> {
    assert(!this.#running, 'the simulated time is run from two places at once');
    this.#running = true;
    try {
      let atThisInstant = 0;
      await microtasksDone();
      for (let count = 1; !stop(); count++) {
        const event = this.#heap.first;
        if (event === undefined || event.atMs > endMs) return false;
        this.#heap.remove(event);
        atThisInstant = event.atMs > this.#nowMs ? 0 : atThisInstant + 1;
        if (atThisInstant >= MAX_EVENTS_PER_INSTANT) {
          assert(false, `the simulated time is stuck at ${this.#nowMs} ms`);
        }
        this.#nowMs = event.atMs;
        this.#executed++;
        this.onEvent?.(event.sequence);
        event.callback();
        await microtasksDone();
        this.afterEvent?.();
        if (count % EVENTS_PER_TURN === 0) await new Promise(setImmediate);
      }
      return true;
    } finally {
      this.#running = false;
    }
  }
}

class ScheduledEvent implements Timer, Scheduled {
  readonly atMs: number;
  readonly sequence: number;
  readonly callback: () => void;
  index = NOWHERE;
  readonly #heap: TimerHeap<ScheduledEvent>;

  constructor(heap: TimerHeap<ScheduledEvent>, atMs: number, sequence: number, callback: () => void) {
    this.#heap = heap;
    this.atMs = atMs;
    this.sequence = sequence;
    this.callback = callback;
  }

  cancel(): void {
    this.#heap.remove(this);
  }
}

/** Resolves when all promise callbacks have run, including those that they cause: Node runs them before its ticks. */
function microtasksDone(): Promise<void> {
  return new Promise(resolve => process.nextTick(resolve));
}
