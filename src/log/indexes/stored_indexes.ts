import type { Offset } from '../../model/ids.ts';
import { DiskError, type DiskFile } from '../../model/ports.ts';
import { NO_TIMESTAMP } from '../../records/record.ts';
import { FileSuffix } from '../files/file_names.ts';
import type { SegmentEnvironment } from '../segments/segment_environment.ts';
import { IndexSlot } from './index_cache.ts';
import { IndexPages, PAGE_ENTRIES } from './index_pages.ts';
import { OFFSET_INDEX_ENTRY_BYTES, OffsetIndex } from './offset_index.ts';
import { SegmentIndexes } from './segment_indexes.ts';
import { TIME_INDEX_ENTRY_BYTES, TimeIndex } from './time_index.ts';
import { TRANSACTION_INDEX_ENTRY_BYTES, TransactionIndex } from './transaction_index.ts';

/** The offset index of a segment up to this size may have no entries. */
const MAX_UNINDEXED_BYTES = 16 * 1024 * 1024;
/** Files up to this size are read synchronously: that is faster than the thread pool. */
const READ_NOW_BYTES = 64 * 1024;
/** The approximate memory of an index besides its entries. */
const INDEX_OVERHEAD_BYTES = 64;
/** Entries per read when a whole transaction index is checked. */
const CHECKED_AT_ONCE = 4096;

interface CachedIndex {
  readonly memoryBytes: number;
}

type PagedIndex = OffsetIndex | TimeIndex | TransactionIndex;

/** An index file that is searched by page. */
interface PagedFormat<Index extends PagedIndex> {
  readonly suffix: FileSuffix;
  readonly entryBytes: number;
  /** Checks consecutive entries against the segment as it was when the format was made, also during a truncation. */
  parse(content: Buffer): Index | string;
}

/** The facts of a segment that its indexes are checked against. */
interface IndexedSegment {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  readonly firstTimestamp: bigint | undefined;
  path(suffix: FileSuffix): string;
}

/**
 * The index files of a segment. A large index is opened by reading its end, and searched by page. It is
 * read whole only by recovery, or if its end is invalid or unused. Recent reads are in the {@link IndexCache}.
 */
export class StoredIndexes {
  readonly #environment: SegmentEnvironment;
  readonly #segment: IndexedSegment;
  readonly #offsets = new IndexSlot<OffsetIndex>();
  readonly #times = new IndexSlot<TimeIndex>();
  readonly #transactions = new IndexSlot<TransactionIndex>();

  constructor(environment: SegmentEnvironment, segment: IndexedSegment) {
    this.#environment = environment;
    this.#segment = segment;
  }

  /** To be called when the indexes were written to the files. Puts them into the cache. */
  keep(indexes: SegmentIndexes): void {
    const { offsets, times, transactions } = indexes;
    this.release(indexes);
    this.#put(this.#offsets, offsets);
    this.#put(this.#times, times);
    this.#put(this.#transactions, transactions);
  }

  /** Frees the memory of the entries that were written to the files. */
  release(indexes: SegmentIndexes): void {
    indexes.release(
      this.#pages(this.#offsetFormat),
      this.#pages(this.#timeFormat),
      this.#pages(this.#transactionFormat),
    );
  }

  /** Whether a search has met a damaged page. */
  get isDamaged(): boolean {
    return this.#offsets.value?.entries.isDamaged === true || this.#times.value?.entries.isDamaged === true;
  }

