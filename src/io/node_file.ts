import fs from 'node:fs';
import { assert } from '../model/assert.ts';
import type { BufferPool } from '../model/buffer_pool.ts';
import { DiskError, type DiskFile, type FileRange } from '../model/ports.ts';
import type { RecentHistogram } from '../model/recent_histogram.ts';
import { blocking } from './blocked_time.ts';
import { after } from './chunks.ts';
import type { Descriptor } from './descriptor.ts';
import type { DescriptorTable } from './descriptor_table.ts';
import { asDiskError, errorCode, withDiskErrors } from './disk_errors.ts';
import { NodeFileRange } from './node_file_range.ts';
import { realTimers } from './real_timers.ts';
import { canSendFiles, dropCached, MAX_CACHED_READ_BYTES, readCached } from './system_calls.ts';

/** The most chunks that a system call takes (IOV_MAX of Linux and macOS). */
const MAX_CHUNKS_PER_WRITE = 1_024;
/** While so many background calls wait, pages are left in the cache, where the system drops them when it needs room. */
const MAX_QUEUED_UNCACHES = 10_000;
/** Node reads at most 2³¹ - 1 bytes in one call; this is a round number below that. */
const MAX_BYTES_PER_READ = 2 ** 30;

const MICROSECONDS_A_MS = 1000;

interface OpenFile {
  readonly descriptor: Descriptor;
  readonly table: DescriptorTable;
  readonly sizeBytes: number;
  /** Records how long syncs take, in microseconds. */
  readonly syncTimes: RecentHistogram;
  readonly buffers: BufferPool;
}

/**
 * An open file. Writes are synchronous: they only copy into the page cache, and the thread pool would make them three
 * times as expensive. Reads and syncs wait for the disk on the thread pool.
 */
export class NodeFile implements DiskFile {
  readonly path: string;
  /** Reads, syncs and ranges use it. */
  readonly #descriptor: Descriptor;
  readonly #table: DescriptorTable;
  readonly #syncTimes: RecentHistogram;
  readonly #buffers: BufferPool;
  #sizeBytes: number;
  #writtenBytes = 0;
  #syncedBytes = 0;

  constructor(path: string, { descriptor, table, sizeBytes, syncTimes, buffers }: OpenFile) {
    this.path = path;
    this.#descriptor = descriptor;
    this.#table = table;
    this.#sizeBytes = sizeBytes;
    this.#syncTimes = syncTimes;
    this.#buffers = buffers;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  write(position: number, chunks: readonly Uint8Array[]): void {
    this.#assertOpen();
    let at = position;
    for (let rest = after(chunks, 0); rest.length > 0; ) {
      const written = this.#writeSome(
        at,
        rest.length > MAX_CHUNKS_PER_WRITE ? rest.slice(0, MAX_CHUNKS_PER_WRITE) : rest,
      );
      at += written;
      rest = after(rest, written);
    }
    this.#writtenBytes += at - position;
    if (at > this.#sizeBytes) this.#sizeBytes = at;
  }

  read(position: number, length: number, isUrgent = false): Promise<Buffer> {
    this.#assertOpen();
    return this.#read(position, length, isUrgent);
  }

  readCached(position: number, length: number): Buffer | undefined {
    this.#assertOpen();
    return this.#readCached(position, length);
  }

  #readCached(position: number, length: number): Buffer | undefined {
    const fits = length > 0 && length <= MAX_CACHED_READ_BYTES && position + length <= this.#sizeBytes;
    return fits ? readCached(this.#descriptor.number(), position, length) : undefined;
  }

