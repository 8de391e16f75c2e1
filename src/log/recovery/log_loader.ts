import { asOffset, maxOffset, minOffset, type Offset, offsetAfter } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import { DAMAGED_MARK, type Loss, lossesIn, readDamagedSegments } from '../damage/damage_files.ts';
import { lowerSyncedMark, NOTHING_SYNCED, readSyncedMark } from '../damage/synced_mark.ts';
import { SyncedPart } from '../damage/synced_part.ts';
import { readCheckpoint } from '../files/checkpoint_file.ts';
import {
  FileState,
  FileSuffix,
  LEADER_EPOCH_FILE,
  parseSegmentFileName,
  type SegmentFileName,
  segmentFileName,
} from '../files/file_names.ts';
import { MAX_RELATIVE_OFFSET } from '../indexes/offset_index.ts';
import { LEADER_EPOCH_FORMAT, LeaderEpochs } from '../leader_epochs.ts';
import type { LogConfig } from '../log_config.ts';
import { loadProducers, removeStaleSnapshots, snapshotPath } from '../producers/producer_loader.ts';
import { ProducerState } from '../producers/producer_state.ts';
import { scanHeadersNow } from '../segments/batch_scan.ts';
import { Segment } from '../segments/segment.ts';
import type { SegmentEnvironment } from '../segments/segment_environment.ts';
import { readMarkedStart } from '../tiering/marked_start.ts';
import { TIERED_MARK } from '../tiering/remote_part.ts';
import { CACHING_MARK } from './caching_mark.ts';
import { FAILED_SYNC_MARK } from './failed_sync_mark.ts';
import { INCOMPLETE_MARK } from './incomplete_mark.ts';
import { emptyReport, Recovery, type RecoveryReport } from './recovery.ts';
import { settleTemporaryFiles } from './temporary_files.ts';

/** The facts about a log that are known before its directory is read. */
interface LoadOptions {
  readonly clock: Clock;
  /** Whether the last broker that had the log open closed it. */
  readonly isClean: boolean;
  /** Whether the directory was just created, and is empty. */
  readonly isNew: boolean;
  /** Everything below this offset is on the disk and was checked before. */
  readonly recoveryPoint: Offset;
  /** The stored log start offset. Records below are deleted, even if their segment still exists. */
  readonly logStartOffset: Offset;
  /** The stored high watermark. */
  readonly highWatermark: Offset;
  readonly config: LogConfig;
  readonly producerIdExpirationMs: number;
}

export interface LoadedLog {
  /** At least one. */
  readonly segments: Segment[];
  readonly epochs: LeaderEpochs;
  readonly producers: ProducerState;
  /** Offsets of the producer snapshots, in rising order. */
  readonly snapshots: Offset[];
  readonly logStartOffset: Offset;
  /** Everything below this offset is on the disk. */
  readonly recoveryPoint: Offset;
  /** Whether everything is known to be on the disk as it was loaded. False for a log that never had a record. */
  readonly isStored: boolean;
  /**
   * Whether a sync of the log failed before. Then the records that were read may not be on the disk, even if the next
   * sync succeeds.
   */
  readonly hadFailedSync: boolean;
  /** Whether the log has the mark of a log that may lack acknowledged records. */
  readonly isMarkedIncomplete: boolean;
  readonly isMarkedTiered: boolean;
  readonly markedStart?: Offset | undefined;
  readonly wasCaching: boolean;
  /** The losses that earlier processes have found, and the segments in which they knew of holes. */
  readonly losses: readonly Loss[];
  readonly markedSegments: readonly Offset[];
  readonly report: RecoveryReport;
}

/**
 * Loads the log of a directory. After a clean shutdown only the end of the log is checked, otherwise everything from
 * the recovery point on.
 * @throws {DiskError}
 */
