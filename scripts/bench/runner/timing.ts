/* Time and CPU time of work in this process. */

export interface Cost {
  readonly cpuSeconds: number;
  readonly wallSeconds: number;
}

/** @returns a function that tells the cost since this call */
export function startWatch(): () => Cost {
  const cpu = process.cpuUsage();
  const startedMs = performance.now();
  return () => {
    const { user, system } = process.cpuUsage(cpu);
    return { cpuSeconds: (user + system) / 1e6, wallSeconds: (performance.now() - startedMs) / 1e3 };
  };
}

/** Holds the last result, so that no call is optimized away. */
const kept: { result?: unknown } = {};

export function repeat(calls: number, work: () => unknown): void {
  for (let count = 0; count < calls; count++) kept.result = work();
}

interface Rounds {
  readonly warmUpMs: number;
  readonly roundMs: number;
  readonly rounds: number;
  /** The calls between two readings of the clock. */
  readonly callsAtOnce: number;
}

/** The nanoseconds of one call, in the best of many short rounds: other work on the machine only makes it slower. */
export function bestNanoseconds(
  work: () => unknown,
  { warmUpMs, roundMs, rounds, callsAtOnce }: Rounds,
): number {
  const runFor = (durationMs: number) => {
    const startedMs = performance.now();
    let calls = 0;
    let elapsedMs: number;
    do {
      repeat(callsAtOnce, work);
      calls += callsAtOnce;
      elapsedMs = performance.now() - startedMs;
    } while (elapsedMs < durationMs);
    return (elapsedMs * 1e6) / calls;
  };
  runFor(warmUpMs);
  return Math.min(...Array.from({ length: rounds }, () => runFor(roundMs)));
}
