import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asLeaderEpoch, type LeaderEpoch, type Offset, offsetAfter } from '../../model/ids.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { readControlRecord } from '../../records/control_records.ts';
import { readRecords } from '../../records/read_records.ts';
import type { Record } from '../../records/record.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { splitBatches } from '../../records/split_batches.ts';

export interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: bigint;
}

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
  /** Aborted transactions that start after the current batch, by first offset. */
  readonly #aborted: AbortedTransaction[];
  /** Producers with an open transaction at this point of the log that is aborted later. */
  readonly #abortedProducers = new Set<bigint>();
  #nextBatch = 0;
  /** The records of the current batch. */
  #records: readonly Record[] = [];
  #nextRecord = 0;
  #position: Offset;
  /** The leader epoch of the batch before the position. */
  #epoch: LeaderEpoch = asLeaderEpoch(-1);

  constructor(fetched: FetchedPartition) {
    this.#fetched = fetched;
    const { batches, failure } = splitBatches(fetched.bytes);
    this.#batches = batches;
    this.#failure = failure;
    this.#position = fetched.position;
    this.#aborted = [...(fetched.abortedTransactions ?? [])].sort((left, right) =>
      left.firstOffset < right.firstOffset ? -1 : 1,
    );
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
    while (this.#aborted[0] !== undefined && this.#aborted[0].firstOffset <= batch.lastOffset) {
      this.#abortedProducers.add(this.#aborted.shift()!.producerId);
    }
    if (batch.isControl) return this.#passControl(batch);
    const isAborted = batch.isTransactional && this.#abortedProducers.has(batch.producerId);
    if (isAborted || batch.lastOffset < this.#position) return undefined;
    const records = readRecords(batch, MAX_RECORD_BYTES);
    if (failed(records)) return records;
    this.#records = records;
    return undefined;
  }

  /** Ends an aborted transaction at its marker: later records of the producer belong to another transaction. */
  #passControl(batch: RecordBatch): Failure | undefined {
    if (!this.#abortedProducers.has(batch.producerId)) return undefined;
    const records = readRecords(batch, MAX_RECORD_BYTES);
    if (failed(records)) return records;
    for (const record of records) {
      const control = readControlRecord(record);
      if (!failed(control) && control.type === 'ABORT') this.#abortedProducers.delete(batch.producerId);
    }
    return undefined;
  }
}
