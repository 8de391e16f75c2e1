import { keepingAlive, realSleep, realTimers } from '../../io/real_timers.ts';

const POLL_MS = 10;
const stopped = () => new Error('The cluster was stopped: await its calls before cluster.stop()');

/** The pending calls of a cluster. They keep the process running, and reject when the cluster stops. */
export class Lifetime {
  readonly #pending = new Set<(error: Error) => void>();
  #isOver = false;

  get isOver(): boolean {
    return this.#isOver;
  }

  run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#isOver) return Promise.reject(stopped());
    return keepingAlive(
      new Promise<T>((resolve, reject) => {
        work()
          .then(resolve, reject)
          .finally(() => this.#pending.delete(reject));
        this.#pending.add(reject);
      }),
    );
  }

  /**
   * Waits for a condition. One that throws is tried again, and one that never settles still times out.
   * @param message the text of the timeout
   */
  until(condition: () => unknown, timeoutMs: number, message: () => string): Promise<void> {
    return this.run(async () => {
      const deadlineMs = realTimers.monotonic() + timeoutMs;
      let cause: unknown;
      let attempt: Promise<boolean> | undefined;
      const attempted = async () => {
        const holds = Boolean(await condition());
        cause = undefined;
        return holds;
      };
      for (;;) {
        const isLast = realTimers.monotonic() > deadlineMs;
        attempt ??= attempted().catch(error => {
          cause = error;
          return false;
        });
        const pause = realSleep(POLL_MS);
        const holds = await Promise.race([attempt, pause]);
        if (holds === true) return;
        if (holds === false) attempt = undefined;
        await pause;
        if (isLast || this.#isOver) break;
      }
      throw cause === undefined
        ? new Error(message())
        : new Error(`${message()}\nThe last attempt threw ${cause}`, { cause });
    });
  }

  end(): void {
    this.#isOver = true;
    for (const reject of this.#pending) reject(stopped());
  }
}
