import { METADATA_LOG } from '../log/directories/log_directory.ts';
import { OFFSET_FORMAT, OffsetFile } from '../log/directories/offset_checkpoint.ts';
import { parsePartitionDirectory } from '../log/directories/partition_name.ts';
import { type CheckpointFormat, readCheckpoint } from '../log/files/checkpoint_file.ts';
import { FileState, FileSuffix, LEADER_EPOCH_FILE, parseSegmentFileName } from '../log/files/file_names.ts';
import { LogFile, OpenFiles } from '../log/files/open_files.ts';
import { storedTopicId } from '../log/files/partition_metadata.ts';
import { InventoryFile } from '../log/inventory/inventory_file.ts';
import { segmentSizes } from '../log/inventory/recreate_segments.ts';
import { journalFilesIn } from '../log/journal/read_journal.ts';
import { asReplayed } from '../log/journal/replayed_disk.ts';
import { LEADER_EPOCH_FORMAT } from '../log/leader_epochs.ts';
import { MAX_SUMMARIZED_EPOCHS } from '../log/log_comparison.ts';
import { decodeProducerSnapshot } from '../log/producers/producer_snapshot.ts';
import { assessLog, isShort } from '../log/recovery/assess_log.ts';
import { readEvidence, type StoredFacts } from '../log/recovery/log_evidence.ts';
import { type ScanResult, scanBatches } from '../log/segments/batch_scan.ts';
import { TIERED_MARK } from '../log/tiering/remote_part.ts';
import { readManifest } from '../log/trash/trash_folder.ts';
import { failed } from '../model/failure.ts';
import { asOffset, minOffset, type Offset, UNKNOWN_LEADER_EPOCH } from '../model/ids.ts';
import type { Disk } from '../model/ports.ts';
import { chunksOf } from '../model/tasks/in_chunks.ts';
import { topicNameProblem } from '../model/topic_name.ts';
import { readBytes } from '../raft/repair/install_copy.ts';
import type { RecordBatch } from '../records/record_batch.ts';
import type { SurvivingDirectory, SurvivingLog, TrashedLog } from './survivor.ts';

/* Reads the logs of a stopped node. Unlike opening them, it changes no file. All functions throw DiskError. */

const SYNCS_AT_ONCE = 16;
const NO_END = asOffset(2n ** 63n - 1n);

interface FileAtOffset {
  readonly path: string;
  readonly offset: Offset;
}

/** The files of one kind in a log's folder, ascending by offset. */
export function filesOf(disk: Disk, folder: string, suffix: FileSuffix): FileAtOffset[] {
  return disk.list(folder).flatMap(name => {
    const parsed = parseSegmentFileName(name);
    const isWanted = parsed?.suffix === suffix && parsed.state === FileState.live;
    return isWanted ? [{ path: `${folder}/${name}`, offset: parsed.offset }] : [];
  });
}

/** A killed node may have left these in the system's cache, and a disaster recovery counts on what it has read. */
export async function syncSegments(
  disk: Disk,
  folder: string,
  segments: readonly Pick<FileAtOffset, 'path'>[],
): Promise<void> {
  for (const { path } of segments) {
    const file = disk.open(path, 'write');
    try {
      await file.sync();
    } finally {
      file.close();
    }
  }
  await disk.syncDirectory(folder);
}

/** Visits the batches of a segment up to the first one that is not intact. */
export async function scanSegment(
  disk: Disk,
  { path, offset }: FileAtOffset,
  visit: (batch: RecordBatch) => void,
): Promise<ScanResult> {
  const file = new LogFile(new OpenFiles(disk), path, () => {});
  const range = { from: 0, to: disk.fileSizeBytes(path), minOffset: offset, endOffset: NO_END };
  try {
    return await scanBatches(file, range, { verify: true }, ({ batch }) => visit(batch));
  } finally {
    file.close();
  }
}

/** Reads the logs with what their journal has of them. */
export async function readLogs(stored: Disk, directory: SurvivingDirectory): Promise<SurvivingLog[]> {
  const { id, path, wasCleanShutdown } = directory;
  const folders = logFoldersIn(stored, path);
  const disk = await asReplayed(stored, directory, folders);
  const highWatermarks = new Map(entriesOf(disk, `${path}/${OffsetFile.highWatermarks}`, OFFSET_FORMAT));
  const recoveryPoints = new Map(entriesOf(disk, `${path}/${OffsetFile.recoveryPoints}`, OFFSET_FORMAT));
  const inventory = await new InventoryFile(disk, path).read();
  const listed = typeof inventory === 'object' ? inventory.logs : undefined;
  const logs: SurvivingLog[] = [];
  if (!wasCleanShutdown) await syncTails(stored, path, recoveryPoints);
  for (const name of disk.list(path)) {
    const parsed = parsePartitionDirectory(name);
    const folder = `${path}/${name}`;
    if (parsed?.kind !== 'log' || name === METADATA_LOG || !disk.isDirectory(folder)) continue;
    const segments = filesOf(disk, folder, FileSuffix.log);
    const topicId = storedTopicId(disk, folder);
    // A folder such as `backup-2024` only looks like a partition.
    if (topicNameProblem(parsed.topic) !== undefined || (segments.length === 0 && topicId === undefined))
      continue;
    const recoveryPoint = recoveryPoints.get(name) ?? 0n;
    const { end, producerId } = await readTail(disk, tailOf(disk, segments, recoveryPoint));
    const epochs = entriesOf(disk, `${folder}/${LEADER_EPOCH_FILE}`, LEADER_EPOCH_FORMAT);
    const isTiered = disk.exists(`${folder}/${TIERED_MARK}`);
    // The last batch may be only in the tier.
    if (isTiered && end.epoch === UNKNOWN_LEADER_EPOCH)
      end.epoch = epochs.findLast(({ startOffset }) => startOffset < end.offset)?.leaderEpoch ?? end.epoch;
    const facts = {
      isClean: wasCleanShutdown,
      recoveryPoint: asOffset(recoveryPoint),
      highWatermark: highWatermarks.get(name) ?? asOffset(0n),
      listed: listed?.get(name),
    };
    logs.push({
      topic: parsed.topic,
      index: parsed.index,
      topicId,
      directoryId: id,
      end,
      committed: {
        highWatermark: minOffset(end.offset, highWatermarks.get(name) ?? asOffset(0n)),
        epochs: epochs.slice(-MAX_SUMMARIZED_EPOCHS),
      },
      highestEpoch: Math.max(end.epoch, epochs.at(-1)?.leaderEpoch ?? 0),
      highestProducerId: highest([producerId, ...(await snapshotProducerIds(disk, folder))]),
      modifiedMs: segments.length === 0 ? 0 : disk.modifiedMs(segments.at(-1)!.path),
      isTiered,
      ...assessFolder({ disk, directory: folder }, facts, end.offset),
    });
  }
  return logs;
}

