/*
 * Decides which records a log gives up, and which local copies of tiered records. It is the only place that judges age
 * and size. As in Kafka, the oldest segments go while the others have at least `retention.bytes`, and while their latest
 * record is older than `retention.ms`. No segment goes that a hold keeps.
 */

import type { Offset } from '../../model/ids.ts';
import { asOffset } from '../../model/ids.ts';
import { sizeOf } from '../size_of.ts';

/** Negative values mean no limit. */
export interface RetentionLimits {
  readonly retentionMs: number;
  readonly retentionBytes: number;
}

/** A local or remote segment with records. */
export interface RetainedSegment {
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  /** The time of its latest record. Undefined unless its batches have confirmed it: such a segment is not old. */
  readonly latestMs: number | undefined;
  /** The time of the last write to a local copy whose latest record lies in the future. It dates only the copy. */
  readonly writtenMs?: number | undefined;
}

/** A reason to keep the segments that end after an offset. */
export interface Hold {
  readonly name: string;
  readonly offset: Offset;
  /** `records` keeps the log start, `copies` the local files of tiered records. */
  readonly keeps: 'records' | 'copies' | 'both';
}

export interface RetentionFacts {
  readonly logStartOffset: Offset;
  /** The segments from the log start on: those that only the tier has, and the local ones. */
  readonly remote: readonly RetainedSegment[];
  readonly local: readonly RetainedSegment[];
  readonly limits: RetentionLimits;
  /** Undefined unless the log is tiered. */
  readonly localLimits: RetentionLimits | undefined;
  readonly holds: readonly Hold[];
  /** Undefined while the clock is in doubt. */
  readonly nowMs: number | undefined;
}

export interface RetentionPlan {
  /** The new log start, if it rises. */
  readonly start:
    | { readonly offset: Offset; readonly reason: 'retention.ms' | 'retention.bytes' }
    | undefined;
  /** The local copies below this offset are deleted. */
  readonly releasedEnd: Offset;
  /** The same, if nothing held them. */
  readonly unwantedEnd: Offset;
  /** The hold that keeps expired records, if there is one. */
  readonly heldBy: string | undefined;
}

export const NO_LIMITS: RetentionLimits = { retentionMs: -1, retentionBytes: -1 };

const ZERO = asOffset(0n);

export function planRetention(facts: RetentionFacts): RetentionPlan {
  const { holds, limits, local, localLimits, logStartOffset, nowMs, remote } = facts;
  const whole = [...remote, ...local];
  const expired = expiredEnd(whole, limits, nowMs);
  const hold = firstHold(holds, 'records', expired);
  const offset = lastEnd(whole, hold?.offset ?? expired);
  const isSurplus = offset <= expiredEnd(whole, { ...limits, retentionMs: -1 }, nowMs);
  const unwantedEnd = localLimits === undefined ? ZERO : expiredEnd(local.map(asCopy), localLimits, nowMs);
  return {
    start:
      offset > logStartOffset
        ? { offset, reason: isSurplus ? 'retention.bytes' : 'retention.ms' }
        : undefined,
    releasedEnd: lastEnd(local, firstHold(holds, 'copies', unwantedEnd)?.offset ?? unwantedEnd),
    unwantedEnd,
    heldBy: hold?.name,
  };
}

function asCopy({ endOffset, latestMs, sizeBytes, writtenMs }: RetainedSegment): RetainedSegment {
  return { endOffset, sizeBytes, latestMs: writtenMs ?? latestMs };
}

/** The lowest hold that a deletion up to `endOffset` would cross. */
export function firstHold(
  holds: readonly Hold[],
  what: 'records' | 'copies',
  endOffset: Offset,
): Hold | undefined {
  let first: Hold | undefined;
  for (const hold of holds) {
    if ((hold.keeps === what || hold.keeps === 'both') && hold.offset < (first?.offset ?? endOffset))
      first = hold;
  }
  return first;
}

function lastEnd(segments: readonly RetainedSegment[], limit: Offset): Offset {
  return segments.findLast(({ endOffset }) => endOffset <= limit)?.endOffset ?? ZERO;
}

export function isExpired(
  { latestMs }: Pick<RetainedSegment, 'latestMs'>,
  { retentionMs }: RetentionLimits,
  nowMs: number | undefined,
): boolean {
  return retentionMs >= 0 && nowMs !== undefined && latestMs !== undefined && nowMs - latestMs > retentionMs;
}

/** The end of the oldest segments that the limits no longer want; 0 if there are none. */
export function expiredEnd(
  segments: readonly RetainedSegment[],
  limits: RetentionLimits,
  nowMs: number | undefined,
): Offset {
  let leftBytes = sizeOf(segments);
  let end = ZERO;
  for (const segment of segments) {
    leftBytes -= segment.sizeBytes;
    const isSurplus = limits.retentionBytes >= 0 && leftBytes >= limits.retentionBytes;
    if (!isSurplus && !isExpired(segment, limits, nowMs)) break;
    end = segment.endOffset;
  }
  return end;
}
