import { FLIPS } from '../faults/fault_kinds.ts';
import { countBrokers, type Scenario } from '../scenarios/scenario.ts';
import { SCENARIOS } from '../scenarios/scenarios.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { WorldOptions } from '../world/world.ts';
import type { Plan } from './plan.ts';

interface ClusterOptions {
  readonly world: Omit<WorldOptions, 'seed'>;
  readonly defaultMinIsr: number;
  /** The value of `replica.lag.time.max.ms`, if it is set. */
  readonly lagLimitMs: number | undefined;
  /** Draws settings for a node that restarts. */
  readonly rollingProperties: (random: SeededRandom) => readonly string[];
}

const DISK_BYTES = 100_000_000_000;
const LAG_LIMIT_MS = 4_000;

/** Settings that change how nodes work, but not what they promise, as a rolling upgrade would. */
const ROLLING_PROPERTIES = [
  [],
  ['num.replica.fetchers=2'],
  ['replica.fetch.wait.max.ms=100'],
  ['broker.heartbeat.interval.ms=200'],
  ['log.index.interval.bytes=1024'],
  ['max.incremental.fetch.session.cache.slots=2'],
  ['metadata.log.max.record.bytes.between.snapshots=2000'],
];

/** Draws the settings and the speed of the planned cluster. */
export function clusterOptions(plan: Plan, random: SeededRandom): ClusterOptions {
  const [combined, controllers, brokers] = plan.shape;
  const replicationFactor = Math.min(3, countBrokers(plan.shape));
  const isDefault = plan.settings === 'default';
  const lagLimitMs = plan.settings === 'lag limit' ? LAG_LIMIT_MS : undefined;
  const defaultMinIsr = isDefault && replicationFactor < 3 ? 1 : Math.min(2, replicationFactor);
  const ofAllNodes = [...(isDefault ? [] : tunedMetadata(random)), ...neededByFaults(plan)];
  const ofScenarios = plan.scenarios.flatMap(name => {
    const { properties = [] }: Scenario = SCENARIOS[name];
    return typeof properties === 'function' ? properties(random) : properties;
  });
  return {
    world: {
      combined,
      controllers,
      brokers,
      machines: plan.machines > 0 ? plan.machines : undefined,
      hasSecondDirectories: plan.directories === 2,
      properties: [
        ...ofAllNodes,
        ...(isDefault ? [] : tunedBrokers(replicationFactor, random)),
        ...(lagLimitMs === undefined ? [] : [`replica.lag.time.max.ms=${lagLimitMs}`]),
        ...ofScenarios,
      ],
      controllerProperties: plan.hasPlainControllers
        ? [...ofAllNodes, ...ofScenarios.filter(isForControllers)]
        : undefined,
      latencyMs: random.pick([0.2, 0.5, 2]),
      diskSyncMs: random.pick([0.2, 1, 5]),
      diskReadMs: random.pick([0.1, 0.5]),
      diskCapacityBytes: DISK_BYTES,
      parallelSyncs: random.pick([undefined, undefined, 10]),
    },
    defaultMinIsr,
    lagLimitMs,
    rollingProperties: own => (isDefault ? [] : own.pick(ROLLING_PROPERTIES)),
  };
}

/** The manual asks for these settings on controllers too. */
function isForControllers(line: string): boolean {
  return /^(self\.healing|delegation\.token|remote\.log\.storage)\./.test(line);
}

/** A run lasts minutes, and has to see the end of what its faults cause. */
function neededByFaults({ faults: { weights }, scenarios }: Plan): string[] {
  return [
    ...('clock jump' in weights || scenarios.includes('clocks') ? ['clock.doubt.ms=30000'] : []),
    ...(FLIPS.some(kind => kind in weights) ? ['log.scrub.interval.ms=15000'] : []),
  ];
}

function tunedMetadata(random: SeededRandom): string[] {
  return [
    `metadata.log.max.record.bytes.between.snapshots=${random.pick([5_000, 50_000, 20_000_000])}`,
    'internal.metadata.log.segment.bytes=20000',
    `metadata.max.idle.interval.ms=${random.pick([500, 5_000])}`,
    'alert.broker.down.for.ms=2000',
    'alert.under.min.isr.for.ms=2000',
    'alert.under.replicated.partitions.for.ms=2000',
  ];
}

function tunedBrokers(replicationFactor: number, random: SeededRandom): string[] {
  return [
    // Three brokers get the same values by default, and a setting would hide a wrong default.
    ...(replicationFactor < 3
      ? [`default.replication.factor=${replicationFactor}`, `min.insync.replicas=${replicationFactor}`]
      : []),
    ...['offsets.topic', 'share.coordinator.state.topic', 'transaction.state.log'].flatMap(topic => [
      `${topic}.replication.factor=${replicationFactor}`,
      `${topic}.num.partitions=3`,
    ]),
    'transaction.abort.timed.out.transaction.cleanup.interval.ms=2000',
    `replica.fetch.wait.max.ms=${random.pick([500, 1_500])}`,
    'log.segment.delete.delay.ms=5000',
    // Small journals use their files again, and are full at times.
    `log.journal.bytes=${random.pick([0, 100_000, 1_000_000, 4_000_000])}`,
    'log.scrub.interval.ms=15000',
  ];
}
