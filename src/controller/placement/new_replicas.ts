import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { asNodeId, asPartitionIndex, type NodeId } from '../../model/ids.ts';
import type { Random } from '../../model/ports.ts';
import { shuffled } from '../../model/shuffled.ts';
import { chooseBroker, chooseLeader } from './choose_broker.ts';
import { type Broker, type BrokerFacts, Layout } from './layout.ts';
import { least } from './least.ts';

interface NewPartitions {
  /** Each is `open`, or `reluctant` because it is down. The latter never leads. */
  readonly brokers: readonly BrokerFacts[];
  readonly count: number;
  readonly replicationFactor: number;
  /** The replicas of the partitions that the topic has already. */
  readonly existing?: readonly (readonly number[])[];
}

/**
 * Chooses the replicas of new partitions by the goals of `planner.ts`. The first of each partition is its leader. Among equal
 * brokers, those are preferred that have followed this leader least, so that all share the load when one fails. The rest
 * is random.
 *
 * Kafka places replicas in stripes over racks and brokers. With as many racks as brokers per rack, one broker of each
 * rack gets all leaderships of a round. This placement is even after every round.
 *
 * @returns the replicas of each partition; INVALID_REPLICATION_FACTOR when there are too few brokers
 */
export function placeReplicas(
  { brokers, count, existing = [], replicationFactor }: NewPartitions,
  random: Random,
): NodeId[][] | Failure {
  const isAnyOpen = brokers.some(({ stance }) => stance === 'open');
  if (replicationFactor > brokers.length || !isAnyOpen) {
    return new Failure(
      Errors.INVALID_REPLICATION_FACTOR,
      isAnyOpen
        ? `Cannot place ${replicationFactor} replicas: only ${brokers.length} registered brokers accept new replicas`
        : `Cannot place replicas: none of the ${brokers.length} registered brokers is active`,
    );
  }
  const layout = new Layout(shuffled(brokers, random));
  const add = (replicas: readonly number[]) =>
    layout.add({ topic: '', partition: asPartitionIndex(layout.partitions.length), replicas });
  const known = new Set(brokers.map(({ id }) => id));
  for (const replicas of existing) add(replicas.filter(id => known.has(id)));
  const followed = new PairCounts(brokers.length);
  const succeeded = new PairCounts(brokers.length);
  return Array.from({ length: count }, () => {
    const partition = add([]);
    const leader = chooseLeader(layout.brokers, partition);
    layout.move(partition, undefined, leader);
    const rankOf = (follower: Broker) => followed.of(follower, leader);
    while (partition.replicas.length < replicationFactor)
      layout.move(partition, undefined, chooseBroker(layout, partition, { rankOf }));
    const followers = partition.replicas.slice(1);
    if (followers.length === 0) return [asNodeId(leader.id)];
    for (const follower of followers) followed.raise(follower, leader);
    // The second replica takes over when the leader fails.
    const successor = least(
      followers,
      (one, other) =>
        Number(one.stance !== 'open') - Number(other.stance !== 'open') ||
        succeeded.of(one, leader) - succeeded.of(other, leader),
    );
    succeeded.raise(successor, leader);
    return [leader, successor, ...followers.filter(each => each !== successor)].map(({ id }) => asNodeId(id));
  });
}

/** A count for each pair of a follower and a leader. */
class PairCounts {
  readonly #brokerCount: number;
  readonly #counts = new Map<number, number>();

  constructor(brokerCount: number) {
    this.#brokerCount = brokerCount;
  }

  of(follower: Broker, leader: Broker): number {
    return this.#counts.get(follower.index * this.#brokerCount + leader.index) ?? 0;
  }

  raise(follower: Broker, leader: Broker): void {
    this.#counts.set(follower.index * this.#brokerCount + leader.index, this.of(follower, leader) + 1);
  }
}