export async function loadLog(environment: SegmentEnvironment, options: LoadOptions): Promise<LoadedLog> {
  const { clock } = options;
  if (options.isNew) return newLog(environment, options);
  const files = await findFiles(environment, clock.nowMs());
  const { segments, snapshots } = files;
  const hadFailedSync = files.names.has(FAILED_SYNC_MARK);
  const { epochs, areKnown } = loadEpochs(environment, files);
  const { disk, directory } = environment;
  const wasCaching = files.names.has(CACHING_MARK);
  const mark = readSyncedMark(disk, directory);
  // Kafka and earlier releases truncate a log without lowering the mark.
  const isMarkStale = options.isClean && options.recoveryPoint > 0n && mark.offset > options.recoveryPoint;
  const synced = new SyncedPart({
    mark: isMarkStale ? NOTHING_SYNCED : mark,
    checkpoint: { offset: options.recoveryPoint, epochs: [...epochs.entries] },
    highWatermark: wasCaching || options.config.writeCaching ? asOffset(0n) : options.highWatermark,
    logStartOffset: options.logStartOffset,
    isCompacted: options.config.cleanupPolicy.compact,
  });
  const markedSegments = files.names.has(DAMAGED_MARK) ? readDamagedSegments(disk, directory) : [];
  const repaired = await inspectMarked(segments, markedSegments, synced);
  const corrupt =
    areKnown || segments.every(segment => segment.sizeBytes === 0)
      ? firstCorruptSegment(environment, files)
      : segments[0];
  const firstToCheck = segments.find(segment => segment === corrupt || segment === repaired);
  const isClean =
    options.isClean &&
    !hadFailedSync &&
    firstToCheck === undefined &&
    (await isEndIntact(environment, files, synced));
  const trustedOffset = options.isClean
    ? (segments.at(-1)?.baseOffset ?? options.logStartOffset)
    : options.recoveryPoint;
  const recoveryPoint = minOffset(trustedOffset, firstToCheck?.baseOffset ?? trustedOffset);
  const recovery = new Recovery(environment, {
    ...options,
    ...files,
    recoveryPoint,
    trustedOffset,
    epochs,
    hadFailedSync,
    synced,
    hasStaleSnapshots: repaired !== undefined,
  });
  let producers = isClean ? undefined : await recovery.run();
  const markedStart = files.names.has(TIERED_MARK) ? readMarkedStart(disk, directory) : undefined;
  const storedStart = confirmedStart(options, segments, markedStart);
  const localStart = maxOffset(storedStart, segments[0]?.baseOffset ?? storedStart);
  // Kafka leaves no mark.
  const isTiered = files.names.has(TIERED_MARK) || options.config.remoteStorageEnable === true;
  const logStartOffset = isTiered ? storedStart : localStart;
  if (segments.length > 0 && segments.at(-1)!.endOffset < logStartOffset) {
    producers = await recovery.deleteAll(logStartOffset);
  }
  const isNew = segments.length === 0;
  if (isNew) segments.push(Segment.create(environment, logStartOffset, { createdMs: clock.nowMs() }));
  const { endOffset } = segments.at(-1)!;
  producers ??= await loadProducers(environment, { ...options, ...files, endOffset });
  producers.endOffset = endOffset;
  epochs.truncateFromEnd(endOffset);
  epochs.truncateFromStart(logStartOffset);
  if (repaired !== undefined) {
    const { baseOffset } = segments.at(-1)!;
    while ((snapshots.at(-1) ?? -1n) > baseOffset) disk.remove(snapshotPath(environment, snapshots.pop()!));
  }
  await removeStaleSnapshots(environment, snapshots, segments);
  if (mark.offset > endOffset) await lowerSyncedMark(disk, directory, endOffset);
  for (const { file } of segments) if (file.isIdle) file.close();
  return {
    segments,
    epochs,
    producers,
    snapshots,
    logStartOffset,
    recoveryPoint: isClean ? endOffset : maxOffset(minOffset(recoveryPoint, endOffset), localStart),
    isStored: isClean && !isNew && endOffset > 0n,
    hadFailedSync,
    isMarkedIncomplete: files.names.has(INCOMPLETE_MARK),
    isMarkedTiered: files.names.has(TIERED_MARK),
    markedStart,
    wasCaching,
    losses: lossesIn(files.names),
    markedSegments,
    report: recovery.report,
  };
}

/** A stored start inside the local segments gives up the whole tier, so the mark has to confirm it (`marked_start.ts`). */
function confirmedStart(
  { config, logStartOffset: stored }: LoadOptions,
  segments: readonly Segment[],
  marked: Offset | undefined,
): Offset {
  if (marked === undefined || config.remoteStorageEnable !== true) return stored;
  return stored >= (segments[0]?.baseOffset ?? stored) ? minOffset(stored, marked) : stored;
}

/**
 * Finds the holes that an earlier process knew of.
 * @returns the first of their segments that has none any more: the state that follows from its records may be stale
 */
async function inspectMarked(
  segments: readonly Segment[],
  marked: readonly Offset[],
  synced: SyncedPart,
): Promise<Segment | undefined> {
  let repaired: Segment | undefined;
  for (const segment of segments.filter(({ baseOffset }) => marked.includes(baseOffset))) {
    if (!(await synced.inspect(segment, { isLast: segment === segments.at(-1) }))) repaired ??= segment;
  }
  return repaired;
}

/** The log of an empty directory. No file is looked for, to save time: a topic may have thousands of partitions. */
function newLog(environment: SegmentEnvironment, { clock, logStartOffset }: LoadOptions): LoadedLog {
  return {
    segments: [Segment.create(environment, logStartOffset, { createdMs: clock.nowMs(), isFirst: true })],
    epochs: new LeaderEpochs(),
    producers: new ProducerState(logStartOffset),
    snapshots: [],
    logStartOffset,
    recoveryPoint: logStartOffset,
    isStored: false,
    hadFailedSync: false,
    isMarkedIncomplete: false,
    isMarkedTiered: false,
    wasCaching: false,
    losses: [],
    markedSegments: [],
    report: emptyReport(),
  };
}

/** The files in a log's directory. */
interface LogFiles {
  /** In the order of their offsets. */
  readonly segments: Segment[];
  /** Offsets of the producer snapshots, in rising order. */
  readonly snapshots: Offset[];
  readonly names: ReadonlySet<string>;
}

