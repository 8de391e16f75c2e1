import type { ListedLog, ListedSegment } from '../../messages/storage/inventory.ts';
import { failed } from '../../model/failure.ts';
import { asLeaderEpoch, asOffset, maxOffset, minOffset, type Offset, offsetAfter } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import { DAMAGED_MARK, type Loss, lossesIn, lossPath, readDamagedSegments } from '../damage/damage_files.ts';
import { lowerSyncedMark, NOTHING_SYNCED, readSyncedMark } from '../damage/synced_mark.ts';
import { SyncedPart } from '../damage/synced_part.ts';
import { readCheckpoint } from '../files/checkpoint_file.ts';
import {
  FileState,
  FileSuffix,
  LEADER_EPOCH_FILE,
  PARTITION_METADATA_FILE,
  parseSegmentFileName,
  type SegmentFileName,
  segmentFileName,
} from '../files/file_names.ts';
import { MAX_RELATIVE_OFFSET } from '../indexes/offset_index.ts';
import { MAY_HAVE_GROWN, UNCONFIRMED_TIMESTAMP } from '../inventory/log_listing.ts';
import { recreateSegments, removePlaceholder, segmentSizes } from '../inventory/recreate_segments.ts';
import { LEADER_EPOCH_FORMAT, LeaderEpochs } from '../leader_epochs.ts';
import type { LogConfig } from '../log_config.ts';
import { loadProducers, removeStaleSnapshots, snapshotPath } from '../producers/producer_loader.ts';
import { ProducerState } from '../producers/producer_state.ts';
import { scanHeadersNow } from '../segments/batch_scan.ts';
import { Segment } from '../segments/segment.ts';
import type { SegmentEnvironment } from '../segments/segment_environment.ts';
import { TIERED_MARK } from '../tiering/remote_part.ts';
import { readMarkedStart } from '../tiering/tiered_mark.ts';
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
  readonly listed: ListedLog | undefined;
  readonly syncedEnd: Offset;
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
  /** Whether the log has records, but no sync of any is known to have succeeded. */
  readonly lacksFirstSync: boolean;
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
  const { clock, listed } = options;
  if (options.isNew) return newLog(environment, options);
  const files = await findFiles(environment, options);
  const { segments, snapshots } = files;
  const hadFailedSync = files.names.has(FAILED_SYNC_MARK);
  const { epochs, areKnown, areStored } = loadEpochs(environment, files, options);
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
    listedEnd: options.syncedEnd,
    lacksEnd: files.lacksEnd,
    endsWithBatch: listed?.isTruncated === false,
  });
  const markedSegments = files.names.has(DAMAGED_MARK) ? readDamagedSegments(disk, directory) : [];
  const repaired = await inspectMarked(segments, markedSegments, synced);
  const corrupt =
    areKnown || segments.every(segment => segment.sizeBytes === 0)
      ? firstCorruptSegment(environment, files, options)
      : segments[0];
  const firstToCheck = segments.find(segment => segment === corrupt || segment === repaired);
  const isClean =
    options.isClean &&
    !hadFailedSync &&
    !files.lacksEnd &&
    firstToCheck === undefined &&
    (await isEndIntact(environment, files, synced)) &&
    (listed === undefined || listed.recoveryPoint === segments.at(-1)?.endOffset);
  if (!isClean && (segments.at(-1)?.sizeBytes ?? 0) > 0) segments.at(-1)!.forgetEnd();
  const lastBase = segments.at(-1)?.baseOffset ?? options.logStartOffset;
  const closedEnd = listed === undefined ? lastBase : minOffset(lastBase, options.recoveryPoint);
  const trustedOffset = options.isClean ? closedEnd : options.recoveryPoint;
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
  const storedStart =
    listed === undefined ? confirmedStart(options, segments, markedStart) : options.logStartOffset;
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
  producers ??= await loadProducers(environment, { ...options, ...files, epochs, endOffset });
  producers.endOffset = endOffset;
  epochs.truncateFromEnd(endOffset);
  epochs.truncateFromStart(logStartOffset);
  if (repaired !== undefined) {
    const { baseOffset } = segments.at(-1)!;
    while ((snapshots.at(-1) ?? -1n) > baseOffset) disk.remove(snapshotPath(environment, snapshots.pop()!));
  }
  await removeStaleSnapshots(environment, snapshots, segments);
  if (mark.offset > endOffset) await lowerSyncedMark(disk, directory, endOffset);
  // A log that was closed without these records has got them while no broker ran.
  const isPutBack = (loss: Loss) =>
    options.isClean &&
    !loss.isFork &&
    options.recoveryPoint <= maxOffset(loss.offset, logStartOffset) &&
    loss.endOffset > logStartOffset &&
    loss.endOffset <= endOffset;
  for (const loss of lossesIn(files.names).filter(isPutBack)) disk.remove(lossPath(directory, loss));
  const losses = lossesIn(files.names).filter(loss => !isPutBack(loss));
  const listedLoss = { offset: endOffset, endOffset: asOffset(listed?.lostEnd ?? 0n) };
  const found = recovery.report.loss === undefined ? [] : [recovery.report.loss];
  if (reachesBeyond(listedLoss, [...losses, ...found])) {
    // The report has room for one loss.
    losses.push(...found);
    await recovery.reportLoss(listedLoss);
  }
  for (const { file } of segments) if (file.isIdle) file.close();
  return {
    segments,
    epochs,
    producers,
    snapshots,
    logStartOffset,
    recoveryPoint: isClean ? endOffset : maxOffset(minOffset(recoveryPoint, endOffset), localStart),
    isStored: isClean && areStored && !isNew && endOffset > 0n,
    hadFailedSync,
    lacksFirstSync: endOffset > 0n && mark.offset === 0n && options.recoveryPoint === 0n,
    isMarkedIncomplete: files.names.has(INCOMPLETE_MARK),
    isMarkedTiered: files.names.has(TIERED_MARK),
    markedStart,
    wasCaching,
    losses,
    markedSegments,
    report: recovery.report,
  };
}

