import type { SeededRandom } from '../seeded_random.ts';
import { CONSUMER_SESSION_MS } from '../workload/groups/group_witness.ts';
import { SHARE_DELIVERY_LIMIT } from '../workload/groups/share_workload.ts';
import { PRODUCER_BUDGET_PROPERTIES } from '../workload/passing_producers.ts';
import type { WorldOptions } from '../world/world.ts';
import type { Profile } from './profiles.ts';

interface DrawnCluster {
  /** In words: `3 combined`. */
  readonly shape: string;
  readonly world: Omit<WorldOptions, 'seed'>;
  readonly defaultMinIsr: number;
  /** Draws settings for a node that restarts. */
  readonly rollingProperties: (random: SeededRandom) => readonly string[];
}

const GIGABYTE = 1_000_000_000;

/** Draws the size, the settings and the speed of a cluster from the seed. */
export function drawCluster(profile: Profile, random: SeededRandom): DrawnCluster {
  const pick = <T>(from: readonly T[]): T => from[random.below(from.length)]!;
  const [combined, controllers, brokers] = pick(profile.shapes);
  const replicationFactor = Math.min(3, combined + brokers);
  const defaultMinIsr = Math.min(2, replicationFactor);
  const parts = [
    [combined, 'combined'],
    [controllers, 'controllers'],
    [brokers, 'brokers'],
  ] as const;
  return {
    shape: parts
      .filter(([count]) => count > 0)
      .map(([count, name]) => `${count} ${name}`)
      .join(' + '),
    world: {
      combined,
      controllers,
      brokers,
      machines: profile.machines,
      properties: [
        // Three brokers get the same values by default, and a setting would hide a wrong default.
        ...(replicationFactor < 3
          ? [`default.replication.factor=${replicationFactor}`, `min.insync.replicas=${defaultMinIsr}`]
          : []),
        `offsets.topic.replication.factor=${replicationFactor}`,
        'offsets.topic.num.partitions=3',
        `group.consumer.min.session.timeout.ms=${CONSUMER_SESSION_MS}`,
        `group.consumer.session.timeout.ms=${CONSUMER_SESSION_MS}`,
        'group.consumer.min.heartbeat.interval.ms=500',
        'group.consumer.heartbeat.interval.ms=1000',
        `group.streams.min.session.timeout.ms=${CONSUMER_SESSION_MS}`,
        `group.streams.session.timeout.ms=${CONSUMER_SESSION_MS}`,
        'group.streams.min.heartbeat.interval.ms=500',
        'group.streams.heartbeat.interval.ms=1000',
        'group.streams.num.standby.replicas=1',
        'group.share.min.session.timeout.ms=6000',
        'group.share.session.timeout.ms=6000',
        'group.share.min.heartbeat.interval.ms=500',
        'group.share.heartbeat.interval.ms=1000',
        'group.share.min.record.lock.duration.ms=1000',
        'group.share.record.lock.duration.ms=3000',
        `group.share.delivery.count.limit=${SHARE_DELIVERY_LIMIT}`,
        'group.share.initialize.retry.interval.ms=3000',
        `share.coordinator.state.topic.replication.factor=${replicationFactor}`,
        'share.coordinator.state.topic.num.partitions=3',
        `transaction.state.log.replication.factor=${replicationFactor}`,
        'transaction.state.log.num.partitions=3',
        'transaction.abort.timed.out.transaction.cleanup.interval.ms=2000',
        `metadata.log.max.record.bytes.between.snapshots=${pick([5_000, 50_000, 20_000_000])}`,
        'internal.metadata.log.segment.bytes=20000',
        `metadata.max.idle.interval.ms=${pick([500, 5_000])}`,
        // Shorter than in a real cluster, because a simulated one lives for minutes only.
        ...(profile.sickness === undefined ? ['replica.lag.time.max.ms=4000'] : []),
        `replica.fetch.wait.max.ms=${pick([500, 1_500])}`,
        'log.segment.delete.delay.ms=5000',
        'clock.doubt.ms=30000',
        'log.scrub.interval.ms=15000',
        ...(profile.undoes === true
          ? ['log.retention.check.interval.ms=1000', 'log.initial.task.delay.ms=500']
          : []),
        ...(profile.hasTables === true ? cleanerProperties(pick([0.000_001, 0.000_003, 0.9])) : []),
        ...(profile.hasPassingProducers === true ? PRODUCER_BUDGET_PROPERTIES : []),
        'alert.broker.down.for.ms=2000',
        'alert.under.min.isr.for.ms=2000',
        'alert.under.replicated.partitions.for.ms=2000',
        // The default is more than a simulated disk holds.
        'alert.out.of.space.threshold=1000000',
        ...(profile.scenario?.properties ?? []),
      ],
      latencyMs: pick([0.2, 0.5, 2]),
      diskSyncMs: pick([0.2, 1, 5]),
      diskReadMs: pick([0.1, 0.5]),
      diskCapacityBytes: GIGABYTE,
      parallelSyncs: profile.parallelSyncs,
    },
    defaultMinIsr,
    rollingProperties,
  };
}

/** Frequent compaction and retention. The smallest key table holds four keys. */
function cleanerProperties(loadFactor: number): string[] {
  return [
    `log.cleaner.io.buffer.load.factor=${loadFactor}`,
    'log.cleaner.backoff.ms=300',
    'log.retention.check.interval.ms=1000',
    'log.initial.task.delay.ms=500',
  ];
}

/** Settings that change how nodes work, but not what they promise, as a rolling upgrade would. */
function rollingProperties(random: SeededRandom): string[] {
  const choices = [
    [],
    ['num.replica.fetchers=2'],
    ['replica.fetch.wait.max.ms=100'],
    ['broker.heartbeat.interval.ms=200'],
    ['log.index.interval.bytes=1024'],
    ['max.incremental.fetch.session.cache.slots=2'],
    ['metadata.log.max.record.bytes.between.snapshots=2000'],
  ];
  return choices[random.below(choices.length)]!;
}
