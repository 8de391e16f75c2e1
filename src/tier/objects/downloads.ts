import { DiskThrottle } from '../../log/directories/disk_throttle.ts';
import type { Remote } from '../../log/tiering/remote_part.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { ByteRange } from '../../model/object_store.ts';
import { Pacer } from '../../model/pacer.ts';
import { TaskSlots } from '../../model/tasks/task_slots.ts';
import { type TierParts, unavailable } from '../tier_parts.ts';

/** A failed download is not repeated for this long, however many readers ask. */
const RETRY_MS = 500;
/** The size that an entry counts beside its content. */
const ENTRY_BYTES = 1024;

interface Entry {
  readonly value: unknown;
  readonly sizeBytes: number;
  readonly expiresMs: number;
}

interface Sized<T> {
  readonly value: T;
  readonly sizeBytes: number;
}

/** The downloads of a broker, and their cache. Readers share both. One object gets at most half of the slots. */
export class Downloads {
  readonly #parts: TierParts;
  /** The least recently used first. */
  readonly #cache = new Map<string, Entry>();
  readonly #loading = new Map<string, Promise<unknown>>();
  readonly #slots: TaskSlots;
  readonly #slotsByObject = new Map<string, TaskSlots>();
  readonly #throttle: DiskThrottle;
  #pendingCount = 0;
  cachedBytes = 0;

  constructor(parts: TierParts) {
    const { clock, settings } = parts;
    this.#parts = parts;
    this.#slots = new TaskSlots(() => settings().remoteLogReaderThreads);
    this.#throttle = new DiskThrottle(
      clock,
      new Pacer(clock),
      () => settings().remoteLogManagerFetchMaxBytesPerSecond,
    );
  }

  get #halfOfSlots(): number {
    return Math.ceil(this.#parts.settings().remoteLogReaderThreads / 2);
  }

  /** Whether there is room for a download that nobody waits for yet. */
  get mayReadAhead(): boolean {
    return this.#pendingCount < this.#halfOfSlots;
  }

  cached<T>(key: string, load: () => Promise<Sized<T> | Failure>): Remote<T> {
    const entry = this.#cache.get(key);
    if (entry !== undefined && this.#parts.clock.monotonicMs() < entry.expiresMs) {
      this.#keep(key, entry);
      return entry.value as T | Failure;
    }
    if (!this.#loading.has(key)) this.#loading.set(key, this.#load(key, load));
    return this.#loading.get(key) as Promise<T | Failure>;
  }

  async #load<T>(key: string, load: () => Promise<Sized<T> | Failure>): Promise<T | Failure> {
    const loaded = await load();
    this.#loading.delete(key);
    if (failed(loaded)) return this.reject(key, loaded);
    this.#keep(key, { value: loaded.value, sizeBytes: loaded.sizeBytes + ENTRY_BYTES, expiresMs: Infinity });
    return loaded.value;
  }

  /** Replaces an entry with a failure, until it may be loaded again. */
  reject(key: string, failure: Failure): Failure {
    this.#keep(key, {
      value: failure,
      sizeBytes: ENTRY_BYTES,
      expiresMs: this.#parts.clock.monotonicMs() + RETRY_MS,
    });
    return failure;
  }

  #keep(key: string, entry: Entry): void {
    this.#drop(key);
    this.#cache.set(key, entry);
    this.cachedBytes += entry.sizeBytes;
    const { remoteLogCacheBytes } = this.#parts.settings();
    while (this.cachedBytes > remoteLogCacheBytes && this.#cache.size > 1)
      this.#drop(this.#cache.keys().next().value!);
  }

  #drop(key: string): void {
    this.cachedBytes -= this.#cache.get(key)?.sizeBytes ?? 0;
    this.#cache.delete(key);
  }

  async get(key: string, range?: ByteRange): Promise<Buffer | Failure> {
    const { counts, isStopped, settings, store } = this.#parts;
    const { remoteLogReaderMaxPendingTasks: maxWaiting, remoteLogReaderThreads } = settings();
    const ofObject = this.#slotsByObject.get(key) ?? new TaskSlots(() => this.#halfOfSlots);
    if (this.#pendingCount >= maxWaiting + remoteLogReaderThreads || ofObject.waitingCount >= maxWaiting / 2)
      return unavailable('Too many downloads are waiting: see remote.log.reader.max.pending.tasks');
    this.#slotsByObject.set(key, ofObject);
    this.#pendingCount++;
    const bytes = await ofObject.run(() =>
      this.#slots.run(async () => {
        await this.#throttle.turn(range?.length ?? 0, isStopped);
        return store.get(key, range);
      }),
    );
    this.#pendingCount--;
    if (ofObject.runningCount === 0) this.#slotsByObject.delete(key);
    counts.fetchRequests++;
    if (failed(bytes)) counts.fetchErrors++;
    else counts.fetchBytes += bytes.length;
    return failed(bytes) ? unavailable(bytes.message) : unshared(bytes);
  }
}

/** Bytes in memory of their own. A small buffer is a view of a pool, all of which an entry of the cache would keep alive. */
export function unshared(bytes: Buffer): Buffer {
  return bytes.length === bytes.buffer.byteLength ? bytes : Buffer.from(new Uint8Array(bytes).buffer);
}
