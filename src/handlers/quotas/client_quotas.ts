import type { ClientQuotasImage } from '../../metadata/image/client_quotas_image.ts';
import { MAX_QUOTA_CLIENTS } from '../../model/limits.ts';
import type { Clock } from '../../model/ports.ts';
import { partsOfPrincipal } from '../../model/principal.ts';
import type { RequestContext } from '../request_context.ts';
import { type BoundQuota, type QuotaKey, quotaOf, quotaOfIp } from './quota_lookup.ts';
import { type RateWindow, SampledRate } from './sampled_rate.ts';
import { TokenBucket } from './token_bucket.ts';

interface ClientQuotasOptions {
  readonly clock: Clock;
  readonly image: () => ClientQuotasImage;
  readonly windows: () => {
    readonly quotaWindowNum: number;
    readonly quotaWindowSizeSeconds: number;
    readonly controllerQuotaWindowNum: number;
    readonly controllerQuotaWindowSizeSeconds: number;
  };
}

/** The identity of a client for its quotas. */
export type QuotaClient = Pick<RequestContext, 'clientId' | 'client'>;

/**
 * Measures how much clients use of their quotas (KIP-13, KIP-124, KIP-599, KIP-612), and returns how long each must be
 * throttled. Clients without a quota are not measured. At most {@link MAX_QUOTA_CLIENTS} are kept; the least recently
 * used goes first.
 */
export class ClientQuotas {
  readonly #options: ClientQuotasOptions;
  /** The quotas of clients as of {@link #revision}, by {@link QuotaKey} and client. */
  readonly #bound = new Map<string, BoundQuota | undefined>();
  #revision = -1;
  /** Recent use, by {@link QuotaKey} and by the clients that share the quota; the least recently used is first. */
  readonly #rates = new Map<string, SampledRate>();
  readonly #buckets = new Map<string, TokenBucket>();

  constructor(options: ClientQuotasOptions) {
    this.#options = options;
  }

  /** The number of rates that are kept. */
  get rateCount(): number {
    return this.#rates.size;
  }

  /** Whether the client has this quota. Some use is measured only if it has. */
  has(key: QuotaKey, client: QuotaClient): boolean {
    return this.#quotaOf(key, client) !== undefined;
  }

  /**
   * Counts the bytes of a Produce request.
   * @returns the throttle time in milliseconds
   */
  produced(bytes: number, client: QuotaClient): number {
    return this.#record('producer_byte_rate', bytes, client);
  }

  /**
   * Counts the bytes of a Fetch response. A client that must be throttled gets an empty response, and nothing is
   * counted.
   * @returns the throttle time in milliseconds
   */
  fetched(bytes: number, client: QuotaClient): number {
    const quota = this.#quotaOf('consumer_byte_rate', client);
    if (quota === undefined) return 0;
    const rate = this.#rateOf('consumer_byte_rate', quota);
    const nowMs = this.#options.clock.monotonicMs();
    rate.record(bytes, nowMs);
    const excessMs = rate.excessMs(quota.perSecond, nowMs);
    if (excessMs > 0) rate.unrecord(bytes);
    return excessMs;
  }

  /**
   * Counts the bytes of a ShareFetch response. It is sent in any case, since its records are acquired.
   * @returns the throttle time in milliseconds
   */
  acquired(bytes: number, client: QuotaClient): number {
    return this.#record('consumer_byte_rate', bytes, client);
  }

  /** The most bytes that a Fetch response may have: the quota for a whole window. */
  maxFetchBytes(client: QuotaClient): number {
    const quota = this.#quotaOf('consumer_byte_rate', client);
    if (quota === undefined) return Number.POSITIVE_INFINITY;
    const { samples, sampleMs } = this.#window();
    return Math.max(1, Math.floor((quota.perSecond * samples * sampleMs) / 1000));
  }

