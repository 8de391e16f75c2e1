import { describeCluster } from '../client/admin/cluster.ts';
import type { ClusterClient } from '../client/cluster_client.ts';
import type { TopicPartition } from '../client/topic_partition.ts';
import { type PlannedMove, planMoves } from '../controller/healing/plan_moves.ts';
import { counted } from '../model/counted.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';

/** The brokers that should have replicas of some partitions, and the number of these. */
interface MoveRequest {
  readonly partitions: readonly TopicPartition[];
  /** Default: all brokers that are alive. */
  readonly brokers?: readonly number[] | undefined;
  /** Default: unchanged. */
  readonly replicationFactor?: number | undefined;
}

/** Plans moves to chosen brokers. Changes nothing. @returns only the partitions that change */
export async function planReassignment(
  client: ClusterClient,
  { brokers: wanted, partitions, replicationFactor }: MoveRequest,
): Promise<PlannedMove[] | Failure> {
  const cluster = await describeCluster(client);
  if (failed(cluster)) return cluster;
  const known = new Map(cluster.brokers.map(broker => [broker.brokerId as number, broker]));
  const alive = [...known.keys()].filter(id => !known.get(id)!.isFenced);
  const chosen = [...new Set(wanted ?? alive)];
  const unknown = chosen.find(id => !known.has(id));
  if (unknown !== undefined) {
    const ids = [...known.keys()].sort((left, right) => left - right);
    const text = `There is no broker ${unknown}: the brokers are ${ids.join(', ')}`;
    return new Failure(Errors.INVALID_REPLICA_ASSIGNMENT, text);
  }
  const brokers = chosen.map(id => {
    const { machine, rack } = known.get(id)!;
    return { id, machine, rack };
  });
  if (replicationFactor !== undefined && replicationFactor > brokers.length) {
    return new Failure(
      Errors.INVALID_REPLICATION_FACTOR,
      `${counted(replicationFactor, 'replica needs', 'replicas need')} as many brokers, and there are ${brokers.length}`,
    );
  }
  for (const { topic } of partitions) client.watchTopic(topic);
  const failure = await client.refreshMetadata();
  if (failure !== undefined) return failure;
  const placed = partitions.map(target => ({
    ...target,
    replicas: client.metadata.partition(target)?.replicas ?? [],
  }));
  return planMoves(placed, { brokers, ...(replicationFactor !== undefined && { replicationFactor }) });
}
