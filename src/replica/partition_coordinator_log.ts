import type { PartitionLog } from '../log/partition_log.ts';
import type { TransactionAppend } from '../log/producers/transaction_guards.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { type LeaderEpoch, type Offset, offsetAfter, type PartitionIndex } from '../model/ids.ts';
import { intactBatches } from '../records/intact_batches.ts';
import { RecordBatch } from '../records/record_batch.ts';
import type { Partition } from './partition.ts';
import type { ReplicaManager } from './replica_manager.ts';

const ALL_ACKS = -1;

interface PartitionCoordinatorLogOptions {
  /** The size of one read while a coordinator loads its state. */
  readonly loadBufferBytes: number;
  /** Repairs damaged records with those of another replica. */
  readonly repair: (partition: Partition) => void;
}

/** The log of an internal topic's partitions, as coordinators use it. */
export class PartitionCoordinatorLog {
  readonly #topic: string;
  readonly #replicas: Pick<ReplicaManager, 'partition'>;
  readonly #options: PartitionCoordinatorLogOptions;

  constructor(
    topic: string,
    replicas: Pick<ReplicaManager, 'partition'>,
    options: PartitionCoordinatorLogOptions,
  ) {
    this.#topic = topic;
    this.#replicas = replicas;
    this.#options = options;
  }

  append(
    index: PartitionIndex,
    epoch: LeaderEpoch,
    batch: Buffer,
    options: TransactionAppend = {},
  ): Offset | Failure {
    const partition = this.#replicas.partition(this.#topic, index);
    if (failed(partition)) return partition;
    if (partition.leaderEpoch !== epoch) return notLeading(partition, epoch);
    const appended = partition.append(new RecordBatch(batch), {
      requiredAcks: ALL_ACKS,
      origin: 'coordinator',
      ...options,
    });
    return failed(appended) ? appended : offsetAfter(appended.lastOffset, 1);
  }

  whenCommitted(index: PartitionIndex, offset: Offset, done: (failure: Failure | undefined) => void): void {
    const partition = this.#replicas.partition(this.#topic, index);
    if (failed(partition)) done(partition);
    else partition.whenCommitted(offset, done);
  }

  async read(index: PartitionIndex, start: Offset): Promise<readonly RecordBatch[] | Failure> {
    const log = this.#leaderLog(index);
    if (failed(log)) return log;
    const { loadBufferBytes: maxBytes } = this.#options;
    const upTo = log.endOffset;
    const read = await log.read(start, { maxBytes, upTo, minOneBatch: true, isUrgent: true });
    const batches = failed(read) ? read : intactBatches(read.chunks);
    const isMissing = !failed(batches) && batches.length === 0 && start < upTo;
    if (!isMissing && !isDamaged(batches)) return batches;
    const partition = this.#replicas.partition(this.#topic, index);
    if (!failed(partition)) this.#options.repair(partition);
    const what = failed(batches) ? batches.message : 'there is no batch';
    return new Failure(
      Errors.CORRUPT_MESSAGE,
      `${this.#topic}-${index} cannot be read at offset ${start}: ${what}`,
    );
  }

  isolationFailure(index: PartitionIndex): Failure | undefined {
    const partition = this.#replicas.partition(this.#topic, index);
    // Old records do a reader no harm, but old offsets do.
    return failed(partition) ? undefined : partition.isolationFailure(true);
  }

  logStartOffset(index: PartitionIndex): Offset | Failure {
    const log = this.#leaderLog(index);
    return failed(log) ? log : log.logStartOffset;
  }

  deleteBefore(index: PartitionIndex, offset: Offset): Failure | undefined {
    const log = this.#leaderLog(index);
    return failed(log) ? log : log.incrementLogStartOffset(offset, 'a snapshot');
  }

  maxBatchBytes(index: PartitionIndex): number {
    const partition = this.#replicas.partition(this.#topic, index);
    // Without the partition, appends fail anyway.
    return failed(partition) ? Number.MAX_SAFE_INTEGER : partition.config.maxMessageBytes;
  }

  #leaderLog(index: PartitionIndex): PartitionLog | Failure {
    const partition = this.#replicas.partition(this.#topic, index);
    return failed(partition) ? partition : partition.leaderLog();
  }
}

function isDamaged(batches: readonly RecordBatch[] | Failure): boolean {
  if (!failed(batches)) return false;
  // A leader's log is never being truncated, so a replica that is not available waits for a repair.
  if (batches.code === Errors.REPLICA_NOT_AVAILABLE) return true;
  return batches.code === Errors.CORRUPT_MESSAGE || batches.code === Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT;
}

function notLeading({ name, leaderEpoch }: Partition, epoch: LeaderEpoch): Failure {
  return new Failure(
    Errors.NOT_LEADER_OR_FOLLOWER,
    `The leader epoch of ${name} is ${leaderEpoch}, no longer ${epoch}`,
  );
}
