import type { NodeId } from '../model/ids.ts';
import type { Clock } from '../model/ports.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import type { ThrottledReplicas } from '../settings/parsers.ts';
import type { Partition } from './partition.ts';

interface ReplicationThrottleOptions {
  readonly clock: Clock;
  readonly settings: () => BrokerSettings;
  /** `leader` limits what this broker sends, `follower` what it fetches. */
  readonly side: 'leader' | 'follower';
}

interface Sample {
  readonly startMs: number;
  bytes: number;
}

/**
 * Limits the replication rate of throttled replicas that are not in sync (KIP-73). Compares the rate of the last
 * samples with `leader.replication.throttled.rate` or `follower.replication.throttled.rate`.
 */
export class ReplicationThrottle {
  readonly #options: ReplicationThrottleOptions;
  /** The oldest sample first; at most `replication.quota.window.num`. */
  #samples: Sample[] = [];

  constructor(options: ReplicationThrottleOptions) {
    this.#options = options;
  }

  #rate(): number {
    const settings = this.#options.settings();
    return this.#options.side === 'leader'
      ? settings.leaderReplicationThrottledRate
      : settings.followerReplicationThrottledRate;
  }

  /** Whether a rate is configured. */
  get isLimited(): boolean {
    return this.#rate() < Number.MAX_SAFE_INTEGER;
  }

  /** Whether the topic's settings throttle this broker's replica of the partition. */
  concerns({ config, index }: Partition, brokerId: NodeId): boolean {
    const replicas: ThrottledReplicas =
      this.#options.side === 'leader'
        ? config.leaderReplicationThrottledReplicas
        : config.followerReplicationThrottledReplicas;
    if (replicas === '*') return true;
    return replicas.some(each => each.partition === index && each.brokerId === brokerId);
  }

  /** Counts replicated bytes. */
  record(bytes: number): void {
    if (bytes === 0) return;
    const { replicationQuotaWindowNum, replicationQuotaWindowSizeSeconds } = this.#options.settings();
    const nowMs = this.#options.clock.monotonicMs();
    const windowMs = replicationQuotaWindowSizeSeconds * 1000;
    const last = this.#samples.at(-1);
    if (last !== undefined && nowMs - last.startMs < windowMs) last.bytes += bytes;
    else this.#samples.push({ startMs: nowMs, bytes });
    if (this.#samples.length > replicationQuotaWindowNum) this.#samples.shift();
  }

  isExceeded(): boolean {
    const { replicationQuotaWindowNum, replicationQuotaWindowSizeSeconds } = this.#options.settings();
    const windowMs = replicationQuotaWindowSizeSeconds * 1000;
    const nowMs = this.#options.clock.monotonicMs();
    while (
      this.#samples.length > 0 &&
      nowMs - this.#samples[0]!.startMs >= windowMs * replicationQuotaWindowNum
    ) {
      this.#samples.shift();
    }
    if (this.#samples.length === 0) return false;
    let bytes = 0;
    for (const sample of this.#samples) bytes += sample.bytes;
    // As in Kafka, a first burst is spread over all windows but one.
    const spanMs = Math.max(
      nowMs - this.#samples[0]!.startMs,
      windowMs * Math.max(1, replicationQuotaWindowNum - 1),
    );
    return (bytes * 1000) / spanMs > this.#rate();
  }
}
