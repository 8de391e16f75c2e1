import type { Failure } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { buildBatch, type RecordInput } from '../../records/build_batch.ts';
import { eachRecord } from '../../records/read_records.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { RecordView } from '../../records/record_view.ts';
import type { AbortedTransaction } from '../indexes/transaction_index.ts';
import type { CleanedTransactions } from './cleaned_transactions.ts';
import { isPastHorizon, type LatestOffsets } from './latest_offsets.ts';

interface BatchCleaningOptions {
  readonly latest: LatestOffsets;
  readonly transactions: CleanedTransactions;
  /** Whether this is the producer's last batch: its header must stay, to preserve the sequence number and the epoch. */
  readonly remembersProducer: (batch: RecordBatch) => boolean;
  /** Whether the batch stands for a reported loss. Without it, a repair would take the gap for compacted records. */
  readonly standsForLoss: (batch: RecordBatch) => boolean;
  /** Whether tombstones and markers have to stay for now, even if their time is over. */
  readonly isExpiryPostponed: () => boolean;
  readonly nowMs: number;
  /** `delete.retention.ms`: how long tombstones, and markers of transactions without batches, are kept. */
  readonly deleteRetentionMs: number;
}

/** A compacted batch: the same object if nothing changed, undefined if nothing is left. */
interface CleanedBatch {
  readonly batch: RecordBatch | undefined;
  readonly removedRecords: number;
}

/**
 * Decides which records of a batch stay. Tombstones stay for a while, so that consumers see the deletion: the first
 * compaction that notes a tombstone writes into the batch when it may go, the delete horizon (KIP-534). Markers of
 * transactions without batches are treated the same way.
 *
 * The first and the last batch of each leader epoch keep their headers. A new replica learns the epoch of every offset
 * from them, wherever the log starts. It needs that as a leader, to tell a follower which records were never committed.
 */
export class BatchCleaning {
  readonly #options: BatchCleaningOptions;
  /** The leader epoch of the batch before. */
  #leaderEpoch: number | undefined;
  #expiredEnd: Offset | undefined;

  constructor(options: BatchCleaningOptions) {
    this.#options = options;
  }

  /**
   * @param isLast whether the batch must stay even without records, because it ends the new segment or a leader epoch
   * @returns the failures of {@link eachRecord}
   */
  clean(batch: RecordBatch, { isLast }: { readonly isLast: boolean }): CleanedBatch | Failure {
    const { latest, transactions, standsForLoss, remembersProducer } = this.#options;
    const { isControl } = batch;
    const isOfNoUse = isControl ? transactions.isMarkerWithoutBatches(batch) : transactions.isAborted(batch);
    const dropsAll = isOfNoUse && (!isControl || this.#expire(batch));
    const startsEpoch = batch.partitionLeaderEpoch !== this.#leaderEpoch;
    this.#leaderEpoch = batch.partitionLeaderEpoch;
    const keepsHeader =
      isLast || startsEpoch || (batch.producerId >= 0n ? remembersProducer(batch) : standsForLoss(batch));
    const kept: RecordInput[] = [];
    let hasTombstones = false;
    if (!dropsAll) {
      const failure = eachRecord(batch, MAX_RECORD_BYTES, record => {
        if (!isControl && !this.#stays(batch, record)) return;
        if (record.value === null) hasTombstones = true;
        kept.push(record.toRecord());
      });
      if (failure !== undefined) return failure;
    }
    const removedRecords = batch.recordCount - kept.length;
    if (kept.length === 0) {
      if (!keepsHeader) return { batch: undefined, removedRecords };
      return { batch: batch.recordCount === 0 ? batch : emptied(batch), removedRecords };
    }
    const isNoted = batch.nextOffset <= latest.end;
    const needsHorizon = isNoted && !batch.hasDeleteHorizon && (isControl ? isOfNoUse : hasTombstones);
    if (removedRecords === 0 && !needsHorizon) return { batch, removedRecords };
    return { batch: this.#rebuilt(batch, kept, needsHorizon), removedRecords };
  }

  /** The entry of the transaction index for the batch that {@link clean} has just returned, if it is an abort marker. */
  abortedBy(batch: RecordBatch): AbortedTransaction | undefined {
    if (!batch.isControl || batch.recordCount === 0) return undefined;
    const transaction = this.#options.transactions.abortOf(batch);
    return transaction?.lastOffset === batch.baseOffset ? transaction : undefined;
  }

  #stays(batch: RecordBatch, { key, value, offset }: RecordView): boolean {
    if (key === null) return false;
    const latest = this.#options.latest.of(key);
    if (latest !== undefined && latest > offset) return false;
    return !(value === null && latest === offset && this.#expire(batch));
  }

  /** Lets a tombstone or the marker of the batch expire, if it is due. @returns whether it is */
  #expire(batch: RecordBatch): boolean {
    const { nowMs, isExpiryPostponed } = this.#options;
    if (!isPastHorizon(batch, nowMs) || isExpiryPostponed()) return false;
    this.#expiredEnd = batch.nextOffset;
    return true;
  }

  /** The end of the last batch in which a tombstone or marker has expired since the call before. */
  takeExpiredEnd(): Offset | undefined {
    const end = this.#expiredEnd;
    this.#expiredEnd = undefined;
    return end;
  }

  #rebuilt(batch: RecordBatch, kept: readonly RecordInput[], needsHorizon: boolean): RecordBatch {
    const { nowMs, deleteRetentionMs } = this.#options;
    if (!needsHorizon) return withRecords(batch, kept);
    return withRecords(
      batch,
      kept,
      BigInt(nowMs) + BigInt(Math.min(deleteRetentionMs, Number.MAX_SAFE_INTEGER)),
    );
  }
}

/** A batch with some of its records. */
export function withRecords(
  batch: RecordBatch,
  kept: readonly RecordInput[],
  horizon = batch.hasDeleteHorizon ? batch.baseTimestamp : undefined,
): RecordBatch {
  return buildBatch(kept, {
    ...headerOf(batch),
    compression: batch.compression,
    ...(horizon !== undefined && { deleteHorizonMs: horizon }),
  });
}

/** The header of a batch, without its records. */
export function emptied(batch: RecordBatch): RecordBatch {
  return buildBatch([], { ...headerOf(batch), maxTimestamp: batch.maxTimestamp });
}

function headerOf(batch: RecordBatch) {
  return {
    baseOffset: batch.baseOffset,
    lastOffset: batch.lastOffset,
    leaderEpoch: batch.partitionLeaderEpoch,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    isTransactional: batch.isTransactional,
    isControl: batch.isControl,
    ...(batch.isLogAppendTime && { logAppendTimeMs: batch.maxTimestamp }),
  };
}
