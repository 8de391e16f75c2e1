import type { Clock } from '../ports.ts';

/** The time by which an operation must end, including all retries. */
export class Deadline {
  readonly #clock: Clock;
  readonly #atMs: number;
  readonly timeoutMs: number;

  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#atMs = clock.monotonicMs() + timeoutMs;
    this.timeoutMs = timeoutMs;
  }

  /** Milliseconds until the end, 0 or more. */
  get leftMs(): number {
    return Math.max(0, this.#atMs - this.#clock.monotonicMs());
  }

  get isOver(): boolean {
    return this.#clock.monotonicMs() >= this.#atMs;
  }
}

/** Waits for a result, but no longer than the timeout. The work goes on after that. */
export function withTimeout<T>(clock: Clock, timeoutMs: number, work: Promise<T>): Promise<T | undefined> {
  return new Promise(resolve => {
    const timer = clock.startTimer(timeoutMs, () => resolve(undefined));
    void work.then(result => {
      timer.cancel();
      resolve(result);
    });
  });
}
