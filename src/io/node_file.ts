import fs from 'node:fs';
import { assert } from '../model/assert.ts';
import type { BufferPool } from '../model/buffer_pool.ts';
import { DiskError, type DiskFile, type FileRange } from '../model/ports.ts';
import type { RecentHistogram } from '../model/recent_histogram.ts';
import { blocking } from './blocked_time.ts';
import { after } from './chunks.ts';
import { Descriptor } from './descriptor.ts';
import { asDiskError, errorCode, withDiskErrors } from './disk_errors.ts';
import { NodeFileRange } from './node_file_range.ts';
import { realTimers } from './real_timers.ts';
import { canSendFiles, dropCached, MAX_CACHED_READ_BYTES, readCached } from './system_calls.ts';

/** The most chunks that a system call takes (IOV_MAX of Linux and macOS). */
const MAX_CHUNKS_PER_WRITE = 1_024;
/**
 * Files from this size on are closed on the thread pool: freeing the blocks of a removed file takes up to a quarter of
 * a second for each gigabyte.
 */
export const LARGE_FILE_BYTES = 16 * 2 ** 20;
/** Node reads at most 2³¹ - 1 bytes in one call; this is a round number below that. */
const MAX_BYTES_PER_READ = 2 ** 30;

const MICROSECONDS_A_MS = 1000;

export interface OpenFile {
  readonly descriptor: number;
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
  readonly #syncTimes: RecentHistogram;
  readonly #buffers: BufferPool;
  #sizeBytes: number;

  constructor(path: string, { descriptor, sizeBytes, syncTimes, buffers }: OpenFile) {
    this.path = path;
    this.#descriptor = new Descriptor(descriptor, () => closeDescriptor(descriptor, this.#sizeBytes));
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
    if (at > this.#sizeBytes) this.#sizeBytes = at;
  }

  read(position: number, length: number): Promise<Buffer> {
    this.#assertOpen();
    return this.#read(position, length);
  }

  readCached(position: number, length: number): Buffer | undefined {
    this.#assertOpen();
    return this.#readCached(position, length);
  }

  #readCached(position: number, length: number): Buffer | undefined {
    const fits = length > 0 && length <= MAX_CACHED_READ_BYTES && position + length <= this.#sizeBytes;
    return fits ? readCached(this.#descriptor.number, position, length) : undefined;
  }

  #read(position: number, length: number): Promise<Buffer> {
    const cached = this.#readCached(position, length);
    if (cached !== undefined) return Promise.resolve(cached);
    return this.#later('read', (resolve, reject) => {
      const buffer = this.#buffers.take(this.#availableBytes(position, length));
      let filled = 0;
      const step = (): void => {
        const count = Math.min(buffer.length - filled, MAX_BYTES_PER_READ);
        fs.read(this.#descriptor.number, buffer, filled, count, position + filled, (error, bytesRead) => {
          if (error !== null && errorCode(error) !== 'EINTR') {
            reject(error);
            return;
          }
          if (error === null) filled += bytesRead;
          if (filled === buffer.length) resolve(buffer);
          else if (error === null && bytesRead === 0) resolve(buffer.subarray(0, filled));
          else step();
        });
      };
      if (buffer.length === 0) resolve(buffer);
      else step();
    });
  }

  readNow(position: number, length: number): Buffer {
    this.#assertOpen();
    return withDiskErrors('read', this.path, () => {
      const buffer = Buffer.allocUnsafeSlow(this.#availableBytes(position, length));
      let filled = 0;
      while (filled < buffer.length) {
        const count = Math.min(buffer.length - filled, MAX_BYTES_PER_READ);
        const bytesRead = fs.readSync(this.#descriptor.number, buffer, filled, count, position + filled);
        if (bytesRead === 0) return buffer.subarray(0, filled);
        filled += bytesRead;
      }
      return buffer;
    });
  }

  range(position: number, length: number, failed: (error: DiskError) => void): FileRange | undefined {
    this.#assertOpen();
    if (!canSendFiles()) return undefined;
    const read = (start: number, count: number) => this.#read(start, count);
    return new NodeFileRange({ descriptor: this.#descriptor, position, length, read, failed });
  }

  uncache(position: number, length: number): void {
    this.#assertOpen();
    this.#descriptor.begin();
    dropCached(this.#descriptor.number, position, length, () => this.#descriptor.end());
  }

  truncate(sizeBytes: number): void {
    this.#assertOpen();
    withDiskErrors('truncate', this.path, () => fs.ftruncateSync(this.#descriptor.number, sizeBytes));
    this.#sizeBytes = sizeBytes;
  }

  sync(isDeferred = false): Promise<void> {
    this.#assertOpen();
    return this.#later('sync', (resolve, reject) => {
      const start = (): void => {
        const startedMs = performance.now();
        fs.fdatasync(this.#descriptor.number, error => {
          const nowMs = performance.now();
          this.#syncTimes.record((nowMs - startedMs) * MICROSECONDS_A_MS, nowMs);
          if (error === null) resolve();
          else reject(error);
        });
      };
      if (isDeferred) realTimers.setImmediate(start);
      else start();
    });
  }

  close(): void {
    this.#descriptor.close();
  }

  #writeSome(position: number, chunks: readonly Uint8Array[]): number {
    for (;;) {
      try {
        const written = blocking(() =>
          chunks.length === 1
            ? fs.writeSync(this.#descriptor.number, chunks[0]!, 0, chunks[0]!.length, position)
            : fs.writevSync(this.#descriptor.number, chunks, position),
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
    const { size } = fs.fstatSync(this.#descriptor.number);
    return Math.max(0, Math.min(length, size - position));
  }

  /** Starts an asynchronous call, and keeps the descriptor open until it ends. */
  #later<T>(
    action: string,
    start: (resolve: (value: T) => void, reject: (error: unknown) => void) => void,
  ): Promise<T> {
    this.#descriptor.begin();
    return new Promise<T>((resolve, reject) => {
      const fail = (error: unknown): void => {
        this.#descriptor.end();
        reject(asRejection(error, action, this.path));
      };
      const succeed = (value: T): void => {
        this.#descriptor.end();
        resolve(value);
      };
      try {
        start(succeed, fail);
      } catch (error) {
        fail(error);
      }
    });
  }

  #assertOpen(): void {
    if (this.#descriptor.isClosed) assert(false, `${this.path} is used after it was closed`);
  }
}

/** Ignores errors: only a sync tells whether the bytes are on the disk, and the descriptor is closed in any case. */
export function closeDescriptor(descriptor: number, sizeBytes: number): void {
  // Windows refuses to rename a directory with open files, so there the file must be closed on return.
  if (sizeBytes >= LARGE_FILE_BYTES && process.platform !== 'win32') {
    fs.close(descriptor, () => {});
    return;
  }
  try {
    fs.closeSync(descriptor);
  } catch {}
}

function asRejection(error: unknown, action: string, path: string): unknown {
  try {
    return asDiskError(error, action, path);
  } catch (bug) {
    return bug;
  }
}
