import { type BufferPool, MIN_POOLED_BYTES } from '../model/buffer_pool.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';

/** The size before each frame. */
const PREFIX_BYTES = 4;
/** The smallest buffer for the start of a frame that spans chunks, unless the frame is smaller. */
const FIRST_BUFFER_BYTES = 4096;
/** The buffer for the start of a frame has at most this many times the bytes that have arrived. */
const GROWTH = 16;
/** The buffer has up to this size at once if the last frame was as large. Producers send one full request after another. */
const MAX_EXPECTED_BYTES = 1024 * 1024;

/** For smaller frames, Buffer's pool is cheaper than memory of their own. */
const POOLED_BYTES = 2048;

const EMPTY = Buffer.alloc(0);

export interface FrameLimits {
  /** Smaller frames are refused. A request has at least 10 bytes, a response 4; a raw SASL token may be empty. */
  readonly minBytes: number;
  /**
   * Larger frames are refused: the limit is `socket.request.max.bytes`, and lower before a client has authenticated.
   */
  readonly maxBytes: number;
}

/**
 * Assembles frames from the chunks that a connection receives. A frame is an int32 size and that many bytes.
 *
 * Frames are copies, because the memory of a chunk is reused. A frame that spans chunks is copied into a buffer that
 * grows with the bytes received, to at most {@link GROWTH} times their number and never above the frame's size. So the
 * announced size alone reserves no memory. After a large frame, the next one gets up to {@link MAX_EXPECTED_BYTES} at
 * once: TLS passes on 16 KiB at a time, and a third of a producer's bytes would be copied twice while the buffer grows.
 *
 *     assembler.add(chunk);
 *     for (let frame = assembler.next(); frame !== undefined; frame = assembler.next()) …
 *     assembler.keep();
 *
 * To slow down the peer, stop calling `next` and pause the connection: the chunks that were added wait.
 */
export class FrameAssembler {
  /** Can be changed at any time. New limits apply to frames whose size was not read yet. */
  limits: FrameLimits;
  readonly #pool: BufferPool | undefined;
  /** The chunks that are not used up. The first one is used up to {@link #position}. */
  readonly #chunks: Buffer[] = [];
  /** Number of chunks, from the first on, that are copies. */
  #ownChunks = 0;
  #position = 0;
  /** The size of the next frame, and how many of the four bytes of that size have been read. */
  #size = 0;
  #sizeBytesRead = 0;
  /** The start of a frame that spans chunks, with {@link #partialBytes} filled. Never larger than the frame. */
  #partial: Buffer = EMPTY;
  #partialBytes = 0;
  /** The size of the last frame that spanned chunks. */
  #lastBytes = 0;
  /** A size outside the limits. The bytes after it can't be understood. */
  #failure: Failure | undefined;

  /** @param pool has the memory for large frames. Each gets all of it at once, so this is only for trusted peers */
  constructor(limits: FrameLimits, pool?: BufferPool) {
    this.limits = limits;
    this.#pool = pool;
  }

