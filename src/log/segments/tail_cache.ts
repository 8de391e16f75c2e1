import { asOffset, type Offset } from '../../model/ids.ts';
import type { FileRange } from '../../model/ports.ts';
import { baseOffsetAt, batchSizeAt, lastOffsetAt } from './batch_headers.ts';

/**
 * Default memory limit for the recent batches of all logs of a broker. V8 collects young objects when 32 MB of batches are
 * among them. With half of that or more in this cache, most would outlive two such collections, and stay in memory until
 * V8 collects the whole heap.
 */
export const DEFAULT_TAIL_CACHE_BYTES = 12 * 1024 * 1024;
/** Batches below this size are copied together. Larger ones are kept by reference. */
const COPY_BELOW_BYTES = 16 * 1024;
/** A batch is kept by reference only if it fills at least an eighth of the memory that it keeps alive. */
const MAX_PINNED_SHARE = 8;
const MIN_RUN_BYTES = 1024;
const MAX_RUN_BYTES = 64 * 1024;
/** The approximate memory of a run besides its buffer. */
const RUN_OVERHEAD_BYTES = 256;
/** Waypoints, from which a run is searched, are at least this many bytes apart. Most readers want the end of a run. */
const WAYPOINT_EVERY_BYTES = 1024;

/** The position in a run where an append starts. */
interface Waypoint {
  readonly offset: Offset;
  readonly position: number;
}

/** Memory that runs keep alive. The batches of a request are in the same. */
interface Memory {
  readonly bytes: ArrayBufferLike;
  /** Number of runs in it. */
  runs: number;
}

const NO_BYTES = Buffer.alloc(0);
const NO_MEMORY: Memory = { bytes: NO_BYTES.buffer, runs: 0 };

/** Consecutive batches of a log in one buffer. */
interface Run {
  readonly tail: LogTail;
  memory: Memory;
  baseOffset: Offset;
  buffer: Buffer;
  /** The offset after the last batch. */
  nextOffset: Offset;
  /** Number of bytes in the buffer that hold batches. They are never overwritten. */
  lengthBytes: number;
  /** In rising order, at least {@link WAYPOINT_EVERY_BYTES} apart, and all below {@link lengthBytes}. */
  waypoints: Waypoint[];
  /** Whether more batches may be copied into the buffer. */
  open: boolean;
  older: Run | undefined;
  newer: Run | undefined;
}

/** Batches that were read, as views of the memory that holds them, or as a part of the file. */
export interface BatchChunks {
  /** Whole batches in the order of the log. A chunk has one or more. */
  readonly chunks: readonly Buffer[];
  /** Batches that the connection sends from the file. There are no chunks then. */
  readonly range?: FileRange | undefined;
  readonly sizeBytes: number;
  /**
   * The offset after the last batch; the start offset of the read if there is none. With {@link range}, it may be up to
   * the last offset of the next batch.
   */
  readonly nextOffset: Offset;
  /** Whether the chunks are all of a buffer that was read from the disk, to which nothing else refers. */
  readonly isReusable: boolean;
}

/** The limits of a read. */
export interface ReadBounds {
  readonly maxBytes: number;
  /** Only batches that end below this offset are returned. */
  readonly upTo: Offset;
  /** Whether the first batch is returned even if it is larger than `maxBytes`. */
  readonly minOneBatch: boolean;
  /** Set if batches that this process has written or verified need not be verified again. */
  readonly isTrusting?: boolean | undefined;
  /** Set if a trusting reader takes a {@link BatchChunks.range}: the limit for it. It needs no memory. */
  readonly maxRangeBytes?: number | undefined;
  /** Set for followers, the quorum and coordinators, which must not wait behind consumers of old records. */
  readonly isUrgent?: boolean | undefined;
  /** Set for a reader that can't handle batches without records. The read leaves them out, unless no record follows. */
  readonly needsRecords?: boolean | undefined;
}

/**
 * Caches the most recent batches of all logs of a broker, so that consumers at the end of a log need no disk. When the
 * memory limit is reached, the oldest batches go. Small batches are copied together. Large ones are kept by reference,
 * which keeps alive all the memory that they are in, so all of it counts. The limit is exceeded by one append at most.
 */
export class TailCache {
  readonly #limitBytes: number;
  #sizeBytes = 0;
  #oldest: Run | undefined;
  #newest: Run | undefined;

  /** @param limitBytes 0 disables the cache */
  constructor(limitBytes = DEFAULT_TAIL_CACHE_BYTES) {
    this.#limitBytes = limitBytes;
  }

