import { asOffset, asProducerId, type Offset, type ProducerId } from '../../model/ids.ts';
import { int64At, setInt64At } from '../../records/header_fields.ts';
import { digestOfPages, extendDigest, NO_ABORTS, TRANSACTION_INDEX_ENTRY_BYTES } from './abort_digest.ts';
import { type Entry, EntryBuffer } from './entry_buffer.ts';
import { PAGE_ENTRIES } from './index_pages.ts';

/*
 * `.txnindex`: the aborted transactions whose marker is in the segment, in the order of the markers. Entries of 34
 * bytes: int16 version, int64 producer id, first offset, last offset (the marker's), last stable offset after the
 * abort. A segment without aborted transactions has no such file.
 */

const VERSION = 0;
const PRODUCER_ID_AT = 2;
const FIRST_OFFSET_AT = 10;
const LAST_OFFSET_AT = 18;
const LAST_STABLE_OFFSET_AT = 26;

export interface AbortedTransaction {
  readonly producerId: ProducerId;
  readonly firstOffset: Offset;
  /** The offset of the marker that aborted it. */
  readonly lastOffset: Offset;
  /** The last stable offset after the marker was written. */
  readonly lastStableOffset: Offset;
}

/** No entry may be skipped, so methods throw a `DiskError` if they need a page that is damaged. */
export class TransactionIndex {
  readonly entries: EntryBuffer;
  /** The checksums of all entries. Whoever makes an index of a file sets those of the file. */
  digest = NO_ABORTS;

  constructor(entries = new EntryBuffer(TRANSACTION_INDEX_ENTRY_BYTES)) {
    this.entries = entries;
  }

  /** The content is not copied. @returns what is wrong if it is corrupt */
  static parse(baseOffset: Offset, content: Buffer): TransactionIndex | string {
    if (content.length % TRANSACTION_INDEX_ENTRY_BYTES !== 0) {
      return `its size of ${content.length} bytes is not a multiple of ${TRANSACTION_INDEX_ENTRY_BYTES}`;
    }
    let last = baseOffset - 1n;
    for (let at = 0; at < content.length; at += TRANSACTION_INDEX_ENTRY_BYTES) {
      const version = content.readInt16BE(at);
      if (version !== VERSION) return `an entry has version ${version}`;
      const firstOffset = int64At(content, at + FIRST_OFFSET_AT);
      const lastOffset = int64At(content, at + LAST_OFFSET_AT);
      if (lastOffset <= last || firstOffset > lastOffset) {
        return `the transaction ${firstOffset} to ${lastOffset} does not follow offset ${last}`;
      }
      last = lastOffset;
    }
    return new TransactionIndex(new EntryBuffer(TRANSACTION_INDEX_ENTRY_BYTES, content));
  }

  /** Reads all entries. */
  get transactions(): readonly AbortedTransaction[] {
    return Array.from({ length: this.count }, (_, number) => this.#read(number));
  }

  get count(): number {
    return this.entries.count;
  }

  get memoryBytes(): number {
    return this.entries.memoryBytes;
  }

  #read(number: number): AbortedTransaction {
    const { bytes, at } = this.entries.get(number)!;
    return {
      producerId: asProducerId(int64At(bytes, at + PRODUCER_ID_AT)),
      firstOffset: asOffset(int64At(bytes, at + FIRST_OFFSET_AT)),
      lastOffset: asOffset(int64At(bytes, at + LAST_OFFSET_AT)),
      lastStableOffset: asOffset(int64At(bytes, at + LAST_STABLE_OFFSET_AT)),
    };
  }

  append({ producerId, firstOffset, lastOffset, lastStableOffset }: AbortedTransaction): void {
    const { bytes, at } = this.entries.extend();
    bytes.writeInt16BE(VERSION, at);
    setInt64At(bytes, at + PRODUCER_ID_AT, producerId);
    setInt64At(bytes, at + FIRST_OFFSET_AT, firstOffset);
    setInt64At(bytes, at + LAST_OFFSET_AT, lastOffset);
    setInt64At(bytes, at + LAST_STABLE_OFFSET_AT, lastStableOffset);
    this.digest = extendDigest(this.digest, bytes.subarray(at, at + TRANSACTION_INDEX_ENTRY_BYTES));
  }

  /** Removes the transactions whose marker is at `offset` or later. */
  truncateTo(offset: Offset): void {
    const last = this.#lastBefore(offset);
    const count = (last?.number ?? -1) + 1;
    if (count === this.count) return;
    let digest = digestOfPages(this.digest, Math.floor(count / PAGE_ENTRIES));
    for (let number = digest.count; number < count; number++) {
      const { bytes, at } = this.entries.get(number)!;
      digest = extendDigest(digest, bytes.subarray(at, at + TRANSACTION_INDEX_ENTRY_BYTES));
    }
    this.digest = digest;
    this.entries.truncateAfter(last);
  }

  /**
   * Adds to `found` the transactions with records from `startOffset` to below `endOffset`.
   * @returns whether later segments have no more of them
   */
  collect(startOffset: Offset, endOffset: Offset, found: AbortedTransaction[]): boolean {
    for (let entry = (this.#lastBefore(startOffset)?.number ?? -1) + 1; entry < this.count; entry++) {
      const transaction = this.#read(entry);
      if (transaction.firstOffset < endOffset) found.push(transaction);
      if (transaction.lastStableOffset >= endOffset) return true;
    }
    return false;
  }

  /** The last transaction whose marker is below `offset`. */
  #lastBefore(offset: Offset): Entry | undefined {
    return this.entries.floor((bytes, at) => int64At(bytes, at + LAST_OFFSET_AT) < offset);
  }

  /** The content of the file, from the entry `from` on. */
  content(from = 0): Buffer {
    return this.entries.content(from);
  }
}
