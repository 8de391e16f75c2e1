import { Malformed } from '../../protocol/malformed.ts';
import { copyBytes, LOOP_BYTES } from './copy_bytes.ts';

/** Thrown when bytes decompress to more than the caller allows. compression.ts turns it into a Failure. */
export class TooMuchOutput extends Error {
  override readonly name = 'TooMuchOutput';
}

/** Initial size of an output. It doubles when it is full. */
const FIRST_BYTES = 1 << 14;
/** How much unused memory a finished output may keep. */
const MAX_SLACK_BYTES = 1 << 14;

/**
 * Memory for outputs that are needed only until the next one. To allocate it each time would take as long as the
 * decoding.
 */
export class ReusedMemory {
  /** The largest buffer that was needed so far. */
  buffer = Buffer.alloc(0);
}

/** The output of a decompressor. It grows as needed, up to a limit that is checked before memory is allocated. */
export class BoundedOutput {
  readonly #maxBytes: number;
  readonly #reused: ReusedMemory | undefined;
  #buffer: Buffer;
  #length = 0;
  /** {@link repeat} can't reach back beyond this position. */
  #windowStart = 0;

  /**
   * @param expectedBytes an estimate of the size
   * @param reused if given, the output is valid only until the next one with the same memory
   */
  constructor(maxBytes: number, expectedBytes: number, reused?: ReusedMemory) {
    this.#maxBytes = maxBytes;
    this.#reused = reused;
    const firstBytes = Math.min(maxBytes, Math.max(expectedBytes, FIRST_BYTES));
    const kept = reused?.buffer;
    this.#buffer = kept !== undefined && kept.length >= firstBytes ? kept : this.#allocate(firstBytes);
  }

  #allocate(bytes: number): Buffer {
    const buffer = Buffer.allocUnsafeSlow(bytes);
    if (this.#reused !== undefined) this.#reused.buffer = buffer;
    return buffer;
  }

  get length(): number {
    return this.#length;
  }

  /** Number of bytes that may still be written. */
  get leftBytes(): number {
    return this.#maxBytes - this.#length;
  }

  /**
   * The memory after what was written, for a decoder that writes there itself. It is empty only at the limit.
   */
  free(): Buffer {
    this.#reserve(Math.min(1, this.leftBytes));
    return this.#buffer.subarray(this.#length, Math.min(this.#buffer.length, this.#maxBytes));
  }

  /** Whether the output is in `memory`, and has room there for `count` more bytes that are allowed. */
  hasRoomIn(memory: ArrayBufferLike, count: number): boolean {
    const buffer = this.#buffer;
    return buffer.buffer === memory && this.#length + count <= Math.min(buffer.length, this.#maxBytes);
  }

  /** Counts the first bytes of {@link free} as written. */
  advance(count: number): void {
    this.#length += count;
  }

  /** The last bytes that were written, at most `count`. */
  last(count: number): Buffer {
    return this.#buffer.subarray(Math.max(0, this.#length - count), this.#length);
  }

  /** Prevents {@link repeat} from reaching back to what was written so far. */
  closeWindow(): void {
    this.#windowStart = this.#length;
  }

  /** @throws {TooMuchOutput} */
  #reserve(count: number): void {
    const wanted = this.#length + count;
    if (wanted > this.#maxBytes) throw new TooMuchOutput();
    if (wanted <= this.#buffer.length) return;
    const grown = this.#allocate(Math.min(this.#maxBytes, Math.max(wanted, 2 * this.#buffer.length)));
    this.#buffer.copy(grown, 0, 0, this.#length);
    this.#buffer = grown;
  }

  /** Appends `input[from, from + count)`, which must exist. @throws {TooMuchOutput} */
  append(input: Buffer, from: number, count: number): void {
    this.#reserve(count);
    const to = this.#length;
    this.#length = to + count;
    copyBytes(input, { from, count }, this.#buffer, to);
  }

  /**
   * Appends a copy of the `count` bytes that start `offset` bytes before the end. The copy may overlap them.
   * @throws {Malformed} if the output does not reach back so far
   */
  repeat(offset: number, count: number): void {
    const before = this.#length - this.#windowStart;
    if (offset === 0 || offset > before) {
      throw new Malformed(`a match starts ${offset} bytes back, but there are only ${before}`);
    }
    this.#reserve(count);
    const buffer = this.#buffer;
    let to = this.#length;
    const end = to + count;
    this.#length = end;
    if (count > LOOP_BYTES && offset >= count) {
      buffer.copyWithin(to, to - offset, to - offset + count);
      return;
    }
    for (let from = to - offset; to < end; to++, from++) buffer[to] = buffer[from]!;
  }

  /** Returns what was written. The output must not be used afterwards. */
  finish(): Buffer {
    const written = this.#buffer.subarray(0, this.#length);
    if (this.#reused !== undefined) return written;
    return this.#buffer.length - this.#length > MAX_SLACK_BYTES ? Buffer.from(written) : written;
  }
}
