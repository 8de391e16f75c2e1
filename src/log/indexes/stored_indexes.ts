import type { Offset } from '../../model/ids.ts';
import { DiskError, type DiskFile } from '../../model/ports.ts';
import { NO_TIMESTAMP } from '../../records/record.ts';
import { openIfThere } from '../files/durable_file.ts';
import { FileSuffix } from '../files/file_names.ts';
import type { SegmentEnvironment } from '../segments/segment_environment.ts';
import type { AbortDigest } from './abort_digest.ts';
import {
  ABORT_PAGE_BYTES,
  extendDigest,
  hasPages,
  NO_ABORTS,
  TRANSACTION_INDEX_ENTRY_BYTES,
} from './abort_digest.ts';
import { DamagedIndex } from './damaged_index.ts';
import { IndexSlot } from './index_cache.ts';
import { IndexPages, PAGE_ENTRIES } from './index_pages.ts';
import { OFFSET_INDEX_ENTRY_BYTES, OffsetIndex } from './offset_index.ts';
import { SegmentIndexes } from './segment_indexes.ts';
import { TIME_INDEX_ENTRY_BYTES, TimeIndex } from './time_index.ts';
import { TransactionIndex } from './transaction_index.ts';

/** The offset index of a segment up to this size may have no entries. */
const MAX_UNINDEXED_BYTES = 16 * 1024 * 1024;
/** Files up to this size are read synchronously: that is faster than the thread pool. */
const READ_NOW_BYTES = 64 * 1024;
/** The approximate memory of an index besides its entries. */
const INDEX_OVERHEAD_BYTES = 64;
/** Pages per read when a whole transaction index is checked. */
const CHECKED_AT_ONCE = 8;

