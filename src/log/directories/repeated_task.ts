import { MAX_TIMER_MS } from '../../model/limits.ts';
import type { Clock, Timer } from '../../model/ports.ts';

interface RepeatedTaskOptions {
  readonly clock: Clock;
  /** Delay before the first run. */
  readonly delayMs: number;
  /** Delay between the end of a run and the next run; called after each run. */
  readonly intervalMs: () => number;
  readonly task: () => Promise<void>;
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
    await this.#options.task();
    this.#running = undefined;
    if (!this.#isStopped) this.#schedule(this.#options.intervalMs());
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
