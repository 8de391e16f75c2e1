import process from 'node:process';
import v8 from 'node:v8';

/*
 * A request passes through hundreds of small functions, and V8's optimizing compiler has two ways to make them cheaper.
 *
 * - Deep: V8 compiles more of them together. A small request takes a tenth less CPU time, and compiling takes twice as
 *   long. Only many requests make up for that.
 * - Early: V8 compiles them after fewer calls. Full batches are so few that it would otherwise be busy with them for
 *   gigabytes, during which they take up to a quarter more CPU time. Without such a stream, or once its code is compiled,
 *   V8 would spend the time on heartbeats and alerts.
 *
 * A cluster with many partitions keeps V8's defaults: its first failover makes V8 compile, and would take twice as long
 * on a machine with few cores.
 */

const MANY_PARTITIONS = 1_000;
/** Small requests and responses in a second. A node gets fewer if producers send full batches. */
const MANY_MESSAGES = 800;
/** Their rate is measured over this time, so that a burst does not count. */
const PERIOD_MS = 100;
/** The code of a stream is compiled after this many bytes. Later V8 would only compile what seldom runs. */
const EARLY_BYTES = 512 * 1024 * 1024;
/** A stream has ended after this time without a large read. */
const STREAM_PAUSE_MS = 1_000;

/** Bytes of inlined bytecode: of all functions that V8 chooses, and of all including the smallest. */
const totals = (chosen: number, all: number): string =>
  `--max-inlined-bytecode-size-cumulative=${chosen} --max-inlined-bytecode-size-absolute=${all}`;

const USUAL_DEPTH = totals(920, 4_600);
/**
 * The limit for one function must never fall again. V8's compiler reads it twice in its own thread, and ends the process
 * if a function fits only the first time.
 */
const DEEP = `${totals(6_000, 12_000)} --max-inlined-bytecode-size=1500`;

/** The flags that say when V8 compiles, by its version: of Node 20 and 22. From Node 24 on, Maglev compiles early. */
const TIMINGS: Readonly<Record<string, { readonly usual: string; readonly early: string }>> = {
  '11.3': { usual: '--interrupt-budget=67584', early: '--interrupt-budget=10000' },
  '12.4': { usual: '--invocation-count-for-turbofan=3000', early: '--invocation-count-for-turbofan=400' },
};
const TIMING = TIMINGS[process.versions.v8.split('.', 2).join('.')];

export interface NodeLoad {
  readonly partitionCount: number;
  /** The small requests and responses that the node has received so far. */
  readonly messageCount: number;
}

/**
 * Tells V8's optimizing compiler what suits the load. Use it after the compiled code of the start is kept, which only a
 * process with the same flags can use.
 */
export class Optimizer {
  readonly #load: () => NodeLoad;
  #isDeep = false;
  #isEarly = false;
  #earlyBytes = 0;
  #lastMs = -Infinity;
  #lastCount = 0;
  /** Whether there was a large read since the last look at the load. */
  #hasLargeRead = false;
  #streamedMs = -Infinity;

  constructor(load: () => NodeLoad) {
    this.#load = load;
  }

  /**
   * To be called before the bytes of a large read are handled. It can't wait for {@link adapt}, because V8 decides during
   * the first calls of a function when it looks at the function again.
   */
  largeRead(bytes: number): void {
    if (this.#isEarly) this.#earlyBytes += bytes;
    if (this.#hasLargeRead) return;
    this.#hasLargeRead = true;
    this.#setEarly(
      this.#earlyBytes < EARLY_BYTES && !this.#isDeep && this.#load().partitionCount < MANY_PARTITIONS,
    );
  }

  /** To be called several times a second. */
  adapt(nowMs: number): void {
    if (nowMs - this.#lastMs < PERIOD_MS) return;
    const { partitionCount, messageCount } = this.#load();
    const rate = (1_000 * (messageCount - this.#lastCount)) / (nowMs - this.#lastMs);
    this.#lastMs = nowMs;
    this.#lastCount = messageCount;
    if (this.#hasLargeRead) this.#streamedMs = nowMs;
    this.#hasLargeRead = false;
    this.#setDeep(rate >= MANY_MESSAGES && partitionCount < MANY_PARTITIONS);
    if (this.#isDeep || nowMs - this.#streamedMs >= STREAM_PAUSE_MS) this.#setEarly(false);
  }

  #setDeep(isDeep: boolean): void {
    if (isDeep !== this.#isDeep) v8.setFlagsFromString(isDeep ? DEEP : USUAL_DEPTH);
    this.#isDeep = isDeep;
  }

  #setEarly(isEarly: boolean): void {
    if (TIMING === undefined || isEarly === this.#isEarly) return;
    v8.setFlagsFromString(isEarly ? TIMING.early : TIMING.usual);
    this.#isEarly = isEarly;
  }
}
