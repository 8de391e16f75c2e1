/*
 * A copy at full speed is a burst of reads, checksums and uploads, for which producers wait. So it is spread over a part
 * of the interval. The pace follows from the size of the last round, and a copy that is behind it never pauses.
 */

const INTERVAL_SHARE = 0.4;
/** The most time that pauses add to the age of a restore point. */
const MAX_SPREAD_MS = 2_000;
/** A copy at 10 MB/s is slow enough, so small rounds end sooner. */
const MIN_BYTES_PER_MS = 10_000;
const MIN_PAUSE_MS = 5;

interface CopyProgress {
  readonly copiedBytes: number;
  readonly elapsedMs: number;
  readonly lastRoundBytes: number;
  readonly intervalMs: number;
}

/** The pause before a copy's next read; 0 for none. */
export function copyPauseMs({ copiedBytes, elapsedMs, intervalMs, lastRoundBytes }: CopyProgress): number {
  const spreadMs = Math.min(MAX_SPREAD_MS, INTERVAL_SHARE * intervalMs);
  const bytesPerMs = Math.max(MIN_BYTES_PER_MS, lastRoundBytes / spreadMs);
  const aheadMs = Math.floor(Math.min(spreadMs, copiedBytes / bytesPerMs) - elapsedMs);
  return aheadMs < MIN_PAUSE_MS ? 0 : aheadMs;
}
