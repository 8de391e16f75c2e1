import type { VolumeLimits } from '../../../harness/block_device.ts';

export type ProducerName = 'librdkafka' | 'Java' | 'kafkajs';

/** One producer that sends records to random partitions of a topic with a replica on each node, with `acks=all`. */
export interface SteadyLoad {
  readonly id: string;
  /** The default is 3. */
  readonly nodes?: 1;
  readonly producer: ProducerName;
  readonly partitions: number;
  readonly recordBytes: number;
  readonly lingerMs: number;
  /** Records are due at this rate, whether or not earlier ones are acknowledged. */
  readonly perSecond?: number;
  /** Without a rate, this many records are unacknowledged at all times. */
  readonly inFlight?: number;
  readonly batchBytes?: number;
  /** The additional time of each fsync. */
  readonly fsyncMs?: number;
  /** The limits of each node's volume. */
  readonly volume?: VolumeLimits;
  readonly isCaching?: boolean;
  readonly hasBusyNeighbours?: boolean;
}

export const SMALL = {
  id: 'small',
  producer: 'librdkafka',
  partitions: 6,
  recordBytes: 1000,
  lingerMs: 5,
  perSecond: 500,
} as const;
const WIDE = { ...SMALL, partitions: 300, perSecond: 2000 } as const;
const LARGE = { producer: 'librdkafka', partitions: 6, recordBytes: 20_000, lingerMs: 0 } as const;

const JAVA_LOADS = [500, 2000, 8000, 16_000].map(
  perSecond => ({ ...SMALL, id: `java-${perSecond}`, producer: 'Java', perSecond }) as const,
);

/** The points of the plot. */
export const CURVE = JAVA_LOADS.map(load => ({ ...load, id: `one-${load.id}`, nodes: 1 }) as const);

export const LOADS: readonly SteadyLoad[] = [
  { ...SMALL, id: 'one-small', nodes: 1 },
  { ...SMALL, id: 'one-kafkajs', nodes: 1, producer: 'kafkajs', lingerMs: 0 },
  ...CURVE,
  { ...SMALL, id: 'light', perSecond: 50 },
  { ...SMALL, id: 'light-kafkajs', producer: 'kafkajs', lingerMs: 0, perSecond: 50 },
  { ...SMALL, id: 'light-java', producer: 'Java', perSecond: 50 },
  SMALL,
  { ...SMALL, id: 'small-kafkajs', producer: 'kafkajs', lingerMs: 0 },
  ...JAVA_LOADS,
  { ...WIDE, id: 'wide-500', perSecond: 500 },
  { ...WIDE, id: 'wide' },
  { ...WIDE, id: 'wide-slow', fsyncMs: 2 },
  { ...WIDE, id: 'wide-slow-java', fsyncMs: 2, producer: 'Java' },
  // These limits are included in a usual cloud volume.
  { ...WIDE, id: 'wide-volume', volume: { operationsPerSecond: 3000, bytesPerSecond: 125e6 } },
  { ...WIDE, id: 'wide-slow-caching', fsyncMs: 2, isCaching: true },
  { ...LARGE, id: 'large', perSecond: 300 },
  { ...LARGE, id: 'large-neighbours', perSecond: 300, hasBusyNeighbours: true },
  { ...LARGE, id: 'large-awaited', inFlight: 4 },
  {
    id: 'saturation',
    producer: 'Java',
    partitions: 6,
    recordBytes: 1000,
    lingerMs: 5,
    inFlight: 4000,
    batchBytes: 131_072,
  },
];

export function describeLoad(load: SteadyLoad): string {
  const amount =
    load.perSecond === undefined
      ? `${load.inFlight?.toLocaleString('en')} in flight`
      : `${load.perSecond.toLocaleString('en')}/s`;
  return [
    ...(load.nodes === 1 ? ['one node'] : []),
    `${amount} × ${load.recordBytes / 1000} KB`,
    `${load.partitions} partitions`,
    load.producer,
    ...(load.fsyncMs ? [`fsync +${load.fsyncMs} ms`] : []),
    ...(load.volume
      ? [
          `${load.volume.operationsPerSecond.toLocaleString('en')} IOPS and ${load.volume.bytesPerSecond / 1e6} MB/s`,
        ]
      : []),
    ...(load.isCaching ? ['`write.caching`'] : []),
    ...(load.hasBusyNeighbours ? ['a busy loop on each core'] : []),
  ].join(', ');
}
