/** Enough to reach any limit, and far from infinity. */
const MAX_DOUBLINGS = 40;

/**
 * The pause before the next attempt: `firstMs` after the first failure, and twice as long after each further one.
 * @param failures in a row, 1 or more
 */
export function backoffMs(failures: number, firstMs: number, maxMs: number): number {
  return Math.min(maxMs, firstMs * 2 ** Math.min(failures - 1, MAX_DOUBLINGS));
}
