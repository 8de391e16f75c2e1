import type { TopicMetadata } from '../../client/cluster_metadata.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { type PlannedMove, type PlanTargets, planMoves } from '../../controller/healing/plan_moves.ts';
import { counted } from '../../model/counted.ts';

/** A planned change of a partition with a replica on the broker. */
export interface DrainStep extends PlannedMove {
  readonly isLedHere: boolean;
  /** The reason why the partition cannot leave the broker; null if it can. */
  readonly obstacle: string | null;
}

/** Plans to make the next in-sync replica of each partition the preferred replica and leader. Moves no replicas. */
export function planLeaders(
  nodeId: number,
  topics: readonly TopicMetadata[],
  brokers: PlanTargets['brokers'],
): DrainStep[] {
  return heldBy(nodeId, topics).flatMap(({ isr, leader, partition, replicas, topic }) => {
    const isLedHere = leader === nodeId;
    if (!isLedHere && replicas[0] !== nodeId) return [];
    const others = replicas.filter(other => other !== nodeId);
    const next = others.find(other => isr.includes(other));
    const obstacle = next === undefined ? whyNobodyLeads(others.length > 0, brokers.length > 0) : null;
    const ordered = next === undefined ? replicas : [next, ...others.filter(other => other !== next), nodeId];
    return [{ topic, partition, before: replicas, replicas: ordered, isLedHere, obstacle }];
  });
}

function whyNobodyLeads(hasReplicas: boolean, hasBrokers: boolean): string {
  if (hasReplicas) return 'no other replica is in sync';
  const way = hasBrokers ? 'use --replicas to move it' : 'no other broker is running';
  return `this is the only replica: ${way}`;
}

/** Plans to move all replicas to other brokers. */
export function planRemoval(
  nodeId: number,
  topics: readonly TopicMetadata[],
  brokers: PlanTargets['brokers'],
): DrainStep[] {
  // Includes partitions on other brokers, because the replicas go to the brokers that have the fewest.
  const all = topics.flatMap(({ name, partitions }) => partitions.map(each => ({ ...each, topic: name })));
  const held = new Map(heldBy(nodeId, topics).map(each => [partitionKey(each), each]));
  const rest = all.filter(each => !held.has(partitionKey(each)));
  const moves = planMoves([...rest, ...held.values()], { brokers }).filter(move =>
    held.has(partitionKey(move)),
  );
  return moves.map(move => {
    const { leader, replicas } = held.get(partitionKey(move))!;
    const isLedHere = leader === nodeId;
    if (move.replicas.length === replicas.length) return { ...move, isLedHere, obstacle: null };
    const obstacle = `needs ${counted(replicas.length, 'other broker')}, and ${brokers.length} ${brokers.length === 1 ? 'is' : 'are'} running`;
    return { ...move, replicas, isLedHere, obstacle };
  });
}

function heldBy(nodeId: number, topics: readonly TopicMetadata[]) {
  return topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ replicas }) => (replicas as readonly number[]).includes(nodeId))
      .map(({ isr, leader, partition, replicas }) => ({
        topic: name,
        partition,
        leader: leader as number,
        isr: isr as readonly number[],
        replicas: replicas as readonly number[],
      })),
  );
}
