import type { Clock } from './ports.ts';
import { wait } from './wait.ts';

/** By default half of the time is left to requests, however much work there is. */
const WORK_MS = 4;
const REST_MS = 4;
/** {@link Pacer.step} looks at the clock once in so many steps. */
const STEPS_PER_LOOK = 16;

/**
 * Interrupts long work every few milliseconds, so that requests do not wait for it:
 *
 *     for (const each of many) {
 *       work(each);
 *       if (pacer.step()) await pacer.rest();
 *     }
 */
export class Pacer {
  readonly #clock: Clock;
  readonly #workMs: number;
  readonly #restMs: number;
  #startedMs: number;
  #steps = 0;

  constructor(clock: Clock, { workMs = WORK_MS, restMs = REST_MS } = {}) {
    this.#clock = clock;
    this.#workMs = workMs;
    this.#restMs = restMs;
    this.#startedMs = clock.monotonicMs();
  }

  /** Whether it is time to {@link rest}. */
  get isDue(): boolean {
    return this.#clock.monotonicMs() - this.#startedMs >= this.#workMs;
  }

  /** To be called after each step if the steps are short. @returns whether it is time to {@link rest} */
  step(): boolean {
    this.#steps++;
    return this.#steps % STEPS_PER_LOOK === 0 && this.isDue;
  }

  /** To be called between two steps if the steps are long. Rests if it is time. */
  turn(): Promise<void> {
    return this.isDue ? this.rest() : Promise.resolve();
  }

  async rest(): Promise<void> {
    await wait(this.#clock, this.#restMs);
    this.#startedMs = this.#clock.monotonicMs();
  }
}