/** Whether the lost end that the inventory names reaches further than the log and its known losses. */
const reachesBeyond = (listed: Loss, known: readonly Loss[]): boolean =>
  listed.endOffset > listed.offset && known.every(loss => loss.isFork || loss.endOffset < listed.endOffset);

/** A stored start inside the local segments gives up the whole tier, so the mark has to confirm it (`tiered_mark.ts`). */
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
    lacksFirstSync: false,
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
  /** The segments that the inventory lists, by base offset. */
  readonly listed: ReadonlyMap<bigint, ListedSegment>;
  /** Whether the inventory shows that synced records are missing at the end. */
  readonly lacksEnd: boolean;
}

/** Finds the files of a log. Removes index files that have no log file. */
async function findFiles(environment: SegmentEnvironment, options: LoadOptions): Promise<LogFiles> {
  const { disk, files, directory, logger } = environment;
  let names = await settleTemporaryFiles(disk, files, directory, logger);
  let sizes = segmentSizes(environment, names);
  const isCompacted = options.config.cleanupPolicy.compact;
  const findAgain = async () => {
    await disk.syncDirectory(directory);
    names = disk.list(directory);
    sizes = segmentSizes(environment, names);
  };
  const start = options.logStartOffset;
  const isStartListed = options.listed?.segments.some(({ baseOffset }) => baseOffset === start) === true;
  if (!isStartListed && removePlaceholder(environment, { sizes, losses: lossesIn(names), start }))
    await findAgain();
  const recreated =
    options.listed &&
    (await recreateSegments(environment, {
      listed: options.listed,
      sizes,
      isCompacted,
      isClean: options.isClean,
    }));
  if (recreated?.hasChanged === true) await findAgain();
  const listed = new Map(options.listed?.segments.map(segment => [segment.baseOffset, segment]));
  const createdMs = options.clock.nowMs();
  const found: SegmentFileName[] = [];
  for (const name of names) {
    const parsed = parseSegmentFileName(name);
    if (parsed?.state === FileState.live) found.push(parsed);
  }
  const offsetsOf = (suffix: FileSuffix): Offset[] =>
    found.filter(file => file.suffix === suffix).map(({ offset }) => offset);
  const bases = [...sizes.keys()];
  const segments = bases.map((baseOffset, index) => {
    const sizeBytes = sizes.get(baseOffset)!;
    // The end of the last segment is not known yet.
    const bound = sizeBytes === 0 ? baseOffset : offsetAfter(baseOffset, MAX_RELATIVE_OFFSET + 1);
    const segment = new Segment(environment, {
      baseOffset,
      endOffset: bases[index + 1] ?? bound,
      sizeBytes,
      createdMs,
    });
    const entry = listed.get(baseOffset);
    if (entry !== undefined && entry.firstChecksum >= 0n && sizeBytes > 0)
      segment.firstChecksum = Number(entry.firstChecksum);
    segment.isRecognized = sizeBytes === 0;
    const isComplete = entry !== undefined && (entry.endOffset !== MAY_HAVE_GROWN || options.isClean);
    if (
      isComplete &&
      entry.latestTimestamp !== UNCONFIRMED_TIMESTAMP &&
      Number(entry.sizeBytes) === sizeBytes
    )
      segment.confirmedTimestamp = entry.latestTimestamp;
    return segment;
  });
  const known = new Set(bases);
  for (const { offset, suffix } of found) {
    if (known.has(offset) || suffix === FileSuffix.producerSnapshot) continue;
    const path = `${directory}/${segmentFileName(offset, suffix)}`;
    logger.warn('removed an index without a log', { path });
    disk.remove(path);
  }
  const snapshots = offsetsOf(FileSuffix.producerSnapshot);
  return { segments, snapshots, names: new Set(names), listed, lacksEnd: recreated?.lacksEnd === true };
}

