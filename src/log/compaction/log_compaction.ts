import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Offset, ProducerId } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { isFiller } from '../files/holes.ts';
import { isMissingFile } from '../files/open_files.ts';
import { DamagedIndex } from '../indexes/damaged_index.ts';
import { MAX_RELATIVE_OFFSET } from '../indexes/offset_index.ts';
import type { AbortedTransaction } from '../indexes/transaction_index.ts';
import type { PartitionLog } from '../partition_log.ts';
import type { Segment } from '../segments/segment.ts';
import { sizeOf } from '../size_of.ts';
import { BatchCleaning } from './batch_cleaning.ts';
import type { CleanableRange } from './cleanable.ts';
import { CleanedTransactions } from './cleaned_transactions.ts';
import { KeyOffsets } from './key_offsets.ts';
import { LatestOffsets } from './latest_offsets.ts';
import { segmentBatches } from './segment_batches.ts';
import { SegmentWriter } from './segment_writer.ts';

interface LogCompactionOptions {
  readonly clock: Clock;
  /** `log.cleaner.dedupe.buffer.size`. */
  readonly mapBytes: number;
  /** `log.cleaner.io.buffer.load.factor`. */
  readonly loadFactor?: number;
  /** `log.cleaner.io.buffer.size`. */
  readonly bufferBytes: number;
  /** Secret of the hash of keys. */
  readonly secret: Uint8Array;
  /**
   * Called between steps with the bytes read and written since the last call. Resolves when the next step may start.
   */
  readonly turn: (bytes: number) => Promise<void>;
  /** Whether to stop early. Segments that were replaced by then stay replaced. */
  readonly isStopping: () => boolean;
}

export interface CompactionReport {
  /** The log is compacted up to this offset. */
  readonly cleanedUpTo: Offset;
  readonly removedRecords: number;
  readonly bytesBefore: number;
  readonly bytesAfter: number;
}

/**
 * One compaction of one log: only the latest record of each key stays, and tombstones go in time. The first pass notes
 * the latest offset of each key, until the key table is full (latest_offsets.ts). The second pass rewrites the log up
 * to that point, some segments at a time, without the records that have a later one. It starts with the oldest
 * segments, so a crash in between never leaves a value without its tombstone, or a transaction without its marker.
 */
export class LogCompaction {
  readonly #log: PartitionLog;
  readonly #options: LogCompactionOptions;
  /** The log's truncation count at the start. If it changes, segments must not be replaced. */
  readonly #truncationCount: number;
  /** The closed segments at the start. */
  readonly #segments: readonly Segment[];
  readonly #damageCount: number;
  #removedRecords = 0;
  #bytesBefore = 0;
  #bytesAfter = 0;

  constructor(log: PartitionLog, options: LogCompactionOptions) {
    this.#log = log;
    this.#options = options;
    this.#truncationCount = log.truncationCount;
    this.#segments = log.replacement.closedSegments;
    this.#damageCount = log.damage.foundCount;
  }

