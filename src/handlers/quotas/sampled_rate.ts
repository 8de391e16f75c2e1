export interface RateWindow {
  /** `quota.window.num`: the number of samples. */
  readonly samples: number;
  /** `quota.window.size.seconds`, in milliseconds: the length of a sample. */
  readonly sampleMs: number;
}

interface Sample {
  startMs: number;
  amount: number;
}

/**
 * A rate over a window of samples, computed as Kafka does for quotas. Use above the quota counts until the window has
 * moved past it. Until the window is full, it counts as if only one sample were missing, so that a client's first request
 * does not look like a burst.
 */
export class SampledRate {
  readonly #window: RateWindow;
  /** The oldest is first. There are at most as many as the window has, and the one that is being filled. */
  readonly #samples: Sample[] = [];

  constructor(window: RateWindow) {
    this.#window = window;
  }

  record(amount: number, nowMs: number): void {
    const last = this.#samples.at(-1);
    if (last !== undefined && nowMs - last.startMs < this.#window.sampleMs) last.amount += amount;
    else this.#samples.push({ startMs: nowMs, amount });
    this.#forgetOld(nowMs);
  }

  /** Whether the window has moved past all use. */
  isIdle(nowMs: number): boolean {
    this.#forgetOld(nowMs);
    return this.#samples.length === 0;
  }

  /** Takes back what was recorded last. */
  unrecord(amount: number): void {
    const last = this.#samples.at(-1);
    if (last !== undefined) last.amount -= amount;
  }

  /**
   * Time to wait until the rate is down to the quota.
   * @param perSecond the quota
   */
  excessMs(perSecond: number, nowMs: number): number {
    this.#forgetOld(nowMs);
    const total = this.#samples.reduce((sum, { amount }) => sum + amount, 0);
    const windowMs = this.#elapsedMs(nowMs);
    const rate = (total * 1000) / windowMs;
    return rate <= perSecond ? 0 : Math.round(((rate - perSecond) / perSecond) * windowMs);
  }

  #elapsedMs(nowMs: number): number {
    const { samples, sampleMs } = this.#window;
    const elapsedMs = nowMs - (this.#samples[0]?.startMs ?? nowMs);
    const missing = samples - 1 - Math.floor(elapsedMs / sampleMs);
    return Math.max(1, elapsedMs + Math.max(0, missing) * sampleMs);
  }

  #forgetOld(nowMs: number): void {
    const { samples, sampleMs } = this.#window;
    while (this.#samples.length > 0 && nowMs - this.#samples[0]!.startMs >= samples * sampleMs)
      this.#samples.shift();
  }
}
