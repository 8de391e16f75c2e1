import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asLeaderEpoch, type LeaderEpoch, type Offset, offsetAfter } from '../../model/ids.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { AbortedBatches, type AbortedTransaction } from '../../records/aborted_batches.ts';
import { readRecords } from '../../records/read_records.ts';
import type { Record } from '../../records/record.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { splitBatches } from '../../records/split_batches.ts';

interface FetchedPartition {
  /** The partition's name for errors: `orders-0`. */
  readonly name: string;
  readonly bytes: Buffer;
  /** Null for consumers with read_uncommitted. */
  readonly abortedTransactions: readonly AbortedTransaction[] | null;
  /** Earlier records are skipped. */
  readonly position: Offset;
  readonly checksCrcs: boolean;
}

/**
 * The records of one partition in one fetch. Batches are decoded when their first record is wanted. Skips control
 * records, records before the position, and for read_committed the records of aborted transactions.
 */
export class FetchedRecords {
  readonly #fetched: FetchedPartition;
  readonly #batches: readonly RecordBatch[];
  readonly #failure: Failure | undefined;
  readonly #aborted: AbortedBatches;
  #nextBatch = 0;
  /** The records of the current batch. */
  #records: readonly Record[] = [];
  #nextRecord = 0;
  #position: Offset;
  /** The leader epoch of the batch before the position. */
  #epoch: LeaderEpoch = asLeaderEpoch(-1);
  /** Whether the broker has set the timestamps of that batch. */
  isLogAppendTime = false;

  constructor(fetched: FetchedPartition) {
    this.#fetched = fetched;
    const { batches, failure } = splitBatches(fetched.bytes);
    this.#batches = batches;
    this.#failure = failure;
    this.#position = fetched.position;
    this.#aborted = new AbortedBatches(fetched.abortedTransactions);
  }

  /** The offset after the last record that was returned or skipped. */
  get position(): Offset {
    return this.#position;
  }

  /** The leader epoch of the record before the position; -1 before the first batch. */
  get epoch(): LeaderEpoch {
    return this.#epoch;
  }

  /** @returns the next record, undefined after the last one, or a failure for a broken batch */
  next(): Record | undefined | Failure {
    for (;;) {
      const record = this.#records[this.#nextRecord];
      if (record !== undefined) {
        this.#nextRecord++;
        if (record.offset < this.#position) continue;
        this.#position = offsetAfter(record.offset, 1);
        return record;
      }
      const batch = this.#batches[this.#nextBatch - 1];
      // Compaction may have removed the last records of the batch.
      if (batch !== undefined && batch.nextOffset > this.#position) this.#position = batch.nextOffset;
      if (this.#nextBatch === this.#batches.length) return this.#failure;
      const failure = this.#open(this.#batches[this.#nextBatch]!);
      if (failure !== undefined) return failure;
      this.#nextBatch++;
    }
  }

  #open(batch: RecordBatch): Failure | undefined {
    const { checksCrcs, name } = this.#fetched;
    this.#records = [];
    this.#nextRecord = 0;
    if (checksCrcs && !batch.isCrcValid()) {
      return new Failure(
        Errors.CORRUPT_MESSAGE,
        `The batch of ${name} at offset ${batch.baseOffset} has a wrong checksum: to skip it, continue at offset ${batch.nextOffset}`,
      );
    }
    this.#epoch = batch.partitionLeaderEpoch;
    this.isLogAppendTime = batch.isLogAppendTime;
    if (this.#aborted.isAborted(batch) || batch.isControl || batch.lastOffset < this.#position)
      return undefined;
    const records = readRecords(batch, MAX_RECORD_BYTES);
    if (failed(records)) return records;
    this.#records = records;
    return undefined;
  }
}
