import type { ProducerId } from '../../model/ids.ts';
import type { ProducerEntry } from './producer_entry.ts';

/** The node's budget, as an account sees it. */
interface Budget {
  /** The monotonic time, rounded up to whole seconds, which take no memory of their own in a map. */
  nowSeconds(): number;
  counted(account: ProducerAccount, change: number): void;
  askForRoom(account: ProducerAccount): string | undefined;
}

export interface AccountOptions {
  /** `topic-partition` */
  readonly name: string;
  readonly budget: Budget;
  /** The wall-clock time of the last write to a log that is opened with producers. */
  readonly modifiedMs: number | undefined;
}

/** The time of producers that were forgotten before, and came back with a snapshot. */
const LONG_AGO_SECONDS = -(2 ** 29);

/**
 * The part of one partition in the node's producer budget. It knows when each producer last wrote, by the monotonic clock:
 * the timestamps of records are the clients' choice.
 */
export class ProducerAccount {
  readonly name: string;
  readonly #budget: Budget;
  readonly #producers: Map<ProducerId, ProducerEntry>;
  /** Has the keys of {@link #producers}, the longest idle first. */
  #writtenSeconds = new Map<ProducerId, number>();
  /** The stored producers have this time until they are dated. All later writes have a higher one. */
  readonly #openedSeconds: number;
  #modifiedMs: number | undefined;
  /** All writes from this time on were new records, not copies of old ones. */
  #liveSeconds = Infinity;
  /** Whether the newest snapshot may have producers that were evicted. */
  hasEvicted = false;

  constructor(producers: Map<ProducerId, ProducerEntry>, { budget, modifiedMs, name }: AccountOptions) {
    this.name = name;
    this.#budget = budget;
    this.#producers = producers;
    this.#modifiedMs = modifiedMs;
    this.#openedSeconds = budget.nowSeconds();
    for (const { producerId } of inLogOrder(producers.values()))
      this.#writtenSeconds.set(producerId, this.#openedSeconds);
    budget.counted(this, this.count);
  }

  get count(): number {
    return this.#writtenSeconds.size;
  }

  get oldestSeconds(): number {
    return this.#writtenSeconds.values().next().value ?? Infinity;
  }

  /** @returns why a new producer has to wait */
  askForRoom(): string | undefined {
    return this.#budget.askForRoom(this);
  }

  /** @param isLive whether the next writes are new records, as on a leader or an in-sync follower */
  setLive(isLive: boolean): void {
    if (!isLive) this.#liveSeconds = Infinity;
    else if (this.#liveSeconds === Infinity) this.#liveSeconds = this.#writeSeconds;
  }

  get #writeSeconds(): number {
    return Math.max(this.#budget.nowSeconds(), this.#openedSeconds + 1);
  }

  written(producerId: ProducerId): void {
    const seconds = this.#writeSeconds;
    if (this.#writtenSeconds.get(producerId) === seconds) return;
    const isNew = !this.#writtenSeconds.delete(producerId);
    this.#writtenSeconds.set(producerId, seconds);
    if (isNew) this.#budget.counted(this, 1);
  }

  forgotten(producerId: ProducerId): void {
    if (this.#writtenSeconds.delete(producerId)) this.#budget.counted(this, -1);
  }

  /** To be called when producers have expired or were replaced after a truncation. */
  recount(): void {
    const before = this.#writtenSeconds;
    this.#writtenSeconds = new Map();
    for (const id of this.#producers.keys())
      if (!before.has(id)) this.#writtenSeconds.set(id, LONG_AGO_SECONDS);
    for (const [id, seconds] of before) if (this.#producers.has(id)) this.#writtenSeconds.set(id, seconds);
    this.#budget.counted(this, this.count - before.size);
  }

  /** Dates the stored producers back to the last write of the log before it was opened. @param nowMs wall-clock time */
  dateStored(nowMs: number): void {
    if (this.#modifiedMs === undefined) return;
    const storedSeconds = this.#budget.nowSeconds() - Math.floor((nowMs - this.#modifiedMs) / 1000);
    this.#modifiedMs = undefined;
    for (const [producerId, seconds] of this.#writtenSeconds) {
      if (seconds > this.#openedSeconds) return;
      this.#writtenSeconds.set(producerId, Math.min(seconds, storedSeconds));
    }
  }

  /** Forgets up to `most` producers that have no open transaction, and last wrote before `beforeSeconds`. */
  evict(beforeSeconds: number, most: number): void {
    const before = this.count;
    for (const [producerId, seconds] of this.#writtenSeconds) {
      if (seconds >= beforeSeconds || before - this.count >= most) break;
      if (this.#producers.get(producerId)?.transactionFirstOffset === undefined) this.#forget(producerId);
    }
    this.#budget.counted(this, this.count - before);
  }

  /** Forgets those of the `count` first producers that pass the test, and are known only from old records. */
  shed(count: number, isIdle: (entry: ProducerEntry) => boolean): void {
    const before = this.count;
    let left = count;
    for (const [producerId, seconds] of this.#writtenSeconds) {
      if (left-- <= 0 || seconds >= this.#liveSeconds) break;
      if (isIdle(this.#producers.get(producerId)!)) this.#forget(producerId);
    }
    this.#budget.counted(this, this.count - before);
  }

  #forget(producerId: ProducerId): void {
    this.#producers.delete(producerId);
    this.#writtenSeconds.delete(producerId);
    this.hasEvicted = true;
  }

  close(): void {
    const { count } = this;
    this.#writtenSeconds.clear();
    this.#budget.counted(this, -count);
  }
}

/** Sorts producers by the offsets of their last batches. */
export function inLogOrder(producers: Iterable<ProducerEntry>): ProducerEntry[] {
  const offsetOf = ({ batches }: ProducerEntry) => batches.at(-1)?.lastOffset ?? -1n;
  return [...producers].sort((left, right) => Number(offsetOf(left) - offsetOf(right)));
}
