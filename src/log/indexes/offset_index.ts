import { assert } from '../../model/assert.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { type Entry, EntryBuffer } from './entry_buffer.ts';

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
  readonly entries: EntryBuffer;

  constructor(baseOffset: Offset, entries = new EntryBuffer(OFFSET_INDEX_ENTRY_BYTES)) {
    this.baseOffset = baseOffset;
    this.entries = entries;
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
    const view = new DataView(content.buffer, content.byteOffset, content.length);
    let relative = -1;
    let position = 0;
    let at = 0;
    for (; at < content.length; at += OFFSET_INDEX_ENTRY_BYTES) {
      const nextRelative = view.getInt32(at);
      const nextPosition = view.getInt32(at + 4);
      // No entry points to the segment's first batch, so zeros are unused space.
      if (nextRelative === 0 && nextPosition === 0) break;
      if (nextRelative <= relative || nextPosition <= position || nextPosition >= logSizeBytes) {
        return `entry ${at / OFFSET_INDEX_ENTRY_BYTES} (${nextRelative} at ${nextPosition}) does not follow (${relative} at ${position}) in a log file of ${logSizeBytes} bytes`;
      }
      relative = nextRelative;
      position = nextPosition;
    }
    return new OffsetIndex(baseOffset, new EntryBuffer(OFFSET_INDEX_ENTRY_BYTES, content.subarray(0, at)));
  }

  get count(): number {
    return this.entries.count;
  }

  get memoryBytes(): number {
    return this.entries.memoryBytes;
  }

  /** Offset of the last entry; the base offset if there is none. */
  get lastOffset(): Offset {
    return this.#offset(this.entries.last);
  }

  /** Position of the last entry; 0 if there is none. */
  get lastPosition(): number {
    return this.#position(this.entries.last);
  }

  #offset(entry: Entry | undefined): Offset {
    return asOffset(this.baseOffset + BigInt(entry?.bytes.readInt32BE(entry.at) ?? 0));
  }

  #position(entry: Entry | undefined): number {
    return entry?.bytes.readInt32BE(entry.at + 4) ?? 0;
  }

  /** The position from which to search for `offset`: all batches before it end below `offset`. */
  lookup(offset: Offset): number {
    return this.#position(this.#floor(offset));
  }

  /** The position of the first indexed batch that ends at `offset` or later; undefined if none is known. */
  nextPosition(offset: Offset): number | undefined {
    const before = this.#floor(asOffset(offset - 1n));
    const entry = this.entries.get((before?.number ?? -1) + 1);
    return entry && this.#position(entry);
  }

  /**
   * The last indexed batch that starts at `maxPosition` or before and ends below `upTo`; undefined if there is none. All
   * batches before it are whole, and end below `upTo`.
   */
  lastBatch(
    maxPosition: number,
    upTo: Offset,
  ): { readonly position: number; readonly lastOffset: Offset } | undefined {
    const relative = Number(upTo - this.baseOffset);
    const entry = this.entries.floor(
      (bytes, at) => bytes.readInt32BE(at + 4) <= maxPosition && bytes.readInt32BE(at) < relative,
    );
    return entry && { position: this.#position(entry), lastOffset: this.#offset(entry) };
  }

  /** The last entry whose offset is not above `offset`. */
  #floor(offset: Offset): Entry | undefined {
    if (offset < this.baseOffset) return undefined;
    const relative = Number(offset - this.baseOffset);
    return this.entries.floor((bytes, at) => bytes.readInt32BE(at) <= relative);
  }

  /** Adds an entry. Its offset and position must be above those of the last one. */
  append(offset: Offset, position: number): void {
    const relative = Number(offset - this.baseOffset);
    if (relative < 0 || relative > MAX_RELATIVE_OFFSET)
      assert(false, `offset ${offset} is outside the segment`);
    if (this.count > 0 && offset <= this.lastOffset) {
      assert(false, `offset ${offset} is indexed after ${this.lastOffset}`);
    }
    const { bytes, at } = this.entries.extend();
    bytes.writeInt32BE(relative, at);
    bytes.writeInt32BE(position, at + 4);
  }

  /** Removes the entries for `offset` and above. */
  truncateTo(offset: Offset): void {
    this.entries.truncateAfter(this.#floor(asOffset(offset - 1n)));
  }

  /** The content of the file, from the entry `from` on. */
  content(from = 0): Buffer {
    return this.entries.content(from);
  }
}
