import type { RetainedSegment, RetentionLimits } from '../log/retention/retention_plan.ts';
import { expiredEnd } from '../log/retention/retention_plan.ts';
import type { LocalSegment } from '../log/tiering/log_tiering.ts';
import type { Offset } from '../model/ids.ts';
import type { TopicSettings } from '../settings/topic_settings.ts';
import type { Extent } from './catalog/extents.ts';

/* The facts of a tiered log that `log/retention/retention_plan.ts` needs. */

/** The value of `local.retention.*` that stands for `retention.*`. */
const AS_RETENTION = -2;

export function localLimits(config: TopicSettings): RetentionLimits {
  const { localRetentionBytes, localRetentionMs, retentionBytes, retentionMs } = config;
  return {
    retentionMs: localRetentionMs === AS_RETENTION ? retentionMs : localRetentionMs,
    retentionBytes: localRetentionBytes === AS_RETENTION ? retentionBytes : localRetentionBytes,
  };
}

/**
 * The remote segments before the local ones, with each byte at most once. One that overlaps another segment counts with no
 * size, so retention may keep a little too much, but never too little.
 */
export function remoteSegments(extents: readonly Extent[], localStart: Offset): RetainedSegment[] {
  return extents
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
