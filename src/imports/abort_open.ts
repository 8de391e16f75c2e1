import { endMarker } from '../coordinator/end_marker.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import { assert } from '../model/assert.ts';
import type { Failure } from '../model/failure.ts';
import type { RecordBatch } from '../records/record_batch.ts';
import type { Partition } from '../replica/partition.ts';

interface AbortOptions {
  /** The time of the markers; by default that of each transaction's last batch. */
  readonly nowMs?: number;
  /** No marker is appended at this offset or above. */
  readonly belowOffset?: bigint;
}

export const openTransactionsIn = (log: PartitionLog) =>
  [...log.producers].filter(each => each.transactionFirstOffset !== undefined);

/** Appends an abort marker for each open transaction of an imported log, as its leader. */
export function abortOpen(
  partition: Partition,
  log: PartitionLog,
  { belowOffset, nowMs }: AbortOptions,
): Failure | undefined {
  for (const { coordinatorEpoch, epoch, lastTimestamp, producerId } of openTransactionsIn(log)) {
    if (belowOffset !== undefined && log.endOffset >= belowOffset) break;
    const end = {
      producerId,
      producerEpoch: epoch,
      coordinatorEpoch: Math.max(0, coordinatorEpoch),
      isCommit: false,
      protocol: 'v1',
    } as const;
    const marker = endMarker(end, nowMs ?? Number(lastTimestamp), partition.leaderEpoch);
    const failure = appendAtEnd(partition, log, marker);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

export function appendAtEnd(
  partition: Partition,
  log: PartitionLog,
  batch: RecordBatch,
): Failure | undefined {
  assert(partition.config.importStatus !== undefined, 'an import would append to a log that clients write');
  batch.baseOffset = log.endOffset;
  batch.partitionLeaderEpoch = partition.leaderEpoch;
  return partition.appendImported(batch.buffer);
}
