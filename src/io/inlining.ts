import v8 from 'node:v8';

/*
 * A request passes through hundreds of small functions. If V8 compiles more of them together, a small request takes a
 * tenth less CPU time, and compiling takes twice as long. Only many requests make up for that. A cluster with many
 * partitions keeps V8's defaults, too: its first failover makes V8 compile, and would take twice as long on a machine
 * with few cores.
 */

const MANY_PARTITIONS = 1_000;
/** Small requests and responses in a second. A node gets fewer if producers send full batches. */
const MANY_MESSAGES = 800;
/** Their rate is measured over this time, so that a burst does not count. */
const PERIOD_MS = 100;

/** Bytes of inlined bytecode: of all functions that V8 chooses, and of all including the smallest. */
const totals = (chosen: number, all: number): string =>
  `--max-inlined-bytecode-size-cumulative=${chosen} --max-inlined-bytecode-size-absolute=${all}`;

const DEFAULT_FLAGS = totals(920, 4_600);
/**
 * The limit for one function must never fall again. V8's compiler reads it twice in its own thread, and ends the process
 * if a function fits only the first time.
 */
const DEEP_FLAGS = `${totals(6_000, 12_000)} --max-inlined-bytecode-size=1500`;

export interface NodeLoad {
  readonly partitionCount: number;
  /** The small requests and responses that the node has received so far. */
  readonly messageCount: number;
}

/**
 * Tells V8 how much to inline. Use it after the compiled code of the start is kept, which only a process with the same
 * flags can use.
 */
export class Inlining {
  readonly #load: () => NodeLoad;
  #flags = DEFAULT_FLAGS;
  #lastMs = -Infinity;
  #lastCount = 0;

  constructor(load: () => NodeLoad) {
    this.#load = load;
  }

  /** To be called several times a second. */
  adapt(nowMs: number): void {
    if (nowMs - this.#lastMs < PERIOD_MS) return;
    const { partitionCount, messageCount } = this.#load();
    const rate = (1_000 * (messageCount - this.#lastCount)) / (nowMs - this.#lastMs);
    this.#lastMs = nowMs;
    this.#lastCount = messageCount;
    const flags = rate >= MANY_MESSAGES && partitionCount < MANY_PARTITIONS ? DEEP_FLAGS : DEFAULT_FLAGS;
    if (flags !== this.#flags) v8.setFlagsFromString(flags);
    this.#flags = flags;
  }
}
