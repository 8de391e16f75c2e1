/* The goals that keep records safe: all replicas exist, they are spread, and no disk is nearly full. */
import { partitionKey } from '../../client/topic_partition.ts';
import { byDispensability, chooseBroker, replaceReplica } from './choose_broker.ts';
import { type Broker, hasRoom, type Layout, type PlacedPartition, type Steps } from './layout.ts';
import { crowdingAt, crowdingChange } from './spread.ts';

/** A replica below this fraction of a disk is not worth a move to relieve the disk. */
const NEGLIGIBLE = 1e-4;

export const isFree = ({ facts }: PlacedPartition): boolean => facts.isFixed !== true;

/** Whether an optional copy may go to the broker. */
function takesCopy(broker: Broker, partition: PlacedPartition): boolean {
  return broker.stance === 'open' && hasRoom(broker, partition);
}

/** Whether a replica may move for a lower goal than these. */
export function isSafeMove(partition: PlacedPartition, from: Broker, to: Broker): boolean {
  const { replicas } = partition;
  return !replicas.includes(to) && crowdingChange(replicas, from, to) <= 0 && takesCopy(to, partition);
}

/**
 * Replaces the replicas of leaving brokers, and adds or removes replicas. A partition has fewer than it should afterwards
 * if there are too few brokers.
 */
export function* completeReplicas(layout: Layout, replicationFactor: number | undefined): Steps {
  for (const partition of layout.partitions.filter(isFree)) {
    yield;
    const { before, replicas } = partition;
    const wanted = replicationFactor ?? before.length;
    for (const from of before.filter(({ stance }) => stance === 'leaving')) {
      const to = replicas.length > wanted ? undefined : chooseBroker(layout, partition, { from });
      replaceReplica(layout, partition, from, to);
      layout.keep(partition, 'replace');
    }
    while (replicas.length > wanted) {
      const [first, second] = byDispensability(partition) as [Broker, Broker];
      const sparesLeader =
        first === replicas[0] && crowdingAt(first, replicas) === crowdingAt(second, replicas);
      replaceReplica(layout, partition, sparesLeader ? second : first, undefined);
      layout.keep(partition, 'replicas');
    }
    while (replicas.length < wanted) {
      const to = chooseBroker(layout, partition);
      if (to === undefined) break;
      layout.move(partition, undefined, to);
      layout.keep(partition, 'replicas');
    }
  }
}

/** Moves replicas that share a machine or a rack to brokers where they share less. */
export function* spreadReplicas(layout: Layout): Steps {
  const isCrowded = ({ replicas }: PlacedPartition) => replicas.some(each => crowdingAt(each, replicas) > 0);
  const crowded = layout.partitions.filter(each => isFree(each) && isCrowded(each));
  for (const partition of crowded.sort((one, other) => one.sizeBytes - other.sizeBytes)) {
    do yield;
    while (spreadOnce(layout, partition));
  }
}

function spreadOnce(layout: Layout, partition: PlacedPartition): boolean {
  const { replicas } = partition;
  for (const from of byDispensability(partition)) {
    const crowding = crowdingAt(from, replicas);
    if (crowding === 0) break;
    const accepts = (to: Broker) => crowdingAt(to, replicas, from) < crowding && takesCopy(to, partition);
    const to = chooseBroker(layout, partition, { from, accepts });
    if (to === undefined) continue;
    replaceReplica(layout, partition, from, to);
    layout.keep(partition, 'spread');
    return true;
  }
  return false;
}

/** Moves replicas off nearly full disks: first the largest that do not free too much, then the smallest that frees the rest. */
export function* relieveDisks(layout: Layout): Steps {
  for (const from of layout.brokers) {
    const { disks } = from;
    if (disks.excessBytes <= 0) continue;
    const { logs, totalBytes } = disks.fullest!;
    const largestFirst = [...from.partitions]
      .filter(each => isFree(each) && each.sizeBytes >= totalBytes * NEGLIGIBLE)
      .filter(({ facts }) => logs?.has(partitionKey(facts)) ?? true)
      .sort((one, other) => other.sizeBytes - one.sizeBytes);
    const relieve = (partition: PlacedPartition) => {
      const to = chooseBroker(layout, partition, { from, accepts: to => isSafeMove(partition, from, to) });
      if (to === undefined) return;
      replaceReplica(layout, partition, from, to);
      layout.keep(partition, 'disk');
    };
    for (const partition of largestFirst) {
      yield;
      if (partition.sizeBytes <= disks.excessBytes) relieve(partition);
    }
    for (const partition of largestFirst.toReversed()) {
      yield;
      if (disks.excessBytes > 0 && from.partitions.has(partition)) relieve(partition);
    }
  }
}
