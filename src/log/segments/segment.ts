import { minOffset, type Offset, offsetAfter } from '../../model/ids.ts';
import type { FileRange } from '../../model/ports.ts';
import { NO_TIMESTAMP } from '../../records/record.ts';
import { BATCH_OVERHEAD_BYTES } from '../../records/record_batch.ts';
import { FileState, FileSuffix, segmentFileName } from '../files/file_names.ts';
import { LogFile } from '../files/open_files.ts';
import { NO_ABORTS } from '../indexes/abort_digest.ts';
import { MAX_RELATIVE_OFFSET, OffsetIndex } from '../indexes/offset_index.ts';
import { type IndexedBatch, SegmentIndexes } from '../indexes/segment_indexes.ts';
import { StoredIndexes } from '../indexes/stored_indexes.ts';
import { TimeIndex, type TimestampOffset } from '../indexes/time_index.ts';
import type { TransactionIndex } from '../indexes/transaction_index.ts';
import { baseOffsetAt, checksumAt, lastOffsetAt, maxTimestampAt } from './batch_headers.ts';
import { scanBatches, scanHeadersNow } from './batch_scan.ts';
import type { SegmentEnvironment } from './segment_environment.ts';

type MaybePromise<T> = T | Promise<T>;

/**
 * A file leaves the system's cache in parts of this size. The system drops only whole groups of pages, which have up to
 * 2 MB.
 */
const UNCACHE_STEP_BYTES = 4 * 1024 * 1024;

/** The suffixes of all files of a segment. The producer snapshot at its base offset is one of them. */
const SUFFIXES = Object.values(FileSuffix);

/**
 * A part of a log: a file of batches, with its indexes. The last segment of a log is active: it grows, and the ends of
 * its indexes are in memory. The indexes of the others are read when they are needed, and rebuilt from the batches if
 * they are missing or corrupt.
 */
export class Segment {
  readonly #environment: SegmentEnvironment;
  /** No record of the segment has a lower offset. The first record may have a higher one. */
  readonly baseOffset: Offset;
  readonly file: LogFile;
  /** Wall clock time. It decides when a segment without timestamps is closed. */
  readonly createdMs: number;
  #state: FileState;
  #sizeBytes: number;
  /**
   * Every record of the segment has a lower offset. For the active segment of an open log, this is the end of the log.
   */
  endOffset: Offset;
  /** The indexes in memory, while the segment grows and until they are stored. */
  #indexes: SegmentIndexes | undefined;
  #stored: StoredIndexes | undefined;
  /** Rises when indexes in memory have replaced the stored ones. */
  #generation = 0;
  #rebuilding: Promise<SegmentIndexes> | undefined;
  /** The last entry of the time index, if it was needed before. */
  #largestTimestamp: TimestampOffset | undefined;
  /** Whether the stored transaction index is known to be empty. */
  #hasNoAborts = false;
  /** The largest timestamp of the first batch, if it was needed before. */
  #firstTimestamp: bigint | undefined;
  /** The system was told to drop the bytes before this position from its cache. */
  #uncachedBytes = 0;
  /** The checksums of the transaction index's file. */
  abortDigest = NO_ABORTS;
  /**
   * The largest timestamp according to the batches themselves; -1 if none has one. Undefined if only the time index tells
   * it. Retention relies on nothing else.
   */
  confirmedTimestamp: bigint | undefined;
  /** The checksum of the first batch, which tells the file from those of other logs. Undefined if it is unknown. */
  firstChecksum: number | undefined;
  /** Whether this process has written the first batch, or has compared it with {@link firstChecksum}. */
  isRecognized = true;
  /** Whether the indexes were rebuilt without damaged batches. */
  hasPartialIndexes = false;
  /** Whether this process has searched the whole file for damage. */
  isInspected = false;
  /** Whether the last search found gaps between batches, apart from damage. */
  hasGaps = false;
  /** Whether it found intact batches with leader epochs that the log does not know. */
  hasUnknownEpochs = false;
  /** Reads have found the batches below this offset intact. */
  checkedOffset: Offset;
  /** Called when the indexes were rebuilt, which may change the largest timestamp and the aborts. */
  onReindexed: (() => void) | undefined;

