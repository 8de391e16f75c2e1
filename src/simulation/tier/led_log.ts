import type { PartitionLog } from '../../log/partition_log.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import type { WorldNode } from '../world/world_node.ts';

/** The node's log of a topic's first partition, if it is the leader. */
export function ledLog({ isServing, services }: WorldNode, topic: string): PartitionLog | undefined {
  const replica = isServing ? services?.replicas.partition(topic, asPartitionIndex(0)) : undefined;
  return replica === undefined || failed(replica) || !replica.isLeader ? undefined : replica.log;
}
