import type { EpochEntry } from '../../log/leader_epochs.ts';
import { RemoteLogSegmentMetadataRecord } from '../../messages/storage/00_remote_log_segment_metadata_record.ts';
import { RemoteLogSegmentMetadataUpdateRecord } from '../../messages/storage/01_remote_log_segment_metadata_update_record.ts';
import { RemotePartitionDeleteMetadataRecord } from '../../messages/storage/02_remote_partition_delete_metadata_record.ts';
import { failed } from '../../model/failure.ts';
import { asLeaderEpoch, asOffset, maxOffset, type Offset } from '../../model/ids.ts';
import { topicNameProblem } from '../../model/topic_name.ts';
import type { Message } from '../../protocol/schema.ts';
import { decodeFramedRecord, encodeFramedRecord } from '../../protocol/stored.ts';

/**
 *     copying → copied → deleting → deleted
 *     copying → deleting
 *
 * Other transitions are ignored, so the order of the records decides between two leaders.
 */
export const SegmentState = { copying: 0, copied: 1, deleting: 2, deleted: 3 } as const;

/** A partition as Kafka's records name it. */
export interface TieredPartition {
  readonly name: string;
  readonly id: string;
  readonly partition: number;
}

export interface RemoteSegment {
  readonly id: string;
  readonly owner: TieredPartition;
  readonly startOffset: Offset;
  /** The offset after the last record. Kafka's records have the last one. */
  readonly endOffset: Offset;
  readonly latestMs: number;
  /** At least one, in rising order. */
  readonly epochs: readonly EpochEntry[];
  readonly sizeBytes: number;
  readonly hasAborts: boolean;
  /** An offset of the cluster's metadata at which the topic existed; -1 from Kafka. */
  readonly metadataOffset: bigint;
  /** The start of the log at the upload. Kafka does not say, so its segments have their own start here. */
  readonly logStartOffset: Offset;
  state: number;
  /** -1 from Kafka, and until the copy is finished. */
  manifestCrc: number;
  /** The note of Kafka's storage plugin, which may need it to find the objects. */
  customMetadata?: Buffer | undefined;
  /** The monotonic time at which this broker found the unfinished upload unneeded. */
  abandonedMs?: number | undefined;
}

export interface PartitionSegments {
  readonly owner: TieredPartition;
  readonly byId: Map<string, RemoteSegment>;
  /** Rises when the set of copied segments changes. */
  version: number;
  /** The highest end of a copied segment that was deleted. */
  deletedEnd: Offset;
  /** The highest `metadataOffset` that any segment has had. */
  metadataOffset: bigint;
  /** Whether a sweep of this broker has found the topic, or its deletion, in the metadata. */
  wasKnown?: boolean | undefined;
  /** Whether a sweep of this broker has found that neither a topic nor the trash needs the partition. */
  isGone?: boolean;
}

/** The broker that writes a record, and its time. */
export interface Author {
  readonly brokerId: number;
  readonly eventTimestampMs: bigint;
}

const RECORDS = new Map<number, Message>([
  [0, RemoteLogSegmentMetadataRecord],
  [1, RemoteLogSegmentMetadataUpdateRecord],
  [2, RemotePartitionDeleteMetadataRecord],
]);

const keyOf = ({ id, partition }: Omit<TieredPartition, 'name'>): string => `${id}:${partition}`;

const copyOf = (bytes: Uint8Array | null): Buffer | undefined =>
  bytes === null ? undefined : Buffer.from(bytes);

/** The state that the records of one partition of `__remote_log_metadata` describe. */
export class RemoteSegments {
  readonly #partitions = new Map<string, PartitionSegments>();

  get partitions(): Iterable<PartitionSegments> {
    return this.#partitions.values();
  }

  of(partition: Omit<TieredPartition, 'name'>): PartitionSegments | undefined {
    return this.#partitions.get(keyOf(partition));
  }

  /** Drops the `deletedEnd` of a partition that is gone. */
  forgetIfEmpty(partition: TieredPartition): void {
    if (this.of(partition)?.byId.size === 0) this.#partitions.delete(keyOf(partition));
  }

  /** Takes the place of an earlier state, with what this broker has noted in it. */
  succeed(earlier: RemoteSegments): void {
    for (const partition of this.partitions) {
      const before = earlier.of(partition.owner);
      if (before === undefined) continue;
      partition.version = before.version + 1;
      partition.wasKnown = before.wasKnown;
      for (const segment of partition.byId.values())
        if (segment.state === SegmentState.copying)
          segment.abandonedMs = before.byId.get(segment.id)?.abandonedMs;
    }
  }

