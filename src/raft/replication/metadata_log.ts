import type { Failure } from '../../model/failure.ts';
import type { LeaderEpoch, Offset } from '../../model/ids.ts';
import type { OffsetAndEpoch } from '../offset_and_epoch.ts';

/**
 * The log of the partition `__cluster_metadata-0`, as the quorum uses it. The process sees an append at once, but it
 * survives a crash of the machine only after {@link sync}. Every failure is KAFKA_STORAGE_ERROR, and the log must not
 * be used after one. While a truncation or a restart runs, nothing else may change the log.
 */
export interface MetadataLog {
  /** The first offset in the log. Earlier records are in snapshots only. */
  readonly startOffset: Offset;
  /** The offset after the last record, durable or not. */
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  /** The epoch of the last record; undefined when the log is empty. */
  readonly lastEpoch: LeaderEpoch | undefined;
  /**
   * Appends whole batches that continue at {@link endOffset} and have their leader epochs set.
   * @param leaderEpoch the leader's epoch; no batch has a later one
   */
  append(records: Buffer, leaderEpoch: LeaderEpoch): Failure | undefined;
  /** Resolves when everything appended before the call is durable. */
  sync(): Promise<Failure | undefined>;
  /**
   * Reads whole batches, beginning with the one that contains `offset`: about `maxBytes`, but at least one batch. A
   * buffer can have several. At the end of the log there are none.
   * @param offset {@link startOffset} or later
   */
  read(offset: Offset, maxBytes: number): readonly Buffer[] | Failure | Promise<readonly Buffer[] | Failure>;
  /**
   * The last epoch up to `epoch` that has records in the log, and the offset where it ends. If all epochs in the log
   * are later: `epoch` itself, and the offset where the first of them starts. Undefined when `epoch` is later than
   * all of them.
   */
  endOfEpoch(epoch: LeaderEpoch): OffsetAndEpoch | undefined;
  /** The epoch of the record at `offset`; undefined when the log does not have it. */
  epochAt(offset: Offset): LeaderEpoch | undefined;
  /** Deletes the records from `offset` on. */
  truncateTo(offset: Offset): Promise<Failure | undefined>;
  /** Deletes everything. The next record gets `offset`. */
  restartAt(offset: Offset): Promise<Failure | undefined>;
  /** Deletes whole segments before `offset`, which must be committed. */
  deleteBefore(offset: Offset): Failure | undefined;
  close(): Promise<void>;
}
