import type { Clock, Timer } from '../../model/ports.ts';
import type { ProducerAccount } from './producer_account.ts';
import { isExpired } from './producer_entry.ts';

/** The limit of one partition, whose producers are written to a snapshot in one step. */
export const MAX_PARTITION_PRODUCERS = 200_000;
/** Idle producers are evicted above this part of a limit. The rest is room for bursts, and for the time after a start. */
const KEPT_FRACTION = 0.5;
/** The heap has no room for more than this multiple of the limit. */
const OVERFLOW_MULTIPLE = 2;
/** The growth between two attempts to shed an overflow. */
const OVERFLOW_STEP = 1.1;
const SWEEP_MS = 500;
const MAX_EVICTIONS_OF_SWEEP = 50_000;
/** A refusal is reported for this time. Clients try again sooner. */
const REFUSING_MS = 10_000;

interface ProducerBudgetOptions {
  readonly clock: Clock;
  readonly limit: () => number;
  /** `producer.id.eviction.idle.ms` */
  readonly idleMs: () => number;
}

export interface ProducerUsage {
  readonly count: number;
  readonly limit: number;
  /** The partition with the most producers. */
  readonly fullest: { readonly name: string; readonly count: number } | undefined;
  readonly isRefusing: boolean;
  /** Totals since the start. */
  readonly refusals: number;
  readonly evictions: number;
}

/**
 * Limits the producers that the partitions of a node remember together. A producer counts once in each partition.
 *
 * The retry of a forgotten producer would be written twice, so none is evicted that has an open transaction or wrote
 * recently. If only such are left, leaders refuse new producers. Followers and coordinators are never refused, so the
 * count may exceed the limit.
 */
export class ProducerBudget {
  readonly #options: ProducerBudgetOptions;
  /** The accounts that have producers. */
  readonly #accounts = new Set<ProducerAccount>();
  #count = 0;
  #refusals = 0;
  #evictions = 0;
  #nextShedCount = 0;
  #refusedMs = -Infinity;
  /** Pending while more producers are remembered than are kept. */
  #timer: Timer | undefined;

  constructor(options: ProducerBudgetOptions) {
    this.#options = options;
  }

  get usage(): ProducerUsage {
    let fullest: ProducerAccount | undefined;
    for (const account of this.#accounts) if (account.count > (fullest?.count ?? 0)) fullest = account;
    return {
      count: this.#count,
      limit: this.#options.limit(),
      fullest: fullest && { name: fullest.name, count: fullest.count },
      isRefusing: this.#options.clock.monotonicMs() - this.#refusedMs < REFUSING_MS,
      refusals: this.#refusals,
      evictions: this.#evictions,
    };
  }

  nowSeconds(): number {
    return Math.ceil(this.#options.clock.monotonicMs() / 1000);
  }

  counted(account: ProducerAccount, change: number): void {
    this.#count += change;
    if (account.count > 0) this.#accounts.add(account);
    else this.#accounts.delete(account);
    if (this.#excess > 0 || excessOf(account) > 0) this.sweepSoon();
    if (this.#count > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /**
   * A replica that copies or recovers a long log meets the producers of days within seconds, and they all seem recent. Above
   * twice the limit, the earliest producers of each log therefore go if their timestamps are old too. Those that
   * wrote while the replica led or was in sync stay.
   */
  shedOverflow(): void {
    const { clock, idleMs, limit } = this.#options;
    const before = this.#count;
    const most = OVERFLOW_MULTIPLE * limit();
    if (before <= Math.max(most, this.#nextShedCount)) return;
    const nowMs = clock.nowMs();
    for (const account of this.#accounts)
      account.shed(Math.floor((account.count * (before - most)) / before), entry =>
        isExpired(entry, nowMs, idleMs()),
      );
    this.#evictions += before - this.#count;
    this.#nextShedCount = OVERFLOW_STEP * this.#count;
  }

  /** @returns why a partition has no room for a new producer, which counts as a refusal */
  askForRoom({ count }: ProducerAccount): string | undefined {
    const limit = this.#options.limit();
    if (this.#count < limit && count < MAX_PARTITION_PRODUCERS) return undefined;
    this.#refusals++;
    this.#refusedMs = this.#options.clock.monotonicMs();
    return this.#count < limit
      ? `the partition remembers ${count} producers, which is its limit`
      : `the broker remembers ${this.#count} producers, and producer.state.max.entries allows ${limit}`;
  }

  /** Looks for idle producers soon. To be called when the limit has changed. */
  sweepSoon(): void {
    if (this.#count > 0) this.#timer ??= this.#options.clock.startTimer(SWEEP_MS, () => this.#sweep());
  }

  get #excess(): number {
    return this.#count - Math.floor(KEPT_FRACTION * this.#options.limit());
  }

  get #idleSeconds(): number {
    return Math.ceil(this.#options.idleMs() / 1000);
  }

  /** Evicts the longest idle producers first, within a factor of two. */
  #sweep(): void {
    this.#timer = undefined;
    const trustedMs = this.#options.clock.trustedNowMs();
    const nowSeconds = this.nowSeconds();
    const lastEviction = this.#evictions + MAX_EVICTIONS_OF_SWEEP;
    const allowed = (excess: number) => Math.min(excess, lastEviction - this.#evictions);
    const idle: { readonly account: ProducerAccount; readonly seconds: number }[] = [];
    let longest = this.#idleSeconds;
    for (const account of this.#accounts) {
      if (trustedMs !== undefined) account.dateStored(trustedMs);
      if (excessOf(account) > 0) this.#evict(account, this.#idleSeconds, allowed(excessOf(account)));
      const seconds = nowSeconds - account.oldestSeconds;
      if (seconds > this.#idleSeconds) idle.push({ account, seconds });
      while (2 * longest < seconds) longest *= 2;
    }
    for (let least = longest; least >= this.#idleSeconds; least /= 2) {
      for (const { account, seconds } of idle) {
        if (seconds > least && allowed(this.#excess) > 0) this.#evict(account, least, allowed(this.#excess));
      }
    }
    this.#nextShedCount = Math.min(this.#nextShedCount, OVERFLOW_STEP * this.#count);
    this.shedOverflow();
    if (this.#excess > 0) this.sweepSoon();
  }

  #evict(account: ProducerAccount, idleSeconds: number, most: number): void {
    const before = account.count;
    account.evict(this.nowSeconds() - idleSeconds, most);
    this.#evictions += before - account.count;
  }
}

const excessOf = ({ count }: ProducerAccount) => count - KEPT_FRACTION * MAX_PARTITION_PRODUCERS;