  /** @returns false if the record is not valid */
  apply(bytes: Buffer): boolean {
    const record = decodeFramedRecord(RECORDS, bytes);
    if (failed(record)) return false;
    const value: unknown = record.value;
    if (record.message.key === 0) return this.#add(value as RemoteLogSegmentMetadataRecord);
    if (record.message.key === 1) this.#update(value as RemoteLogSegmentMetadataUpdateRecord);
    // The cluster's metadata decides which partitions are deleted.
    return true;
  }

  #add(record: RemoteLogSegmentMetadataRecord): boolean {
    const { id, topicIdPartition: owner } = record.remoteLogSegmentId;
    const { endOffset, segmentLeaderEpochs, segmentSizeInBytes, startOffset } = record;
    if (topicNameProblem(owner.name) !== undefined || segmentLeaderEpochs.length === 0) return false;
    if (startOffset < 0n || endOffset < startOffset || segmentSizeInBytes < 0) return false;
    const partition = this.of(owner) ?? {
      owner,
      byId: new Map(),
      version: 0,
      deletedEnd: asOffset(0n),
      metadataOffset: -1n,
    };
    this.#partitions.set(keyOf(owner), partition);
    if (partition.byId.has(id)) return true;
    if (record.metadataOffset > partition.metadataOffset) partition.metadataOffset = record.metadataOffset;
    partition.byId.set(id, {
      id,
      owner: partition.owner,
      startOffset: asOffset(startOffset),
      endOffset: asOffset(endOffset + 1n),
      latestMs: Number(record.maxTimestampMs >= 0n ? record.maxTimestampMs : record.eventTimestampMs),
      epochs: segmentLeaderEpochs
        .map(({ leaderEpoch, offset }) => ({
          leaderEpoch: asLeaderEpoch(leaderEpoch),
          startOffset: asOffset(offset),
        }))
        .sort((one, other) => one.leaderEpoch - other.leaderEpoch),
      sizeBytes: segmentSizeInBytes,
      hasAborts: !record.txnIndexEmpty,
      metadataOffset: record.metadataOffset,
      logStartOffset: asOffset(record.logStartOffset < 0n ? startOffset : record.logStartOffset),
      state: SegmentState.copying,
      manifestCrc: -1,
      customMetadata: copyOf(record.customMetadata),
    });
    return true;
  }

  #update({
    customMetadata,
    manifestCrc,
    remoteLogSegmentId,
    remoteLogSegmentState: state,
  }: RemoteLogSegmentMetadataUpdateRecord): void {
    const partition = this.of(remoteLogSegmentId.topicIdPartition);
    const segment = partition?.byId.get(remoteLogSegmentId.id);
    if (partition === undefined || segment === undefined) return;
    if (state !== segment.state + 1 && state !== SegmentState.deleting) return;
    segment.customMetadata = copyOf(customMetadata) ?? segment.customMetadata;
    if (segment.state === SegmentState.copied)
      partition.deletedEnd = maxOffset(partition.deletedEnd, segment.endOffset);
    if (state === SegmentState.copied) segment.manifestCrc = Number(manifestCrc);
    if (state === SegmentState.deleted) partition.byId.delete(segment.id);
    else partition.version++;
    segment.state = state;
  }
}

/** The record that gives a segment a state. */
export function stateRecord(segment: RemoteSegment, state: number, author: Author): Buffer {
  const common = {
    ...author,
    remoteLogSegmentId: { topicIdPartition: segment.owner, id: segment.id },
    customMetadata: segment.customMetadata ?? null,
    remoteLogSegmentState: state,
  };
  if (state !== SegmentState.copying) {
    const manifestCrc = BigInt(state === SegmentState.copied ? segment.manifestCrc : -1);
    return encodeFramedRecord(RemoteLogSegmentMetadataUpdateRecord, 0, { ...common, manifestCrc });
  }
  return encodeFramedRecord(RemoteLogSegmentMetadataRecord, 0, {
    ...common,
    startOffset: segment.startOffset,
    endOffset: segment.endOffset - 1n,
    maxTimestampMs: BigInt(Math.min(segment.latestMs, Number.MAX_SAFE_INTEGER)),
    segmentLeaderEpochs: segment.epochs.map(({ leaderEpoch, startOffset }) => ({
      leaderEpoch,
      offset: startOffset,
    })),
    segmentSizeInBytes: segment.sizeBytes,
    txnIndexEmpty: !segment.hasAborts,
    metadataOffset: segment.metadataOffset,
    logStartOffset: segment.logStartOffset,
  });
}
