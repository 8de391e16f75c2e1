import type { ListedSegment } from '../../messages/storage/inventory.ts';
import { assert } from '../../model/assert.ts';
import { failed } from '../../model/failure.ts';
import { asLeaderEpoch, asOffset, maxOffset, minOffset, type Offset, offsetAfter } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import { type Loss, lossesIn, lossPath } from '../damage/damage_files.ts';
import { lowerSyncedMark } from '../damage/synced_mark.ts';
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
import { assessNewLog, type Completeness, isPutBack } from './assess_log.ts';
import { type LogEvidence, readEvidence, type StoredFacts } from './log_evidence.ts';
import { emptyReport, Recovery, type RecoveryReport } from './recovery.ts';
import { settleTemporaryFiles } from './temporary_files.ts';

/** The facts about a log that are known before its directory is read. */
interface LoadOptions extends StoredFacts {
  readonly clock: Clock;
  /** Whether the directory was just created, and is empty. */
  readonly isNew: boolean;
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
  /** See {@link LogEvidence}. */
  readonly hadFailedSync: boolean;
  /** Whether the log has records, but no sync of any is known to have succeeded. */
  readonly lacksFirstSync: boolean;
  readonly completeness: Completeness;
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
  if (options.isNew) return newLog(environment, options);
  const { disk, directory } = environment;
  const files = await findFiles(environment, options);
  const { segments, snapshots } = files;
  const evidence = readEvidence(environment, options, files);
  const { epochs, areKnown, areStored } = loadEpochs(environment, files, options);
  const synced = new SyncedPart(evidence, [...epochs.entries]);
  const check = await planCheck(environment, files, { evidence, synced, areEpochsKnown: areKnown });
  const recovery = new Recovery(environment, { ...options, ...files, ...check, epochs, evidence, synced });
  let producers = check.isNeeded ? await recovery.run() : undefined;

  const { localStart, logStartOffset, markedStart } = findStart(environment, files, options);
  if (segments.length > 0 && segments.at(-1)!.endOffset < logStartOffset)
    producers = await recovery.deleteAll(logStartOffset);
  const isEmpty = segments.length === 0;
  if (isEmpty)
    segments.push(Segment.create(environment, logStartOffset, { createdMs: options.clock.nowMs() }));
  const completeness = await recovery.assess();
  const { baseOffset, endOffset } = segments.at(-1)!;
  assert(
    completeness !== 'complete' || endOffset >= maxOffset(options.highWatermark, options.recoveryPoint),
    `${directory} counts as complete, but ends before its stored offsets`,
  );

  producers ??= await loadProducers(environment, { ...options, ...files, epochs, endOffset });
  producers.endOffset = endOffset;
  epochs.truncateFromEnd(endOffset);
  epochs.truncateFromStart(logStartOffset);
  while (check.hasStaleSnapshots && (snapshots.at(-1) ?? -1n) > baseOffset)
    disk.remove(snapshotPath(environment, snapshots.pop()!));
  await removeStaleSnapshots(environment, snapshots, segments);
  if (evidence.markOffset > endOffset) await lowerSyncedMark(disk, directory, endOffset);
  const putBack = evidence.losses.filter(loss => isPutBack(evidence, loss, { logStartOffset, endOffset }));
  for (const loss of putBack) disk.remove(lossPath(directory, loss));
  for (const { file } of segments) if (file.isIdle) file.close();
  return {
    segments,
    epochs,
    producers,
    snapshots,
    logStartOffset,
    recoveryPoint: check.isNeeded
      ? maxOffset(minOffset(check.recoveryPoint, endOffset), localStart)
      : endOffset,
    isStored: !check.isNeeded && areStored && !isEmpty && endOffset > 0n,
    hadFailedSync: evidence.hadFailedSync,
    lacksFirstSync: endOffset > 0n && evidence.markOffset === 0n && options.recoveryPoint === 0n,
    completeness,
    isMarkedTiered: files.names.has(TIERED_MARK),
    markedStart,
    wasCaching: evidence.wasCaching,
    losses: evidence.losses.filter(loss => !putBack.includes(loss)),
    markedSegments: evidence.markedSegments,
    report: recovery.report,
  };
}

/** Finds out whether the records have to be checked, and from where. See `RecoveryOptions`. @throws {DiskError} */
async function planCheck(
  environment: SegmentEnvironment,
  files: LogFiles,
  {
    evidence,
    synced,
    areEpochsKnown,
  }: { readonly evidence: LogEvidence; readonly synced: SyncedPart; readonly areEpochsKnown: boolean },
) {
  const { segments } = files;
  const { stored } = evidence;
  const last = segments.at(-1);
  const repaired = await inspectMarked(segments, evidence.markedSegments, synced);
  const corrupt =
    areEpochsKnown || segments.every(segment => segment.sizeBytes === 0)
      ? firstCorruptSegment(environment, files, stored)
      : segments[0];
  const firstToCheck = segments.find(segment => segment === corrupt || segment === repaired);
  const isAsClosed =
    stored.isClean &&
    !evidence.hadFailedSync &&
    !evidence.lacksListedEnd &&
    firstToCheck === undefined &&
    (await isEndIntact(environment, files, synced)) &&
    (stored.listed === undefined || stored.listed.recoveryPoint === last?.endOffset);
  if (!isAsClosed && last !== undefined && last.sizeBytes > 0) last.forgetEnd();
  const lastBase = last?.baseOffset ?? stored.logStartOffset;
  const closedEnd = stored.listed === undefined ? lastBase : minOffset(lastBase, stored.recoveryPoint);
  const trustedOffset = stored.isClean ? closedEnd : stored.recoveryPoint;
  return {
    isNeeded: !isAsClosed,
    trustedOffset,
    recoveryPoint: minOffset(trustedOffset, firstToCheck?.baseOffset ?? trustedOffset),
    hasStaleSnapshots: repaired !== undefined,
  };
}

/** The start of the log, that of its local records, and that in the mark of a tiered log. @throws {DiskError} */
function findStart(
  { disk, directory }: SegmentEnvironment,
  { names, segments }: LogFiles,
  options: LoadOptions,
) {
  const markedStart = names.has(TIERED_MARK) ? readMarkedStart(disk, directory) : undefined;
  const storedStart =
    options.listed === undefined ? confirmedStart(options, segments, markedStart) : options.logStartOffset;
  const localStart = maxOffset(storedStart, segments[0]?.baseOffset ?? storedStart);
  // Kafka leaves no mark.
  const isTiered = names.has(TIERED_MARK) || options.config.remoteStorageEnable === true;
  return { logStartOffset: isTiered ? storedStart : localStart, localStart, markedStart };
}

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
function newLog(environment: SegmentEnvironment, options: LoadOptions): LoadedLog {
  const { clock, logStartOffset } = options;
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
    completeness: assessNewLog(options),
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
  { isClean, recoveryPoint }: StoredFacts,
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
