/*
 * A DNS lookup holds a thread of the pool and cannot be cancelled. The name of a stopped container may take the resolver
 * many seconds, while a node retries its connections several times a second. Those lookups would queue up before the
 * lookups of live nodes, and the process could not exit before the last one.
 */

import type { LookupFunction } from 'node:net';

type Callback = Parameters<LookupFunction>[2];

/** A lookup is shared for this long. The time doubles with each unanswered lookup of the name, which limits their number. */
const SHARED_MS = 1_000;

interface Pending {
  count: number;
  sharedUntilMs: number;
  readonly callbacks: Callback[];
}

/** Lets attempts to connect share unanswered lookups. */
export function sharedLookup(lookup: LookupFunction, monotonicMs: () => number): LookupFunction {
  const byName = new Map<string, Pending>();
  return (host, options, callback) => {
    const key = [host, options.family, options.all].join();
    const pending = byName.get(key) ?? { count: 0, sharedUntilMs: -Infinity, callbacks: [] };
    byName.set(key, pending);
    pending.callbacks.push(callback);
    if (monotonicMs() < pending.sharedUntilMs) return;
    pending.sharedUntilMs = monotonicMs() + SHARED_MS * 2 ** pending.count++;
    lookup(host, options, (...answer) => {
      pending.sharedUntilMs = -Infinity;
      if (--pending.count === 0) byName.delete(key);
      for (const waiting of pending.callbacks.splice(0)) waiting(...answer);
    });
  };
}
