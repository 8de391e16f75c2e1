/** Runs a limited number of tasks at a time, in call order. */
export class TaskSlots {
  readonly #limit: () => number;
  #running = 0;
  /*
   * The tasks that wait. New ones are added to the end of `later`, the next one is taken from the end of `next`. When
   * `next` is empty, it gets all of `later` in reverse order. So a task costs the same, however many wait.
   */
  #later: (() => void)[] = [];
  #next: (() => void)[] = [];
  /** The callers of {@link waitWhile}. Only the first one checks its condition. */
  #watchers: TaskSlots | undefined;
  #taskEnded: (() => void) | undefined;

  /** @param limit 1 or more; called whenever a task may start */
  constructor(limit: () => number) {
    this.#limit = limit;
  }

  get runningCount(): number {
    return this.#running;
  }

  get waitingCount(): number {
    return this.#later.length + this.#next.length;
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#running < this.#limit()) this.#running++;
    else await new Promise<void>(start => this.#later.push(start));
    try {
      return await task();
    } finally {
      this.#running--;
      this.#startWaiting();
      this.#taskEnded?.();
    }
  }

  /** Waits for tasks to end while the condition holds and any are running. Callers continue one by one, in call order. */
  waitWhile(condition: () => boolean): Promise<void> {
    this.#watchers ??= new TaskSlots(() => 1);
    return this.#watchers.run(async () => {
      while (this.#running > 0 && condition()) {
        await new Promise<void>(resolve => {
          this.#taskEnded = resolve;
        });
        this.#taskEnded = undefined;
      }
    });
  }

  /** Starts waiting tasks. They count as running from here on, so that no later call can take their place. */
  #startWaiting(): void {
    while (this.#running < this.#limit()) {
      if (this.#next.length === 0) {
        this.#next = this.#later.reverse();
        this.#later = [];
      }
      const start = this.#next.pop();
      if (start === undefined) return;
      this.#running++;
      start();
    }
  }
}
