import type { LocalSegment } from '../log/tiering/log_tiering.ts';
import { asOffset, type Offset } from '../model/ids.ts';
import type { TopicSettings } from '../settings/topic_settings.ts';
import type { Extent } from './catalog/extents.ts';

/* The rules of time and size for a tiered log. `nowMs` is undefined while the clock is in doubt. */

/** The value of `local.retention.*` that stands for `retention.*`. */
const AS_RETENTION = -2;

/** Negative values mean no limit. */
interface Limits {
  readonly retentionMs: number;
  readonly retentionBytes: number;
}

export function localLimits(config: TopicSettings): Limits {
  const { localRetentionBytes, localRetentionMs, retentionBytes, retentionMs } = config;
  return {
    retentionMs: localRetentionMs === AS_RETENTION ? retentionMs : localRetentionMs,
    retentionBytes: localRetentionBytes === AS_RETENTION ? retentionBytes : localRetentionBytes,
  };
}

export function isExpired(
  { latestMs }: { readonly latestMs: number },
  { retentionMs }: Limits,
  nowMs: number | undefined,
): boolean {
  return retentionMs >= 0 && nowMs !== undefined && nowMs - latestMs > retentionMs;
}

/** The end of the oldest segments that the limits no longer want; 0 if there are none. */
export function expiredEnd(
  segments: readonly Omit<LocalSegment, 'baseOffset'>[],
  limits: Limits,
  nowMs: number | undefined,
): Offset {
  let leftBytes = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  let end = asOffset(0n);
  for (const segment of segments) {
    leftBytes -= segment.sizeBytes;
    const isSurplus = limits.retentionBytes >= 0 && leftBytes >= limits.retentionBytes;
    if (!isSurplus && !isExpired(segment, limits, nowMs)) break;
    end = segment.endOffset;
  }
  return end;
}

/**
 * The segments of a whole log, with each byte at most once. A remote segment that overlaps another segment counts with no
 * size, so retention may keep a little too much, but never too little.
 */
export function wholeLog(
  extents: readonly Extent[],
  local: readonly LocalSegment[],
  localStart: Offset,
): Omit<LocalSegment, 'baseOffset'>[] {
  const remote = extents
    .filter(({ startOffset }) => startOffset < localStart)
    .map(({ endOffset, segment, startOffset }) => {
      const isAlone =
        startOffset === segment.startOffset && endOffset === segment.endOffset && endOffset <= localStart;
      return {
        endOffset: endOffset < localStart ? endOffset : localStart,
        sizeBytes: isAlone ? segment.sizeBytes : 0,
        latestMs: segment.latestMs,
      };
    });
  return [...remote, ...local];
}

/** The end of the segments that `remote.copy.lag.*` no longer hold back. Their -1 stands for the local retention. */
export function dueEnd(local: readonly LocalSegment[], config: TopicSettings, nowMs: number): Offset {
  const { remoteCopyLagBytes, remoteCopyLagMs } = config;
  const { retentionBytes, retentionMs } = localLimits(config);
  const lag = {
    retentionMs: remoteCopyLagMs < 0 ? retentionMs : remoteCopyLagMs,
    retentionBytes: remoteCopyLagMs === 0 ? 0 : remoteCopyLagBytes < 0 ? retentionBytes : remoteCopyLagBytes,
  };
  return expiredEnd(local, lag, nowMs);
}
