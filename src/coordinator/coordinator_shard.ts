import type { TransactionGuard } from '../log/producers/transaction_guards.ts';
import type { Failure } from '../model/failure.ts';
import type { Offset, ProducerEpoch, ProducerId } from '../model/ids.ts';

/*
 * The contract of a coordinator, of groups or of transactions. A shard is the state that one partition of the
 * coordinator's internal topic stores. A request changes the state only through records: the runtime appends them to the
 * partition, replays them into the shard, and responds when they are committed. A new leader that replays the log
 * therefore has exactly the state that clients were told.
 */

/** A record of the internal topic; a null value is a tombstone. */
export interface CoordinatorRecord {
  readonly key: Buffer;
  readonly value: Buffer | null;
}

/** The producer whose transaction contains the records. */
export interface TransactionOrigin {
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
  readonly guard: TransactionGuard | 'open';
}

/** The outcome of an operation on a shard: the records to append, and the response to send once they are committed. */
export interface CoordinatorResult<Response> {
  /** Appended as one batch, unless they are divisible. */
  readonly records: readonly CoordinatorRecord[];
  readonly response: Response;
  /** Set when each record is valid without the others: they may be split into batches, some of which may fail. */
  readonly isDivisible?: true;
  /** The transaction whose commit makes the records take effect; without it they do at once. */
  readonly transaction?: TransactionOrigin;
  /**
   * For operations that respond by themselves, such as a join that waits for other members. Called with undefined when
   * the records of this operation and of earlier ones are committed, or with the failure to append or commit them.
   */
  readonly completed?: (failure: Failure | undefined) => void;
}

/** The place of a record in the log, and its producer: NO_PRODUCER_ID outside of transactions. */
export interface RecordOrigin {
  readonly offset: Offset;
  /** When the record's batch was written, in wall-clock milliseconds. */
  readonly writtenMs: number;
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
}

export interface CoordinatorShard {
  /** Applies a record. Nothing else changes the state. Must not fail for any record of the log. */
  replay(record: CoordinatorRecord, origin: RecordOrigin): void;
  /** Applies the pending records of a producer's transaction if it was committed, and drops them if it was aborted. */
  replayTransactionEnd?(origin: RecordOrigin, committed: boolean): void;
  /** Called when the whole log is replayed: the shard starts its timers. */
  activated(): void;
  /**
   * Called when another broker leads the partition, or may lead it, and when the node stops: the shard answers all
   * requests that still wait.
   */
  dismiss(): void;
}

/** The timers of a shard, by key. Their operations write records as those of requests do. */
export interface CoordinatorTimers {
  /**
   * Runs `operation` once after `delayMs`, in place of a pending operation with the same key. It runs again a little
   * later if its records are refused with a retriable error, unless the key was scheduled again. Postponing a key often
   * is cheap.
   */
  schedule(key: string, delayMs: number, operation: () => CoordinatorResult<void>): void;
  cancel(key: string): void;
  isScheduled(key: string): boolean;
}
