/** Smaller buffers are not worth keeping. */
export const MIN_POOLED_BYTES = 64 * 1024;
/** Sizes are rounded up to multiples of this, so that more uses fit the same buffer. */
const STEP_BYTES = 64 * 1024;
/** The most memory that a pool keeps. */
const MAX_FREE_BYTES = 8 * 1024 * 1024;

/**
 * Memory that is used again. The system has to find and clear each page of new memory, which takes a third as long as to
 * read it from the page cache; and memory that was just used is still in the CPU's caches.
 */
export class BufferPool {
  readonly #maxFactor: number;
  /** The one that was used last is the last. */
  readonly #free: ArrayBufferLike[] = [];
  #freeBytes = 0;
  /** The property that tags the memory of this pool. With a weak set, V8 would free it only in a full collection. */
  readonly #tag = Symbol('pooled');

  /** @param maxFactor a buffer that is used again has at most this many times the bytes that are needed */
  constructor(maxFactor = Infinity) {
    this.#maxFactor = maxFactor;
  }

  /** A buffer with any content. */
  take(bytes: number): Buffer {
    // Not from Buffer's pool, where a small buffer would keep the memory of its neighbours alive.
    if (bytes < MIN_POOLED_BYTES) return Buffer.allocUnsafeSlow(bytes);
    const maxBytes = this.#maxFactor * bytes;
    const index = this.#free.findLastIndex(({ byteLength }) => byteLength >= bytes && byteLength <= maxBytes);
    if (index < 0) {
      const buffer = Buffer.allocUnsafeSlow(Math.ceil(bytes / STEP_BYTES) * STEP_BYTES);
      if (buffer.length <= MAX_FREE_BYTES) Object.defineProperty(buffer.buffer, this.#tag, { value: true });
      return buffer.subarray(0, bytes);
    }
    const [memory] = this.#free.splice(index, 1);
    this.#freeBytes -= memory!.byteLength;
    return Buffer.from(memory!, 0, bytes);
  }

  /** Whether the bytes are in memory that this pool would use again. */
  owns({ buffer: memory }: Buffer): boolean {
    return Object.hasOwn(memory, this.#tag);
  }

  /** Takes back all the memory that the bytes are in, if the pool {@link owns} it. Nothing may refer to it any more. */
  give(bytes: Buffer): void {
    const memory = bytes.buffer;
    if (!this.owns(bytes) || this.#free.includes(memory)) return;
    this.#free.push(memory);
    this.#freeBytes += memory.byteLength;
    while (this.#freeBytes > MAX_FREE_BYTES) this.#freeBytes -= this.#free.shift()!.byteLength;
  }
}