  constructor(
    environment: SegmentEnvironment,
    { baseOffset, endOffset, sizeBytes, createdMs, state = FileState.live }: SegmentFacts,
  ) {
    this.#environment = environment;
    this.#state = state;
    this.baseOffset = baseOffset;
    this.checkedOffset = baseOffset;
    this.endOffset = endOffset;
    this.#sizeBytes = sizeBytes;
    this.createdMs = createdMs;
    this.file = new LogFile(
      environment.files,
      this.path(FileSuffix.log),
      () => environment.askForSync(),
      this,
    );
    this.file.syncedBytes = sizeBytes;
    if (sizeBytes === 0) this.confirmedTimestamp = NO_TIMESTAMP;
  }

  /**
   * Creates an empty segment. Old files with its names are removed.
   * @throws {DiskError}
   */
  static create(
    environment: SegmentEnvironment,
    baseOffset: Offset,
    { createdMs, state = FileState.live, isFirst = false }: NewSegment,
  ): Segment {
    const facts = { baseOffset, endOffset: baseOffset, sizeBytes: 0, createdMs, state };
    const segment = new Segment(environment, facts);
    for (const suffix of SUFFIXES) {
      if (!isFirst && suffix !== FileSuffix.producerSnapshot) environment.disk.remove(segment.path(suffix));
    }
    environment.disk.open(segment.file.path, 'create-new').close();
    return segment;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The size of the part that is on the disk. */
  get syncedBytes(): number {
    return this.file.syncedBytes;
  }

  /** Whether another file has taken the path, or this one was truncated. @throws {DiskError} */
  get hasOtherSize(): boolean {
    const { disk } = this.#environment;
    return disk.exists(this.file.path) && disk.fileSizeBytes(this.file.path) !== this.#sizeBytes;
  }

  /** Called if the file is missing when it is opened. @returns whether it was made again @throws {DiskError} */
  recreateFile(): boolean {
    return this.#state === FileState.live && this.#environment.segmentMissing(this.baseOffset);
  }

  /** Whether there may be a {@link range} of at most `maxBytes`. */
  mayHaveRange(maxBytes: number): boolean {
    return (
      this.file.holes.length === 0 &&
      Math.min(maxBytes, this.#sizeBytes) >= this.#environment.disk.minRangeBytes
    );
  }

  /**
   * A part of the file for a connection. Undefined if the system can't send it, or to read it costs less.
   * @throws {DiskError}
   */
  range(from: number, to: number, isUrgent = false): FileRange | undefined {
    const { disk, diskFailed } = this.#environment;
    return to - from < disk.minRangeBytes
      ? undefined
      : this.file.range(from, to - from, diskFailed, isUrgent);
  }

  /** The index files. */
  get stored(): StoredIndexes {
    this.#stored ??= new StoredIndexes(this.#environment, this);
    return this.#stored;
  }

  /** Whether the segment is no longer part of its log. Reads that are under way may finish. */
  get isDeleted(): boolean {
    return this.#state === FileState.deleted;
  }

  /** Whether the indexes are in memory, because the segment grows or has only just been closed. */
  get isGrowing(): boolean {
    return this.#indexes !== undefined;
  }

  path(suffix: FileSuffix, state = this.#state): string {
    return `${this.#environment.directory}/${segmentFileName(this.baseOffset, suffix, state)}`;
  }

  /**
   * The indexes of a growing segment. If they are not in memory, their ends are read synchronously. Those were
   * checked when the log was opened.
   * @throws {DiskError}
   */
  get growing(): SegmentIndexes {
    // Index files of an empty segment are left from records that are gone.
    this.#indexes ??= this.#sizeBytes === 0 ? SegmentIndexes.empty(this.baseOffset) : this.#readIndexesNow();
    return this.#indexes;
  }

  #readIndexesNow(): SegmentIndexes {
    const indexes = this.stored.readNow({ onlyEnds: true });
    if (typeof indexes === 'string') throw this.stored.damaged(FileSuffix.timeIndex, indexes);
    this.stored.drop();
    return indexes;
  }

  /** To be called before the last segment of a log is recovered. Its end is not known until then. */
  forgetEnd(): void {
    this.endOffset = offsetAfter(this.baseOffset, MAX_RELATIVE_OFFSET + 1);
    this.confirmedTimestamp = undefined;
  }

  /**
   * To be called when recovery has checked the segment. It sets the indexes that were rebuilt, and the end that was
   * found. The file counts as unsynced, because the process that wrote it may not have synced it.
   */
  recovered(indexes: SegmentIndexes, endOffset: Offset): void {
    this.#indexes = indexes;
    this.#largestTimestamp = undefined;
    this.endOffset = endOffset;
    this.#stored?.drop();
    this.#stored?.release(indexes);
    this.file.noteUnsynced();
    this.onReindexed?.();
  }

  /** Removes bytes from the end of the file. Not durable yet. @throws {DiskError} */
  truncateFile(position: number): void {
    this.file.truncate(position);
    this.#sizeBytes = position;
    this.confirmedTimestamp = position === 0 ? NO_TIMESTAMP : undefined;
    if (position === 0) this.firstChecksum = undefined;
  }

  /**
   * Appends batches to the file, in one write. @param batches the batches in `chunk`, with their positions in it
   * @throws {DiskError}
   */
  append(chunk: Buffer, batches: readonly IndexedBatch[]): void {
    const indexes = this.growing;
    const position = this.#sizeBytes;
    this.file.write(position, [chunk]);
    this.#sizeBytes += chunk.length;
    const interval = this.#environment.indexIntervalBytes();
    if (position === 0) {
      this.#firstTimestamp = batches[0]?.maxTimestamp;
      this.firstChecksum = checksumAt(chunk, 0);
    }
    for (const { lastOffset, maxTimestamp, sizeBytes, position: within } of batches) {
      indexes.add({ lastOffset, maxTimestamp, sizeBytes, position: position + within }, interval);
      this.endOffset = offsetAfter(lastOffset, 1);
      if (maxTimestamp > (this.confirmedTimestamp ?? maxTimestamp)) this.confirmedTimestamp = maxTimestamp;
    }
  }

  /** Lets the system drop the synced bytes from its cache, except for at least `keptBytes` at its end. */
  uncache(keptBytes: number): void {
    const end =
      Math.floor(Math.min(this.syncedBytes, this.#sizeBytes - keptBytes) / UNCACHE_STEP_BYTES) *
      UNCACHE_STEP_BYTES;
    if (end > this.#uncachedBytes) this.file.uncache(this.#uncachedBytes, end - this.#uncachedBytes);
    this.#uncachedBytes = Math.max(0, end);
  }

  /**
   * To be called when the segment no longer grows. Its indexes stay in memory until {@link releaseIndexes} is called.
   */
  complete(): void {
    this.growing.complete();
    this.#largestTimestamp = this.growing.largestTimestamp;
  }

  /** Writes the index files and syncs them, but not their names in the directory. @throws {DiskError} */
  async persistIndexes(): Promise<void> {
    await this.#indexes?.persist(this.#environment.disk, this);
    if (this.#indexes !== undefined) this.stored.release(this.#indexes);
  }

  /** Releases the memory of the indexes, which must be stored. The cache may keep them. */
  releaseIndexes(): void {
    const indexes = this.#indexes;
    if (indexes === undefined) return;
    this.#indexes = undefined;
    this.#generation++;
    this.#hasNoAborts = indexes.transactions.count === 0;
    this.stored.keep(indexes);
  }

  /** @throws {DiskError} */
  offsetIndex(): MaybePromise<OffsetIndex> {
    if (this.#indexes !== undefined) return this.#indexes.offsets;
    if (this.#sizeBytes === 0) return new OffsetIndex(this.baseOffset);
    const stored = this.stored.offsetIndex();
    return stored instanceof Promise
      ? stored.then(index => index ?? this.rebuildIndexes().then(({ offsets }) => offsets))
      : stored;
  }

  /** The {@link offsetIndex}, if it is in memory. */
  get cachedOffsetIndex(): OffsetIndex | undefined {
    return this.#indexes?.offsets ?? this.#stored?.cachedOffsetIndex;
  }

  /** @throws {DiskError} */
  timeIndex(): MaybePromise<TimeIndex> {
    if (this.#indexes !== undefined) return this.#indexes.times;
    if (this.#sizeBytes === 0) return new TimeIndex(this.baseOffset);
    const stored = this.stored.timeIndex();
    return stored instanceof Promise
      ? stored.then(index => index ?? this.rebuildIndexes().then(({ times }) => times))
      : stored;
  }

  /** @throws {DiskError} */
  transactionIndex(): TransactionIndex {
    if (this.#indexes !== undefined) return this.#indexes.transactions;
    const stored = this.stored.transactionIndex();
    this.#hasNoAborts = stored.count === 0;
    return stored;
  }

  /** Whether the whole transaction index can be read. @throws {DiskError} */
  get hasUsableAborts(): boolean {
    const { abortDigest } = this;
    return abortDigest.count === 0 || typeof this.stored.checkAborts(abortDigest) !== 'string';
  }

  /** To be called when the log is opened, if the segment has no transaction index. */
  noteWithoutAborts(): void {
    this.#hasNoAborts = true;
  }

  /** False if the {@link transactionIndex} is known to be empty. */
  get mayHaveAborts(): boolean {
    return this.#indexes === undefined ? !this.#hasNoAborts : this.#indexes.transactions.count > 0;
  }

  /** The {@link largestTimestamp}, if it is in memory. */
  get knownLargestTimestamp(): TimestampOffset | undefined {
    return this.#indexes?.largestTimestamp ?? this.#largestTimestamp;
  }

  /** Whether a search has met a damaged page in index files that are not being written. */
  get hasDamagedIndex(): boolean {
    return !this.isGrowing && !this.isDeleted && this.#stored?.isDamaged === true;
  }

  /** Rebuilds the offset index and the time index from the batches. @throws {DiskError} */
  rebuildIndexes(): Promise<SegmentIndexes> {
    this.#rebuilding ??= this.#rebuild().finally(() => {
      this.#rebuilding = undefined;
    });
    return this.#rebuilding;
  }

  async #rebuild(): Promise<SegmentIndexes> {
    const { disk, logger } = this.#environment;
    const indexes = new SegmentIndexes(
      new OffsetIndex(this.baseOffset),
      new TimeIndex(this.baseOffset),
      this.transactionIndex(),
      { persisted: 'transactions' },
    );
    const interval = this.#environment.indexIntervalBytes();
    const sizeBytes = this.#sizeBytes;
    const generation = this.#generation;
    const { holes } = this.file;
    const { problem, endPosition } = await scanBatches(
      this.file,
      { from: 0, to: sizeBytes, minOffset: this.baseOffset, endOffset: this.endOffset },
      { verify: false },
      ({ batch, position, sizeBytes }) => {
        const { lastOffset, maxTimestamp } = batch;
        indexes.add({ lastOffset, maxTimestamp, position, sizeBytes }, interval);
      },
    );
    // A repair or an inspection has changed what the file reads as.
    if (this.file.holes !== holes) return await this.#rebuild();
    indexes.complete();
    this.hasPartialIndexes = problem !== undefined || holes.length > 0;
    if (problem !== undefined) {
      logger.error('the log is corrupt below its recovery point', {
        path: this.file.path,
        position: endPosition,
        problem,
      });
    }
    // After a truncation or replay the segment has indexes of its own, which read from the same files.
    const isOutdated = () =>
      this.isGrowing || this.#generation !== generation || this.#sizeBytes !== sizeBytes;
    if (isOutdated()) return indexes;
    if (!this.isDeleted) await indexes.persist(disk, this);
    if (isOutdated()) return indexes;
    this.stored.keep(indexes);
    this.#largestTimestamp = indexes.largestTimestamp;
    this.onReindexed?.();
    logger.info('indexes were rebuilt', { path: this.file.path, bytes: sizeBytes });
    return indexes;
  }

  /**
   * The largest timestamp, and the last offset of the first batch that has it. The timestamp is -1 if no record has
   * one.
   */
  largestTimestamp(): MaybePromise<TimestampOffset> {
    const known = this.knownLargestTimestamp;
    if (known !== undefined) return known;
    const index = this.timeIndex();
    const keep = ({ last }: TimeIndex): TimestampOffset => {
      this.#largestTimestamp = last;
      return last;
    };
    return index instanceof Promise ? index.then(keep) : keep(index);
  }

  /** The offset from which to search for a timestamp: all records before it are earlier. @throws {DiskError} */
  async offsetBefore(timestamp: bigint): Promise<Offset> {
    const entry = (await this.timeIndex()).lookup(timestamp);
    if (entry.offset === this.baseOffset) return this.baseOffset;
    // The index has no checksum, so the batch that an entry names has to confirm it.
    let named: bigint | undefined;
    scanHeadersNow(
      this.file,
      this.#rangeFrom((await this.offsetIndex()).lookup(entry.offset)),
      (chunk, at) => {
        if (lastOffsetAt(chunk, at) >= entry.offset) named = maxTimestampAt(chunk, at);
        return named === undefined;
      },
    );
    return named === entry.timestamp ? offsetAfter(entry.offset, 1) : this.baseOffset;
  }

  #rangeFrom(from: number) {
    return { from, to: this.#sizeBytes, minOffset: this.baseOffset, endOffset: this.endOffset };
  }

  /** The largest timestamp of the first batch; undefined in an empty segment. @throws {DiskError} */
  get firstTimestamp(): bigint | undefined {
    if (this.#sizeBytes === 0) return undefined;
    if (this.#firstTimestamp === undefined) {
      const header = this.file.readNow(0, BATCH_OVERHEAD_BYTES);
      this.#firstTimestamp = header.length < BATCH_OVERHEAD_BYTES ? NO_TIMESTAMP : maxTimestampAt(header, 0);
    }
    return this.#firstTimestamp;
  }

  /**
   * Truncates the segment before the batch that contains `offset`, and lets it grow again. It ends at `offset` then, or
   * where that batch started. Not durable yet.
   * @throws {DiskError}
   */
  async truncateTo(offset: Offset): Promise<void> {
    const indexes = this.#indexes ?? (await this.#loadAll());
    this.#indexes = indexes;
    this.#stored?.drop();
    const { endPosition, endOffset } = this.#truncationFor(offset, indexes.offsets);
    this.truncateFile(endPosition);
    this.endOffset = endOffset;
    this.#largestTimestamp = undefined;
    if (endPosition === 0) this.#firstTimestamp = undefined;
    indexes.truncateTo(endOffset, (from, before) => this.#largestFrom(from, before));
  }

  /** The place at which {@link truncateTo} would let the segment end. @throws {DiskError} */
  async truncationAt(offset: Offset): Promise<{ readonly endPosition: number; readonly endOffset: Offset }> {
    return this.#truncationFor(offset, await this.offsetIndex());
  }

  #truncationFor(offset: Offset, index: OffsetIndex) {
    let endOffset = offset;
    const range = this.#rangeFrom(index.lookup(offset));
    const { endPosition, problem } = scanHeadersNow(this.file, range, (chunk, at) => {
      if (lastOffsetAt(chunk, at) < offset) return true;
      endOffset = minOffset(offset, baseOffsetAt(chunk, at));
      return false;
    });
    return { endPosition, endOffset, problem };
  }

  /** Whether the batches from the index entry before `offset` up to it are intact. @throws {DiskError} */
  async isIntactBefore(offset: Offset): Promise<boolean> {
    const index = await this.offsetIndex();
    const truncation = this.#truncationFor(offset, index);
    const { endPosition: to, endOffset } = truncation;
    const range = { from: index.lookup(offset), to, minOffset: this.baseOffset, endOffset: this.endOffset };
    const { problem, nextOffset } = await scanBatches(this.file, range, { verify: true }, () => {});
    return (
      problem === undefined &&
      endOffset === offset &&
      (nextOffset === offset || to === range.from) &&
      truncation.problem === undefined
    );
  }

  /**
   * Whether no batch rightly starts at `offset`: the batches that a search skips before it are intact, and the next two
   * overlap neither these nor each other.
   * @throws {DiskError}
   */
  async isIntactAround(offset: Offset): Promise<boolean> {
    const range = this.#rangeFrom((await this.offsetIndex()).lookup(offset));
    const after: number[] = [];
    const headers = scanHeadersNow(this.file, range, (chunk, at, position) => {
      if (lastOffsetAt(chunk, at) >= offset) after.push(position);
      return after.length < 2;
    });
    if (headers.problem !== undefined) return false;
    const skipped = { ...range, to: after[0] ?? range.to };
    return (await scanBatches(this.file, skipped, { verify: true }, () => {})).problem === undefined;
  }

  async #loadAll(): Promise<SegmentIndexes> {
    return new SegmentIndexes(await this.offsetIndex(), await this.timeIndex(), this.transactionIndex(), {
      persisted: 'all',
    });
  }

  #largestFrom(from: number, before: TimestampOffset): TimestampOffset {
    let largest = before;
    scanHeadersNow(this.file, this.#rangeFrom(from), (chunk, at) => {
      const timestamp = maxTimestampAt(chunk, at);
      if (timestamp > largest.timestamp) largest = { timestamp, offset: lastOffsetAt(chunk, at) };
      return true;
    });
    return largest;
  }

  /** Renames the files of the segment to another state. @throws {DiskError} */
  rename(to: FileState, { keepSnapshot = false } = {}): void {
    const { disk } = this.#environment;
    for (const suffix of SUFFIXES) {
      if (keepSnapshot && suffix === FileSuffix.producerSnapshot) continue;
      const path = this.path(suffix);
      if (disk.exists(path)) disk.rename(path, this.path(suffix, to));
    }
    this.#state = to;
    this.file.renamed(this.path(FileSuffix.log));
  }

  /** Closes the file once no operation is running on it, and releases the memory of the indexes. */
  close(): void {
    this.file.abandon();
    this.#hasNoAborts = false;
    this.#indexes?.dropPages();
    this.#stored?.drop();
    this.#indexes = undefined;
  }

  /** Removes the segment's files. @throws {DiskError} */
  remove(): void {
    this.close();
    for (const suffix of SUFFIXES) this.#environment.disk.remove(this.path(suffix));
  }
}

interface NewSegment {
  readonly createdMs: number;
  /** `cleaned` for a compaction, live by default. */
  readonly state?: FileState;
  /** Whether the directory is new, so that there are no old files to remove. */
  readonly isFirst?: boolean;
}

interface SegmentFacts {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  readonly createdMs: number;
  /** Live by default. */
  readonly state?: FileState;
}
