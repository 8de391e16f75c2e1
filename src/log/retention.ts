import type { Offset } from '../model/ids.ts';
import type { LogConfig } from './log_config.ts';
import type { Segment } from './segments/segment.ts';

/**
 * Called before the segments below an offset are deleted.
 * @returns a function that takes the file of each deleted segment, if they are to be kept
 */
export type KeeperOfSegments = (
  endOffset: Offset,
) => Promise<((segment: Segment) => Promise<unknown>) | undefined>;

/** The state of a log that retention depends on. */
interface RetentionState {
  readonly segments: readonly Segment[];
  /** The high watermark, or less while records wait for a backup. */
  readonly limit: Offset;
  readonly logStartOffset: Offset;
  /** Undefined while the clock is in doubt. */
  readonly nowMs: number | undefined;
  readonly isFollower: boolean;
  /** When the segment's file was last written. It counts if the records have no timestamps. */
  readonly modifiedMs: (segment: Segment) => number;
}

/**
 * Finds the segments to delete, from the oldest on. As in Kafka, these are the segments below the log start offset and,
 * with the cleanup policy `delete`, those above `retention.bytes` and those whose latest record is older than
 * `retention.ms`. Segments that end above the limit stay, and so does an active segment that is empty.
 *
 * A follower deletes only what its leader has deleted, so that neither its clock nor its settings cost records.
 * A mirror follows its source in the same way. Tiered storage raises the start of its logs itself.
 */
export async function segmentsToDelete(state: RetentionState, config: LogConfig): Promise<Segment[]> {
  const byPolicy =
    state.isFollower || config.isMirrored === true || config.remoteStorageEnable === true
      ? [deletedByLeader]
      : [aboveSize, beforeTime];
  const reasons = config.cleanupPolicy.delete ? [beforeStart, ...byPolicy] : [beforeStart];
  let left = state.segments;
  for (const reason of reasons) {
    const test = reason({ ...state, segments: left }, config);
    let count = 0;
    for (const segment of left) {
      const next = left[count + 1];
      const isEmptyActive = next === undefined && segment.sizeBytes === 0;
      if (isEmptyActive || state.limit < segment.endOffset || !(await test(segment, next))) break;
      count++;
    }
    left = left.slice(count);
  }
  return state.segments.slice(0, state.segments.length - left.length);
}

type Test = (segment: Segment, next: Segment | undefined) => boolean | Promise<boolean>;

function beforeStart({ logStartOffset }: RetentionState): Test {
  return (_, next) => next !== undefined && next.baseOffset <= logStartOffset;
}

/** Unlike {@link beforeStart}, this includes the active segment. */
function deletedByLeader({ logStartOffset }: RetentionState): Test {
  return segment => segment.endOffset <= logStartOffset;
}

function aboveSize({ segments }: RetentionState, { retentionBytes }: LogConfig): Test {
  let above = segments.reduce((sum, segment) => sum + segment.sizeBytes, 0) - retentionBytes;
  return segment => {
    if (retentionBytes < 0 || above < segment.sizeBytes) return false;
    above -= segment.sizeBytes;
    return true;
  };
}

function beforeTime({ nowMs, modifiedMs }: RetentionState, { retentionMs }: LogConfig): Test {
  return async segment => {
    if (retentionMs < 0 || nowMs === undefined) return false;
    const { timestamp } = await segment.largestTimestamp();
    const latest = timestamp >= 0n ? timestamp : BigInt(Math.floor(modifiedMs(segment)));
    return BigInt(nowMs) - latest > BigInt(Math.min(retentionMs, Number.MAX_SAFE_INTEGER));
  };
}
