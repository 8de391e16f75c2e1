/**
 * Limits the memory of the unanswered requests of all connections. Above the limit a connection with an unanswered request
 * is not read. A connection without one may still read the next, so that there is always progress.
 */
export class RequestMemory {
  readonly #maxBytes: number;
  #usedBytes = 0;
  /** The callbacks of connections that wait for free memory, by connection. */
  readonly #waiting = new Map<object, () => void>();

  /** @param maxBytes `queued.max.request.bytes`, or a fixed limit if that is not set */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get isFull(): boolean {
    return this.#usedBytes > this.#maxBytes;
  }

  add(bytes: number): void {
    this.#usedBytes += bytes;
  }

  remove(bytes: number): void {
    const wasFull = this.isFull;
    this.#usedBytes -= bytes;
    if (!wasFull || this.isFull) return;
    for (const resume of [...this.#waiting.values()]) resume();
  }

  /** Calls `resume` when memory becomes free, until {@link forget}. */
  whenFree(owner: object, resume: () => void): void {
    this.#waiting.set(owner, resume);
  }

  forget(owner: object): void {
    this.#waiting.delete(owner);
  }
}
