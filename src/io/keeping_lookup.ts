import type { LookupFunction } from 'node:net';
import type { Timer } from '../model/ports.ts';

type Answer = Parameters<Parameters<LookupFunction>[2]>;

/** The connection for which a name is asked. */
export interface NameUser {
  isOpen(): boolean;
  /** It was given kept addresses, and the name has these by now. */
  changed(addresses: readonly string[]): void;
}

/** A name server that takes longer may be down. Its answer still counts for the next connection. */
const PATIENCE_MS = 250;
/** A name whose last two answers differed may have other addresses each time, as behind a load balancer. */
const UNSTEADY_PATIENCE_MS = 1_500;
const ASK_AGAIN_MS = 2_000;
/** The least recently resolved names are forgotten beyond this number. */
const MAX_KEPT_NAMES = 10_000;
/** The name server's word that there is no such name. The old address may belong to another machine by now. */
const UNKNOWN_NAME: ReadonlySet<string | undefined> = new Set(['ENOTFOUND', 'ENODATA']);

/**
 * Asks for a name at each connection, and uses its last addresses while the name server fails or hangs. It goes on asking
 * for such a connection until it knows whether they were still right.
 */
export function keepingLookup(
  lookup: LookupFunction,
  startTimer: (delayMs: number, callback: () => void) => Timer,
): (user?: NameUser) => LookupFunction {
  const kept = new Map<string, Answer>();
  const unsteady = new WeakSet<Answer>();
  return user => (host, options, callback) => {
    const key = [host, options.family, options.all].join();
    const last = kept.get(key);
    let given: Answer | undefined;
    const answer = (first: Answer) => {
      timer?.cancel();
      if (given !== undefined) return;
      given = first;
      callback(...first);
    };
    const received = (...found: Answer) => {
      const [error] = found;
      const isFailure = error !== null && !UNKNOWN_NAME.has(error.code);
      const before = kept.get(key);
      const hasChanged = error === null && before !== undefined && !haveSameAddresses(before, found);
      // Connections that shared one lookup each bring its answer.
      if (hasChanged || (last !== before && before !== undefined && unsteady.has(before)))
        unsteady.add(found);
      if (!isFailure) kept.delete(key);
      if (error === null) kept.set(key, found);
      if (kept.size > MAX_KEPT_NAMES) kept.delete(kept.keys().next().value!);
      answer(isFailure ? (last ?? found) : found);
      if (last === undefined || given !== last || user?.isOpen() !== true) return;
      if (error !== null) startTimer(ASK_AGAIN_MS, () => user.isOpen() && lookup(host, options, received));
      else if (!haveSameAddresses(found, last)) user.changed(addressesIn(found));
    };
    const timer =
      last && startTimer(unsteady.has(last) ? UNSTEADY_PATIENCE_MS : PATIENCE_MS, () => answer(last));
    lookup(host, options, received);
  };
}

function addressesIn([, found]: Answer): string[] {
  return typeof found === 'string' ? [found] : found.map(({ address }) => address).sort();
}

const haveSameAddresses = (one: Answer, other: Answer) =>
  addressesIn(one).join() === addressesIn(other).join();