  /**
   * Counts the time that a request kept this broker busy.
   * @returns the throttle time in milliseconds, at most the length of a sample
   */
  worked(busyMs: number, client: QuotaClient): number {
    const percentSeconds = busyMs / 10;
    return Math.min(this.#record('request_percentage', percentSeconds, client), this.#window().sampleMs);
  }

  /** Time for which the client must wait before it may create or delete partitions. */
  mutationDebtMs(client: QuotaClient): number {
    const quota = this.#quotaOf('controller_mutation_rate', client);
    return quota === undefined ? 0 : this.#debtMs(quota);
  }

  /**
   * Counts the partitions that a client created or deleted.
   * @returns the throttle time in milliseconds
   */
  mutated(partitions: number, client: QuotaClient): number {
    const quota = this.#quotaOf('controller_mutation_rate', client);
    if (quota === undefined) return 0;
    this.#debtMs(quota);
    this.#buckets.get(quota.sharedBy)!.take(partitions);
    return this.#debtMs(quota);
  }

  /**
   * Counts a new connection from an address.
   * @returns how many milliseconds the address must wait; above 0, the connection is refused
   */
  connected(ip: string): number {
    const image = this.#options.image();
    const quota = image.size === 0 ? undefined : quotaOfIp(image, ip);
    if (quota === undefined) return 0;
    const nowMs = this.#options.clock.monotonicMs();
    const rate = this.#rateOf('connection_creation_rate', quota);
    rate.record(1, nowMs);
    const excessMs = rate.excessMs(quota.perSecond, nowMs);
    if (excessMs > 0) rate.unrecord(1);
    return excessMs;
  }

  #record(key: QuotaKey, amount: number, client: QuotaClient): number {
    const quota = this.#quotaOf(key, client);
    if (quota === undefined) return 0;
    const nowMs = this.#options.clock.monotonicMs();
    const rate = this.#rateOf(key, quota);
    rate.record(amount, nowMs);
    return rate.excessMs(quota.perSecond, nowMs);
  }

  #debtMs(quota: BoundQuota): number {
    const { controllerQuotaWindowNum, controllerQuotaWindowSizeSeconds } = this.#options.windows();
    const burst = quota.perSecond * controllerQuotaWindowNum * controllerQuotaWindowSizeSeconds;
    const nowMs = this.#options.clock.monotonicMs();
    const bucket = remembered(this.#buckets, quota.sharedBy, () => new TokenBucket(burst, nowMs));
    return bucket.debtMs(quota.perSecond, { burst, nowMs });
  }

  #rateOf(key: QuotaKey, { sharedBy }: BoundQuota): SampledRate {
    return remembered(this.#rates, `${key} ${sharedBy}`, () => {
      this.#forgetIdleRates();
      return new SampledRate(this.#window());
    });
  }

  /** An idle rate is the same as a new one. Without this, clients with random ids would fill the map to its limit. */
  #forgetIdleRates(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [name, rate] of this.#rates) {
      if (!rate.isIdle(nowMs)) return;
      this.#rates.delete(name);
    }
  }

  #window(): RateWindow {
    const { quotaWindowNum, quotaWindowSizeSeconds } = this.#options.windows();
    return { samples: quotaWindowNum, sampleMs: quotaWindowSizeSeconds * 1000 };
  }

  #quotaOf(key: QuotaKey, { clientId, client }: QuotaClient): BoundQuota | undefined {
    const image = this.#options.image();
    if (image.size === 0) return undefined;
    if (image.revision !== this.#revision) {
      this.#revision = image.revision;
      this.#bound.clear();
    }
    // Both names may have spaces. With the length of one, they can't be taken for those of another client.
    const name = `${key} ${clientId.length} ${clientId}${client.principal}`;
    if (this.#bound.has(name)) return this.#bound.get(name);
    const [, user] = partsOfPrincipal(client.principal);
    const quota = quotaOf(image, key, { user, clientId });
    if (this.#bound.size >= MAX_QUOTA_CLIENTS) this.#bound.clear();
    this.#bound.set(name, quota);
    return quota;
  }
}

/** Finds or makes the entry of a key, and moves it to the end. The first entry goes if there are too many. */
function remembered<T>(map: Map<string, T>, key: string, make: () => T): T {
  const value = map.get(key) ?? make();
  map.delete(key);
  map.set(key, value);
  if (map.size > MAX_QUOTA_CLIENTS) map.delete(map.keys().next().value!);
  return value;
}
