import type { WriteKind } from '../log/space/directory_room.ts';
import { splitBatches } from '../records/split_batches.ts';
import type { PartitionState } from './partition_state.ts';
import { Refusal } from './refusal.ts';
import type { ReplicaCluster } from './replica_cluster.ts';

/**
 * Refuses new records at a leader with room, if their commit would need a follower whose disk is full. That follower
 * would soon stop copying, and then not even transaction markers could be committed.
 */
export function fullFollowerFailure(
  cluster: ReplicaCluster,
  state: PartitionState,
  minIsr: number,
): Refusal | undefined {
  const full = cluster.fullReplicas(state);
  if (full.length === 0 || state.isr.filter(id => !full.includes(id)).length >= minIsr) return undefined;
  return new Refusal(
    'follower_disk_full',
    `The disk of broker ${full.join(' and of broker ')} is full, so fewer than min.insync.replicas (${minIsr}) replicas have room: nothing was written. "odradek logdirs" shows the disks; writes resume when they have room.`,
  );
}

/**
 * The share of the reserve that a follower may use for fetched batches; undefined if they are written in any case.
 * @param isAwaited whether commits wait for this follower
 */
export function fetchedWriteKind(
  records: Buffer,
  { isAwaited, isFull }: { readonly isAwaited: boolean; readonly isFull: boolean },
): WriteKind | undefined {
  if (!isAwaited) return 'new';
  return isFull && splitBatches(records).batches.every(batch => batch.isControl) ? undefined : 'needed';
}
