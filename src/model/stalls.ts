/*
 * Measures how long a disk or a follower keeps a node waiting. A call that hangs never yields a duration, so open calls
 * count with their age. Samples are weighted by time: a thousand fast calls don't hide those that records wait for.
 */

export const WAIT_TICK_MS = 200;
/** A call that has been open for this long has stalled. */
export const STALL_MS = 3_000;
/** Calls that take this long, for most of the window, are slow. */
export const SLOW_MS = 500;
/** A peer is far faster if its longest recent wait is this many times shorter. */
const FAR_FASTER = 4;

/** A demotion never leaves fewer in-sync replicas than this, whatever `min.insync.replicas` allows. */
export const MIN_REMAINING_REPLICAS = 2;

const WINDOW_TICKS = 10_000 / WAIT_TICK_MS;
/** A single call below {@link STALL_MS} can't fill so many ticks, and neither can two with fast ones between them. */
const SUSTAINED_TICKS = 7_400 / WAIT_TICK_MS;
const RECENT_TICKS = 3_000 / WAIT_TICK_MS;
/** Without calls, the last duration stays valid for this long: a slow disk is also slow between two records. */
const IDLE_TICKS = 1_400 / WAIT_TICK_MS;

export interface Waits {
  /** The age of the oldest open call. */
  readonly oldestMs: number;
  /** For three quarters of the last ten seconds, a call was open that took at least this long. */
  readonly sustainedMs: number;
  /** The longest call of the last three seconds. */
  readonly recentMs: number;
}

export function verdictOf({ oldestMs, sustainedMs, recentMs }: Waits): 'stalled' | 'slow' | undefined {
  if (oldestMs >= STALL_MS) return 'stalled';
  return Math.min(sustainedMs, recentMs) >= SLOW_MS ? 'slow' : undefined;
}

/**
 * Whether most peers are far faster. If all are slow, or there are no peers, a demotion helps nobody.
 * @param peersMs the longest recent wait of each peer; Infinity if it is unknown
 */
export function isOutlier({ oldestMs, sustainedMs }: Waits, peersMs: readonly number[]): boolean {
  // The limit keeps a stall from looking worse and worse beside peers whose own stalls began later.
  const ownMs = Math.min(STALL_MS, oldestMs >= STALL_MS ? oldestMs : sustainedMs);
  return peersMs.filter(peerMs => peerMs * FAR_FASTER <= ownMs).length > peersMs.length / 2;
}

export interface OpenWait {
  readonly sinceMs: number;
}

/** The waits for one disk or follower. Its owner calls {@link tick} every {@link WAIT_TICK_MS}. */
export class WaitGauge {
  readonly #nowMs: () => number;
  readonly #open = new Set<OpenWait>();
  /** The longest call that was open during each tick, the present one first. */
  readonly #ticks: number[] = new Array(WINDOW_TICKS).fill(0);
  #lastMs = 0;
  #idleTicks = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** @param allowanceMs the time that the call needs because of its size, which does not count */
  begin(allowanceMs = 0): OpenWait {
    const wait = { sinceMs: this.#nowMs() + allowanceMs };
    this.#open.add(wait);
    return wait;
  }

  end(wait: OpenWait): void {
    this.#open.delete(wait);
    this.#lastMs = Math.max(0, this.#nowMs() - wait.sinceMs);
    this.#idleTicks = 0;
    this.#record(this.#lastMs);
  }

  tick(): void {
    if (this.#open.size > 0) this.#record(this.#oldestMs);
    if (this.#idleTicks++ < IDLE_TICKS) this.#ticks[0] = Math.max(this.#ticks[0]!, this.#lastMs);
    this.#ticks.pop();
    this.#ticks.unshift(0);
  }

  get waits(): Waits {
    const oldestMs = this.#oldestMs;
    const longestFirst = [...this.#ticks].sort((one, other) => other - one);
    return {
      oldestMs: wholeMs(oldestMs),
      sustainedMs: wholeMs(longestFirst[SUSTAINED_TICKS - 1]!),
      recentMs: wholeMs(Math.max(oldestMs, ...this.#ticks.slice(0, RECENT_TICKS))),
    };
  }

  get #oldestMs(): number {
    const nowMs = this.#nowMs();
    let oldestMs = 0;
    for (const { sinceMs } of this.#open) oldestMs = Math.max(oldestMs, nowMs - sinceMs);
    return oldestMs;
  }

  #record(durationMs: number): void {
    const count = Math.min(WINDOW_TICKS, Math.ceil(durationMs / WAIT_TICK_MS));
    for (let at = 0; at < count; at++) this.#ticks[at] = Math.max(this.#ticks[at]!, durationMs);
  }
}

/** Heartbeats carry waits as int32. */
const wholeMs = (ms: number) => Math.min(Math.floor(ms), 2 ** 31 - 1);
