import type { Failure } from '../../model/failure.ts';
import type { Clock, Logger } from '../../model/ports.ts';

/** The same reason is logged again after this time. */
const AGAIN_MS = 60_000;
/** More reasons than this are not remembered. A few exist for each node. */
const MAX_REASONS = 1_000;

/**
 * Logs why other nodes refuse this one. Without this, a wrong password would only show in what is
 * missing then: a leader, or replicas that are in sync.
 */
export function refusalLog(clock: Clock, logger: Logger): (reason: Failure) => void {
  const loggedMs = new Map<string, number>();
  return ({ message }) => {
    const nowMs = clock.monotonicMs();
    if (nowMs - (loggedMs.get(message) ?? -Infinity) < AGAIN_MS) return;
    if (loggedMs.size >= MAX_REASONS) loggedMs.clear();
    loggedMs.set(message, nowMs);
    logger.error('Another node refuses this one', { error: message });
  };
}
