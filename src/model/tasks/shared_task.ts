/**
 * Lets many callers share the runs of a task, such as a sync. There is one run at a time. Calls during a run share the
 * next one, so that every caller gets a run that started after the call.
 */
export class SharedTask {
  readonly #task: () => Promise<void>;
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;

  constructor(task: () => Promise<void>) {
    this.#task = task;
  }

  /** Resolves or rejects with a run that starts now or later. */
  run(): Promise<void> {
    if (this.#next !== undefined) return this.#next;
    if (this.#running === undefined) return this.#start();
    this.#next = this.#startAfter(this.#running);
    return this.#next;
  }

  async #startAfter(running: Promise<void>): Promise<void> {
    // Its failure is reported to the callers who share it.
    await running.catch(() => {});
    this.#next = undefined;
    await this.#start();
  }

  #start(): Promise<void> {
    const ended = (): void => {
      this.#running = undefined;
    };
    this.#running = this.#task();
    this.#running.then(ended, ended);
    return this.#running;
  }
}
