import type { BatchChunks } from '../log/segments/tail_cache.ts';
import { MAX_FETCHED_BYTES } from '../model/limits.ts';
import type { Disk } from '../model/ports.ts';

/** A response may take the free memory divided by this number. */
const FREE_PARTS = 32;
/** The most parts of files that wait to be sent. Each may keep a file open. Above it, records are read into memory. */
const MAX_RANGES = 5_000;

/** Records that were read for a response. */
type Records = Pick<BatchChunks, 'chunks' | 'range' | 'isReusable'>;

/**
 * The memory of fetched records, from their read until the connection has sent them, for all fetches together. The less
 * is free, the smaller are the responses to consumers. So a hundred consumers that catch up, or that never read their
 * responses, leave memory for the next one. A response always has at least one batch. Followers are few, and get what
 * they ask for.
 */
export class FetchMemory {
  readonly #disk: Pick<Disk, 'reuse'>;
  readonly #maxBytes: number;
  #heldBytes = 0;
  #reservedBytes = 0;
  #ranges = 0;
  /**
   * The property of an ArrayBuffer that has the number of its chunks, because readers of the tail cache share buffers.
   * With a map of buffers, V8 would keep them until a full garbage collection, which took six times as long.
   */
  readonly #chunks = Symbol('chunks');

  constructor(disk: Pick<Disk, 'reuse'>, maxBytes = MAX_FETCHED_BYTES) {
    this.#disk = disk;
    this.#maxBytes = maxBytes;
  }

  /** Bytes that are held or being read. */
  get usedBytes(): number {
    return this.#heldBytes + this.#reservedBytes;
  }

  /** The bytes that one more response may take. */
  get shareBytes(): number {
    return Math.max(0, Math.floor((this.#maxBytes - this.usedBytes) / FREE_PARTS));
  }

  /** Whether one more part of a file may wait to be sent. */
  get takesRanges(): boolean {
    return this.#ranges < MAX_RANGES;
  }

  /** Counts `bytes` as used while a read is running. */
  async reading<T>(bytes: number, read: Promise<T>): Promise<T> {
    this.#reservedBytes += bytes;
    try {
      return await read;
    } finally {
      this.#reservedBytes -= bytes;
    }
  }

  /** Counts the memory of the records until {@link release}. */
  hold({ chunks, range }: Records): void {
    if (range !== undefined) this.#ranges++;
    for (const { buffer } of chunks) {
      const count = this.#count(buffer, 1);
      if (count === 1) this.#heldBytes += buffer.byteLength;
    }
  }

  /** @param isSent whether nothing reads the memory any more, so that the disk can have it back */
  release({ chunks, range, isReusable }: Records, isSent = false): void {
    if (range !== undefined) {
      this.#ranges--;
      range.release();
    }
    for (const { buffer } of chunks) {
      const count = this.#count(buffer, -1);
      if (count === 0) this.#heldBytes -= buffer.byteLength;
    }
    if (isSent && isReusable) for (const chunk of chunks) this.#disk.reuse(chunk);
  }

  /** @returns the new number of the buffer's chunks */
  #count(buffer: ArrayBufferLike, change: 1 | -1): number {
    const properties = buffer as unknown as Record<symbol, number | undefined>;
    const count = (properties[this.#chunks] ?? 0) + change;
    properties[this.#chunks] = count;
    return count;
  }
}
