import os from 'node:os';
import type { Clock, Timer } from '../model/ports.ts';
import { NOWHERE, type Scheduled, TimerHeap } from './timer_heap.ts';

/** The longest delay of setTimeout, which fires at once if the delay is longer. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/**
 * The time of this machine. Its timers keep the process running. They share one timeout of Node: most requests start a
 * timer and cancel it, and Node makes and removes a list for each such timeout.
 */
export class NodeClock implements Clock {
  readonly #timers = new TimerHeap<NodeTimer>();
  #sequence = 0;
  /** Set while there are timers. It may fire before the first one is due. */
  #timeout: NodeJS.Timeout | undefined;
  /** When {@link #timeout} fires. */
  #wakeMs = Infinity;

  nowMs(): number {
    return Date.now();
  }

  trustedNowMs(): number | undefined {
    return this.nowMs();
  }

  uptimeMs(): number {
    try {
      return os.uptime() * 1000;
    } catch {
      // Some sandboxes hide the uptime. A sleep then looks like a jump of the wall clock.
      return performance.now();
    }
  }

  monotonicMs(): number {
    return performance.now();
  }

  startTimer(delayMs: number, callback: () => void): Timer {
    const nowMs = performance.now();
    const timer = new NodeTimer(
      nowMs + (delayMs > 0 ? delayMs : 0),
      this.#sequence++,
      callback,
      this.#remove,
    );
    this.#timers.add(timer);
    if (timer.atMs < this.#wakeMs || this.#timeout === undefined) this.#arm(nowMs);
    return timer;
  }

  afterTurn(callback: () => void): void {
    setImmediate(callback);
  }

  readonly #remove = (timer: NodeTimer): void => {
    this.#timers.remove(timer);
    if (this.#timers.size === 0) this.#disarm();
  };

  #disarm(): void {
    clearTimeout(this.#timeout);
    this.#timeout = undefined;
    this.#wakeMs = Infinity;
  }

  #arm(nowMs: number): void {
    this.#disarm();
    const { first } = this.#timers;
    if (first === undefined) return;
    this.#wakeMs = first.atMs;
    this.#timeout = setTimeout(
      this.#wake,
      Math.min(Math.max(1, Math.ceil(first.atMs - nowMs)), MAX_TIMEOUT_MS),
    );
  }

  readonly #wake = (): void => {
    // Clearing the timeout that has fired would make Node release the event loop, and hold it again for the next one.
    this.#timeout = undefined;
    const nowMs = performance.now();
    const first = this.#takeDue(nowMs);
    // Each timer has a turn of its own, so that its promises settle before the next one.
    for (let next = this.#takeDue(nowMs); next !== undefined; next = this.#takeDue(nowMs)) {
      setImmediate(fire, next);
    }
    this.#arm(nowMs);
    if (first !== undefined) fire(first);
  };

  #takeDue(nowMs: number): NodeTimer | undefined {
    const { first } = this.#timers;
    // Node counts whole milliseconds, and may wake up to one too early.
    if (first === undefined || first.atMs > nowMs) return undefined;
    this.#timers.remove(first);
    return first;
  }
}

class NodeTimer implements Timer, Scheduled {
  readonly atMs: number;
  readonly sequence: number;
  index = NOWHERE;
  /** Undefined once the timer is cancelled or has fired. */
  callback: (() => void) | undefined;
  readonly #remove: (timer: NodeTimer) => void;

  constructor(atMs: number, sequence: number, callback: () => void, remove: (timer: NodeTimer) => void) {
    this.atMs = atMs;
    this.sequence = sequence;
    this.callback = callback;
    this.#remove = remove;
  }

  cancel(): void {
    this.callback = undefined;
    if (this.index !== NOWHERE) this.#remove(this);
  }
}

function fire(timer: NodeTimer): void {
  const { callback } = timer;
  timer.callback = undefined;
  callback?.();
}
