import { assert } from '../model/assert.ts';
import type { Clock, Timer } from '../model/ports.ts';
import type { EventTime } from './event_time.ts';

/** 2026-01-01T00:00:00Z: the default start of wall clocks. */
export const WORLD_START_MS = 1_767_225_600_000;

/**
 * The clock of one process in the simulated world. The world calls into the process only through it, so pausing the
 * clock pauses the process (SIGSTOP), and stopping the clock ends the process.
 *
 * Transitions: running → paused → running; running or paused → stopped, for ever.
 */
export class SimulatedClock implements Clock {
  readonly time: EventTime;
  /** The time of the wall clock when the world started. */
  #wallStartMs: number;
  #state: 'running' | 'paused' | 'stopped' = 'running';
  /** Timers that have neither fired nor been cancelled. */
  readonly #timers = new Set<ProcessTimer>();
  /** Calls that came due during a pause, in their order; empty unless paused. */
  #held: (() => void)[] = [];
  /** The last event in which code of the process ran, as counted by {@link SimulatedTime.executedCount}. */
  lastEvent = -1;

  constructor(time: EventTime, { wallStartMs = WORLD_START_MS } = {}) {
    this.time = time;
    this.#wallStartMs = wallStartMs;
  }

  get state(): 'running' | 'paused' | 'stopped' {
    return this.#state;
  }

  nowMs(): number {
    return Math.floor(this.#wallStartMs + this.time.nowMs);
  }

  trustedNowMs(): number | undefined {
    return this.nowMs();
  }

  monotonicMs(): number {
    return this.time.nowMs;
  }

  startTimer(delayMs: number, callback: () => void): Timer {
    const timer = new ProcessTimer(this.#timers, callback);
    // A dead process can't start anything.
    if (this.#state === 'stopped') return timer;
    this.#timers.add(timer);
    timer.event = this.time.schedule(delayMs, () => {
      if (this.#state === 'running') {
        this.lastEvent = this.time.executedCount;
        timer.fire();
      } else this.deliver(() => timer.fire());
    });
    return timer;
  }

  afterTurn(callback: () => void): void {
    this.startTimer(0, callback);
  }

  /** Moves the wall clock forward, or back with a negative number. Timers are not affected. */
  jumpWall(byMs: number): void {
    this.#wallStartMs += byMs;
  }

  /** Calls into the process: at once when it runs, after the pause when it is paused, never when it is dead. */
  deliver(callback: () => void): void {
    if (this.#state === 'running') {
      this.lastEvent = this.time.executedCount;
      callback();
    } else if (this.#state === 'paused') this.#held.push(callback);
  }

  /** Stops all code of the process until {@link resume}. */
  pause(): void {
    if (this.#state === 'running') this.#state = 'paused';
  }

  /** Calls that came due during the pause are the next events, in their order. */
  resume(): void {
    if (this.#state !== 'paused') return;
    this.#state = 'running';
    const held = this.#held;
    this.#held = [];
    for (const callback of held) this.time.schedule(0, () => this.deliver(callback));
  }

  /** Ends the process: none of its timers fires, and nothing is delivered. */
  stop(): void {
    this.#state = 'stopped';
    this.#held = [];
    for (const timer of this.#timers) timer.cancel();
    assert(this.#timers.size === 0, 'a timer outlives its process');
  }
}

class ProcessTimer implements Timer {
  readonly #waiting: Set<ProcessTimer>;
  readonly #callback: () => void;
  event: Timer | undefined;

  constructor(waiting: Set<ProcessTimer>, callback: () => void) {
    this.#waiting = waiting;
    this.#callback = callback;
  }

  fire(): void {
    // The timer may have been cancelled after it came due, while the process was paused.
    if (this.#waiting.delete(this)) this.#callback();
  }

  cancel(): void {
    if (this.#waiting.delete(this)) this.event?.cancel();
  }
}