/** Judges a log without its topic's settings, which only the plan knows. Holes count too, since no replica may be left to fill them. */
function assessFolder(
  folder: { readonly disk: Disk; readonly directory: string },
  facts: Omit<StoredFacts, 'config' | 'logStartOffset' | 'syncedEnd'>,
  offset: Offset,
): Pick<SurvivingLog, 'isIncomplete' | 'wasCaching'> {
  const names = folder.disk.list(folder.directory);
  const sizes = segmentSizes(folder, names);
  const lacksEnd = (facts.listed?.segments ?? []).some(
    each => (sizes.get(asOffset(each.baseOffset)) ?? 0) < each.sizeBytes,
  );
  const config = { writeCaching: false, cleanupPolicy: { compact: false } };
  const stored = { ...facts, config, logStartOffset: asOffset(0n), syncedEnd: asOffset(0n) };
  const evidence = readEvidence(folder, stored, { names: new Set(names), lacksEnd });
  const { completeness } = assessLog(evidence, { offset, followedBy: 'nothing' });
  const { losses, markedSegments, wasCaching } = evidence;
  return { isIncomplete: isShort(completeness) || losses.length + markedSegments.length > 0, wasCaching };
}

export function readTrashedLogs(disk: Disk, directory: string): TrashedLog[] {
  return disk.list(directory).flatMap(name => {
    const parsed = parsePartitionDirectory(name);
    const path = `${directory}/${name}`;
    if (parsed?.kind !== 'delete' || !disk.isDirectory(path)) return [];
    const manifest = readManifest(disk, path);
    // Only the entry of a deleted topic has that topic's id.
    if (manifest === undefined || manifest.entryId !== manifest.topicId) return [];
    return [{ topic: parsed.topic, index: parsed.index, topicId: manifest.topicId, path }];
  });
}

/** The last segment with records, and all that a crash may have damaged. */
function tailOf(disk: Disk, segments: readonly FileAtOffset[], recoveryPoint: bigint): FileAtOffset[] {
  const first = segments.findLastIndex(
    ({ offset, path }) => offset < recoveryPoint && disk.fileSizeBytes(path) > 0,
  );
  return segments.slice(Math.max(0, first));
}

const logFoldersIn = (disk: Disk, directory: string): string[] =>
  disk
    .list(directory)
    .filter(name => parsePartitionDirectory(name)?.kind === 'log' && disk.isDirectory(`${directory}/${name}`))
    .map(name => `${directory}/${name}`);

async function syncTails(
  disk: Disk,
  directory: string,
  recoveryPoints: ReadonlyMap<string, bigint>,
): Promise<void> {
  for (const folders of chunksOf(logFoldersIn(disk, directory), SYNCS_AT_ONCE)) {
    const syncs = folders.map(async folder => {
      const segments = filesOf(disk, folder, FileSuffix.log);
      const recoveryPoint = recoveryPoints.get(folder.slice(directory.length + 1)) ?? 0n;
      await syncSegments(disk, folder, tailOf(disk, segments, recoveryPoint));
    });
    await Promise.all(syncs);
  }
  const journal = journalFilesIn(disk, directory).map(path => ({ path }));
  await syncSegments(disk, directory, journal);
}

async function readTail(disk: Disk, tail: readonly FileAtOffset[]) {
  let offset = asOffset(0n);
  let epoch = UNKNOWN_LEADER_EPOCH;
  let producerId = -1n;
  for (const segment of tail) {
    const scanned = await scanSegment(disk, segment, batch => {
      epoch = batch.partitionLeaderEpoch;
      if (batch.producerId > producerId) producerId = batch.producerId;
    });
    offset = scanned.nextOffset;
    if (scanned.problem !== undefined) break;
  }
  return { end: { offset, epoch }, producerId };
}

async function snapshotProducerIds(disk: Disk, folder: string): Promise<bigint[]> {
  const last = filesOf(disk, folder, FileSuffix.producerSnapshot).at(-1);
  const entries = last === undefined ? [] : decodeProducerSnapshot(await readBytes(disk, last.path));
  return typeof entries === 'string' ? [] : entries.map(entry => entry.producerId);
}

function entriesOf<Entry>(disk: Disk, path: string, format: CheckpointFormat<Entry>): Entry[] {
  const entries = readCheckpoint(disk, path, format);
  return entries === undefined || failed(entries) ? [] : entries;
}

/** The highest of the values, and at least 0. */
export function highest(values: readonly bigint[]): bigint {
  return values.reduce((most, value) => (value > most ? value : most), 0n);
}
