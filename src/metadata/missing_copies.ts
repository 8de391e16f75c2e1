import type { NodeId } from '../model/ids.ts';
import type { MetadataImage } from './image/metadata_image.ts';
import type { PartitionRegistration } from './image/partition_registration.ts';

type Image = Pick<MetadataImage, 'cluster' | 'topics'>;

/**
 * The partitions that depend on the log directories which a broker has lost: no other live broker has an in-sync or eligible
 * replica. There are none if the broker is new, or has one of its registered directories.
 * @param directories those that the broker has now
 */
export function findMissingCopies(image: Image, id: NodeId, directories: readonly string[]): string[] {
  const registered = image.cluster.brokers.get(id)?.directories ?? [];
  if (registered.length === 0 || registered.some(directory => directories.includes(directory))) return [];
  const names: string[] = [];
  image.topics.forEachPartition((partition, index, topic) => {
    if (partition.replicas.includes(id) && !isElsewhere(partition, image, id))
      names.push(`${topic.name}-${index}`);
  });
  return names;
}

/** Whether a live broker besides this one has an in-sync or eligible replica. */
export function isElsewhere({ isr, elr }: PartitionRegistration, { cluster }: Image, id: NodeId): boolean {
  return [...isr, ...elr].some(replica => replica !== id && cluster.brokers.get(replica)?.fenced === false);
}
