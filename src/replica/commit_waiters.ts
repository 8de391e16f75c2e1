import type { Failure } from '../model/failure.ts';
import type { Offset } from '../model/ids.ts';

type Done = (failure: Failure | undefined) => void;

interface Waiter {
  readonly offset: Offset;
  done: Done;
}

const CALLED: Done = () => {};

/**
 * Callbacks that wait until everything before an offset is committed, sorted by offset. Appends come in this order, so
 * almost every callback is added at the end. Bounded by the requests in flight.
 */
export class CommitWaiters {
  #waiters: Waiter[] = [];
  /** The index of the first callback that still waits. Those before it have been called. */
  #first = 0;

  get size(): number {
    return this.#waiters.length - this.#first;
  }

  add(offset: Offset, done: Done): void {
    let at = this.#waiters.length;
    while (at > this.#first && this.#waiters[at - 1]!.offset > offset) at--;
    if (at === this.#waiters.length) this.#waiters.push({ offset, done });
    else this.#waiters.splice(at, 0, { offset, done });
  }

  /** Calls back those whose offset the high watermark has reached. */
  release(highWatermark: Offset): void {
    while (this.#first < this.#waiters.length && this.#waiters[this.#first]!.offset <= highWatermark) {
      const waiter = this.#waiters[this.#first]!;
      const { done } = waiter;
      // It would keep its request with all records in memory.
      waiter.done = CALLED;
      this.#first++;
      done(undefined);
    }
    if (this.#first === this.#waiters.length) {
      this.#waiters = [];
      this.#first = 0;
    } else if (this.#first > 1024) {
      this.#waiters.splice(0, this.#first);
      this.#first = 0;
    }
  }

  /** Calls all of them back with a failure. */
  fail(failure: Failure): void {
    const waiters = this.#waiters.slice(this.#first);
    this.#waiters = [];
    this.#first = 0;
    for (const { done } of waiters) done(failure);
  }
}
