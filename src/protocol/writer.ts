import { assert } from '../model/assert.ts';
import { highHalf, lowHalf } from '../model/int64.ts';
import { MAX_STRING_BYTES } from '../model/limits.ts';
import type { FileRange } from '../model/ports.ts';
import { ZERO_UUID } from '../model/uuid.ts';
import { StringTooLong } from './string_too_long.ts';

/** Record batches in memory, or in a file that the system sends. */
export type Payload = Buffer | FileRange;

/** An encoded message: chunks that are sent one after the other. Record payloads are chunks of their own. */
export interface Encoded<Chunk extends Payload = Buffer> {
  readonly chunks: Chunk[];
  readonly sizeBytes: number;
}

/** An encoded message that may have parts of files. Only responses can. */
export type Sendable = Encoded<Payload>;

/** The bytes of a message without parts of files. */
export function bytesOf({ chunks }: Sendable): Buffer {
  assert(chunks.every(Buffer.isBuffer), 'a part of a file can only be sent');
  return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
}

/**
 * The lengths of strings, payloads and tagged fields. The sizing pass collects them in the order in which the writing
 * pass needs them.
 */
export class Sizes {
  readonly #lengths: number[] = [];
  #next = 0;
  /** The bytes of payloads that are not copied. They are part of the message's size, but not of the written buffer. */
  payloadBytes = 0;

  push(length: number): number {
    this.#lengths.push(length);
    return length;
  }

  /** Reserves a place for a length that is known only after the next ones. */
  reserve(): number {
    return this.#lengths.push(0) - 1;
  }

  fill(place: number, length: number): number {
    this.#lengths[place] = length;
    return length;
  }

  next(): number {
    return this.#lengths[this.#next++]!;
  }

  /**
   * The size of a string without its length.
   * @throws {StringTooLong} above {@link MAX_STRING_BYTES}
   */
  string(text: string): number {
    const length = Buffer.byteLength(text);
    if (length > MAX_STRING_BYTES) {
      throw new StringTooLong(length);
    }
    return this.push(length);
  }

  compactString(text: string): number {
    const length = this.string(text);
    return length + unsignedVarintSize(length + 1);
  }

  payload(chunks: readonly Payload[]): number {
    const length = this.push(totalLength(chunks));
    this.payloadBytes += length;
    return length;
  }
}

function totalLength(chunks: readonly { readonly byteLength: number }[]): number {
  let total = 0;
  for (const chunk of chunks) total += chunk.byteLength;
  return total;
}

export function unsignedVarintSize(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x200000) return 3;
  return value < 0x10000000 ? 4 : 5;
}

/** Turns a float64 into 8 bytes. */
const scratch = new DataView(new ArrayBuffer(8));

const NOT_BASE64URL = 0x80;
/** The value of each base64url character, by its code. */
const BASE64URL_DIGITS = new Uint8Array(128).fill(NOT_BASE64URL);
for (const [value, character] of [
  ...'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_',
].entries()) {
  BASE64URL_DIGITS[character.charCodeAt(0)] = value;
}
const UUID_LENGTH = 22;

/** The value of a base64url character, or {@link NOT_BASE64URL}. */
function base64UrlDigit(text: string, index: number): number {
  return BASE64URL_DIGITS[text.charCodeAt(index)] ?? NOT_BASE64URL;
}

/** ASCII strings up to this length are written character by character, which is faster than a call into the runtime. */
const SHORT_TEXT_LENGTH = 24;

/** Writes Kafka's primitive types into a buffer of exactly the computed size. */
export class Writer {
  readonly #buffer: Buffer;
  readonly #chunks: Payload[] = [];
  readonly sizes: Sizes;
  #position = 0;
  #chunkStart = 0;

  constructor(sizeBytes: number, sizes: Sizes) {
    this.#buffer = Buffer.allocUnsafe(sizeBytes);
    this.sizes = sizes;
  }

