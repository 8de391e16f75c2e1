import { maxOffset, type Offset, offsetAfter } from '../../model/ids.ts';
import type { Disk, Logger } from '../../model/ports.ts';
import {
  EXPIRY_FILE,
  FileState,
  FileSuffix,
  LEADER_EPOCH_FILE,
  logFilePath,
  PARTITION_METADATA_FILE,
  parseSegmentFileName,
  type SegmentFileName,
  segmentFileName,
  TEMPORARY_SUFFIX,
} from '../files/file_names.ts';
import { LogFile, type OpenFiles } from '../files/open_files.ts';
import { MAX_RELATIVE_OFFSET } from '../indexes/offset_index.ts';
import { scanBatches } from '../segments/batch_scan.ts';
import { TIERED_MARK } from '../tiering/remote_part.ts';

/*
 * The files that a process may leave in a log's directory besides the log: those that were being written or deleted,
 * and the segments of an unfinished compaction.
 *
 * A compaction first writes its segments as `.cleaned` files and renames them to `.swap`, the one with the lowest
 * offset last. Then it removes the segments that they replace, and gives the new ones their final names. So if there is
 * a `.cleaned` file, the old segments are still complete, and `.swap` files with higher offsets are removed. Otherwise
 * the `.swap` files are complete, and the rest is done here.
 */

interface Found extends SegmentFileName {
  readonly name: string;
}

/**
 * Removes temporary files or finishes their work, so that the log can be loaded.
 * @returns the names in the directory after that
 * @throws {DiskError}
 */
export async function settleTemporaryFiles(
  disk: Disk,
  files: OpenFiles,
  directory: string,
  logger: Logger,
): Promise<readonly string[]> {
  const names = disk.list(directory);
  const found = names.flatMap((name): Found[] => {
    const parsed = parseSegmentFileName(name);
    return parsed === undefined ? [] : [{ ...parsed, name }];
  });
  const remove = (name: string, why: string): void => {
    logger.info('removed a file that is not part of the log', { path: `${directory}/${name}`, why });
    disk.remove(`${directory}/${name}`);
  };
  for (const name of names) if (isHalfWritten(name)) remove(name, 'it was being written');
  for (const { name, state } of found) if (state === FileState.deleted) remove(name, 'it was deleted');
  const cleaned = found.filter(file => file.state === FileState.cleaned);
  const lowestCleaned = lowest(cleaned);
  const swap = found.filter(file => file.state === FileState.swap);
  const isUnfinished = (file: Found): boolean => lowestCleaned !== undefined && file.offset >= lowestCleaned;
  const unfinished = swap.filter(isUnfinished);
  for (const { name } of unfinished) remove(name, 'its compaction did not end');
  // Without the `.cleaned` files, the next start would take those for complete.
  if (unfinished.length > 0) await disk.syncDirectory(directory);
  for (const { name } of cleaned) remove(name, 'its compaction did not end');
  const valid = swap.filter(file => !isUnfinished(file));
  if (valid.length > 0) await finishSwap(disk, files, directory, logger, found, valid);
  const isSettled = valid.length === 0 && found.every(({ state }) => state === FileState.live);
  return isSettled ? names : disk.list(directory);
}

/** The temporary files of {@link writeFile}. */
function isHalfWritten(name: string): boolean {
  if (!name.endsWith(TEMPORARY_SUFFIX)) return false;
  const target = name.slice(0, -TEMPORARY_SUFFIX.length);
  return (
    target === EXPIRY_FILE ||
    target === TIERED_MARK ||
    target === LEADER_EPOCH_FILE ||
    target === PARTITION_METADATA_FILE ||
    parseSegmentFileName(target)?.suffix === FileSuffix.producerSnapshot
  );
}

function lowest(files: readonly Found[]): Offset | undefined {
  return files.reduce<Offset | undefined>(
    (least, { offset }) => (least === undefined || offset < least ? offset : least),
    undefined,
  );
}

/** Finishes the replacement of segments with those that a compaction has made from them. */
async function finishSwap(
  disk: Disk,
  files: OpenFiles,
  directory: string,
  logger: Logger,
  found: readonly Found[],
  swap: readonly Found[],
): Promise<void> {
  // The segments between two `.swap` files may be new ones that have their final names already.
  const ranges: { readonly start: Offset; readonly end: Offset }[] = [];
  const logs = swap.filter(({ suffix }) => suffix === FileSuffix.log);
  for (const { offset, name } of logs) {
    const path = `${directory}/${name}`;
    const { problem, nextOffset } = await scanSegment(disk, files, path, offset);
    ranges.push({ start: offset, end: maxOffset(nextOffset, offsetAfter(offset, 1)) });
    if (problem === undefined) continue;
    // The segment was synced before it got this name, so the disk is at fault. Unless the old segments are sure to be
    // there, it takes their place, and is repaired like any damaged one.
    if (logs.length > 1 || !disk.exists(logFilePath(directory, offset))) continue;
    logger.error('removed a corrupt segment of a compaction', { path, problem });
    for (const { name } of swap) disk.remove(`${directory}/${name}`);
    return;
  }
  const doubted = withDoubtfulAborts(found, swap);
  // A segment without an offset index gets all its indexes rebuilt.
  for (const { name } of doubted) disk.remove(`${directory}/${name}`);
  if (doubted.length > 0) await disk.syncDirectory(directory);
  for (const { name, offset, state, suffix } of found) {
    const isReplaced =
      state === FileState.live && ranges.some(({ start, end }) => offset >= start && offset < end);
    // Producer snapshots stay: they describe the log before their offset, and compaction does not change that.
    if (isReplaced && suffix !== FileSuffix.producerSnapshot) disk.remove(`${directory}/${name}`);
  }
  // An old segment must never exist beside the one that was made from it.
  await disk.syncDirectory(directory);
  for (const { name, offset, suffix } of swap.filter(file => !doubted.includes(file))) {
    disk.rename(`${directory}/${name}`, `${directory}/${segmentFileName(offset, suffix)}`);
  }
  await disk.syncDirectory(directory);
  logger.info('finished a compaction that was interrupted', { directory, startOffset: lowest(swap) });
}

/**
 * The `.swap` offset indexes of the segments whose transaction index has a final name, though no `.log` file has. It may
 * be the new index or the old one.
 */
function withDoubtfulAborts(found: readonly Found[], swap: readonly Found[]): Found[] {
  const names = new Set(found.map(({ name }) => name));
  return swap.filter(({ offset, suffix }) => {
    const has = (kind: FileSuffix, state: FileState) => names.has(segmentFileName(offset, kind, state));
    return (
      suffix === FileSuffix.offsetIndex &&
      !has(FileSuffix.log, FileState.live) &&
      has(FileSuffix.transactionIndex, FileState.live) &&
      !has(FileSuffix.transactionIndex, FileState.swap)
    );
  });
}

/** The offset after the last valid batch of a file, and what is wrong with the file. */
async function scanSegment(
  disk: Disk,
  files: OpenFiles,
  path: string,
  baseOffset: Offset,
): Promise<{ readonly nextOffset: Offset; readonly problem: string | undefined }> {
  const file = new LogFile(files, path, () => {});
  const range = {
    from: 0,
    to: disk.fileSizeBytes(path),
    minOffset: baseOffset,
    endOffset: offsetAfter(baseOffset, MAX_RELATIVE_OFFSET + 1),
  };
  const { problem, nextOffset } = await scanBatches(file, range, { verify: true }, () => {});
  file.close();
  return { problem, nextOffset };
}