function hasFile({ names }: LogFiles, segment: Segment, suffix: FileSuffix): boolean {
  return names.has(segmentFileName(segment.baseOffset, suffix));
}

/**
 * The leader epochs, whether they are known, and whether their file has them. The file has no checksum, so the
 * inventory's copy counts where there is one.
 */
function loadEpochs(
  environment: SegmentEnvironment,
  { names, segments }: LogFiles,
  { isClean, listed }: LoadOptions,
): { readonly epochs: LeaderEpochs; readonly areKnown: boolean; readonly areStored: boolean } {
  const { disk, directory, logger } = environment;
  const path = `${directory}/${LEADER_EPOCH_FILE}`;
  const entries = names.has(LEADER_EPOCH_FILE) ? readCheckpoint(disk, path, LEADER_EPOCH_FORMAT) : undefined;
  const stored = new LeaderEpochs(Array.isArray(entries) ? entries : []);
  const knownEnd = maxOffset(asOffset(listed?.recoveryPoint ?? 0n), asOffset(listed?.localStartOffset ?? 0n));
  // A log that has started again after the tier has epochs that the inventory does not know yet.
  if (listed === undefined || (segments[0]?.baseOffset ?? 0n) > knownEnd) {
    if (failed(entries))
      logger.warn('rebuilding the leader epochs from the log', { problem: entries.message });
    return { epochs: stored, areKnown: Array.isArray(entries), areStored: true };
  }
  const epochs = new LeaderEpochs(
    listed.epochs.map(each => ({
      leaderEpoch: asLeaderEpoch(each.leaderEpoch),
      startOffset: asOffset(each.startOffset),
    })),
  );
  const listedStart = asOffset(listed.startOffset);
  const agreeFrom = (start: Offset) =>
    epochsText(stored, start, knownEnd) === epochsText(epochs, start, knownEnd);
  // A crash may come after the file has got a higher log start, and before the inventory has.
  const start = isClean ? listedStart : maxOffset(listedStart, stored.entries[0]?.startOffset ?? listedStart);
  if (!agreeFrom(start) && !listed.isTruncated && names.has(PARTITION_METADATA_FILE))
    environment.fileDamaged(path, 'it does not have the leader epochs of the log');
  const areStored = agreeFrom(listedStart);
  epochs.truncateFromStart(listedStart);
  epochs.truncateFromEnd(knownEnd);
  return { epochs, areKnown: true, areStored };
}

function epochsText({ entries }: LeaderEpochs, start: Offset, end: Offset): string {
  const part = new LeaderEpochs(entries);
  part.truncateFromStart(start);
  part.truncateFromEnd(end);
  return part.entries.map(LEADER_EPOCH_FORMAT.encode).join();
}

/**
 * The first segment whose transaction index is corrupt or may be missing. Recovery rebuilds the index from there, together
 * with the producer state.
 */
function firstCorruptSegment(
  environment: SegmentEnvironment,
  files: LogFiles,
  { isClean, recoveryPoint }: LoadOptions,
): Segment | undefined {
  return files.segments.find(segment => {
    const entry = files.listed.get(segment.baseOffset);
    const known = entry && { count: entry.abortCount, checksums: entry.abortChecksums };
    const hasIndex = hasFile(files, segment, FileSuffix.offsetIndex);
    if (!hasFile(files, segment, FileSuffix.transactionIndex)) {
      // Only segments with aborts have the file. But if the offset index was deleted, this one may have gone with it.
      if (segment.sizeBytes > 0 && !hasIndex) return true;
      if ((known?.count ?? 0) === 0) {
        segment.noteWithoutAborts();
        return false;
      }
    }
    const digest = segment.stored.checkAborts(known);
    if (typeof digest !== 'string') {
      segment.abortDigest = digest;
      return false;
    }
    const path = segment.path(FileSuffix.transactionIndex);
    // Above the recovery point a crash may have interrupted a write of the file.
    if (isClean || segment.endOffset <= recoveryPoint) environment.fileDamaged(path, digest);
    environment.logger.warn('cannot use an index', { path, problem: digest });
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
