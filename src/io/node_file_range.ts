import { DiskError, type FileRange } from '../model/ports.ts';
import type { Descriptor } from './descriptor.ts';
import { isCached, sendFile, sendFileNow } from './system_calls.ts';
import type { Threads } from './thread_pool.ts';

/** The system keeps what was just read in its cache for at least this long. */
const STAYS_CACHED_MS = 100;

interface FileRangeOptions {
  readonly descriptor: Descriptor;
  readonly threads: Threads;
  readonly position: number;
  readonly length: number;
  /** Reads the file, also when its owner has closed it. */
  readonly read: (position: number, length: number) => Promise<Buffer>;
  readonly failed: (error: DiskError) => void;
}

/** A part of an open file that the system can send. */
export class NodeFileRange implements FileRange {
  readonly #options: FileRangeOptions;
  /** When the system's cache was last seen to have the rest of the range. */
  #cachedMs = -Infinity;
  /** Whether the cache once lacked a part. A look makes the system read around it, so later looks prove nothing. */
  #isOnDisk = false;

  constructor(options: FileRangeOptions) {
    this.#options = options;
    options.descriptor.begin();
  }

  get byteLength(): number {
    return this.#options.length;
  }

  release(): void {
    this.#options.descriptor.end();
  }

  /**
   * Sends the bytes from `start` on, as {@link sendFile} does; at once if they are in the system's cache.
   * @param socket returns the present descriptor of the socket, which is negative once it is closed
   * @throws {DiskError}
   */
  sendTo(socket: () => number, start: number): number | Promise<number> {
    // The range of a closed connection may be released already.
    if (socket() < 0) return -1;
    const { descriptor, position, length, threads } = this.#options;
    const from = position + start;
    const count = length - start;
    if (this.#isCached(from, count)) return sendFileNow(socket(), descriptor.number(), from, count);
    return descriptor.run(threads, file => sendFile(socket(), file, from, count));
  }

  #isCached(position: number, length: number): boolean {
    const nowMs = performance.now();
    if (nowMs - this.#cachedMs < STAYS_CACHED_MS) return true;
    this.#isOnDisk ||= !isCached(this.#options.descriptor.number(), position, length);
    if (this.#isOnDisk) return false;
    this.#cachedMs = nowMs;
    return true;
  }

  /**
   * Reads up to `length` bytes from `start` on; none if the file was truncated.
   * @throws {DiskError}
   */
  async read(start: number, length: number): Promise<Buffer> {
    const { descriptor, position, read, failed } = this.#options;
    try {
      return await read(position + start, Math.min(length, this.byteLength - start));
    } catch (error) {
      if (error instanceof DiskError && !descriptor.isGone) failed(error);
      throw error;
    }
  }
}
