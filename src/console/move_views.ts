import type { RebalancePlan } from '../admin/plan_rebalance.ts';
import { remarksOn } from '../admin/rebalance_remarks.ts';
import { partitionKey, type TopicPartition } from '../client/topic_partition.ts';
import type { BrokerLoad } from '../controller/placement/planner.ts';
import type { PartitionRegistration } from '../metadata/image/partition_registration.ts';
import type { Pacer } from '../model/pacer.ts';
import type { PlannedLoad, RebalancePreview, ReplicaChange, RunningMove } from './api/moves.ts';
import type { StoredSizes } from './cluster_facts.ts';

const MAX_PLANNED_MOVES = 20_000;

export interface MovingPartition extends TopicPartition {
  readonly state: PartitionRegistration;
}

export function runningMove(moving: MovingPartition, sizes: StoredSizes | undefined): RunningMove {
  const { partition, state, topic } = moving;
  const held = sizes?.replicas.get(partitionKey(moving));
  const size = held?.get(state.leader);
  return {
    topic,
    partition,
    before: state.replicas
      .filter(id => !state.addingReplicas.includes(id))
      .sort((left, right) => left - right),
    replicas: state.targetReplicas,
    reason: state.moveReason ?? null,
    bytes: size === undefined ? null : String(size * BigInt(state.addingReplicas.length)),
    copiedBytes: copiedBytesOf(state, held),
  };
}

/** The bytes that the new replicas of a partition have so far. @param held the sizes of its replicas */
export function copiedBytesOf(
  { addingReplicas }: PartitionRegistration,
  held: ReadonlyMap<number, bigint> | undefined,
): string | null {
  if (held === undefined) return null;
  return String(addingReplicas.reduce((sum, id) => sum + (held.get(id) ?? 0n), 0n));
}

interface PreviewOptions {
  readonly isVisible: (topic: string) => boolean;
  readonly pacer: Pacer;
}

/** A plan as one visitor may see it. */
export async function rebalancePreview(
  plan: RebalancePlan,
  { isVisible, pacer }: PreviewOptions,
): Promise<RebalancePreview> {
  const moves: ReplicaChange[] = [];
  for (const { before, copiedBytes, partition, reason, replicas, topic } of plan.moves) {
    if (moves.length === MAX_PLANNED_MOVES) break;
    if (isVisible(topic))
      moves.push({ topic, partition, before, replicas, reason, bytes: String(copiedBytes) });
    if (pacer.step()) await pacer.rest();
  }
  const load = ({ bytes, leaders, replicas, traffic }: BrokerLoad): PlannedLoad => ({
    replicas,
    leaders,
    sizeBytes: String(bytes),
    bytesPerSecond: isWorthMeasuring(plan.brokers.length) ? traffic : null,
  });
  return {
    brokers: plan.brokers.map(({ after, before, id, rack }) => ({
      id,
      rack,
      before: load(before),
      after: load(after),
    })),
    moves,
    total: plan.moves.length,
    bytes: String(plan.copiedBytes),
    remarks: remarksOn(plan),
  };
}

/** Whether a plan should wait for a measurement of traffic. With one broker, nothing can move. */
export function isWorthMeasuring(brokers: number): boolean {
  return brokers > 1;
}
