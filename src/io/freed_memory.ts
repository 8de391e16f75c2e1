import { loadLibrary } from '../records/load_native.ts';

/** A node that has read this much in large chunks gets streams of full batches. */
const STREAM_BYTES = 256 * 1024 * 1024;
/** V8 frees 32 MB of batches at a time, and the tail cache has some more. */
const KEPT_BYTES = 64 * 1024 * 1024;
/** Larger allocations get pages of their own, which return to the system when they are freed. */
const OWN_PAGES_BYTES = 4 * 1024 * 1024;

const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;

/**
 * Lets glibc keep the memory of freed batches for the next ones, on a node that gets many. The system would else take the
 * pages back, and find and clear them again a moment later.
 */
export class FreedMemory {
  readonly #keep: () => void;
  #readBytes = 0;

  constructor(keep: () => void = keepFreed) {
    this.#keep = keep;
  }

  largeRead(bytes: number): void {
    if (this.#readBytes >= STREAM_BYTES) return;
    this.#readBytes += bytes;
    if (this.#readBytes >= STREAM_BYTES) this.#keep();
  }
}

/** @returns whether the system's allocator has these options */
export function keepFreed(): boolean {
  try {
    const mallopt = loadLibrary('libc.so.6')?.func('int mallopt(int option, int value)');
    return mallopt?.(M_MMAP_THRESHOLD, OWN_PAGES_BYTES) === 1 && mallopt(M_TRIM_THRESHOLD, KEPT_BYTES) === 1;
  } catch {
    // musl answers to the same name, and lacks the function.
    return false;
  }
}
