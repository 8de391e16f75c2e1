/** Quantiles cover the last one to two windows. */
const WINDOW_MS = 60_000;
/** Each value below this has a bucket of its own. */
const EXACT_BELOW = 64;
/** Above that, every octave has this many buckets, as a power of two: a quantile is off by 1/64 at most. */
const OCTAVE_BITS = 5;
const OCTAVE_BUCKETS = 1 << OCTAVE_BITS;
const MAX_VALUE = 2 ** 31 - 1;
const BUCKETS = bucketOf(MAX_VALUE) + 1;

/**
 * The distribution of recent values: integers from 0 to 2^31 - 1, in buckets that grow with the value. Every quantile
 * is within 1.6 % of the exact one, at a fixed size of some kilobytes. Values are forgotten after two minutes at
 * most, but {@link count} and {@link sum} include all of them.
 */
export class RecentHistogram {
  #count = 0;
  #sum = 0;
  /** The values since {@link #startMs}. Quantiles also use {@link #previous}, the window before. */
  #current = new Uint32Array(BUCKETS);
  #previous = new Uint32Array(BUCKETS);
  #startMs: number;

  /** @param nowMs monotonic milliseconds, as in all methods */
  constructor(nowMs: number) {
    this.#startMs = nowMs;
  }

  get count(): number {
    return this.#count;
  }

  get sum(): number {
    return this.#sum;
  }

  /** Adds a value, rounded and limited to the range of the buckets. */
  record(value: number, nowMs: number): void {
    if (nowMs - this.#startMs >= WINDOW_MS) this.#turn(nowMs);
    const whole = value < 0 ? 0 : Math.min(Math.round(value), MAX_VALUE);
    this.#count++;
    this.#sum += whole;
    const bucket = bucketOf(whole);
    this.#current[bucket] = this.#current[bucket]! + 1;
  }

  /**
   * The quantiles of the recent values.
   * @param fractions from 0 to 1, ascending
   * @returns one value for each fraction; NaN when nothing was recorded recently
   */
  quantiles(fractions: readonly number[], nowMs: number): readonly number[] {
    if (nowMs - this.#startMs >= WINDOW_MS) this.#turn(nowMs);
    let total = 0;
    for (let bucket = 0; bucket < BUCKETS; bucket++)
      total += this.#current[bucket]! + this.#previous[bucket]!;
    if (total === 0) return fractions.map(() => Number.NaN);
    const found: number[] = [];
    let passed = 0;
    for (let bucket = 0; bucket < BUCKETS && found.length < fractions.length; bucket++) {
      passed += this.#current[bucket]! + this.#previous[bucket]!;
      while (found.length < fractions.length && passed >= Math.max(1, fractions[found.length]! * total)) {
        found.push(middleOf(bucket));
      }
    }
    return found;
  }

  #turn(nowMs: number): void {
    const isLongOver = nowMs - this.#startMs >= 2 * WINDOW_MS;
    const oldest = this.#previous;
    this.#previous = this.#current;
    this.#current = oldest;
    this.#current.fill(0);
    if (isLongOver) this.#previous.fill(0);
    this.#startMs = nowMs;
  }
}

function bucketOf(value: number): number {
  if (value < EXACT_BELOW) return value;
  const shift = 31 - Math.clz32(value) - OCTAVE_BITS;
  return (shift + 1) * OCTAVE_BUCKETS + (value >>> shift) - OCTAVE_BUCKETS;
}

function middleOf(bucket: number): number {
  if (bucket < EXACT_BELOW) return bucket;
  const shift = (bucket >>> OCTAVE_BITS) - 1;
  const lowest = ((bucket & (OCTAVE_BUCKETS - 1)) + OCTAVE_BUCKETS) * 2 ** shift;
  return lowest + 2 ** shift / 2;
}
