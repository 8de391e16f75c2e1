import type { LookupFunction } from 'node:net';
import type { Timer } from '../model/ports.ts';

type Answer = Parameters<Parameters<LookupFunction>[2]>;

/** A name server that takes longer may be down. Its answer still counts for the next connection. */
const PATIENCE_MS = 250;
/** The least recently resolved names are forgotten beyond this number. */
const MAX_KEPT_NAMES = 10_000;
/** The name server's word that there is no such name. The old address may belong to another machine by now. */
const UNKNOWN_NAME: ReadonlySet<string | undefined> = new Set(['ENOTFOUND', 'ENODATA']);

/** Asks for a name at each connection, and uses its last addresses while the name server fails or hangs. */
export function keepingLookup(
  lookup: LookupFunction,
  startTimer: (delayMs: number, callback: () => void) => Timer,
): LookupFunction {
  const kept = new Map<string, Answer>();
  return (host, options, callback) => {
    const key = [host, options.family, options.all].join();
    const last = kept.get(key);
    let isAnswered = false;
    const answer = (given: Answer) => {
      timer?.cancel();
      if (!isAnswered) callback(...given);
      isAnswered = true;
    };
    const timer = last && startTimer(PATIENCE_MS, () => answer(last));
    lookup(host, options, (...found) => {
      const [error] = found;
      if (error !== null && !UNKNOWN_NAME.has(error.code)) return answer(last ?? found);
      kept.delete(key);
      if (error === null) kept.set(key, found);
      if (kept.size > MAX_KEPT_NAMES) kept.delete(kept.keys().next().value!);
      answer(found);
    });
  };
}
