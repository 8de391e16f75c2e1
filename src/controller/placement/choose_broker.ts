import { type Broker, hasRoom, type Layout, type PlacedPartition } from './layout.ts';
import { least } from './least.ts';
import { crowdingAt } from './spread.ts';

interface Choice {
  /** The broker whose replica is replaced. */
  readonly from?: Broker | undefined;
  readonly accepts?: ((broker: Broker) => boolean) | undefined;
  /** Among brokers that serve all goals equally, a lower rank is preferred. */
  readonly rankOf?: (broker: Broker) => number;
}

const reluctanceOf = ({ stance }: Broker): number => Number(stance !== 'open');

/** The broker for a replica, by the goals in their order: spread, room on the disk, the topic's replicas, all replicas. */
export function chooseBroker(
  { brokers }: Layout,
  partition: PlacedPartition,
  { accepts, from, rankOf }: Choice = {},
): Broker | undefined {
  const { replicas, topic } = partition;
  let best: Broker | undefined;
  let leastCrowding = Infinity;
  for (const broker of brokers) {
    if (broker.stance === 'closed' || broker.stance === 'leaving' || replicas.includes(broker)) continue;
    const crowding = crowdingAt(broker, replicas, from);
    if (crowding > leastCrowding || accepts?.(broker) === false) continue;
    const order =
      best === undefined || crowding < leastCrowding
        ? -1
        : reluctanceOf(broker) - reluctanceOf(best) ||
          broker.fullness - best.fullness ||
          Number(hasRoom(best, partition)) - Number(hasRoom(broker, partition)) ||
          topic.replicas[broker.index]! - topic.replicas[best.index]! ||
          broker.partitions.size - best.partitions.size ||
          (rankOf === undefined ? 0 : rankOf(broker) - rankOf(best));
    if (order >= 0) continue;
    best = broker;
    leastCrowding = crowding;
  }
  return best;
}

/** The one of these brokers that should lead a partition which has no preferred leader yet. */
export function chooseLeader(brokers: readonly Broker[], { topic }: PlacedPartition): Broker {
  return least(
    brokers,
    (one, other) =>
      reluctanceOf(one) - reluctanceOf(other) ||
      Number(other.takesLeaders) - Number(one.takesLeaders) ||
      one.fullness - other.fullness ||
      topic.leaders[one.index]! - topic.leaders[other.index]! ||
      one.leaders - other.leaders ||
      topic.replicas[one.index]! - topic.replicas[other.index]!,
  );
}

/** The replicas in the order in which they should leave: the most crowded first, then those of brokers with the most. */
export function byDispensability({ replicas, topic }: PlacedPartition): Broker[] {
  return replicas
    .toReversed()
    .sort(
      (one, other) =>
        crowdingAt(other, replicas) - crowdingAt(one, replicas) ||
        topic.replicas[other.index]! - topic.replicas[one.index]! ||
        other.partitions.size - one.partitions.size,
    );
}

/** Moves a replica. If it was the preferred leader, that role goes to the replica whose broker leads the fewest. */
export function replaceReplica(
  layout: Layout,
  partition: PlacedPartition,
  from: Broker,
  to: Broker | undefined,
): void {
  const { replicas } = partition;
  const after = replicas.flatMap(broker => (broker === from ? (to ?? []) : broker));
  const leader = replicas[0] === from && after.length > 0 ? chooseLeader(after, partition) : undefined;
  layout.move(partition, from, to);
  if (leader !== undefined) layout.lead(partition, leader);
}
