import type { NodeId, Offset } from '../model/ids.ts';
import type { Partition } from './partition.ts';
import type { ReplicaCluster } from './replica_cluster.ts';

interface NearestReplicaOptions {
  /** The rack that the consumer names. */
  readonly rackId: string;
  readonly fetchOffset: Offset;
  readonly cluster: ReplicaCluster;
  /** The leader, which makes the choice. */
  readonly leader: NodeId;
  /** Whether the consumer can reach a broker through the listener that it uses. */
  readonly isReachable: (id: NodeId) => boolean;
}

/**
 * The replica that a consumer should read from instead of the leader (KIP-392, Kafka's RackAwareReplicaSelector): an
 * in-sync one in the consumer's rack that has the offset. Among several it is the one with the longest log.
 * @returns undefined when the consumer should read from the leader
 */
export function nearestReplica(
  partition: Partition,
  { rackId, fetchOffset, cluster, leader, isReachable }: NearestReplicaOptions,
): NodeId | undefined {
  const { leadership } = partition;
  if (rackId === '' || leadership === undefined || cluster.rack(leader) === rackId) return undefined;
  let nearest: NodeId | undefined;
  let most = -1n;
  for (const { id, endOffset, logStartOffset } of leadership.followers) {
    if (cluster.rack(id) !== rackId || !leadership.isr.includes(id) || !isReachable(id)) continue;
    if (endOffset < fetchOffset || logStartOffset > fetchOffset) continue;
    if (endOffset > most || (endOffset === most && nearest !== undefined && id < nearest)) {
      nearest = id;
      most = endOffset;
    }
  }
  return nearest;
}
