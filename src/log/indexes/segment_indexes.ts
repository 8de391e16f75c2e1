import type { Offset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { NO_TIMESTAMP } from '../../records/record.ts';
import { FileSuffix } from '../files/file_names.ts';
import type { AbortDigest } from './abort_digest.ts';
import { TRANSACTION_INDEX_ENTRY_BYTES } from './abort_digest.ts';
import type { EntryBuffer } from './entry_buffer.ts';
import type { IndexPages } from './index_pages.ts';
import { MAX_RELATIVE_OFFSET, OFFSET_INDEX_ENTRY_BYTES, OffsetIndex } from './offset_index.ts';
import { TIME_INDEX_ENTRY_BYTES, TimeIndex, type TimestampOffset } from './time_index.ts';
import { type AbortedTransaction, TransactionIndex } from './transaction_index.ts';

/** The fields of a batch that the indexes need. */
export interface IndexedBatch {
  readonly lastOffset: Offset;
  readonly maxTimestamp: bigint;
  /** Where the batch starts in the segment's file. */
  readonly position: number;
  readonly sizeBytes: number;
}

/** One of the index files of a segment, and how much of the index is stored in it. */
interface IndexFile {
  readonly suffix: FileSuffix;
  readonly entryBytes: number;
  readonly index: { readonly count: number; readonly entries: EntryBuffer; content(from?: number): Buffer };
  /** Number of entries that are stored in the file. Bytes after them are invalid. */
  persisted: number;
  /**
   * Whether the file must be written even without new entries: it does not exist, or has invalid entries at its end.
   */
  isStale: boolean;
}

/**
 * The three indexes of a growing segment. An append does not write to their files; {@link persist} does.
 * After a crash, the missing entries are rebuilt from the log.
 */
export class SegmentIndexes {
  readonly offsets: OffsetIndex;
  readonly times: TimeIndex;
  readonly transactions: TransactionIndex;
  /** The largest timestamp of the segment, and the last offset of the first batch that has it. */
  #largest: TimestampOffset;
  /** Bytes of the log since the last index entry. */
  #bytesSinceEntry: number;
  readonly #files: readonly IndexFile[];

  /** @param persisted the indexes that were read from their files, and have all their entries */
  constructor(
    offsets: OffsetIndex,
    times: TimeIndex,
    transactions: TransactionIndex,
    {
      bytesSinceEntry = 0,
      persisted = 'none',
    }: { bytesSinceEntry?: number; persisted?: 'all' | 'transactions' | 'none' } = {},
  ) {
    this.offsets = offsets;
    this.times = times;
    this.transactions = transactions;
    this.#largest = times.last;
    this.#bytesSinceEntry = bytesSinceEntry;
    const file = (suffix: FileSuffix, entryBytes: number, index: IndexFile['index']): IndexFile => {
      const isStored = persisted === 'all' || (persisted === 'transactions' && index === transactions);
      return { suffix, entryBytes, index, persisted: isStored ? index.count : 0, isStale: !isStored };
    };
    this.#files = [
      file(FileSuffix.offsetIndex, OFFSET_INDEX_ENTRY_BYTES, offsets),
      file(FileSuffix.timeIndex, TIME_INDEX_ENTRY_BYTES, times),
      file(FileSuffix.transactionIndex, TRANSACTION_INDEX_ENTRY_BYTES, transactions),
    ];
  }

  static empty(baseOffset: Offset): SegmentIndexes {
    return new SegmentIndexes(new OffsetIndex(baseOffset), new TimeIndex(baseOffset), new TransactionIndex());
  }

  get largestTimestamp(): TimestampOffset {
    return this.#largest;
  }

  get memoryBytes(): number {
    return this.offsets.memoryBytes + this.times.memoryBytes + this.transactions.memoryBytes;
  }

  /** Whether an index would grow beyond `segment.index.bytes` with this many more entries. */
  isFull(maxBytes: number, entries: number): boolean {
    return (
      (this.offsets.count + entries) * OFFSET_INDEX_ENTRY_BYTES > maxBytes ||
      // There must be room for the entry that is added when the segment is closed.
      (this.times.count + entries + 1) * TIME_INDEX_ENTRY_BYTES > maxBytes
    );
  }

  /** Whether the offset is near enough to the segment's base offset for the indexes. */
  canHold(offset: Offset): boolean {
    return Number(offset - this.offsets.baseOffset) <= MAX_RELATIVE_OFFSET;
  }

  /** Adds a batch at the end of the segment. The indexes get an entry every `intervalBytes`. */
  add(batch: IndexedBatch, intervalBytes: number): void {
    if (batch.maxTimestamp > this.#largest.timestamp) {
      this.#largest = { timestamp: batch.maxTimestamp, offset: batch.lastOffset };
    }
    if (this.#bytesSinceEntry > intervalBytes) {
      this.offsets.append(batch.lastOffset, batch.position);
      this.times.append(this.#largest);
      this.#bytesSinceEntry = 0;
    }
    this.#bytesSinceEntry += batch.sizeBytes;
  }

  addTransaction(transaction: AbortedTransaction): void {
    this.transactions.append(transaction);
  }

  /** To be called before the segment is closed. Adds the largest timestamp to the time index. */
  complete(): void {
    if (this.#largest.timestamp > NO_TIMESTAMP) this.times.append(this.#largest);
  }

  /**
   * Removes the entries for `offset` and above.
   * @param largestFrom finds the largest timestamp from a position on, given the largest one before it
   */
  truncateTo(
    offset: Offset,
    largestFrom: (position: number, before: TimestampOffset) => TimestampOffset,
  ): void {
    this.offsets.truncateTo(offset);
    this.times.truncateTo(offset);
    // Damage may have cost earlier entries, too. Recovery relies on the time index to cover each indexed batch.
    if (this.times.entries.isDamaged) this.offsets.truncateTo(this.times.last.offset);
    this.transactions.truncateTo(offset);
    this.#largest = largestFrom(this.offsets.lookup(this.times.last.offset), this.times.last);
    this.#bytesSinceEntry = 0;
    for (const file of this.#files) {
      if (file.index.count >= file.persisted) continue;
      file.persisted = file.index.count;
      file.isStale = true;
    }
  }

  /**
   * To be called when entries were removed from the indexes directly. The next {@link persist} truncates the files, but
   * does not rewrite the remaining entries, which a crash could lose.
   */
  noteTruncated(): void {
    for (const file of this.#files) {
      file.persisted = Math.min(file.persisted, file.index.count);
      file.isStale = true;
    }
  }

  /** Frees the memory of the entries that are in the files, except for their ends. */
  release(offsetPages: IndexPages, timePages: IndexPages, transactionPages: IndexPages): void {
    for (const [number, pages] of [offsetPages, timePages, transactionPages].entries()) {
      const { index, persisted } = this.#files[number]!;
      index.entries.release(persisted, pages);
    }
  }

  /** Removes the pages of the files from the cache. */
  dropPages(): void {
    for (const { index } of this.#files) index.entries.dropPages();
  }

  /**
   * Writes the index files and syncs them, but not their names in the directory. The transaction index has a file only
   * if it has entries.
   * @throws {DiskError}
   */
  async persist(
    disk: Disk,
    segment: { path(suffix: FileSuffix): string; abortDigest: AbortDigest },
  ): Promise<void> {
    for (const file of this.#files) {
      if (!file.isStale && file.index.count === file.persisted) continue;
      const path = segment.path(file.suffix);
      if (file.suffix === FileSuffix.transactionIndex) segment.abortDigest = this.transactions.digest;
      if (file.suffix === FileSuffix.transactionIndex && file.index.count === 0) {
        disk.remove(path);
        file.isStale = false;
        continue;
      }
      await writeEntries(disk, path, file);
    }
  }
}

async function writeEntries(disk: Disk, path: string, file: IndexFile): Promise<void> {
  const { count } = file.index;
  const handle = disk.open(path, 'create');
  try {
    // The stored entries are kept, unless the file has become shorter. Lost entries that are not in memory become
    // zeros, which a search takes for damage.
    const { pagedCount } = file.index.entries;
    const kept = handle.sizeBytes >= file.persisted * file.entryBytes ? file.persisted : pagedCount;
    const position = kept * file.entryBytes;
    if (handle.sizeBytes > position) handle.truncate(position);
    if (count > kept) handle.write(position, [file.index.content(kept)]);
    file.isStale = false;
    file.persisted = count;
    await handle.sync();
  } finally {
    handle.close();
  }
}
