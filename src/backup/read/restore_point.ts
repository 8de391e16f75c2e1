import { BackupMetadata, type Extent, type ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { GROUP_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import { type BackupStore, isDamage, MAX_DATE_MS, manifestKey } from '../format/backup_store.ts';
import { type Catalog, loadCatalog, replayManifests } from '../format/catalog.ts';
import { chainKey } from '../format/chain.ts';
import { damaged, decodeFrame } from '../format/frames.ts';
import { readAhead } from '../format/read_ahead.ts';
import { findPoint, type PointChoice } from './find_points.ts';

export interface PointPartition {
  readonly index: number;
  /** The log start offset. The first batch may begin below it, or in a compacted log above it. */
  readonly startOffset: Offset;
  /** A transaction without a marker below this offset is open in all its partitions, and counts as aborted. */
  readonly endOffset: Offset;
  /** The partition's leader epoch. No batch has a higher one. */
  readonly leaderEpoch: number;
  readonly sizeBytes: number;
  readonly extents: readonly Extent[];
}

export type PointTopic = BackupMetadata['topics'][number] & {
  readonly partitions: readonly PointPartition[];
};

/** A consistent state of a cluster. */
export interface RestorePoint {
  readonly header: ManifestHeader;
  readonly metadata: Omit<BackupMetadata, 'topics'>;
  /** Without internal topics. */
  readonly topics: readonly PointTopic[];
  /** The partitions of __consumer_offsets. */
  readonly offsetLogs: readonly PointPartition[];
}

export async function loadRestorePoint(
  store: BackupStore,
  choice: PointChoice = {},
): Promise<RestorePoint | Failure> {
  const header = await findPoint(store, choice);
  const catalog = failed(header) ? header : await loadCatalog(store, header);
  if (!failed(catalog)) return restorePointOf(catalog);
  if (!isDamage(catalog)) return catalog;
  const atMs = failed(header) ? Math.min(choice.atMs ?? Infinity, MAX_DATE_MS) : header.timeMs;
  const earlier = await lastIntactPoint(store, atMs);
  if (earlier === undefined) return catalog;
  return new Failure(
    catalog.code,
    `${catalog.message}. For the last restore point before the damage, use --at ${new Date(earlier.timeMs).toISOString()}`,
  );
}

/** The last restore point up to a time whose manifests can be read, within the last two full ones. */
async function lastIntactPoint(store: BackupStore, atMs: number): Promise<ManifestHeader | undefined> {
  let last = await findPoint(store, { atMs });
  let intact: ManifestHeader | undefined;
  for (let count = 0; count < 2 && intact === undefined && !failed(last); count++) {
    for await (const catalog of replayManifests(store, last.baseSequence, last.sequence)) {
      if (!failed(catalog) && catalog.header.pointSequence === catalog.header.sequence)
        intact = catalog.header;
    }
    last = await store.header(last.baseSequence - 1);
  }
  return intact;
}

export function restorePointOf({ chains, header, metadataFrame }: Catalog): RestorePoint | Failure {
  const metadata = decodeFrame(BackupMetadata, metadataFrame);
  if (failed(metadata)) return metadata;
  const topics: PointTopic[] = [];
  let offsetLogs: PointPartition[] = [];
  for (const topic of metadata.topics) {
    const partitions: PointPartition[] = [];
    for (let index = 0; index < topic.partitionCount; index++) {
      const chain = chains.get(chainKey({ topicId: topic.id, index }));
      if (chain === undefined) return damaged(manifestKey(header.sequence), `lacks ${topic.name}-${index}`);
      const { extents, sizeBytes, state } = chain;
      partitions.push({
        index,
        startOffset: asOffset(state.startOffset),
        endOffset: asOffset(state.endOffset),
        leaderEpoch: state.leaderEpoch,
        sizeBytes,
        extents,
      });
    }
    if (topic.name === GROUP_OFFSETS_TOPIC) offsetLogs = partitions;
    else topics.push({ partitions, ...topic });
  }
  return { header, metadata, topics, offsetLogs };
}

interface ReadOptions {
  readonly fromOffset?: bigint;
  /** If set, damaged and missing extents are left out, and reported here. */
  readonly skipped?: ((extent: Extent, damage: Failure) => void) | undefined;
}

/**
 * Downloads a partition's batches as the leader had them, from the one with `fromOffset` on. Each buffer has whole
 * batches, has passed its checksum, and belongs to the caller. The first may begin with earlier batches. A failure ends
 * the iteration.
 */
export async function* readPartition(
  store: BackupStore,
  partition: PointPartition,
  { fromOffset = partition.startOffset, skipped }: ReadOptions = {},
): AsyncGenerator<Buffer | Failure> {
  const wanted = partition.extents.filter(({ endOffset }) => endOffset > fromOffset);
  for await (const { extent, records } of readAhead(
    wanted,
    async extent => ({ extent, records: await store.extent(extent) }),
    extent => extent.sizeBytes,
  )) {
    if (!failed(records)) yield records;
    else if (!isDamage(records)) return yield records;
    else if (skipped !== undefined) skipped(extent, records);
    else
      return yield new Failure(records.code, `${records.message}. To restore the rest, add --skip-damaged`);
  }
}