/** Finds the files of a log. Removes index files that have no log file. */
async function findFiles(environment: SegmentEnvironment, createdMs: number): Promise<LogFiles> {
  const { disk, files, directory, logger } = environment;
  const names = await settleTemporaryFiles(disk, files, directory, logger);
  const found: SegmentFileName[] = [];
  for (const name of names) {
    const parsed = parseSegmentFileName(name);
    if (parsed?.state === FileState.live) found.push(parsed);
  }
  const offsetsOf = (suffix: FileSuffix): Offset[] =>
    found.filter(file => file.suffix === suffix).map(({ offset }) => offset);
  const bases = offsetsOf(FileSuffix.log);
  const segments = bases.map((baseOffset, index) => {
    const sizeBytes = disk.fileSizeBytes(`${directory}/${segmentFileName(baseOffset, FileSuffix.log)}`);
    // The end of the last segment is not known yet.
    const bound = sizeBytes === 0 ? baseOffset : offsetAfter(baseOffset, MAX_RELATIVE_OFFSET + 1);
    return new Segment(environment, {
      baseOffset,
      endOffset: bases[index + 1] ?? bound,
      sizeBytes,
      createdMs,
    });
  });
  const known = new Set(bases);
  for (const { offset, suffix } of found) {
    if (known.has(offset) || suffix === FileSuffix.producerSnapshot) continue;
    const path = `${directory}/${segmentFileName(offset, suffix)}`;
    logger.warn('removed an index without a log', { path });
    disk.remove(path);
  }
  return { segments, snapshots: offsetsOf(FileSuffix.producerSnapshot), names: new Set(names) };
}

function hasFile({ names }: LogFiles, segment: Segment, suffix: FileSuffix): boolean {
  return names.has(segmentFileName(segment.baseOffset, suffix));
}

/** The stored leader epochs, and whether they could be read. */
function loadEpochs(
  { disk, directory, logger }: SegmentEnvironment,
  { names }: LogFiles,
): { readonly epochs: LeaderEpochs; readonly areKnown: boolean } {
  if (!names.has(LEADER_EPOCH_FILE)) return { epochs: new LeaderEpochs(), areKnown: false };
  const entries = readCheckpoint(disk, `${directory}/${LEADER_EPOCH_FILE}`, LEADER_EPOCH_FORMAT);
  if (Array.isArray(entries)) return { epochs: new LeaderEpochs(entries), areKnown: true };
  if (entries !== undefined) {
    logger.warn('rebuilding the leader epochs from the log', { problem: entries.message });
  }
  return { epochs: new LeaderEpochs(), areKnown: false };
}

/**
 * The first segment whose transaction index is corrupt or may be missing. Recovery rebuilds the index from there, together
 * with the producer state.
 */
function firstCorruptSegment({ logger }: SegmentEnvironment, files: LogFiles): Segment | undefined {
  return files.segments.find(segment => {
    if (!hasFile(files, segment, FileSuffix.transactionIndex)) {
      // Only segments with aborts have the file. But if the offset index was deleted, this one may have gone with it.
      const isSuspect = segment.sizeBytes > 0 && !hasFile(files, segment, FileSuffix.offsetIndex);
      if (!isSuspect) segment.markWithoutAborts();
      return isSuspect;
    }
    const problem = segment.stored.transactionIndexProblem;
    if (problem === undefined) return false;
    logger.warn('cannot use an index', { path: segment.path(FileSuffix.transactionIndex), problem });
    return true;
  });
}

/**
 * Checks the end of a log that was closed, and sets its end offset. Rebuilds missing indexes.
 * @returns false if the end is damaged
 */
async function isEndIntact(
  { logger }: SegmentEnvironment,
  files: LogFiles,
  synced: SyncedPart,
): Promise<boolean> {
  const last = files.segments.at(-1);
  if (last === undefined) return true;
  for (const segment of files.segments) {
    const isComplete =
      hasFile(files, segment, FileSuffix.offsetIndex) && hasFile(files, segment, FileSuffix.timeIndex);
    if (segment.sizeBytes === 0 || isComplete) continue;
    logger.warn('an index is missing', { path: segment.file.path });
    await segment.rebuildIndexes();
  }
  if (last.sizeBytes === 0) return synced.endOffset <= last.baseOffset;
  const { lastPosition, lastOffset } = await last.offsetIndex();
  const range = {
    from: lastPosition,
    to: last.sizeBytes,
    minOffset: last.baseOffset,
    endOffset: last.endOffset,
  };
  const { problem, nextOffset } = scanHeadersNow(last.file, range, () => true);
  if (problem !== undefined || nextOffset <= lastOffset) {
    logger.warn('a log is damaged although it was closed', { path: last.file.path, problem });
    return false;
  }
  // No checksum has confirmed the offsets of the last batch.
  if (synced.endOffset > 0n && nextOffset !== synced.endOffset) return false;
  last.endOffset = nextOffset;
  // The segment is going to grow, so its time index must be valid, too. This rebuilds it if necessary.
  await last.timeIndex();
  return true;
}
