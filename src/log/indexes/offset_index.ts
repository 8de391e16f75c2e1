import { assert } from '../../model/assert.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { EntryBuffer } from './entry_buffer.ts';

/*
 * `.index`: the positions of offsets in the segment's file. Entries have 8 bytes: int32 offset relative to the
 * segment's base offset, int32 position. An entry has the last offset of the batch that starts at the position. Both
 * rise strictly. Kafka reserves space in these files, so zeros may follow the entries.
 */

export const OFFSET_INDEX_ENTRY_BYTES = 8;
/** The largest relative offset that an index can hold. */
export const MAX_RELATIVE_OFFSET = 0x7fffffff;

export class OffsetIndex {
  readonly baseOffset: Offset;
  readonly #entries: EntryBuffer;

  constructor(baseOffset: Offset, entries = new EntryBuffer(OFFSET_INDEX_ENTRY_BYTES)) {
    this.baseOffset = baseOffset;
    this.#entries = entries;
  }

  /**
   * Parses the content of an index file, without the zeros after its entries. The content is not copied.
   * @param logSizeBytes size of the segment's log file; every position must be below
   * @returns what is wrong if the content is corrupt
   */
  static parse(baseOffset: Offset, content: Buffer, logSizeBytes: number): OffsetIndex | string {
    if (content.length % OFFSET_INDEX_ENTRY_BYTES !== 0) {
      return `its size of ${content.length} bytes is not a multiple of ${OFFSET_INDEX_ENTRY_BYTES}`;
    }
    let relative = -1;
    let position = 0;
    let at = 0;
    for (; at < content.length; at += OFFSET_INDEX_ENTRY_BYTES) {
      const nextRelative = content.readInt32BE(at);
      const nextPosition = content.readInt32BE(at + 4);
      // No entry points to the segment's first batch, so zeros are unused space.
      if (nextRelative === 0 && nextPosition === 0) break;
      if (nextRelative <= relative || nextPosition <= position || nextPosition >= logSizeBytes) {
        return `entry ${at / OFFSET_INDEX_ENTRY_BYTES} (${nextRelative} at ${nextPosition}) does not follow (${relative} at ${position}) in a log file of ${logSizeBytes} bytes`;
      }
      relative = nextRelative;
      position = nextPosition;
    }
    return new OffsetIndex(baseOffset, EntryBuffer.over(OFFSET_INDEX_ENTRY_BYTES, content.subarray(0, at)));
  }

  get count(): number {
    return this.#entries.count;
  }

  get memoryBytes(): number {
    return this.#entries.capacityBytes;
  }

  /** Offset of the last entry; the base offset if there is none. */
  get lastOffset(): Offset {
    return this.count === 0 ? this.baseOffset : this.#offset(this.count - 1);
  }

  /** Position of the last entry; 0 if there is none. */
  get lastPosition(): number {
    return this.count === 0 ? 0 : this.#position(this.count - 1);
  }

  #offset(entry: number): Offset {
    return asOffset(
      this.baseOffset + BigInt(this.#entries.bytes.readInt32BE(entry * OFFSET_INDEX_ENTRY_BYTES)),
    );
  }

  #position(entry: number): number {
    return this.#entries.bytes.readInt32BE(entry * OFFSET_INDEX_ENTRY_BYTES + 4);
  }

  /** The position from which to search for `offset`: all batches before it end below `offset`. */
  lookup(offset: Offset): number {
    const entry = this.#floor(offset);
    return entry < 0 ? 0 : this.#position(entry);
  }

  /** The position of the first indexed batch that ends at `offset` or later; undefined if there is none. */
  nextPosition(offset: Offset): number | undefined {
    const entry = this.#floor(asOffset(offset - 1n)) + 1;
    return entry < this.count ? this.#position(entry) : undefined;
  }

  /**
   * The last indexed batch that starts at `maxPosition` or before and ends below `upTo`; undefined if there is none. All
   * batches before it are whole, and end below `upTo`.
   */
  lastBatch(
    maxPosition: number,
    upTo: Offset,
  ): { readonly position: number; readonly lastOffset: Offset } | undefined {
    const entry = this.#entries.floor(
      index => this.#position(index) <= maxPosition && this.#offset(index) < upTo,
    );
    return entry < 0 ? undefined : { position: this.#position(entry), lastOffset: this.#offset(entry) };
  }

  /** Index of the last entry whose offset is not above `offset`; -1 if there is none. */
  #floor(offset: Offset): number {
    if (offset < this.baseOffset) return -1;
    const relative = Number(offset - this.baseOffset);
    return this.#entries.floor(
      entry => this.#entries.bytes.readInt32BE(entry * OFFSET_INDEX_ENTRY_BYTES) <= relative,
    );
  }

  /** Adds an entry. Its offset and position must be above those of the last one. */
  append(offset: Offset, position: number): void {
    const relative = Number(offset - this.baseOffset);
    if (relative < 0 || relative > MAX_RELATIVE_OFFSET)
      assert(false, `offset ${offset} is outside the segment`);
    if (this.count > 0 && offset <= this.lastOffset) {
      assert(false, `offset ${offset} is indexed after ${this.lastOffset}`);
    }
    const { bytes, at } = this.#entries.extend();
    bytes.writeInt32BE(relative, at);
    bytes.writeInt32BE(position, at + 4);
  }

  /** Removes the entries for `offset` and above. */
  truncateTo(offset: Offset): void {
    this.#entries.truncate(this.#floor(asOffset(offset - 1n)) + 1);
  }

  /** The content of the file, from the entry `from` on. */
  content(from = 0): Buffer {
    return this.#entries.content(from);
  }
}
