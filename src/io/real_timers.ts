/*
 * The machine's own clocks and timers, taken when this module loads. Fake timers that a test installs later replace the
 * global ones, and must not change the cluster's time.
 */
import { performance } from 'node:perf_hooks';
import timers from 'node:timers';

const { setTimeout, clearTimeout, setImmediate, clearImmediate } = timers;
const monotonic = performance.now.bind(performance);
/** Fake timers that were installed before this module loaded have marked their `Date`. */
const isDateFake = 'clock' in globalThis.Date || 'isFake' in globalThis.Date;
const wall = isDateFake
  ? () => Math.floor(performance.timeOrigin + monotonic())
  : globalThis.Date.now.bind(globalThis.Date);

export const realTimers = { setTimeout, clearTimeout, setImmediate, clearImmediate, monotonic, wall };

/** Keeps the process running until the promise is settled. Nothing else in a cluster inside a test does. */
export async function keepingAlive<T>(promise: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const wait = (): void => {
    timer = setTimeout(wait, LONGEST_TIMEOUT_MS);
  };
  wait();
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
  }
}

const LONGEST_TIMEOUT_MS = 2 ** 31 - 1;

/** Waits on the machine's own clock. */
export function realSleep(ms: number): Promise<void> {
  return new Promise(resolve => {
    setTimeout(resolve, ms);
  });
}