  /** The memory that the cache keeps alive. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get limitBytes(): number {
    return this.#limitBytes;
  }

  /** Only for {@link LogTail}. */
  add(tail: LogTail, buffer: Buffer, lengthBytes: number, baseOffset: Offset, nextOffset: Offset): Run {
    const open = lengthBytes < buffer.length;
    const memory = this.#memoryOf(buffer);
    memory.runs++;
    const run: Run = {
      tail,
      memory,
      baseOffset,
      buffer,
      nextOffset,
      lengthBytes,
      waypoints: [],
      open,
      older: this.#newest,
      newer: undefined,
    };
    if (this.#newest === undefined) this.#oldest = run;
    else this.#newest.newer = run;
    this.#newest = run;
    this.#sizeBytes += RUN_OVERHEAD_BYTES;
    return run;
  }

  /** The batches of a request are appended one after the other, so only the newest run can be in the same memory. */
  #memoryOf({ buffer: bytes }: Buffer): Memory {
    if (this.#newest?.memory.bytes === bytes) return this.#newest.memory;
    this.#sizeBytes += bytes.byteLength;
    return { bytes, runs: 0 };
  }

  /** Only for {@link LogTail}: removes a run. */
  remove(run: Run): void {
    if (run.older === undefined) this.#oldest = run.newer;
    else run.older.newer = run.newer;
    if (run.newer === undefined) this.#newest = run.older;
    else run.newer.older = run.older;
    this.#sizeBytes -= RUN_OVERHEAD_BYTES;
    run.memory.runs--;
    if (run.memory.runs === 0) this.#sizeBytes -= run.memory.bytes.byteLength;
    // V8 finds out late that an old object is unused. Until then it would keep its batches and its neighbours in memory.
    run.memory = NO_MEMORY;
    run.buffer = NO_BYTES;
    run.older = undefined;
    run.newer = undefined;
  }

  /** Only for {@link LogTail}: removes the oldest runs, of any log, while the cache is above its limit. */
  shrink(): void {
    while (this.#sizeBytes > this.#limitBytes && this.#oldest !== undefined) {
      this.#oldest.tail.dropFirst();
    }
  }
}

/** The cached end of one log in the {@link TailCache}. It has no gaps, and reaches to the end of the log. */
export class LogTail {
  readonly #cache: TailCache;
  /** In the order of the log. */
  readonly #runs: Run[] = [];

  constructor(cache: TailCache) {
    this.#cache = cache;
  }

  /** The first offset that is cached; undefined if nothing is. */
  get startOffset(): Offset | undefined {
    // A read past the end of the array would make V8 compile the callers again.
    return this.#runs.length === 0 ? undefined : this.#runs[0]!.baseOffset;
  }

