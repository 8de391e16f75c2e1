import { MAX_TIMER_MS } from '../limits.ts';
import type { Clock, Timer } from '../ports.ts';

interface RepeatedTaskOptions {
  readonly clock: Clock;
  /** Delay before the first run. */
  readonly delayMs: number;
  /** Delay between the end of a run and the next run; called after each run, with the time that it took. */
  readonly intervalMs: (tookMs: number) => number;
  readonly task: () => unknown;
}

/** Runs a task periodically until it is stopped. The runs never overlap. */
export class RepeatedTask {
  readonly #options: RepeatedTaskOptions;
  #timer: Timer | undefined;
  #running: Promise<void> | undefined;
  #isStopped = false;

  constructor(options: RepeatedTaskOptions) {
    this.#options = options;
    this.#schedule(options.delayMs);
  }

  #schedule(delayMs: number): void {
    const { clock } = this.#options;
    this.#timer = clock.startTimer(Math.min(Math.max(delayMs, 1), MAX_TIMER_MS), () => {
      this.#running = this.#run();
    });
  }

  async #run(): Promise<void> {
    const { clock, intervalMs, task } = this.#options;
    const startedMs = clock.monotonicMs();
    await task();
    this.#running = undefined;
    if (!this.#isStopped) this.#schedule(intervalMs(clock.monotonicMs() - startedMs));
  }

  /** Moves the next run, unless one is under way. */
  runIn(delayMs: number): void {
    if (this.#isStopped || this.#running !== undefined) return;
    this.#timer?.cancel();
    this.#schedule(delayMs);
  }

  /** Runs the task now, or after the run that is under way. */
  async runNow(): Promise<void> {
    await this.#running;
    if (this.#isStopped) return;
    this.#timer?.cancel();
    this.#running = this.#run();
    await this.#running;
  }

  /** Resolves when no run is under way. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#running;
  }
}