  /** The memory that the connection holds: unused chunks, and the start of a frame. */
  get heldBytes(): number {
    let held = this.#partial.length - this.#position;
    for (const chunk of this.#chunks) held += chunk.length;
    return held;
  }

  /** Adds received bytes. The chunk must not be changed before {@link keep}. */
  add(chunk: Buffer): void {
    if (chunk.length > 0) this.#chunks.push(chunk);
  }

  /**
   * The memory for the rest of a frame from the pool. A chunk that is read into its start is not copied. The memory may
   * reach past the frame, since a read that fills its buffer makes Node try another one.
   */
  room(): Buffer | undefined {
    const partial = this.#partial;
    if (partial === EMPTY || this.#chunks.length > 0 || !this.#pool?.owns(partial)) return undefined;
    return Buffer.from(partial.buffer, partial.byteOffset + this.#partialBytes);
  }

  /** Copies the bytes that are not used up, so that the memory of the chunks can be reused. */
  keep(): void {
    for (let index = this.#ownChunks; index < this.#chunks.length; index++) {
      const from = index === 0 ? this.#position : 0;
      this.#chunks[index] = Buffer.from(this.#chunks[index]!.subarray(from));
      if (index === 0) this.#position = 0;
    }
    this.#ownChunks = this.#chunks.length;
  }

  /**
   * Takes the next complete frame, without its size.
   * @returns undefined if more bytes are needed; INVALID_REQUEST after a size outside the limits, from then on always
   */
  next(): Buffer | Failure | undefined {
    if (this.#failure !== undefined) return this.#failure;
    if (this.#sizeBytesRead < PREFIX_BYTES) {
      if (!this.#readSize()) return undefined;
      this.#failure = checkSize(this.#size, this.limits);
      if (this.#failure !== undefined) return this.#failure;
      if (this.#pool !== undefined && this.#size >= MIN_POOLED_BYTES)
        this.#partial = this.#pool.take(this.#size);
    }
    const frame = this.#readFrame();
    if (frame === undefined) return undefined;
    this.#size = 0;
    this.#sizeBytesRead = 0;
    return frame;
  }

  /** @returns whether the size is complete */
  #readSize(): boolean {
    while (this.#sizeBytesRead < PREFIX_BYTES) {
      const chunk = this.#chunks[0];
      if (chunk === undefined) return false;
      this.#size = (this.#size << 8) | chunk[this.#position]!;
      this.#sizeBytesRead++;
      this.#use(1);
    }
    return true;
  }

  #readFrame(): Buffer | undefined {
    const size = this.#size;
    if (size === 0) return EMPTY;
    for (let chunk = this.#chunks[0]; chunk !== undefined; chunk = this.#chunks[0]) {
      const start = this.#position;
      const taken = Math.min(chunk.length - start, size - this.#partialBytes);
      this.#use(taken);
      if (taken === size && this.#partial === EMPTY) return copyOf(chunk, start, size);
      this.#collect(chunk, start, taken);
      if (this.#partialBytes === size) {
        const frame = this.#partial;
        this.#partial = EMPTY;
        this.#partialBytes = 0;
        this.#lastBytes = size;
        return frame;
      }
    }
    return undefined;
  }

  /** Marks bytes of the first chunk as used, and drops the chunk after its last one. */
  #use(count: number): void {
    this.#position += count;
    if (this.#position === this.#chunks[0]!.length) {
      this.#chunks.shift();
      this.#position = 0;
      if (this.#ownChunks > 0) this.#ownChunks--;
    }
  }

  /** Appends bytes to the start of a frame that spans chunks. */
  #collect(chunk: Buffer, start: number, count: number): void {
    const needed = this.#partialBytes + count;
    if (needed > this.#partial.length) {
      const expected = Math.min(this.#lastBytes, MAX_EXPECTED_BYTES);
      const grown = Math.min(this.#size, Math.max(FIRST_BUFFER_BYTES, needed * GROWTH, expected));
      const larger = Buffer.allocUnsafeSlow(grown);
      this.#partial.copy(larger, 0, 0, this.#partialBytes);
      this.#partial = larger;
    }
    const isInPlace =
      this.#pool !== undefined &&
      chunk.buffer === this.#partial.buffer &&
      chunk.byteOffset + start === this.#partial.byteOffset + this.#partialBytes;
    if (!isInPlace) chunk.copy(this.#partial, this.#partialBytes, start, start + count);
    this.#partialBytes = needed;
  }
}

function copyOf(chunk: Buffer, start: number, size: number): Buffer {
  // Small frames share the memory of Buffer's pool. A large one has its own memory, which the log's tail cache may
  // keep.
  const frame = size < POOLED_BYTES ? Buffer.allocUnsafe(size) : Buffer.allocUnsafeSlow(size);
  chunk.copy(frame, 0, start, start + size);
  return frame;
}

function checkSize(size: number, limits: FrameLimits): Failure | undefined {
  if (size >= limits.minBytes && size <= limits.maxBytes) return undefined;
  return new Failure(
    Errors.INVALID_REQUEST,
    `Cannot accept a frame of ${size} bytes: ${limits.minBytes} to ${limits.maxBytes} are allowed${guess(size)}`,
  );
}

const HTTP_METHODS = new Set(['GET ', 'HEAD', 'POST', 'PUT ', 'DELE', 'OPTI', 'PATC', 'CONN']);
/** The first bytes of a TLS handshake: record type and major version. */
const TLS_HANDSHAKE = 0x1603;

/** Recognizes other protocols by the bytes of the size, so that the log names them. */
function guess(size: number): string {
  const text = String.fromCharCode((size >> 24) & 0xff, (size >> 16) & 0xff, (size >> 8) & 0xff, size & 0xff);
  if (HTTP_METHODS.has(text)) return '; the peer seems to speak HTTP';
  return size >> 16 === TLS_HANDSHAKE ? '; the peer seems to speak TLS, this listener does not' : '';
}
