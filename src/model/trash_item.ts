/** A deleted topic, or deleted ranges of a topic. */
export interface TrashItem {
  readonly id: string;
  readonly kind: 'topic' | 'records';
  readonly topic: string;
  readonly deletedMs: number;
  readonly expiresMs: number;
  readonly partitionCount: number;
  /** The number of partitions of which no running broker has a copy. */
  readonly missingPartitions: number;
  /** The size of one replica. */
  readonly sizeBytes: number;
  /** The number of offsets: compaction and transaction markers make it higher than the number of records. */
  readonly offsets: number;
}
