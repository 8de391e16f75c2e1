import { minOffset, type Offset } from '../../model/ids.ts';
import type { HoldSource } from '../log_types.ts';
import type { PartitionLog } from '../partition_log.ts';
import type { Segment } from '../segments/segment.ts';
import { sizeOf } from '../size_of.ts';

/** The part of a log that can be compacted. */
export interface CleanableRange {
  /** The log was compacted up to this offset before. */
  readonly firstDirty: Offset;
  /** The log must not be compacted from this offset on. */
  readonly end: Offset;
  /** Share of the bytes below {@link end} that were never compacted, 0 to 1. */
  readonly dirtyRatio: number;
  /** Whether a record is older than `max.compaction.lag.ms`, so that the log must be compacted now. */
  readonly isOverdue: boolean;
}

/**
 * Finds the part of a log that can be compacted. As in Kafka, this is the closed segments that were not compacted
 * before, end below the last stable offset, and are older than `min.compaction.lag.ms`.
 * @param cleanedUpTo the stored cleaner offset; undefined if the log was never compacted
 * @returns undefined if there is nothing to compact
 * @throws {DiskError}
 */
export async function findCleanableRange(
  log: PartitionLog,
  cleanedUpTo: Offset | undefined,
  nowMs: number,
  holds: readonly HoldSource[] = [],
): Promise<CleanableRange | undefined> {
  const closed = log.replacement.closedSegments;
  const last = closed.at(-1);
  if (last === undefined || log.isTruncating) return undefined;
  // A transaction that loses its marker is open again, and the values that it has displaced would be missing.
  if (log.mayLoseStableMarkers) return undefined;
  const firstDirty = firstDirtyOf(log, cleanedUpTo, last.endOffset);
  const dirty = closed.filter(segment => segment.endOffset > firstDirty);
  const end = minOffset(await endOf(log, dirty, nowMs), log.lastStableOffset);
  const limit = holds.reduce((least, source) => minOffset(least, source.compactionLimit(log) ?? least), end);
  const compactable = dirty.filter(segment => segment.endOffset <= limit);
  if (compactable.length === 0) return undefined;
  const cleanBytes = sizeOf(closed.filter(segment => segment.endOffset <= firstDirty));
  const dirtyBytes = sizeOf(compactable);
  if (dirtyBytes === 0) return undefined;
  return {
    firstDirty,
    end: compactable.at(-1)!.endOffset,
    dirtyRatio: dirtyBytes / (cleanBytes + dirtyBytes),
    isOverdue: isOverdue(log, compactable, nowMs),
  };
}

/**
 * A stored cleaner offset outside the log is ignored: it is out of date, or belongs to a deleted log of the same name.
 */
function firstDirtyOf(log: PartitionLog, cleanedUpTo: Offset | undefined, end: Offset): Offset {
  const { logStartOffset } = log;
  if (cleanedUpTo === undefined || cleanedUpTo < logStartOffset || cleanedUpTo > end) return logStartOffset;
  return cleanedUpTo;
}

/** The start of the first segment that has a record younger than `min.compaction.lag.ms`. */
async function endOf(log: PartitionLog, dirty: readonly Segment[], nowMs: number): Promise<Offset> {
  const { minCompactionLagMs } = log.config;
  if (minCompactionLagMs > 0) {
    const limit = BigInt(nowMs) - BigInt(Math.min(minCompactionLagMs, Number.MAX_SAFE_INTEGER));
    for (const segment of dirty) {
      if ((await segment.largestTimestamp()).timestamp > limit) return segment.baseOffset;
    }
  }
  return dirty.at(-1)?.endOffset ?? log.logStartOffset;
}

function isOverdue(log: PartitionLog, compactable: readonly Segment[], nowMs: number): boolean {
  const { maxCompactionLagMs } = log.config;
  const limit = BigInt(nowMs) - BigInt(Math.min(maxCompactionLagMs, Number.MAX_SAFE_INTEGER));
  return compactable.some(({ firstTimestamp = -1n }) => firstTimestamp >= 0n && firstTimestamp < limit);
}
