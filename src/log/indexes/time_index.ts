import { asOffset, type Offset } from '../../model/ids.ts';
import { int64At, setInt64At } from '../../records/header_fields.ts';
import { NO_TIMESTAMP } from '../../records/record.ts';
import { type Entry, EntryBuffer } from './entry_buffer.ts';

/*
 * `.timeindex`: entries of 12 bytes: int64 timestamp, int32 offset relative to the segment's base offset. An entry (t,
 * o) says that t is the largest timestamp up to the offset o, and that the first batch with this timestamp ends at o.
 * Timestamps rise strictly, offsets never fall. Kafka reserves space in these files, so zeros may follow the entries.
 */

export const TIME_INDEX_ENTRY_BYTES = 12;

export interface TimestampOffset {
  readonly timestamp: bigint;
  readonly offset: Offset;
}

export class TimeIndex {
  readonly baseOffset: Offset;
  readonly entries: EntryBuffer;

  constructor(baseOffset: Offset, entries = new EntryBuffer(TIME_INDEX_ENTRY_BYTES)) {
    this.baseOffset = baseOffset;
    this.entries = entries;
  }

  /**
   * Parses the content of a time index file, without the zeros after its entries. The content is not copied.
   * @param nextOffset the offset after the segment; every entry must be below
   * @returns what is wrong if the content is corrupt
   */
  static parse(baseOffset: Offset, content: Buffer, nextOffset: Offset): TimeIndex | string {
    if (content.length % TIME_INDEX_ENTRY_BYTES !== 0) {
      return `its size of ${content.length} bytes is not a multiple of ${TIME_INDEX_ENTRY_BYTES}`;
    }
    const relativeEnd = Number(nextOffset - baseOffset);
    const view = new DataView(content.buffer, content.byteOffset, content.length);
    // The halves of the previous timestamp, at first NO_TIMESTAMP. A bigint for each entry costs more than the read.
    let high = -1;
    let low = 0xffff_ffff;
    let relative = 0;
    let at = 0;
    for (; at < content.length; at += TIME_INDEX_ENTRY_BYTES) {
      const nextHigh = view.getInt32(at);
      const nextLow = view.getUint32(at + 4);
      const nextRelative = view.getInt32(at + 8);
      if (nextHigh === 0 && nextLow === 0 && nextRelative === 0 && isZero(content, at)) break;
      const isLater = nextHigh > high || (nextHigh === high && nextLow > low);
      if (!isLater || nextRelative < relative || nextRelative >= relativeEnd) {
        const timestamp = at === 0 ? NO_TIMESTAMP : int64At(content, at - TIME_INDEX_ENTRY_BYTES);
        return `entry ${at / TIME_INDEX_ENTRY_BYTES} (${int64At(content, at)} at ${nextRelative}) does not follow (${timestamp} at ${relative}) in a segment of the offsets ${baseOffset} to ${nextOffset}`;
      }
      high = nextHigh;
      low = nextLow;
      relative = nextRelative;
    }
    return new TimeIndex(baseOffset, new EntryBuffer(TIME_INDEX_ENTRY_BYTES, content.subarray(0, at)));
  }

  get count(): number {
    return this.entries.count;
  }

  get memoryBytes(): number {
    return this.entries.memoryBytes;
  }

  /** The last entry, which has the largest timestamp. Without entries it is {@link NO_TIMESTAMP} at the base offset. */
  get last(): TimestampOffset {
    return this.#decode(this.entries.last);
  }

  #decode(entry: Entry | undefined): TimestampOffset {
    if (entry === undefined) return { timestamp: NO_TIMESTAMP, offset: this.baseOffset };
    const { bytes, at } = entry;
    return {
      timestamp: int64At(bytes, at),
      offset: asOffset(this.baseOffset + BigInt(bytes.readInt32BE(at + 8))),
    };
  }

  /** The last entry before `timestamp`: all records up to its offset are earlier. */
  lookup(timestamp: bigint): TimestampOffset {
    return this.#decode(this.entries.floor((bytes, at) => int64At(bytes, at) < timestamp));
  }

  /** Adds an entry if its timestamp is above that of the last one. */
  append({ timestamp, offset }: TimestampOffset): void {
    if (timestamp <= this.last.timestamp) return;
    const { bytes, at } = this.entries.extend();
    setInt64At(bytes, at, timestamp);
    bytes.writeInt32BE(Number(offset - this.baseOffset), at + 8);
  }

  /** Removes the entries for `offset` and above. */
  truncateTo(offset: Offset): void {
    const relative = Number(offset - this.baseOffset);
    this.entries.truncateAfter(this.entries.floor((bytes, at) => bytes.readInt32BE(at + 8) < relative));
  }

  /** The content of the file, from the entry `from` on. */
  content(from = 0): Buffer {
    return this.entries.content(from);
  }
}

/** Whether there are only zeros from `position` on. It is called only for an entry that could also be unused space. */
function isZero(content: Buffer, position: number): boolean {
  return content.subarray(position).every(byte => byte === 0);
}