  get #offsetFormat(): PagedFormat<OffsetIndex> {
    const { baseOffset, sizeBytes } = this.#segment;
    const parse = (content: Buffer) => OffsetIndex.parse(baseOffset, content, sizeBytes);
    return { suffix: FileSuffix.offsetIndex, entryBytes: OFFSET_INDEX_ENTRY_BYTES, parse };
  }

  get #timeFormat(): PagedFormat<TimeIndex> {
    const { baseOffset, endOffset } = this.#segment;
    const parse = (content: Buffer) => TimeIndex.parse(baseOffset, content, endOffset);
    return { suffix: FileSuffix.timeIndex, entryBytes: TIME_INDEX_ENTRY_BYTES, parse };
  }

  get #transactionFormat(): PagedFormat<TransactionIndex> {
    const parse = (content: Buffer) => TransactionIndex.parse(this.#segment.baseOffset, content);
    return { suffix: FileSuffix.transactionIndex, entryBytes: TRANSACTION_INDEX_ENTRY_BYTES, parse };
  }

  #pages({ suffix, entryBytes, parse }: PagedFormat<PagedIndex>): IndexPages {
    const { indexCache, logger } = this.#environment;
    let isReported = false;
    return new IndexPages(indexCache, entryBytes, (from, to) => {
      const content = this.#contentNow(suffix, from * entryBytes, (to - from) * entryBytes);
      const index = parse(content);
      if (typeof index !== 'string' && index.count === to - from) return content;
      const problem = typeof index === 'string' ? index : 'entries are missing';
      const path = this.#segment.path(suffix);
      if (suffix === FileSuffix.transactionIndex) throw corruptIndex(path, problem);
      if (!isReported) logger.warn('cannot use a page of an index', { path, firstEntry: from, problem });
      isReported = true;
      return undefined;
    });
  }

  /** Opens a large index by its last entries. Undefined if the file has to be read whole. */
  #openEnd<Index extends PagedIndex>(format: PagedFormat<Index>): Index | undefined {
    const { disk } = this.#environment;
    const { suffix, entryBytes } = format;
    const path = this.#segment.path(suffix);
    const pagedCount = disk.exists(path) ? disk.fileSizeBytes(path) / entryBytes - PAGE_ENTRIES : 0;
    if (pagedCount <= 0 || !Number.isInteger(pagedCount)) return undefined;
    // The entry before the end is read only to validate the next one.
    const index = format.parse(this.#contentNow(suffix, (pagedCount - 1) * entryBytes));
    if (typeof index === 'string' || index.count !== PAGE_ENTRIES + 1) return undefined;
    const pages = this.#pages(format);
    index.entries.prepend(pagedCount - 1, pages);
    index.entries.release(index.count, pages);
    return index;
  }

  #put<Index extends CachedIndex>(slot: IndexSlot<Index>, index: Index): void {
    this.#environment.indexCache.put(slot, index, INDEX_OVERHEAD_BYTES + index.memoryBytes);
  }

  /** Removes the indexes from the cache. */
  drop(): void {
    for (const slot of [this.#offsets, this.#times, this.#transactions]) {
      slot.value?.entries.dropPages();
      this.#environment.indexCache.drop(slot);
    }
  }

  get cachedOffsetIndex(): OffsetIndex | undefined {
    return this.#environment.indexCache.get(this.#offsets);
  }

  /** Undefined if the file is missing or corrupt. @throws {DiskError} */
  offsetIndex(): OffsetIndex | Promise<OffsetIndex | undefined> {
    return (
      this.cachedOffsetIndex ?? this.#open(this.#offsets, this.#offsetFormat, () => this.#needsOffsetIndex)
    );
  }

  /** Whether the segment is so large that its offset index must have entries. */
  get #needsOffsetIndex(): boolean {
    const { indexIntervalBytes } = this.#environment;
    return this.#segment.sizeBytes > Math.max(MAX_UNINDEXED_BYTES, 2 * indexIntervalBytes());
  }

  /** Undefined if the file is missing or corrupt. @throws {DiskError} */
  timeIndex(): TimeIndex | Promise<TimeIndex | undefined> {
    const cached = this.#environment.indexCache.get(this.#times);
    return cached ?? this.#open(this.#times, this.#timeFormat, () => this.#hasTimestamps);
  }

  get #hasTimestamps(): boolean {
    return (this.#segment.firstTimestamp ?? NO_TIMESTAMP) > NO_TIMESTAMP;
  }

  /**
   * Without a file, the index is empty.
   * @throws {DiskError} also if it is corrupt: it was valid when the log was opened, and only recovery can rebuild it
   */
  transactionIndex(): TransactionIndex {
    const cached = this.#environment.indexCache.get(this.#transactions);
    if (cached !== undefined) return cached;
    const format = this.#transactionFormat;
    const index = this.#openEnd(format) ?? format.parse(this.#contentNow(format.suffix));
    if (typeof index === 'string') throw corruptIndex(this.#segment.path(format.suffix), index);
    this.#put(this.#transactions, index);
    return index;
  }

  #open<Index extends PagedIndex>(
    slot: IndexSlot<Index>,
    format: PagedFormat<Index>,
    needsEntries: () => boolean,
  ): Index | Promise<Index | undefined> {
    const paged = this.#openEnd(format);
    if (paged !== undefined) {
      this.#put(slot, paged);
      return paged;
    }
    return this.#load(slot, format.suffix, content => {
      const index = format.parse(content);
      if (typeof index === 'string') return index;
      index.entries.release(index.count, this.#pages(format));
      return index.count === 0 && needsEntries() ? 'it is empty' : index;
    });
  }

  /** Reads an index file. If it is missing or corrupt, logs a warning and returns undefined. */
  async #load<Index extends CachedIndex>(
    slot: IndexSlot<Index>,
    suffix: FileSuffix,
    parse: (content: Buffer) => Index | string,
  ): Promise<Index | undefined> {
    const { disk, logger } = this.#environment;
    const path = this.#segment.path(suffix);
    let problem = 'it is missing';
    if (disk.exists(path)) {
      const file = disk.open(path, 'read');
      try {
        const { sizeBytes } = file;
        const content =
          sizeBytes <= READ_NOW_BYTES ? file.readNow(0, sizeBytes) : await file.read(0, sizeBytes);
        const index = parse(content);
        if (typeof index !== 'string') {
          this.#put(slot, index);
          return index;
        }
        problem = index;
      } finally {
        file.close();
      }
    }
    logger.warn('cannot use an index', { path, problem });
    return undefined;
  }

  /** Whether the files exist that every segment with records has. @throws {DiskError} */
  get exist(): boolean {
    const { disk } = this.#environment;
    return [FileSuffix.offsetIndex, FileSuffix.timeIndex].every(suffix =>
      disk.exists(this.#segment.path(suffix)),
    );
  }

  /**
   * Reads all indexes synchronously, without the cache.
   * @param onlyEnds whether to leave the earlier pages of large indexes unread and unchecked
   * @returns what is wrong if one is corrupt
   * @throws {DiskError}
   */
  readNow({ onlyEnds = false } = {}): SegmentIndexes | string {
    const { sizeBytes } = this.#segment;
    const read = <Index extends PagedIndex>(format: PagedFormat<Index>): Index | string =>
      (onlyEnds ? this.#openEnd(format) : undefined) ?? format.parse(this.#contentNow(format.suffix));
    const offsets = read(this.#offsetFormat);
    const times = read(this.#timeFormat);
    const transactions = read(this.#transactionFormat);
    if (typeof offsets === 'string' || typeof times === 'string' || typeof transactions === 'string') {
      return [offsets, times, transactions].filter(each => typeof each === 'string').join('; ');
    }
    return new SegmentIndexes(offsets, times, transactions, {
      bytesSinceEntry: sizeBytes - offsets.lastPosition,
      persisted: 'all',
    });
  }

  /** The problem with the transaction index; undefined if it is valid or does not exist. @throws {DiskError} */
  get transactionIndexProblem(): string | undefined {
    const { suffix, entryBytes, parse } = this.#transactionFormat;
    const length = CHECKED_AT_ONCE * entryBytes;
    // Reads overlap by one entry, so that each is compared with the one before it.
    for (let position = 0; ; position += length - entryBytes) {
      const content = this.#contentNow(suffix, position, length);
      const index = parse(content);
      if (typeof index === 'string') return index;
      if (content.length < length) return undefined;
    }
  }

  /** Undefined if the segment has no such file. A failing disk is not taken for that. @throws {DiskError} */
  #openFile(suffix: FileSuffix): DiskFile | undefined {
    const { disk } = this.#environment;
    try {
      return disk.open(this.#segment.path(suffix), 'read');
    } catch (error) {
      if (!(error instanceof DiskError && error.code === 'ENOENT')) throw error;
    }
    // This throws if the whole segment was removed, which does not mean that it had no aborts.
    if (suffix === FileSuffix.transactionIndex && this.#segment.sizeBytes > 0)
      disk.fileSizeBytes(this.#segment.path(FileSuffix.log));
    return undefined;
  }

  #contentNow(suffix: FileSuffix, position = 0, length = Infinity): Buffer {
    const file = this.#openFile(suffix);
    if (file === undefined) return Buffer.alloc(0);
    try {
      return file.readNow(position, Math.max(0, Math.min(length, file.sizeBytes - position)));
    } finally {
      file.close();
    }
  }
}

/** The error for an index that was valid when the log was opened and is corrupt now. The disk can't be trusted. */
export function corruptIndex(path: string, problem: string): DiskError {
  return new DiskError('EIO', path, `An index of ${path} became corrupt while the log was open: ${problem}`);
}
