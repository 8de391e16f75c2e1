/**
 * Runs tasks with the same name one after the other, in call order, and others concurrently. Names that differ only in
 * letter case count as the same, as they do on some disks.
 */
export class KeyedTasks {
  readonly #last = new Map<string, Promise<unknown>>();

  run<T>(name: string, task: () => Promise<T>): Promise<T> {
    const key = name.toLowerCase();
    const before = this.#last.get(key);
    const running = before === undefined ? task() : before.then(task);
    const settled = running.then(
      () => {},
      () => {},
    );
    this.#last.set(key, settled);
    void settled.then(() => {
      if (this.#last.get(key) === settled) this.#last.delete(key);
    });
    return running;
  }

  /** Resolves when no task is running. */
  async settled(): Promise<void> {
    while (this.#last.size > 0) await Promise.all(this.#last.values());
  }
}
