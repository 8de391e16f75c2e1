/**
 * A broken invariant: a bug in this program, never an error of a peer. The node stops instead of continuing with a
 * wrong state.
 */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/**
 * Throws when `condition` does not hold. For bugs only: errors of clients, peers and disks are a `Failure`. Code that runs
 * for every request tests the condition itself if the message has values, because to format them takes time.
 */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}
