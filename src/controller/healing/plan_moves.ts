import type { TopicPartition } from '../../client/topic_partition.ts';
import { type BrokerOnMachine, machineOfId } from '../../model/machines.ts';
import { least } from '../least.ts';

interface PlacedPartition extends TopicPartition {
  readonly replicas: readonly number[];
}

export interface PlannedMove extends TopicPartition {
  readonly before: readonly number[];
  readonly replicas: readonly number[];
}

interface TargetBroker extends BrokerOnMachine {
  readonly rack: string | null;
}

export interface PlanTargets {
  /** The brokers that may have replicas. */
  readonly brokers: readonly TargetBroker[];
  /** The new number of replicas of each partition; by default unchanged. */
  readonly replicationFactor?: number;
}

/**
 * Plans the replicas of partitions. Replicas on allowed brokers stay. The others go to the brokers with the fewest
 * replicas, and to different machines and racks if possible. Leaders are distributed in the same way.
 * @returns only the partitions that change
 */
export function planMoves(
  partitions: readonly PlacedPartition[],
  { brokers, replicationFactor }: PlanTargets,
): PlannedMove[] {
  const targets = new Map(brokers.map(broker => [broker.id, broker]));
  const replicaLoad = new Map(brokers.map(({ id }) => [id, 0]));
  const leaderLoad = new Map(brokers.map(({ id }) => [id, 0]));
  const add = (load: Map<number, number>, id: number) => load.set(id, (load.get(id) ?? 0) + 1);
  for (const { replicas } of partitions) for (const id of replicas) if (targets.has(id)) add(replicaLoad, id);
  const moves: PlannedMove[] = [];
  for (const { partition, replicas: before, topic } of partitions) {
    const wanted = Math.min(replicationFactor ?? before.length, brokers.length);
    const kept = before.filter(id => targets.has(id)).slice(0, wanted);
    const replicas = [...kept];
    while (replicas.length < wanted) {
      const next = leastLoaded(replicaLoad, { taken: replicas, targets });
      replicas.push(next);
      add(replicaLoad, next);
    }
    const leader = kept.includes(before[0]!)
      ? before[0]!
      : leastLoaded(leaderLoad, { among: replicas, taken: [], targets });
    add(leaderLoad, leader);
    const ordered = [leader, ...replicas.filter(id => id !== leader)];
    if (ordered.join() !== before.join()) moves.push({ topic, partition, before, replicas: ordered });
  }
  return moves;
}

interface Choice {
  readonly taken: readonly number[];
  readonly targets: ReadonlyMap<number, TargetBroker>;
  readonly among?: readonly number[];
}

function leastLoaded(load: ReadonlyMap<number, number>, { among, targets, taken }: Choice): number {
  const rackOf = (id: number) => targets.get(id)?.rack ?? null;
  const takenRacks = new Set(taken.map(rackOf).filter(rack => rack !== null));
  const takenMachines = new Set(taken.map(id => machineOfId(id, targets)));
  const sharesMachine = (id: number) => Number(takenMachines.has(machineOfId(id, targets)));
  const sharesRack = (id: number) => Number(takenRacks.has(rackOf(id)!));
  const free = [...load].filter(([id]) => !taken.includes(id) && (among?.includes(id) ?? true));
  return least(
    free,
    ([one, oneCount], [other, otherCount]) =>
      sharesMachine(one) - sharesMachine(other) ||
      sharesRack(one) - sharesRack(other) ||
      oneCount - otherCount,
  )[0];
}
