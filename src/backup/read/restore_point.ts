import { BackupMetadata, type Extent, type ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset, maxOffset, type Offset } from '../../model/ids.ts';
import { GROUP_OFFSETS_TOPIC, SHARE_STATE_TOPIC } from '../../model/topic_name.ts';
import { type BackupStore, isDamage, MAX_DATE_MS, manifestKey } from '../format/backup_store.ts';
import { type Catalog, loadCatalog, replayManifests } from '../format/catalog.ts';
import { chainKey, totalBytes } from '../format/chain.ts';
import { damaged, decodeFrame } from '../format/frames.ts';
import { findPoint, isPartial, type PointChoice } from './find_points.ts';

export interface PointPartition {
  readonly topicId: string;
  readonly index: number;
  /** The log start offset. The first batch may begin below it, or in a compacted log above it. */
  readonly startOffset: Offset;
  /** A transaction without a marker below this offset is open in all its partitions, and counts as aborted. */
  readonly endOffset: Offset;
  /** The end in the last complete restore point. It is below `endOffset` only in a partial one. */
  readonly completeEnd: Offset;
  /** The log was compacted up to this offset. */
  readonly cleanedOffset: bigint;
  /** The partition's leader epoch. No batch has a higher one. */
  readonly leaderEpoch: number;
  readonly sizeBytes: number;
  readonly extents: readonly Extent[];
}

export type PointTopic = BackupMetadata['topics'][number] & {
  readonly partitions: readonly PointPartition[];
};

/**
 * A consistent state of a cluster. A partial one is the last complete one, followed by the records that were copied since.
 * It has the offsets of the complete one. Later transactions count as aborted, since they may lack a partition.
 */
export interface RestorePoint {
  readonly header: ManifestHeader;
  readonly metadata: Omit<BackupMetadata, 'topics'>;
  /** Without internal topics. */
  readonly topics: readonly PointTopic[];
  /** The partitions of __consumer_offsets. */
  readonly offsetLogs: readonly PointPartition[];
  /** The partitions of __share_group_state. */
  readonly shareLogs: readonly PointPartition[];
  /** The same, as far as a partial restore point has copied them. They only tell which partitions a group has begun since. */
  readonly laterShareLogs?: readonly PointPartition[];
}

export async function loadRestorePoint(
  store: BackupStore,
  choice: PointChoice = {},
): Promise<RestorePoint | Failure> {
  const header = await findPoint(store, choice);
  const catalog = failed(header) ? header : await loadCatalog(store, header);
  if (!failed(catalog))
    return isPartial(catalog.header) ? await loadPartial(store, catalog) : restorePointOf(catalog);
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

async function loadPartial(store: BackupStore, catalog: Catalog): Promise<RestorePoint | Failure> {
  const { pointSequence: sequence } = catalog.header;
  const complete = sequence === 0 ? undefined : await loadRestorePoint(store, { sequence });
  return failed(complete) ? complete : partialPointOf(catalog, complete);
}

export function restorePointOf({ chains, header, metadataFrame }: Catalog): RestorePoint | Failure {
  const metadata = decodeFrame(BackupMetadata, metadataFrame);
  if (failed(metadata)) return metadata;
  const topics: PointTopic[] = [];
  const logs = new Map<string, PointPartition[]>();
  for (const topic of [
    ...metadata.topics,
    ...metadata.shareState.map(each => ({ name: SHARE_STATE_TOPIC, ...each })),
  ]) {
    const partitions: PointPartition[] = [];
    for (let index = 0; index < topic.partitionCount; index++) {
      const chain = chains.get(chainKey({ topicId: topic.id, index }));
      if (chain === undefined) return damaged(manifestKey(header.sequence), `lacks ${topic.name}-${index}`);
      const { extents, sizeBytes, state } = chain;
      const endOffset = asOffset(state.endOffset);
      partitions.push({
        topicId: topic.id,
        index,
        startOffset: asOffset(state.startOffset),
        endOffset,
        completeEnd: endOffset,
        cleanedOffset: state.cleanedOffset,
        leaderEpoch: state.leaderEpoch,
        sizeBytes,
        extents,
      });
    }
    logs.set(topic.name, partitions);
  }
  for (const topic of metadata.topics)
    if (topic.name !== GROUP_OFFSETS_TOPIC) topics.push({ partitions: logs.get(topic.name)!, ...topic });
  const [offsetLogs = [], shareLogs = []] = [logs.get(GROUP_OFFSETS_TOPIC), logs.get(SHARE_STATE_TOPIC)];
  return { header, metadata, topics, offsetLogs, shareLogs };
}

export function partialPointOf(catalog: Catalog, complete: RestorePoint | undefined): RestorePoint | Failure {
  const later = restorePointOf(catalog);
  if (failed(later)) return later;
  const earlier = new Map(complete?.topics.map(({ id, partitions }) => [id, partitions]));
  const stale: string[] = [];
  const continued = (topic: string, partition: PointPartition): PointPartition => {
    const { damaged: ranges, restartSequence } = catalog.chains.get(chainKey(partition))!.state;
    const { cleanedOffset, index, startOffset } = partition;
    const known = earlier.get(partition.topicId)?.[index];
    const hasEarlier = known !== undefined && known.extents.length > 0;
    const hasRestarted = hasEarlier && restartSequence > complete!.header.sequence;
    // Compaction may have replaced values of the complete point with those of later transactions.
    if (
      hasEarlier &&
      !hasRestarted &&
      cleanedOffset === 0n &&
      ranges.length === 0 &&
      startOffset <= known.startOffset
    )
      return { ...partition, completeEnd: known.endOffset };
    const first = hasEarlier
      ? known
      : { ...partition, endOffset: startOffset, completeEnd: asOffset(0n), cleanedOffset: 0n, extents: [] };
    // A chain that has started over may have another history.
    const intactEnd =
      hasRestarted && startOffset < first.endOffset
        ? 0n
        : (ranges.find(({ endOffset }) => endOffset > first.endOffset)?.startOffset ?? partition.endOffset);
    if (intactEnd < partition.endOffset) stale.push(`${topic}-${index}`);
    const added = partition.extents.filter(
      ({ endOffset }) => endOffset > first.endOffset && endOffset <= intactEnd,
    );
    const extents = first.extents.concat(added);
    return {
      ...first,
      endOffset: maxOffset(first.endOffset, asOffset(intactEnd)),
      leaderEpoch: Math.max(first.leaderEpoch, partition.leaderEpoch),
      sizeBytes: totalBytes(extents),
      extents,
    };
  };
  const topics = later.topics.map(topic => ({
    ...topic,
    partitions: topic.partitions.map(each => continued(topic.name, each)),
  }));
  const { behind, behindCount } = later.header;
  const unnamed = stale.filter(name => !behind.includes(name));
  return {
    ...later,
    header: { ...later.header, behind: [...behind, ...unnamed], behindCount: behindCount + unnamed.length },
    topics,
    offsetLogs: complete?.offsetLogs ?? [],
    shareLogs: complete?.shareLogs ?? [],
    laterShareLogs: later.shareLogs,
  };
}
