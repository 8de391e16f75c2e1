import type { Expired } from '../log/compaction/deletion_expiry.ts';
import type { AbortedTransaction } from '../log/indexes/transaction_index.ts';
import { emptyRead, type LogRead } from '../log/log_types.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asOffset, type LeaderEpoch, type NodeId, type Offset, UNKNOWN_OFFSET } from '../model/ids.ts';
import type { FileRange } from '../model/ports.ts';
import { epochEndFor } from './epoch_end.ts';
import type { FetchPartition } from './session_partitions.ts';

/** The result of reading one partition. All results have all fields, so that they have the same hidden class. */
export interface FetchedPartition {
  readonly want: FetchPartition;
  /** Why nothing could be read. */
  readonly failure: Failure | undefined;
  readonly highWatermark: Offset;
  readonly lastStableOffset: Offset;
  readonly logStartOffset: Offset;
  readonly chunks: readonly Buffer[];
  /** The records, if the connection sends them from the file. There are no chunks then. */
  readonly range: FileRange | undefined;
  readonly sizeBytes: number;
  /** Whether the disk can have the memory of the chunks back when they are sent. */
  readonly isReusable: boolean;
  /** Whether the log has more records for the reader. */
  readonly hasMore: boolean;
  /** Only for read_committed. */
  readonly abortedTransactions: readonly AbortedTransaction[] | undefined;
  /** Where the logs of follower and leader diverge. The follower has to truncate its log (KIP-595). */
  readonly divergingEpoch: { readonly epoch: LeaderEpoch; readonly endOffset: Offset } | undefined;
  /** The replica that the consumer should read from instead (KIP-392). */
  readonly preferredReplica: NodeId | undefined;
  /** Set for a replica that reads below expired tombstones or markers. */
  readonly expired: Expired | undefined;
}

/** An empty read. */
export function nothingAt({ fetchOffset }: FetchPartition): LogRead {
  return emptyRead(asOffset(fetchOffset));
}

/** The offsets that a response contains beside the records. */
type LogOffsets = Pick<FetchedPartition, 'highWatermark' | 'lastStableOffset' | 'logStartOffset'>;

/** The parts that few results have. */
type Remarks = Partial<
  Pick<
    FetchedPartition,
    'failure' | 'abortedTransactions' | 'divergingEpoch' | 'preferredReplica' | 'expired'
  >
>;

const NO_REMARKS: Remarks = {};
const UNKNOWN_OFFSETS: LogOffsets = {
  highWatermark: UNKNOWN_OFFSET,
  lastStableOffset: UNKNOWN_OFFSET,
  logStartOffset: UNKNOWN_OFFSET,
};

/** The result of a read from the log. */
export function fetched(
  want: FetchPartition,
  log: LogOffsets,
  read: LogRead | Failure,
  remarks = NO_REMARKS,
): FetchedPartition {
  if (failed(read)) return failedFetch(want, read);
  return {
    want,
    failure: remarks.failure,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    logStartOffset: log.logStartOffset,
    chunks: read.chunks,
    range: read.range,
    sizeBytes: read.sizeBytes,
    hasMore: read.hasMore,
    isReusable: read.isReusable,
    abortedTransactions: remarks.abortedTransactions,
    divergingEpoch: remarks.divergingEpoch,
    preferredReplica: remarks.preferredReplica,
    expired: remarks.expired,
  };
}

/** Whether the log still has the offsets of a result. */
export function hasOffsetsOf(log: PartitionLog, result: FetchedPartition): boolean {
  return (
    log.highWatermark === result.highWatermark &&
    log.logStartOffset === result.logStartOffset &&
    log.lastStableOffset === result.lastStableOffset
  );
}

/** The result for a partition that can't be read. */
export function failedFetch(want: FetchPartition, failure: Failure): FetchedPartition {
  return fetched(want, UNKNOWN_OFFSETS, nothingAt(want), { failure });
}

/**
 * Checks whether this log has the reader's last record.
 * @returns undefined if it has; else a result with the diverging epoch, or with OFFSET_OUT_OF_RANGE when that is
 *   unknown
 */
export function checkLastFetched(
  want: FetchPartition,
  log: PartitionLog,
  lastImportedEpoch: number | undefined,
): FetchedPartition | undefined {
  const { lastFetchedEpoch, fetchOffset } = want;
  if (lastFetchedEpoch < 0) return undefined;
  const end = epochEndFor(log, lastFetchedEpoch, lastImportedEpoch);
  if (end.leaderEpoch < 0 || end.endOffset < 0n || fetchOffset < log.logStartOffset) {
    const text = `Offset ${fetchOffset} of epoch ${lastFetchedEpoch} cannot be found in ${log.topic}-${log.partition}, which has ${log.logStartOffset} to ${log.endOffset}`;
    return failedFetch(want, new Failure(Errors.OFFSET_OUT_OF_RANGE, text));
  }
  if (end.leaderEpoch >= lastFetchedEpoch && end.endOffset >= fetchOffset) return undefined;
  const divergingEpoch = { epoch: end.leaderEpoch, endOffset: end.endOffset };
  return fetched(want, log, nothingAt(want), { divergingEpoch });
}
