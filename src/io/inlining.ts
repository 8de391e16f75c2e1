import v8 from 'node:v8';

/*
 * A request passes through hundreds of small functions. If V8 compiles more of them together, a small request takes a
 * tenth less CPU time, and compiling takes about 2 s more once. A cluster with many partitions keeps V8's defaults: its
 * first failover makes V8 compile, and would take twice as long on a machine with few cores.
 */

const MANY_PARTITIONS = 1_000;
const LOOK_INTERVAL_MS = 1_000;

/** Bytes of bytecode: of one inlined function, of all that V8 chooses, and of all including the smallest. */
const sizes = (one: number, chosen: number, all: number): string =>
  `--max-inlined-bytecode-size=${one} --max-inlined-bytecode-size-cumulative=${chosen} --max-inlined-bytecode-size-absolute=${all}`;

const DEFAULT_FLAGS = sizes(460, 920, 4_600);
const DEEP_FLAGS = sizes(1_500, 6_000, 12_000);

/**
 * Tells V8 how much to inline, now and whenever the number of partitions demands it. Call it after the compiled code of
 * the start is kept, which only a process with the same flags can use.
 */
export function adaptInlining(partitionCount: () => number): void {
  let current = DEFAULT_FLAGS;
  const look = (): void => {
    const wanted = partitionCount() < MANY_PARTITIONS ? DEEP_FLAGS : DEFAULT_FLAGS;
    if (wanted !== current) v8.setFlagsFromString(wanted);
    current = wanted;
  };
  look();
  setInterval(look, LOOK_INTERVAL_MS).unref();
}
