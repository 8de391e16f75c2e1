import { describeTopics } from '../client/admin/configs.ts';
import type { ClusterClient } from '../client/cluster_client.ts';
import { partitionKey } from '../client/topic_partition.ts';
import type { BrokerFacts, PlannedMove } from '../controller/placement/layout.ts';
import { type BrokerLoad, planPaced } from '../controller/placement/planner.ts';
import { type Failure, failed } from '../model/failure.ts';
import type { MoveReason } from '../model/move_reason.ts';
import { findUnknownBroker } from './plan_reassignment.ts';
import { type PlacedBroker, readPlacement } from './read_placement.ts';

const DEFAULT_SAMPLE_MS = 5_000;

export interface RebalanceMove extends PlannedMove {
  readonly reason: MoveReason;
  readonly copiedBytes: number;
}

export interface RebalancedBroker {
  readonly id: number;
  readonly rack: string | null;
  /** Why it gets nothing; null if it may. A `silent` broker has not reported its disks. */
  readonly hindrance: NonNullable<PlacedBroker['hindrance']> | 'silent' | null;
  /** Whether it might have got more if its disks had room. */
  readonly isCramped: boolean;
  /** Leaders are the preferred ones. Traffic is in bytes a second, to and from clients. */
  readonly before: BrokerLoad;
  readonly after: BrokerLoad;
}

export interface RebalancePlan {
  readonly brokers: readonly RebalancedBroker[];
  /** In the order in which they should start. */
  readonly moves: readonly RebalanceMove[];
  readonly copiedBytes: number;
  /** The numbers of partitions that stay: those that are out of sync or moving, and those that would refuse writes during a move. */
  readonly unsettled: number;
  readonly belowMinIsr: number;
  /** The number of copies that should run at a time. */
  readonly concurrentMoves: number;
}

interface RebalanceRequest {
  /** The time for which traffic is measured. */
  readonly sampleMs?: number | undefined;
  /** Drained brokers that get replicas again. */
  readonly included?: readonly number[] | undefined;
}

/** Plans for all goals of the planner, over the whole cluster. Changes nothing. */
export async function planRebalance(
  client: ClusterClient,
  { included = [], sampleMs = DEFAULT_SAMPLE_MS }: RebalanceRequest = {},
): Promise<RebalancePlan | Failure> {
  const placement = await readPlacement(client, sampleMs);
  if (failed(placement)) return placement;
  const refused = placement.settingsFailure ?? findUnknownBroker(placement, included);
  if (refused !== undefined) return refused;
  const { concurrentMoves, maxDiskUsage } = placement;
  const described = await describeTopics(
    client,
    placement.topics.map(({ name }) => name),
    ['min.insync.replicas'],
  );
  if (described.failure !== undefined) return described.failure;
  const partitions = placement.partitions.map(each => {
    const isBelow = each.replicas.length < Number(described.topics.get(each.topic)?.[0]?.value ?? 1);
    const isSettled = each.isAtRest && each.sizeBytes !== undefined;
    return { ...each, isSettled, isFixed: isBelow || !isSettled };
  });
  const hindranceOf = ({ disks, hindrance, id }: PlacedBroker) => {
    if (hindrance !== undefined && !(hindrance === 'drained' && included.includes(id))) return hindrance;
    return disks === undefined ? 'silent' : null;
  };
  const brokers = placement.brokers.map(
    (broker): BrokerFacts => ({ ...broker, stance: hindranceOf(broker) === null ? 'open' : 'closed' }),
  );
  const plan = await planPaced({ brokers, partitions, upTo: 'load', maxDiskUsage }, client.ports.clock);
  const sizes = new Map(partitions.map(each => [partitionKey(each), each.sizeBytes ?? 0]));
  const moves = plan.moves.map(move => ({
    ...move,
    reason: move.reason!,
    copiedBytes:
      move.replicas.filter(id => !move.before.includes(id)).length * sizes.get(partitionKey(move))!,
  }));
  const unsettled = partitions.filter(({ isSettled }) => !isSettled).length;
  return {
    brokers: placement.brokers.map(broker => ({
      id: broker.id,
      rack: broker.rack,
      hindrance: hindranceOf(broker),
      isCramped: plan.cramped.includes(broker.id),
      before: plan.before.get(broker.id)!,
      after: plan.after.get(broker.id)!,
    })),
    moves,
    copiedBytes: moves.reduce((sum, { copiedBytes }) => sum + copiedBytes, 0),
    unsettled,
    belowMinIsr: partitions.filter(({ isFixed }) => isFixed).length - unsettled,
    concurrentMoves,
  };
}
