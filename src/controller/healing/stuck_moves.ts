/* Changes to reassignments that wait for dead brokers. */
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { NodeId } from '../../model/ids.ts';
import type { PartitionTarget } from '../partitions/partition_change.ts';

/** The dead brokers that a reassignment waits for. A replica that may have the last copy stays, and without a leader any may. */
export function lostTargets(
  { addingReplicas, elr, hasLeader, isr }: PartitionRegistration,
  isDead: (broker: NodeId) => boolean,
): NodeId[] {
  if (!hasLeader) return [];
  return addingReplicas.filter(id => isDead(id) && !isr.includes(id) && !elr.includes(id));
}

/** The reassignment without some of its new replicas. As many old ones stay, those in sync first. */
export function withoutTargets(partition: PartitionRegistration, lost: readonly NodeId[]): PartitionTarget {
  const { isr, removingReplicas: leaving } = partition;
  const addingReplicas = partition.addingReplicas.filter(id => !lost.includes(id));
  const staying = leaving
    .filter(id => !lost.includes(id))
    .toSorted((left, right) => Number(isr.includes(right)) - Number(isr.includes(left)))
    .slice(0, addingReplicas.length === 0 ? Infinity : lost.filter(id => !leaving.includes(id)).length);
  return {
    replicas: partition.replicas.filter(id => !lost.includes(id)),
    addingReplicas,
    removingReplicas: leaving.filter(id => !lost.includes(id) && !staying.includes(id)),
  };
}

/**
 * A reassignment that lowers the number of replicas waits for all that stay. If one of those is dead, it leaves in place of a
 * living one. If no living one leaves, the dead that leave go at once, and the other is rebuilt afterwards.
 * A reassignment that an unclean election has completed would end only with the next change.
 * @returns undefined unless the reassignment waits for a dead broker in these ways
 */
export function withoutAwaited(
  { addingReplicas, elr, hasLeader, isr, removingReplicas: leaving, replicas }: PartitionRegistration,
  isDead: (broker: NodeId) => boolean,
): { readonly awaited: NodeId; readonly target: PartitionTarget } | undefined {
  const stays = (id: NodeId) => !leaving.includes(id);
  const isLost = (id: NodeId) => isDead(id) && !isr.includes(id) && !elr.includes(id);
  const adding = addingReplicas.filter(stays);
  const isLowering = adding.length < leaving.length;
  const isComplete = (isLowering ? replicas.filter(stays) : adding).every(id => isr.includes(id));
  const awaited = replicas.find(id => (isComplete || (isLowering && stays(id))) && isLost(id));
  if (!hasLeader || awaited === undefined) return undefined;
  if (isComplete) return { awaited, target: {} };
  const kept = leaving.find(id => isr.includes(id)) ?? leaving.find(id => !isLost(id));
  const target =
    kept === undefined
      ? {
          replicas: replicas.filter(stays),
          addingReplicas: adding,
          removingReplicas: [],
        }
      : {
          removingReplicas: [...leaving.filter(id => id !== kept), awaited].sort(
            (left, right) => left - right,
          ),
        };
  return { awaited, target };
}