  async #read(position: number, length: number, isUrgent: boolean): Promise<Buffer> {
    try {
      const cached = this.#readCached(position, length);
      if (cached !== undefined) return cached;
      const count = this.#availableBytes(position, length);
      if (count === 0) return Buffer.alloc(0);
      return await this.#descriptor.run(this.#descriptor.threads.reads(isUrgent), file =>
        readInto(this.#buffers.take(count), file, position),
      );
    } catch (error) {
      throw asDiskError(error, 'read', this.path);
    }
  }

  readNow(position: number, length: number): Buffer {
    this.#assertOpen();
    return withDiskErrors('read', this.path, () => {
      const buffer = Buffer.allocUnsafeSlow(this.#availableBytes(position, length));
      let filled = 0;
      while (filled < buffer.length) {
        const count = Math.min(buffer.length - filled, MAX_BYTES_PER_READ);
        const bytesRead = fs.readSync(this.#descriptor.number(), buffer, filled, count, position + filled);
        if (bytesRead === 0) return buffer.subarray(0, filled);
        filled += bytesRead;
      }
      return buffer;
    });
  }

  range(
    position: number,
    length: number,
    failed: (error: DiskError) => void,
    isUrgent = false,
  ): FileRange | undefined {
    this.#assertOpen();
    if (this.#table.isFull || !canSendFiles()) return undefined;
    const read = (start: number, count: number) => this.#read(start, count, isUrgent);
    const threads = this.#descriptor.threads.reads(isUrgent);
    return new NodeFileRange({ descriptor: this.#descriptor, position, length, threads, read, failed });
  }

  uncache(position: number, length: number): void {
    this.#assertOpen();
    const { background } = this.#descriptor.threads;
    if (background.waitingCount >= MAX_QUEUED_UNCACHES) return;
    // If the file can't be opened again, its next read or write reports that.
    this.#descriptor.run(background, file => dropCached(file, position, length)).catch(() => {});
  }

  truncate(sizeBytes: number): void {
    this.#assertOpen();
    const file = this.#descriptor.numberToWrite();
    withDiskErrors('truncate', this.path, () => fs.ftruncateSync(file, sizeBytes));
    this.#sizeBytes = sizeBytes;
  }

  sync(isDeferred = false): Promise<void> {
    this.#assertOpen();
    return this.#sync(isDeferred);
  }

  async #sync(isDeferred: boolean): Promise<void> {
    this.#descriptor.begin();
    if (isDeferred) await new Promise<void>(resolve => realTimers.setImmediate(resolve));
    const startedMs = performance.now();
    try {
      const writtenBytes = this.#writtenBytes;
      await this.#descriptor.sync('fdatasync', writtenBytes - this.#syncedBytes);
      this.#syncedBytes = writtenBytes;
    } catch (error) {
      throw asDiskError(error, 'sync', this.path);
    } finally {
      this.#descriptor.end();
      const nowMs = performance.now();
      this.#syncTimes.record((nowMs - startedMs) * MICROSECONDS_A_MS, nowMs);
    }
  }

  close(): void {
    this.#descriptor.close(this.#sizeBytes);
  }

  #writeSome(position: number, chunks: readonly Uint8Array[]): number {
    const file = this.#descriptor.numberToWrite();
    for (;;) {
      try {
        const written = blocking(() =>
          chunks.length === 1
            ? fs.writeSync(file, chunks[0]!, 0, chunks[0]!.length, position)
            : fs.writevSync(file, chunks, position),
        );
        if (written > 0) return written;
        throw new DiskError('EIO', this.path, `Cannot write to ${this.path}: the system took 0 bytes`);
      } catch (error) {
        if (error instanceof DiskError) throw error;
        if (errorCode(error) !== 'EINTR') throw asDiskError(error, 'write to', this.path);
      }
    }
  }

  /** `length`, or the number of bytes up to the end of the file if that is less. */
  #availableBytes(position: number, length: number): number {
    if (position + length <= this.#sizeBytes) return length;
    // Other handles may have written more.
    const { size } = fs.fstatSync(this.#descriptor.number());
    return Math.max(0, Math.min(length, size - position));
  }

  #assertOpen(): void {
    if (this.#descriptor.isClosed) assert(false, `${this.path} is used after it was closed`);
  }
}

/** Fills the buffer on the thread pool. @returns the filled part, which is shorter at the end of the file */
async function readInto(buffer: Buffer, file: number, position: number): Promise<Buffer> {
  for (let filled = 0; filled < buffer.length; ) {
    const count = Math.min(buffer.length - filled, MAX_BYTES_PER_READ);
    try {
      const bytesRead = await new Promise<number>((resolve, reject) => {
        fs.read(file, buffer, filled, count, position + filled, (error, bytes) =>
          error === null ? resolve(bytes) : reject(error),
        );
      });
      if (bytesRead === 0) return buffer.subarray(0, filled);
      filled += bytesRead;
    } catch (error) {
      if (errorCode(error) !== 'EINTR') throw error;
    }
  }
  return buffer;
}