  /**
   * @returns OPERATION_NOT_ATTEMPTED if the log was truncated, deleted or closed meanwhile; CORRUPT_MESSAGE,
   *   INVALID_RECORD or MESSAGE_TOO_LARGE if it can't be read; KAFKA_STORAGE_ERROR
   * @throws {DiskError}
   */
  async run(cleanable: CleanableRange): Promise<CompactionReport | Failure> {
    const { damage } = this.#log;
    damage.setCompacting(true);
    try {
      const result = await this.#run(cleanable);
      if (!failed(result) || result.code !== Errors.CORRUPT_MESSAGE) return result;
      // The next compaction ends before the damage, until that is repaired.
      for (const segment of this.#segments) await damage.inspect(segment);
      return damage.foundCount > this.#damageCount ? this.#stopped(result.message) : result;
    } catch (error) {
      if (error instanceof DamagedIndex) return new Failure(Errors.OPERATION_NOT_ATTEMPTED, error.message);
      if (!isMissingFile(error)) throw error;
      // Retention may delete segments while they are read, and a person may remove the output.
      return this.#interruption() ?? this.#stopped('a file was deleted');
    } finally {
      damage.setCompacting(false);
    }
  }

  async #run({ firstDirty, end }: CleanableRange): Promise<CompactionReport | Failure> {
    // The log may have changed since the range was found.
    const isBoundary = this.#segments.some(({ endOffset }) => endOffset === end);
    const start = this.#segments[0]?.baseOffset;
    if (start === undefined || end > this.#log.lastStableOffset || !isBoundary) {
      return this.#stopped('the log was truncated or moved');
    }
    await this.#log.reviewFiles();
    if (this.#log.damage.foundCount > this.#damageCount) return this.#stopped('it is damaged');
    const aborted = await this.#log.reads.abortedTransactions(start, end);
    if (failed(aborted)) return this.#interruption() ?? aborted;
    const latest = await this.#readLatest({ firstDirty, end, aborted });
    if (failed(latest)) return latest;
    const failure = (await this.#clean(latest, aborted)) ?? this.#interruption();
    if (failure !== undefined) return failure;
    return {
      cleanedUpTo: latest.end,
      removedRecords: this.#removedRecords,
      bytesBefore: this.#bytesBefore,
      bytesAfter: this.#bytesAfter,
    };
  }

  #interruption(): Failure | undefined {
    if (this.#log.failure !== undefined) return this.#log.failure;
    const isTruncated = this.#log.isTruncating || this.#log.truncationCount !== this.#truncationCount;
    if (isTruncated) return this.#stopped('the log was truncated or moved');
    return this.#options.isStopping() ? this.#stopped('the broker is shutting down') : undefined;
  }

  #stopped(reason: string): Failure {
    return new Failure(
      Errors.OPERATION_NOT_ATTEMPTED,
      `The compaction of ${this.#log.directory} was stopped: ${reason}`,
    );
  }

  async #readLatest({ firstDirty, end, aborted }: DirtyPart): Promise<LatestOffsets | Failure> {
    const { clock, mapBytes, loadFactor, bufferBytes, secret, turn } = this.#options;
    const latest = new LatestOffsets({
      keys: new KeyOffsets({ base: this.#segments[0]!.baseOffset, maxBytes: mapBytes, loadFactor, secret }),
      transactions: new CleanedTransactions(aborted),
      firstDirty,
      end,
      nowMs: clock.nowMs(),
    });
    for (const segment of this.#segments) {
      if (segment.baseOffset >= end) break;
      for await (const batches of segmentBatches(segment, bufferBytes)) {
        const interruption = this.#interruption();
        if (interruption !== undefined) return interruption;
        if (failed(batches)) return batches;
        for (const batch of batches) {
          const failure = latest.note(batch);
          if (failure !== undefined) return failure;
          if (latest.isFull) return latest;
        }
        await turn(sizeOf(batches));
      }
    }
    return latest;
  }

  async #clean(latest: LatestOffsets, aborted: readonly AbortedTransaction[]): Promise<Failure | undefined> {
    const segments = this.#segments.filter(({ baseOffset }) => baseOffset < latest.end);
    const lastBatches = this.#lastBatchesOfProducers();
    const trustedMs = this.#options.clock.trustedNowMs();
    const cleaning = new BatchCleaning({
      latest,
      transactions: new CleanedTransactions(aborted),
      remembersProducer: batch => {
        const last = lastBatches.get(batch.producerId);
        if (last === undefined) return false;
        if (last.lastOffset !== undefined) return batch.lastOffset === last.lastOffset;
        return batch.isControl && batch.producerEpoch === last.epoch;
      },
      standsForLoss: batch =>
        isFiller(batch) &&
        this.#log.damage.losses.some(
          loss => loss.offset < batch.nextOffset && batch.baseOffset < loss.endOffset,
        ),
      isExpiryPostponed: () =>
        trustedMs === undefined ||
        this.#log.expiry.isPostponed(segments.at(-1)!.endOffset, this.#options.clock.monotonicMs()),
      nowMs: trustedMs ?? this.#options.clock.nowMs(),
      deleteRetentionMs: this.#log.config.deleteRetentionMs,
    });
    for (const group of groupsOf(segments, this.#log.config.segmentBytes)) {
      const failure = await this.#cleanGroup(group, cleaning, latest.end);
      if (failure !== undefined) return failure;
    }
    return undefined;
  }

  #lastBatchesOfProducers(): ReadonlyMap<ProducerId, { lastOffset: Offset | undefined; epoch: number }> {
    const last = new Map<ProducerId, { lastOffset: Offset | undefined; epoch: number }>();
    for (const { producerId, batches, epoch } of this.#log.producers) {
      last.set(producerId, { lastOffset: batches.at(-1)?.lastOffset, epoch });
    }
    return last;
  }