  /** Returns the written chunks. Both passes must agree on the size to the byte. */
  finish(): Payload[] {
    if (this.#position !== this.#buffer.length) {
      assert(false, `wrote ${this.#position} bytes where the sizing pass counted ${this.#buffer.length}`);
    }
    if (this.#chunks.length === 0) return [this.#buffer];
    if (this.#position > this.#chunkStart) this.#endChunk();
    return this.#chunks;
  }

  #endChunk(): void {
    this.#chunks.push(this.#buffer.subarray(this.#chunkStart, this.#position));
    this.#chunkStart = this.#position;
  }

  bool(value: boolean): void {
    this.#buffer[this.#position++] = value ? 1 : 0;
  }

  int8(value: number): void {
    this.#buffer[this.#position++] = value;
  }

  int16(value: number): void {
    const buffer = this.#buffer;
    buffer[this.#position++] = value >> 8;
    buffer[this.#position++] = value;
  }

  uint16(value: number): void {
    this.int16(value);
  }

  int32(value: number): void {
    const buffer = this.#buffer;
    buffer[this.#position++] = value >> 24;
    buffer[this.#position++] = value >> 16;
    buffer[this.#position++] = value >> 8;
    buffer[this.#position++] = value;
  }

  uint32(value: number): void {
    this.int32(value);
  }

  int64(value: bigint): void {
    this.int32(highHalf(value));
    this.int32(lowHalf(value));
  }

  float64(value: number): void {
    scratch.setFloat64(0, value);
    this.int32(scratch.getInt32(0));
    this.int32(scratch.getInt32(4));
  }

  /** Writes 16 bytes, given in base64url. */
  uuid(value: string): void {
    if (value === ZERO_UUID) {
      for (let index = 0; index < 4; index++) this.int32(0);
      return;
    }
    const buffer = this.#buffer;
    let seen = 0;
    for (let index = 0; index < UUID_LENGTH; index += 4) {
      const a = base64UrlDigit(value, index);
      const b = base64UrlDigit(value, index + 1);
      seen |= a | b;
      buffer[this.#position++] = (a << 2) | (b >> 4);
      if (index + 2 === UUID_LENGTH) break;
      const c = base64UrlDigit(value, index + 2);
      const d = base64UrlDigit(value, index + 3);
      seen |= c | d;
      buffer[this.#position++] = (b << 4) | (c >> 2);
      buffer[this.#position++] = (c << 6) | d;
    }
    if (seen >= NOT_BASE64URL || value.length !== UUID_LENGTH) assert(false, `"${value}" is not a uuid`);
  }

  unsignedVarint(value: number): void {
    let rest = value;
    while (rest >= 0x80) {
      this.#buffer[this.#position++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    this.#buffer[this.#position++] = rest;
  }

  #text(value: string, length: number): void {
    const isAscii = length === value.length;
    if (isAscii && length <= SHORT_TEXT_LENGTH) {
      for (let index = 0; index < length; index++) this.#buffer[this.#position++] = value.charCodeAt(index);
    } else {
      this.#buffer.write(value, this.#position, length, isAscii ? 'latin1' : 'utf8');
      this.#position += length;
    }
  }

  string(value: string): void {
    const length = this.sizes.next();
    this.int16(length);
    this.#text(value, length);
  }

  compactString(value: string): void {
    const length = this.sizes.next();
    this.unsignedVarint(length + 1);
    this.#text(value, length);
  }

  /** Writes the bytes without a length. */
  raw(value: Uint8Array): void {
    this.#buffer.set(value, this.#position);
    this.#position += value.byteLength;
  }

  /** Adds the payload's chunks without copying them, and without a length. */
  payload(chunks: readonly Payload[]): void {
    for (const chunk of chunks) {
      if (chunk.byteLength === 0) continue;
      if (this.#position > this.#chunkStart) this.#endChunk();
      this.#chunks.push(chunk);
    }
  }
}
