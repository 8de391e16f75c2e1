/* The events that change `metadata/broker_shares.ts`. Each function returns at most one record. */
import { BROKER_SHARES, type Share } from '../../metadata/broker_shares.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { storedRecord } from '../../metadata/stored_record.ts';
import type { NodeId } from '../../model/ids.ts';

/** A reassignment that a request has begun or cancelled. */
export interface OperatorMove {
  readonly partition: PartitionRegistration;
  readonly after: readonly NodeId[];
  readonly isCancelled: boolean;
}

/** A broker that starts without replicas, while others have some, has joined the cluster. */
export function noteNewProcess(image: MetadataImage, id: NodeId): MetadataRecord[] {
  const hasJoined =
    somePartition(image, () => true) && !somePartition(image, each => each.replicas.includes(id));
  const isOwed = hasJoined || BROKER_SHARES.read(image.configs).get(id) === 'owed';
  return changed(image, new Map([[id, isOwed ? 'owed' : undefined]]));
}

export function noteRebuilds(image: MetadataImage, deadBrokers: readonly NodeId[]): MetadataRecord[] {
  const mayReturn = deadBrokers.filter(id => image.cluster.brokers.has(id));
  return changed(image, new Map(mayReturn.map(id => [id, 'owed'])));
}

export function noteFilled(image: MetadataImage, brokers: readonly NodeId[]): MetadataRecord[] {
  const shares = BROKER_SHARES.read(image.configs);
  return changed(image, new Map(brokers.filter(id => shares.get(id) === 'owed').map(id => [id, undefined])));
}

/** The controller does not give back what an operator takes from a broker, or keeps from it by cancelling a move. */
export function noteOperatorMoves(image: MetadataImage, moves: readonly OperatorMove[]): MetadataRecord[] {
  const shares = BROKER_SHARES.read(image.configs);
  const changes = new Map<NodeId, Share | undefined>();
  const leaving = new Set<NodeId>();
  for (const { after, isCancelled, partition } of moves) {
    const before = partition.targetReplicas;
    for (const id of after)
      if (!before.includes(id) && shares.get(id) === 'drained') changes.set(id, undefined);
    for (const id of before) {
      const leaves = !after.includes(id);
      // A replica that is still being copied is passed over when another broker is drained.
      const isDeposed = id === before[0] && id !== after[0] && !partition.addingReplicas.includes(id);
      if ((leaves || isDeposed) && shares.get(id) === 'owed') changes.set(id, undefined);
      if (leaves && !isCancelled) leaving.add(id);
    }
  }
  const targets = new Map(moves.map(({ after, partition }) => [partition, after]));
  for (const id of leaving) {
    if (!somePartition(image, each => (targets.get(each) ?? each.targetReplicas).includes(id)))
      changes.set(id, 'drained');
  }
  return changed(image, changes);
}

function somePartition(
  { topics }: MetadataImage,
  test: (partition: PartitionRegistration) => boolean,
): boolean {
  for (const { partitions } of topics.all()) if (partitions.some(test)) return true;
  return false;
}

function changed(
  { cluster, configs }: MetadataImage,
  changes: ReadonlyMap<NodeId, Share | undefined>,
): MetadataRecord[] {
  const before = BROKER_SHARES.read(configs);
  if ([...changes].every(([id, share]) => before.get(id) === share)) return [];
  const after = new Map([...before].filter(([id]) => cluster.brokers.has(id) && !changes.has(id)));
  for (const [id, share] of changes) if (share !== undefined) after.set(id, share);
  return [storedRecord(BROKER_SHARES, after)];
}
