import { int64Of } from '../model/int64.ts';
import {
  MAX_ARRAY_ELEMENTS,
  MAX_DECODED_BYTES,
  MAX_STRING_BYTES,
  MAX_TAGGED_FIELDS,
} from '../model/limits.ts';
import { ZERO_UUID } from '../model/uuid.ts';
import { Malformed } from './malformed.ts';
import { RecentTexts } from './recent_texts.ts';

/** Turns 8 bytes into a float64. All readers share it: making a DataView costs more than decoding a header. */
const scratch = new DataView(new ArrayBuffer(8));

const TEXTS = new RecentTexts('utf8');
const UUIDS = new RecentTexts('base64url');

/** The size of U+FFFD in UTF-8, which can replace a single invalid byte. */
const REPLACEMENT_BYTES = 3;

/**
 * Reads Kafka's primitive types from a buffer, and never past its end. The bytes can't make it use much memory. A
 * length or count is compared with the remaining bytes before anything is allocated. The elements of arrays may take
 * many times their bytes in memory, so their total is limited to {@link MAX_DECODED_BYTES}.
 */
export class Reader {
  readonly #buffer: Buffer;
  readonly #end: number;
  #position: number;
  /** The memory that the elements of further arrays may take. */
  #memoryLeft = MAX_DECODED_BYTES;

  constructor(buffer: Buffer, position = 0) {
    this.#buffer = buffer;
    this.#end = buffer.length;
    this.#position = position;
  }

  get position(): number {
    return this.#position;
  }

  get remaining(): number {
    return this.#end - this.#position;
  }

  #take(length: number): number {
    const start = this.#position;
    if (length > this.#end - start) {
      throw new Malformed(`${length} bytes expected at ${start}, where ${this.#end - start} remain`);
    }
    this.#position = start + length;
    return start;
  }

  bool(): boolean {
    return this.#buffer[this.#take(1)] !== 0;
  }

  int8(): number {
    return (this.#buffer[this.#take(1)]! << 24) >> 24;
  }

  int16(): number {
    return (this.uint16() << 16) >> 16;
  }

  uint16(): number {
    const start = this.#take(2);
    return (this.#buffer[start]! << 8) | this.#buffer[start + 1]!;
  }

  int32(): number {
    return this.#int32At(this.#take(4));
  }

  #int32At(start: number): number {
    const buffer = this.#buffer;
    return (
      (buffer[start]! << 24) | (buffer[start + 1]! << 16) | (buffer[start + 2]! << 8) | buffer[start + 3]!
    );
  }

  uint32(): number {
    return this.int32() >>> 0;
  }

  int64(): bigint {
    const start = this.#take(8);
    return int64Of(this.#int32At(start), this.#int32At(start + 4));
  }

  float64(): number {
    const start = this.#take(8);
    scratch.setInt32(0, this.#int32At(start));
    scratch.setInt32(4, this.#int32At(start + 4));
    return scratch.getFloat64(0);
  }

  uuid(): string {
    const start = this.#take(16);
    const end = start + 16;
    let position = start;
    while (position < end && this.#buffer[position] === 0) position++;
    return position === end ? ZERO_UUID : UUIDS.of(this.#buffer, start, 16);
  }

  /** Reads up to 5 bytes of 7 bits each, the least significant first. */
  unsignedVarint(): number {
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.#buffer[this.#take(1)]!;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value >>> 0;
    }
    throw new Malformed(`a varint of more than 5 bytes at ${this.#position}`);
  }

  /** Returns a view of the next `length` bytes. */
  slice(length: number): Buffer {
    if (length < 0) throw new Malformed(`a length of ${length} at ${this.#position}`);
    const start = this.#take(length);
    return this.#buffer.subarray(start, start + length);
  }

  /**
   * Reads a string of `length` bytes. Invalid UTF-8 becomes U+FFFD, as in Kafka. If that makes the string longer than
   * {@link MAX_STRING_BYTES}, it is refused, so that every decoded message can be encoded again.
   */
  text(length: number): string {
    if (length === 0) return '';
    if (length < 0 || length > MAX_STRING_BYTES) {
      throw new Malformed(`a string of ${length} bytes at ${this.#position}`);
    }
    const start = this.#take(length);
    const text = TEXTS.of(this.#buffer, start, length);
    if (length > MAX_STRING_BYTES / REPLACEMENT_BYTES && Buffer.byteLength(text) > MAX_STRING_BYTES) {
      throw new Malformed(`a string of ${length} bytes at ${start} that is not UTF-8`);
    }
    return text;
  }

  string(field: string): string {
    const length = this.int16();
    if (length < 0) throw nullError(field);
    return this.text(length);
  }

  nullableString(): string | null {
    const length = this.int16();
    return length < 0 ? null : this.text(length);
  }

  compactString(field: string): string {
    const length = this.unsignedVarint();
    if (length === 0) throw nullError(field);
    return this.text(length - 1);
  }

  compactNullableString(): string | null {
    const length = this.unsignedVarint();
    return length === 0 ? null : this.text(length - 1);
  }

  bytes(field: string): Buffer {
    const length = this.int32();
    if (length < 0) throw nullError(field);
    return this.slice(length);
  }

  nullableBytes(): Buffer | null {
    const length = this.int32();
    return length < 0 ? null : this.slice(length);
  }

  compactBytes(field: string): Buffer {
    const length = this.unsignedVarint();
    if (length === 0) throw nullError(field);
    return this.slice(length - 1);
  }

  compactNullableBytes(): Buffer | null {
    const length = this.unsignedVarint();
    return length === 0 ? null : this.slice(length - 1);
  }

  /**
   * Reads the number of elements of an array; -1 for null.
   * @param minBytes the smallest size of an element here
   * @param memoryBytes the approximate memory of an element, without the elements of its own arrays
   */
  arrayCount(minBytes: number, memoryBytes: number): number {
    return this.#checkedCount(this.int32(), minBytes, memoryBytes);
  }

  compactArrayCount(minBytes: number, memoryBytes: number): number {
    return this.#checkedCount(this.unsignedVarint() - 1, minBytes, memoryBytes);
  }

  #checkedCount(count: number, minBytes: number, memoryBytes: number): number {
    if (count <= 0) return count < 0 ? -1 : 0;
    if (count > MAX_ARRAY_ELEMENTS || count * minBytes > this.remaining) {
      throw new Malformed(
        `an array of ${count} elements at ${this.#position}, where ${this.remaining} bytes remain`,
      );
    }
    this.#memoryLeft -= count * memoryBytes;
    if (this.#memoryLeft < 0) {
      throw new Malformed(`arrays that would take more than ${MAX_DECODED_BYTES} bytes of memory`);
    }
    return count;
  }

  taggedFieldCount(): number {
    const count = this.unsignedVarint();
    // A tagged field has at least two bytes: its tag and its size.
    if (count > MAX_TAGGED_FIELDS || count * 2 > this.remaining) {
      throw new Malformed(
        `${count} tagged fields at ${this.#position}, where ${this.remaining} bytes remain`,
      );
    }
    return count;
  }

  skip(length: number): void {
    this.#take(length);
  }
}

/** The error for a null in a field that does not allow it. */
export function nullError(field: string): Malformed {
  return new Malformed(`${field} is null, which this version does not allow`);
}
