import type { Offset } from '../../model/ids.ts';
import { NO_TIMESTAMP } from '../../records/record.ts';
import { FileSuffix } from '../files/file_names.ts';
import type { SegmentEnvironment } from '../segments/segment_environment.ts';
import { IndexSlot } from './index_cache.ts';
import { OffsetIndex } from './offset_index.ts';
import { SegmentIndexes } from './segment_indexes.ts';
import { TimeIndex } from './time_index.ts';
import { TransactionIndex } from './transaction_index.ts';

/** The offset index of a segment up to this size may have no entries. */
const MAX_UNINDEXED_BYTES = 16 * 1024 * 1024;
/** Files up to this size are read synchronously: that is faster than the thread pool. */
const READ_NOW_BYTES = 64 * 1024;
/** The approximate memory of an index besides its entries. */
const INDEX_OVERHEAD_BYTES = 64;

interface CachedIndex {
  readonly memoryBytes: number;
}

/** The facts of a segment that its indexes are checked against. */
interface IndexedSegment {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  readonly firstTimestamp: bigint | undefined;
  path(suffix: FileSuffix): string;
}

/** The index files of a segment. Indexes that were read recently are in the {@link IndexCache}. */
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
  keep({ offsets, times, transactions }: SegmentIndexes): void {
    this.#put(this.#offsets, offsets);
    this.#put(this.#times, times);
    this.#put(this.#transactions, transactions);
  }

  #put<Index extends CachedIndex>(slot: IndexSlot<Index>, index: Index): void {
    this.#environment.indexCache.put(slot, index, INDEX_OVERHEAD_BYTES + index.memoryBytes);
  }

  /** Removes the indexes from the cache. */
  drop(): void {
    for (const slot of [this.#offsets, this.#times, this.#transactions]) {
      this.#environment.indexCache.drop(slot);
    }
  }

  get cachedOffsetIndex(): OffsetIndex | undefined {
    return this.#environment.indexCache.get(this.#offsets);
  }

  /** Undefined if the file is missing or corrupt. @throws {DiskError} */
  offsetIndex(): OffsetIndex | Promise<OffsetIndex | undefined> {
    const { baseOffset, sizeBytes } = this.#segment;
    return this.#get(this.#offsets, FileSuffix.offsetIndex, content => {
      const index = OffsetIndex.parse(baseOffset, content, sizeBytes);
      return typeof index !== 'string' && index.count === 0 && this.#needsOffsetIndex ? 'it is empty' : index;
    });
  }

  /** Whether the segment is so large that its offset index must have entries. */
  get #needsOffsetIndex(): boolean {
    const { indexIntervalBytes } = this.#environment;
    return this.#segment.sizeBytes > Math.max(MAX_UNINDEXED_BYTES, 2 * indexIntervalBytes());
  }

  /** Undefined if the file is missing or corrupt. @throws {DiskError} */
  timeIndex(): TimeIndex | Promise<TimeIndex | undefined> {
    const { baseOffset, endOffset } = this.#segment;
    return this.#get(this.#times, FileSuffix.timeIndex, content => {
      const index = TimeIndex.parse(baseOffset, content, endOffset);
      return typeof index !== 'string' && index.count === 0 && this.#hasTimestamps ? 'it is empty' : index;
    });
  }

  get #hasTimestamps(): boolean {
    return (this.#segment.firstTimestamp ?? NO_TIMESTAMP) > NO_TIMESTAMP;
  }

  /** Undefined if the file is corrupt. Without a file, the index is empty. @throws {DiskError} */
  transactionIndex(): TransactionIndex | Promise<TransactionIndex | undefined> {
    const { disk, indexCache } = this.#environment;
    const cached = indexCache.get(this.#transactions);
    if (cached !== undefined) return cached;
    if (!disk.exists(this.#segment.path(FileSuffix.transactionIndex))) {
      const none = new TransactionIndex();
      this.#put(this.#transactions, none);
      return none;
    }
    return this.#load(this.#transactions, FileSuffix.transactionIndex, content =>
      TransactionIndex.parse(this.#segment.baseOffset, content),
    );
  }

  #get<Index extends CachedIndex>(
    slot: IndexSlot<Index>,
    suffix: FileSuffix,
    parse: (content: Buffer) => Index | string,
  ): Index | Promise<Index | undefined> {
    return this.#environment.indexCache.get(slot) ?? this.#load(slot, suffix, parse);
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
   * @returns what is wrong if one is corrupt
   * @throws {DiskError}
   */
  readNow(): SegmentIndexes | string {
    const { baseOffset, endOffset, sizeBytes } = this.#segment;
    const offsets = OffsetIndex.parse(baseOffset, this.#contentNow(FileSuffix.offsetIndex), sizeBytes);
    const times = TimeIndex.parse(baseOffset, this.#contentNow(FileSuffix.timeIndex), endOffset);
    const transactions = this.#readTransactionsNow();
    if (typeof offsets === 'string' || typeof times === 'string' || typeof transactions === 'string') {
      return [offsets, times, transactions].filter(each => typeof each === 'string').join('; ');
    }
    return new SegmentIndexes(offsets, times, transactions, {
      bytesSinceEntry: sizeBytes - offsets.lastPosition,
      persisted: true,
    });
  }

  #readTransactionsNow(): TransactionIndex | string {
    return TransactionIndex.parse(this.#segment.baseOffset, this.#contentNow(FileSuffix.transactionIndex));
  }

  /** The problem with the transaction index; undefined if it is valid or does not exist. @throws {DiskError} */
  get transactionIndexProblem(): string | undefined {
    const index = this.#readTransactionsNow();
    return typeof index === 'string' ? index : undefined;
  }

  #contentNow(suffix: FileSuffix): Buffer {
    const { disk } = this.#environment;
    const path = this.#segment.path(suffix);
    if (!disk.exists(path)) return Buffer.alloc(0);
    const file = disk.open(path, 'read');
    try {
      return file.readNow(0, file.sizeBytes);
    } finally {
      file.close();
    }
  }
}
