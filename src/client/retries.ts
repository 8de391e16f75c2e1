import type { Random } from '../model/ports.ts';
import { backoffMs } from '../model/tasks/backoff.ts';
import type { ClientTimeouts } from './client_options.ts';

/** The random part of a backoff, as a fraction, so that clients do not all retry at the same time. */
const JITTER = 0.2;

/** Time to wait before the next attempt, after the given number of failed attempts (1 or more). */
export function retryPauseMs(
  failures: number,
  { retryBackoffMs, maxRetryBackoffMs }: ClientTimeouts,
  random: Random,
): number {
  const baseMs = backoffMs(failures, retryBackoffMs, maxRetryBackoffMs);
  return baseMs * (1 - JITTER + 2 * JITTER * random.fraction());
}
