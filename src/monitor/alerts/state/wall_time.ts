/** Wall clocks of different controllers may differ by this much. */
const MAX_SKEW_MS = 60_000;

/**
 * Whether `durationMs` has passed since an event, by the wall clock. True as well when the event lies far in the
 * future: the clock was set back, and waiting for the event's time could take years.
 */
export function hasPassed(
  durationMs: number,
  { nowMs, sinceMs }: { nowMs: number; sinceMs: number },
): boolean {
  return nowMs - sinceMs >= durationMs || nowMs < sinceMs - MAX_SKEW_MS;
}
