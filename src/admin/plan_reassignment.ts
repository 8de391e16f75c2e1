import type { ClusterClient } from '../client/cluster_client.ts';
import { partitionKey, type TopicPartition } from '../client/topic_partition.ts';
import type { BrokerFacts, PlannedMove } from '../controller/placement/layout.ts';
import { planPaced } from '../controller/placement/planner.ts';
import { counted } from '../model/counted.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { type PlacedBroker, type Placement, readPlacement } from './read_placement.ts';

/** The brokers that should have replicas of some partitions, and the number of these. */
interface MoveRequest {
  readonly partitions: readonly TopicPartition[];
  /** The partitions are evened out over these. Default: all brokers that are alive, without evening out. */
  readonly brokers?: readonly number[] | undefined;
  /** Default: unchanged. */
  readonly replicationFactor?: number | undefined;
}

/** Plans moves to chosen brokers. Changes nothing. @returns only the partitions that change */
export async function planReassignment(
  client: ClusterClient,
  { brokers: wanted, partitions, replicationFactor }: MoveRequest,
): Promise<PlannedMove[] | Failure> {
  const placement = await readPlacement(client);
  if (failed(placement)) return placement;
  const unknown = findUnknownBroker(placement, wanted ?? []);
  if (unknown !== undefined) return unknown;
  const brokers = placement.brokers.map(
    (broker): BrokerFacts =>
      wanted === undefined
        ? asTarget(broker)
        : { ...broker, stance: wanted.includes(broker.id) ? 'open' : 'leaving' },
  );
  const { length } = brokers.filter(({ stance }) => stance !== 'leaving');
  if (replicationFactor !== undefined && replicationFactor > length) {
    return new Failure(
      Errors.INVALID_REPLICATION_FACTOR,
      `${counted(replicationFactor, 'replica needs', 'replicas need')} as many brokers, and there are ${length}`,
    );
  }
  const chosen = new Map(partitions.map((each, position) => [partitionKey(each), position]));
  const { moves } = await planPaced(
    {
      brokers,
      partitions: placement.partitions.map(each => ({ ...each, isFixed: !chosen.has(partitionKey(each)) })),
      upTo: wanted === undefined ? 'safety' : 'counts',
      replicationFactor,
      maxDiskUsage: placement.maxDiskUsage,
    },
    client.ports.clock,
  );
  return moves.toSorted((one, other) => chosen.get(partitionKey(one))! - chosen.get(partitionKey(other))!);
}

/** A broker that the operator has not named. */
export function asTarget(broker: PlacedBroker): BrokerFacts {
  if (broker.hindrance === 'down') return { ...broker, stance: 'leaving' };
  return { ...broker, stance: broker.hindrance === undefined ? 'open' : 'reluctant' };
}

export function findUnknownBroker({ brokers }: Placement, wanted: readonly number[]): Failure | undefined {
  const ids = brokers.map(({ id }) => id);
  const unknown = wanted.find(id => !ids.includes(id));
  if (unknown === undefined) return undefined;
  return new Failure(
    Errors.INVALID_REPLICA_ASSIGNMENT,
    `There is no broker ${unknown}: the brokers are ${ids.join(', ')}`,
  );
}
