import type { TransactionAppend } from '../log/producers/transaction_guards.ts';
import type { Failure } from '../model/failure.ts';
import type { LeaderEpoch, Offset, PartitionIndex } from '../model/ids.ts';
import type { RecordBatch } from '../records/record_batch.ts';

/** The partitions of a coordinator's internal topic. */
export interface CoordinatorLog {
  /**
   * Appends one batch as the leader of `epoch`.
   * @returns the offset after the batch; or NOT_LEADER_OR_FOLLOWER, MESSAGE_TOO_LARGE, NOT_ENOUGH_REPLICAS,
   * KAFKA_STORAGE_ERROR, and for a transactional batch the errors of a producer
   */
  append(
    partition: PartitionIndex,
    epoch: LeaderEpoch,
    batch: Buffer,
    options?: TransactionAppend,
  ): Offset | Failure;
  /** Calls `done` once: when all records before `offset` are committed, or with the reason why they will not be. */
  whenCommitted(
    partition: PartitionIndex,
    offset: Offset,
    done: (failure: Failure | undefined) => void,
  ): void;
  /**
   * Reads some batches from `start` on; none at the end of the log.
   * @returns CORRUPT_MESSAGE if the batches are damaged on the disk, which also starts their repair
   */
  read(partition: PartitionIndex, start: Offset): Promise<readonly RecordBatch[] | Failure>;
  /**
   * A failure while this broker is isolated from the other brokers: another one may lead the partition, so the state of
   * this one may be outdated.
   */
  isolationFailure(partition: PartitionIndex): Failure | undefined;
  logStartOffset(partition: PartitionIndex): Offset | Failure;
  /** Deletes the records before `offset`, which must be committed. */
  deleteBefore(partition: PartitionIndex, offset: Offset): Failure | undefined;
  /** The topic's `max.message.bytes`. */
  maxBatchBytes(partition: PartitionIndex): number;
}