  /**
   * Adds whole batches that were appended to the log, from `baseOffset` to `nextOffset`. Large ones are kept by
   * reference: the caller must not change their bytes.
   */
  append(batches: Buffer, baseOffset: Offset, nextOffset: Offset): void {
    if (this.#cache.limitBytes === 0) return;
    if (
      batches.length >= COPY_BELOW_BYTES &&
      batches.length * MAX_PINNED_SHARE >= batches.buffer.byteLength
    ) {
      this.#runs.push(this.#cache.add(this, batches, batches.length, baseOffset, nextOffset));
    } else {
      this.#copy(batches, baseOffset, nextOffset);
    }
    this.#cache.shrink();
  }

  /** As {@link append}, for batches whose memory will be overwritten. Large ones are not worth a copy, and empty the tail. */
  appendLent(batches: Buffer, baseOffset: Offset, nextOffset: Offset): void {
    if (batches.length < COPY_BELOW_BYTES) this.append(batches, baseOffset, nextOffset);
    else if (this.#runs.length > 0) this.clear();
  }

  #copy(batches: Buffer, baseOffset: Offset, nextOffset: Offset): void {
    const last = this.#runs.at(-1);
    if (last?.open && last.buffer.length - last.lengthBytes >= batches.length) {
      last.buffer.set(batches, last.lengthBytes);
      if (last.lengthBytes - (last.waypoints.at(-1)?.position ?? 0) >= WAYPOINT_EVERY_BYTES) {
        last.waypoints.push({ offset: baseOffset, position: last.lengthBytes });
      }
      last.lengthBytes += batches.length;
      last.nextOffset = nextOffset;
      return;
    }
    // A busy log has larger runs than one that gets a batch now and then.
    const wanted = Math.min(MAX_RUN_BYTES, 2 * (last?.buffer.length ?? MIN_RUN_BYTES / 2));
    const buffer = Buffer.allocUnsafeSlow(Math.max(batches.length, wanted));
    batches.copy(buffer);
    if (last !== undefined) last.open = false;
    this.#runs.push(this.#cache.add(this, buffer, batches.length, baseOffset, nextOffset));
  }

  /**
   * Reads batches, from the one that contains `startOffset` on, or from the next one. Undefined if the first batch is
   * not cached.
   */
  read(startOffset: Offset, bounds: ReadBounds): BatchChunks | undefined {
    const start = this.startOffset;
    if (start === undefined || startOffset < start) return undefined;
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    let nextOffset = startOffset;
    for (let index = this.#find(startOffset); index < this.#runs.length; index++) {
      const run = this.#runs[index]!;
      const from = chunks.length === 0 ? findBatch(run, startOffset) : 0;
      const roomBytes = bounds.maxBytes - sizeBytes;
      const isFirst = sizeBytes === 0;
      let to = run.lengthBytes;
      if (to - from > roomBytes || run.nextOffset > bounds.upTo) {
        to = fitting(run.buffer, from, to, {
          maxBytes: roomBytes,
          upTo: bounds.upTo,
          minOneBatch: isFirst && bounds.minOneBatch,
        });
      }
      if (to === from) break;
      chunks.push(to - from === run.buffer.length ? run.buffer : run.buffer.subarray(from, to));
      sizeBytes += to - from;
      if (to < run.lengthBytes) {
        nextOffset = baseOffsetAt(run.buffer, to);
        break;
      }
      nextOffset = run.nextOffset;
    }
    return { chunks, sizeBytes, nextOffset, isReusable: false };
  }

  /** Index of the first run that ends after `offset`; the number of runs if there is none. */
  #find(offset: Offset): number {
    let low = 0;
    let high = this.#runs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#runs[middle]!.nextOffset > offset) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** Removes the batches that contain `offset` or follow it, because the log was truncated there. */
  truncateTo(offset: Offset): void {
    while (this.#runs.length > 0 && this.#runs.at(-1)!.baseOffset >= offset)
      this.#cache.remove(this.#runs.pop()!);
    const last = this.#runs.at(-1);
    if (last === undefined || last.nextOffset <= offset) return;
    // Readers may still use the bytes after the truncation point, so they are not overwritten.
    const position = findBatch(last, offset);
    if (position === 0) {
      this.#cache.remove(this.#runs.pop()!);
      return;
    }
    last.nextOffset = asOffset(baseOffsetAt(last.buffer, position));
    last.lengthBytes = position;
    while (last.waypoints.length > 0 && last.waypoints.at(-1)!.position >= position) last.waypoints.pop();
    last.open = false;
  }

  /** Removes the batches that end at `offset` or before it, because the log has deleted or compacted them. */
  dropBefore(offset: Offset): void {
    while (this.#runs.length > 0 && this.#runs[0]!.nextOffset <= offset) this.dropFirst();
    const first = this.#runs[0];
    if (first === undefined || first.baseOffset >= offset) return;
    const position = findBatch(first, offset);
    if (position === 0) return;
    if (position === first.lengthBytes) {
      this.dropFirst();
      return;
    }
    first.buffer = first.buffer.subarray(position);
    first.lengthBytes -= position;
    first.baseOffset = asOffset(baseOffsetAt(first.buffer, 0));
    first.waypoints = first.waypoints
      .filter(waypoint => waypoint.position > position)
      .map(waypoint => ({ offset: waypoint.offset, position: waypoint.position - position }));
  }

  clear(): void {
    for (const run of this.#runs) this.#cache.remove(run);
    this.#runs.length = 0;
  }

  /** Only for {@link TailCache}: removes the first run. */
  dropFirst(): void {
    this.#cache.remove(this.#runs.shift()!);
  }
}

/** Position of the first batch that ends at `offset` or later; `lengthBytes` if there is none. */
function findBatch({ buffer, lengthBytes, waypoints }: Run, offset: Offset): number {
  let index = waypoints.length - 1;
  while (index >= 0 && waypoints[index]!.offset > offset) index--;
  let at = waypoints[index]?.position ?? 0;
  while (at < lengthBytes && lastOffsetAt(buffer, at) < offset) at += batchSizeAt(buffer, at);
  return at;
}

/** The end of the last batch within the bounds; `from` if there is none. The buffer has only whole batches. */
function fitting(buffer: Buffer, from: number, to: number, bounds: ReadBounds): number {
  let at = from;
  while (at < to) {
    const end = at + batchSizeAt(buffer, at);
    if (end - from > bounds.maxBytes && !(at === from && bounds.minOneBatch)) break;
    if (lastOffsetAt(buffer, at) >= bounds.upTo) break;
    at = end;
  }
  return at;
}
