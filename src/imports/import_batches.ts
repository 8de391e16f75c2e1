import type { PartitionLog } from '../log/partition_log.ts';
import { assert } from '../model/assert.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asOffset, minOffset, type Offset } from '../model/ids.ts';
import { buildBatch } from '../records/build_batch.ts';
import type { RecordBatch } from '../records/record_batch.ts';
import { splitBatches } from '../records/split_batches.ts';
import type { Partition } from '../replica/partition.ts';
import { abortOpen } from './abort_open.ts';

/** Half of the range of offsets, so that those of later records never overflow. */
const MAX_OFFSET = 2n ** 62n;

interface ForeignBatches {
  readonly owner: string;
  /** Batches of the source. The log takes over the memory. An incomplete batch at the end is left out. */
  readonly records: Buffer;
  /** The offset from which the source was read. It tells a gap in the source from records that this log has lost. */
  readonly fromOffset: bigint;
  /** An offset below which the source has no further batches. The log is extended to it. */
  readonly endOffset?: bigint | undefined;
  /** The source's log start. This log's start follows it, at most to the log's end. */
  readonly logStartOffset?: bigint | undefined;
  /** Whether no later call repeats the log start, so that the followers must have it before the promise resolves. */
  readonly isLast?: boolean;
}

/**
 * Appends batches of another cluster at their offsets, as the leader. Batches that the log has already are skipped. The
 * append happens before this function returns; the promise resolves when the log is committed up to there.
 * @returns POLICY_VIOLATION if the topic is not imported by this owner; OFFSET_OUT_OF_RANGE if the batches don't continue
 *   the log; CORRUPT_MESSAGE; the failures of a produce with acks=all
 */
export async function importBatches(
  partition: Partition,
  foreign: ForeignBatches,
): Promise<Failure | undefined> {
  const log = partition.leaderLog();
  if (failed(log)) return log;
  const status = partition.config.importStatus;
  if (status?.state !== 'importing' || status.owner !== foreign.owner)
    return new Failure(
      Errors.POLICY_VIOLATION,
      `Topic ${partition.topic} is not imported by ${foreign.owner}`,
    );
  const refused = appendNew(partition, log, foreign);
  if (refused !== undefined) return refused;
  assert(log.endOffset >= (foreign.endOffset ?? 0n), 'an import would be confirmed below its end');
  const start = minOffset(asOffset(foreign.logStartOffset ?? 0n), log.endOffset);
  // An await here would keep the records in memory until they are committed.
  return finishImport(partition, log, { start, isLast: foreign.isLast === true });
}

async function finishImport(
  partition: Partition,
  log: PartitionLog,
  { isLast, start }: { readonly isLast: boolean; readonly start: Offset },
): Promise<Failure | undefined> {
  const failure =
    (await committed(partition, log.endOffset)) ??
    (start > log.logStartOffset ? await partition.startAt(start) : undefined);
  if (failure !== undefined || !isLast || start <= 0n) return failure;
  return (
    (await new Promise<Failure | undefined>(resolve => partition.whenDeleted(start, resolve))) ??
    checkNoneEligible(partition)
  );
}

/** A fenced replica is not waited for. With too few in sync it stays eligible, and could lead with its old log start. */
function checkNoneEligible(partition: Partition): Failure | undefined {
  const log = partition.leaderLog();
  if (failed(log)) return log;
  const why = partition.underMinIsr();
  return why === undefined ? undefined : new Failure(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND, why);
}

export function committed(partition: Partition, offset: Offset): Promise<Failure | undefined> {
  return new Promise(resolve => partition.whenCommitted(offset, resolve));
}

function appendNew(
  partition: Partition,
  log: PartitionLog,
  { records, fromOffset, endOffset = 0n, logStartOffset = 0n }: ForeignBatches,
): Failure | undefined {
  const outOfRange = (offset: bigint) =>
    new Failure(
      Errors.OFFSET_OUT_OF_RANGE,
      `Cannot continue ${partition.name} at offset ${offset}: it ends at ${log.endOffset}`,
    );
  if (fromOffset > log.endOffset) return outOfRange(fromOffset);
  if (endOffset > MAX_OFFSET) return outOfRange(endOffset);
  const { batches, endPosition, failure } = splitBatches(records);
  if (failure !== undefined) return failure;
  let first: RecordBatch | undefined;
  let position = 0;
  for (const batch of batches) {
    if (batch.baseOffset > MAX_OFFSET) return outOfRange(batch.baseOffset);
    if (first === undefined && batch.nextOffset <= log.endOffset) position += batch.sizeBytes;
    else first ??= batch;
    batch.partitionLeaderEpoch = partition.leaderEpoch;
  }
  // The source has deleted the offsets in between, perhaps with the markers of the transactions that are open here.
  const gapEnd = minOffset(asOffset(logStartOffset), first?.baseOffset ?? asOffset(endOffset));
  const unended = gapEnd > log.endOffset ? abortOpen(partition, log, { belowOffset: gapEnd }) : undefined;
  if (unended !== undefined) return unended;
  if (first !== undefined) {
    const refused =
      beginEpoch(partition, log, first.baseOffset) ??
      partition.appendImported(records.subarray(position, endPosition));
    if (refused !== undefined) return refused;
  }
  if (endOffset <= log.endOffset) return undefined;
  const last = asOffset(endOffset - 1n);
  return beginEpoch(partition, log, last) ?? appendEmpty(partition, last);
}

/**
 * Fills the first offset of a leader epoch that would begin with a gap. Followers learn from its first batch where an
 * epoch starts. As leaders they would else let a replica keep uncommitted batches inside the gap.
 */
function beginEpoch(partition: Partition, log: PartitionLog, nextOffset: Offset): Failure | undefined {
  const { endOffset } = log;
  const isFirst = endOffset > 0n && log.leaderEpochs.at(-1)?.startOffset === endOffset;
  return isFirst && nextOffset > endOffset ? appendEmpty(partition, endOffset) : undefined;
}

/** Without a timestamp, a repair would take the batch for the filler of a damaged place, and never copy it. */
function appendEmpty(partition: Partition, offset: Offset): Failure | undefined {
  const { leaderEpoch } = partition;
  return partition.appendImported(
    buildBatch([], { baseOffset: offset, lastOffset: offset, leaderEpoch, maxTimestamp: 0n }).buffer,
  );
}
