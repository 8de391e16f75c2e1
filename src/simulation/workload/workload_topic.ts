import type { SeededRandom } from '../seeded_random.ts';

/** A topic of the workload, and what is promised for its records. */
export interface WorkloadTopic {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly minIsr: number;
  readonly configs: Readonly<Record<string, string>>;
  /** How producers write to it. */
  readonly acks: -1 | 0 | 1;
  readonly isIdempotent: boolean;
  /** Whether readers read it, and what they receive is checked. */
  readonly isRead: boolean;
  /** Whether its records are deleted again and again. */
  readonly isTrimmed?: boolean;
  /** Whether it is written in transactions, which have checks of their own. */
  readonly isInTransactions?: boolean;
}

/** Small segments, so that logs roll and have indexes and producer snapshots. */
const SMALL_SEGMENTS = { 'internal.segment.bytes': '16384', 'index.interval.bytes': '512' };
/** So small that a power failure hits several unsynced segments. */
const TINY_SEGMENTS = { 'internal.segment.bytes': '2048', 'index.interval.bytes': '256' };

/**
 * Everything is promised for `strict`. Records in `loose` may be lost or written twice, but must not vanish after
 * they were read. Records in `cached` are acknowledged before they are synced, so a power failure tears the ends of
 * its logs: a replica that comes back from one must not lead before it has caught up, unless no other one can. After
 * a power failure of all replicas nothing is promised, so `cached` has no readers, but its replicas have to obey the
 * same invariants. It has fewer replicas than there are brokers (if there are more than two), so that reassignments
 * move them.
 * @param isUnclean whether `cached` allows unclean elections. Without them it keeps all records that a running replica has
 */
export function workloadTopics(
  brokerCount: number,
  random: SeededRandom,
  { isUnclean }: { readonly isUnclean: boolean },
): readonly WorkloadTopic[] {
  const replicationFactor = Math.min(3, brokerCount);
  const minIsr = Math.min(2, replicationFactor);
  return [
    {
      name: 'strict',
      partitions: 2 + random.below(3),
      replicationFactor,
      minIsr,
      configs: { 'min.insync.replicas': String(minIsr), ...SMALL_SEGMENTS },
      acks: -1,
      isIdempotent: true,
      isRead: true,
    },
    {
      name: 'loose',
      partitions: 1 + random.below(2),
      replicationFactor,
      minIsr: 1,
      configs: { 'min.insync.replicas': '1', ...SMALL_SEGMENTS },
      acks: random.chance(0.7) ? 1 : 0,
      isIdempotent: false,
      isRead: true,
    },
    {
      name: 'cached',
      partitions: 2,
      replicationFactor: minIsr,
      minIsr,
      configs: {
        'min.insync.replicas': String(minIsr),
        'write.caching': 'true',
        'unclean.leader.election.enable': String(isUnclean),
        ...TINY_SEGMENTS,
      },
      acks: -1,
      isIdempotent: true,
      isRead: false,
    },
  ];
}

/**
 * Its producer waits for batches of several records, so that deletions often end inside of one. It has fewer replicas
 * than there are brokers, so that reassignments create new ones.
 */
export function trimmedTopic(brokerCount: number): WorkloadTopic {
  const minIsr = Math.min(2, brokerCount);
  return {
    name: 'trimmed',
    partitions: 2,
    replicationFactor: minIsr,
    minIsr,
    configs: { 'min.insync.replicas': String(minIsr), ...SMALL_SEGMENTS },
    acks: -1,
    isIdempotent: true,
    isRead: false,
    isTrimmed: true,
  };
}

/** The same topic for large records. */
export function withLargeSegments(topic: WorkloadTopic): WorkloadTopic {
  return { ...topic, configs: { ...topic.configs, 'internal.segment.bytes': '131072' } };
}
