import { asTarget } from '../../admin/plan_reassignment.ts';
import type { Placement } from '../../admin/read_placement.ts';
import type { TopicMetadata } from '../../client/cluster_metadata.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import type { BrokerFacts, PlannedMove } from '../../controller/placement/layout.ts';
import { planPaced } from '../../controller/placement/planner.ts';
import { counted } from '../../model/counted.ts';
import type { Clock } from '../../model/ports.ts';

/** A planned change of a partition with a replica on the broker. */
export interface DrainStep extends PlannedMove {
  readonly isLedHere: boolean;
  /** The reason why the partition cannot leave the broker; null if it can. */
  readonly obstacle: string | null;
}

/** Plans to make the next in-sync replica of each partition the preferred replica and leader. Moves no replicas. */
export function planLeaders(nodeId: number, { brokers, partitions, topics }: Placement): DrainStep[] {
  const hasOthers = brokers.some(({ hindrance, id }) => id !== nodeId && hindrance !== 'down');
  const targets = new Map(partitions.map(each => [partitionKey(each), each.replicas]));
  return heldBy(nodeId, topics).flatMap(({ isr, leader, partition, replicas: before, topic }) => {
    const replicas = targets.get(partitionKey({ topic, partition }))!;
    const isLedHere = leader === nodeId;
    if (!isLedHere && replicas[0] !== nodeId) return [];
    const others = replicas.filter(other => other !== nodeId);
    const next = others.find(other => isr.includes(other));
    const obstacle = next === undefined ? whyNobodyLeads(others.length > 0, hasOthers) : null;
    const ordered = next === undefined ? replicas : [...new Set([next, ...others, ...replicas])];
    return [{ topic, partition, before, replicas: ordered, isLedHere, obstacle }];
  });
}

function whyNobodyLeads(hasReplicas: boolean, hasBrokers: boolean): string {
  if (hasReplicas) return 'no other replica is in sync';
  const way = hasBrokers ? 'use --replicas to move it' : 'no other broker is running';
  return `this is the only replica: ${way}`;
}

/** Plans to move all replicas to other brokers. Moves that are taking them away already are part of the plan. */
export async function planRemoval(nodeId: number, placement: Placement, clock: Clock): Promise<DrainStep[]> {
  const brokers = placement.brokers.map(
    (broker): BrokerFacts => (broker.id === nodeId ? { ...broker, stance: 'leaving' } : asTarget(broker)),
  );
  const partitions = placement.partitions.map(each => ({
    ...each,
    isFixed: !each.replicas.includes(nodeId),
  }));
  const { maxDiskUsage, topics } = placement;
  const { moves } = await planPaced({ brokers, partitions, upTo: 'missing', maxDiskUsage }, clock);
  const planned = new Map<string, readonly number[]>();
  for (const each of [...partitions, ...moves]) planned.set(partitionKey(each), each.replicas);
  const short = new Map(
    moves
      .filter(move => move.replicas.length < move.before.length)
      .map(move => [partitionKey(move), move.before]),
  );
  const { length } = brokers.filter(({ stance }) => stance !== 'leaving');
  return heldBy(nodeId, topics).map(({ leader, partition, replicas: before, topic }) => {
    const step = { topic, partition, before, isLedHere: leader === nodeId };
    const kept = short.get(partitionKey(step));
    if (kept === undefined) return { ...step, replicas: planned.get(partitionKey(step))!, obstacle: null };
    const obstacle = `needs ${counted(kept.length, 'other broker')}, and ${length} ${length === 1 ? 'is' : 'are'} running`;
    return { ...step, replicas: before, obstacle };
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