const CHANGED_ENTRIES = 'entries are missing or have changed';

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
  readonly confirmedTimestamp: bigint | undefined;
  readonly abortDigest: AbortDigest;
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
      if (suffix === FileSuffix.transactionIndex) throw this.damaged(suffix, problem);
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
    const storedCount = () => (disk.exists(path) ? disk.fileSizeBytes(path) / entryBytes : 0);
    const count = suffix === FileSuffix.transactionIndex ? this.#segment.abortDigest.count : storedCount();
    const pagedCount = count - PAGE_ENTRIES;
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
    const { indexCache, logger } = this.#environment;
    const cached = indexCache.get(this.#times);
    if (cached !== undefined) return cached;
    const checked = (index: TimeIndex | undefined) => {
      const problem = index && this.#endProblem(index);
      if (problem === undefined) return index;
      logger.warn('cannot use an index', { path: this.#segment.path(FileSuffix.timeIndex), problem });
      indexCache.drop(this.#times);
      return undefined;
    };
    const opened = this.#open(this.#times, this.#timeFormat, () => this.#hasTimestamps);
    return opened instanceof Promise ? opened.then(checked) : (checked(opened) ?? Promise.resolve(undefined));
  }

  /** The last entry of a complete time index has the largest timestamp. A truncated file is valid otherwise. */
  #endProblem({ last }: TimeIndex): string | undefined {
    const { confirmedTimestamp = last.timestamp } = this.#segment;
    if (confirmedTimestamp === last.timestamp) return undefined;
    return `it ends at the timestamp ${last.timestamp}, but the batches at ${confirmedTimestamp}`;
  }

  get #hasTimestamps(): boolean {
    return (this.#segment.firstTimestamp ?? NO_TIMESTAMP) > NO_TIMESTAMP;
  }

  /**
   * Without a file, the index is empty.
   * @throws {DiskError} a {@link DamagedIndex} if it has changed since the log was opened
   */
  transactionIndex(): TransactionIndex {
    const cached = this.#environment.indexCache.get(this.#transactions);
    if (cached !== undefined) return cached;
    const format = this.#transactionFormat;
    const index = this.#openEnd(format) ?? format.parse(this.#contentNow(format.suffix));
    if (typeof index === 'string') throw this.damaged(format.suffix, index);
    index.digest = this.#segment.abortDigest;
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
    const file = openIfThere(disk, path);
    if (file !== undefined) {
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
    transactions.digest = this.#segment.abortDigest;
    const problem = this.#endProblem(times);
    if (problem !== undefined) return problem;
    return new SegmentIndexes(offsets, times, transactions, {
      bytesSinceEntry: sizeBytes - offsets.lastPosition,
      persisted: 'all',
    });
  }

  /**
   * Checks the transaction index when the log is opened.
   * @param known the digest of its first entries
   * @returns the digest of the file, or what is wrong with it
   * @throws {DiskError}
   */
  checkAborts(known = NO_ABORTS): AbortDigest | string {
    const { suffix, entryBytes, parse } = this.#transactionFormat;
    let digest = NO_ABORTS;
    for (let firstPage = 0; ; firstPage += CHECKED_AT_ONCE) {
      // Reads overlap by one entry, so that each is compared with the one before it.
      const length = CHECKED_AT_ONCE * ABORT_PAGE_BYTES;
      const content = this.#storedBytes(suffix, firstPage * ABORT_PAGE_BYTES, length + entryBytes);
      const index = parse(content);
      if (typeof index === 'string') return index;
      const pages = content.subarray(0, length);
      const knownBytes = known.count * entryBytes - firstPage * ABORT_PAGE_BYTES;
      const range = { firstPage, endPage: firstPage + CHECKED_AT_ONCE };
      if (knownBytes > 0 && !hasPages(known, pages.subarray(0, knownBytes), range)) return CHANGED_ENTRIES;
      digest = extendDigest(digest, pages);
      if (content.length <= length && knownBytes <= length) return digest;
    }
  }

  /** Reports an index that has changed since the log was opened, so that it is rebuilt. @returns the error to throw */
  damaged(suffix: FileSuffix, problem: string): DamagedIndex {
    const error = new DamagedIndex(this.#segment.path(suffix), problem);
    this.#environment.indexDamaged(this.#segment.baseOffset, error);
    return error;
  }

  /** Undefined if the segment has no such file. A failing disk is not taken for that. @throws {DiskError} */
  #openFile(suffix: FileSuffix): DiskFile | undefined {
    const { disk } = this.#environment;
    try {
      return disk.open(this.#segment.path(suffix), 'read');
    } catch (error) {
      if (!(error instanceof DiskError && error.code === 'ENOENT')) throw error;
    }
    return undefined;
  }

  /** A part of an index file. That of a transaction index is verified. */
  #contentNow(suffix: FileSuffix, position = 0, length = Infinity): Buffer {
    if (suffix !== FileSuffix.transactionIndex) return this.#storedBytes(suffix, position, length);
    const { abortDigest } = this.#segment;
    const sizeBytes = abortDigest.count * TRANSACTION_INDEX_ENTRY_BYTES;
    const end = Math.min(position + length, sizeBytes);
    if (end <= position) return Buffer.alloc(0);
    const pages = {
      firstPage: Math.floor(position / ABORT_PAGE_BYTES),
      endPage: Math.ceil(end / ABORT_PAGE_BYTES),
    };
    const from = pages.firstPage * ABORT_PAGE_BYTES;
    const bytes = this.#storedBytes(
      suffix,
      from,
      Math.min(pages.endPage * ABORT_PAGE_BYTES, sizeBytes) - from,
    );
    if (!hasPages(abortDigest, bytes, pages)) throw this.damaged(suffix, CHANGED_ENTRIES);
    // A copy, so that the cache does not keep the neighbouring pages.
    return Buffer.from(bytes.subarray(position - from, end - from));
  }

  #storedBytes(suffix: FileSuffix, position: number, length: number): Buffer {
    const file = this.#openFile(suffix);
    if (file === undefined) return Buffer.alloc(0);
    try {
      return file.readNow(position, Math.max(0, Math.min(length, file.sizeBytes - position)));
    } finally {
      file.close();
    }
  }
}