  /** Writes one segment that replaces the group. */
  async #cleanGroup(
    group: readonly Segment[],
    cleaning: BatchCleaning,
    end: Offset,
  ): Promise<Failure | undefined> {
    const output = new SegmentWriter(
      this.#log.replacement.createSegment(group[0]!.baseOffset),
      this.#options.bufferBytes,
    );
    let isReplacing = false;
    try {
      const changed = await this.#writeCleaned(group, cleaning, output);
      if (failed(changed)) return changed;
      this.#bytesBefore += sizeOf(group);
      this.#bytesAfter += changed ? output.segment.sizeBytes : sizeOf(group);
      if (!changed) return undefined;
      isReplacing = true;
      return await this.#log.replacement.replace(group, [output.segment], {
        truncations: this.#truncationCount,
        expiredEnd: cleaning.takeExpiredEnd(),
        displacingEnd: this.#removedRecords > 0 ? end : undefined,
      });
    } finally {
      if (!isReplacing) output.segment.remove();
    }
  }

  /** @returns whether the new segment differs from the group */
  async #writeCleaned(
    group: readonly Segment[],
    cleaning: BatchCleaning,
    output: SegmentWriter,
  ): Promise<boolean | Failure> {
    const { bufferBytes, turn } = this.#options;
    let changed = group.length > 1;
    /** The batch that is not written yet: it may be the last one, which is treated differently. */
    let pending: RecordBatch | undefined;
    const take = (batch: RecordBatch, isLast: boolean): Failure | undefined => {
      const cleaned = cleaning.clean(batch, { isLast });
      if (failed(cleaned)) return cleaned;
      this.#removedRecords += cleaned.removedRecords;
      if (cleaned.batch !== batch) changed = true;
      if (cleaned.batch === undefined) return undefined;
      output.add(cleaned.batch);
      const aborted = cleaning.abortedBy(cleaned.batch);
      if (aborted !== undefined) output.keepAborted(aborted);
      return undefined;
    };
    for (const segment of group) {
      for await (const batches of segmentBatches(segment, bufferBytes)) {
        const interruption = this.#interruption();
        if (interruption !== undefined) return interruption;
        if (failed(batches)) return batches;
        for (const batch of batches) {
          const endsEpoch = pending?.partitionLeaderEpoch !== batch.partitionLeaderEpoch;
          const problem = pending === undefined ? undefined : take(pending, endsEpoch);
          if (problem !== undefined) return problem;
          pending = batch;
        }
        await turn(2 * sizeOf(batches));
      }
    }
    // The last batch stays, if only as a header, so that the new segment ends at the same offset as the group.
    const problem = pending === undefined ? undefined : take(pending, true);
    if (problem !== undefined) return problem;
    output.flush();
    return changed;
  }
}

interface DirtyPart {
  readonly firstDirty: Offset;
  readonly end: Offset;
  readonly aborted: readonly AbortedTransaction[];
}

/** Groups of adjacent segments, each of which fits into one segment even if no record goes. */
function* groupsOf(segments: readonly Segment[], maxBytes: number): Iterable<readonly Segment[]> {
  let group: Segment[] = [];
  let sizeBytes = 0;
  for (const segment of segments) {
    const isFull =
      sizeBytes + segment.sizeBytes > maxBytes ||
      (group.length > 0 && segment.endOffset - group[0]!.baseOffset > BigInt(MAX_RELATIVE_OFFSET));
    if (group.length > 0 && isFull) {
      yield group;
      group = [];
      sizeBytes = 0;
    }
    group.push(segment);
    sizeBytes += segment.sizeBytes;
  }
  if (group.length > 0) yield group;
}
