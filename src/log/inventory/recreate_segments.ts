/*
 * Compares the segments in a log's folder with its entry in the inventory, before the log is loaded. A closed segment
 * that is missing or short is filled up with zeros. So its lost records become a hole, like those of any other damage,
 * and keep their place until a replica gives them. A last segment is left short: the recovery reports that loss.
 */

import type { ListedLog, ListedSegment } from '../../messages/storage/inventory.ts';
import type { Offset } from '../../model/ids.ts';
import { asOffset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import type { Loss } from '../damage/damage_files.ts';
import { lossPath, readDamagedSegments, writeDamagedSegments } from '../damage/damage_files.ts';
import { readSyncedMark } from '../damage/synced_mark.ts';
import { FileState, FileSuffix, logFilePath, parseSegmentFileName } from '../files/file_names.ts';
import { LogFile } from '../files/open_files.ts';
import { scanBatches } from '../segments/batch_scan.ts';
import type { SegmentEnvironment } from '../segments/segment_environment.ts';
import { originOf, setAsideForeign } from './foreign_segments.ts';
import { MAY_HAVE_GROWN } from './log_listing.ts';

interface RecreatedSegments {
  /** Whether synced records are missing at the end of the log. */
  readonly lacksEnd: boolean;
  /** Whether files were added to the folder, or taken from it. */
  readonly hasChanged: boolean;
}

interface FoundFolder {
  readonly listed: ListedLog;
  readonly sizes: ReadonlyMap<Offset, number>;
  readonly isCompacted: boolean;
  /** Whether the log was closed, so that no segment can have grown. */
  readonly isClean: boolean;
}

/** The sizes of a folder's segment files, by base offset in rising order. @throws {DiskError} */
export function segmentSizes(
  { disk, directory }: Pick<SegmentEnvironment, 'disk' | 'directory'>,
  names: readonly string[],
): Map<Offset, number> {
  const sizes = new Map<Offset, number>();
  for (const name of names) {
    const parsed = parseSegmentFileName(name);
    if (parsed?.state === FileState.live && parsed.suffix === FileSuffix.log)
      sizes.set(parsed.offset, disk.fileSizeBytes(`${directory}/${name}`));
  }
  return sizes;
}

/** @throws {DiskError} */
export async function recreateSegments(
  environment: SegmentEnvironment,
  { listed, sizes: found, isClean, isCompacted }: FoundFolder,
): Promise<RecreatedSegments> {
  const { directory, disk } = environment;
  const pathOf = (offset: bigint) => logFilePath(directory, offset);
  const { segments } = listed;
  if (found.size === 0) {
    if (segments.length > 0) environment.fileDamaged(directory, 'all its segments are missing');
    resize(disk, pathOf(segments[0]?.baseOffset ?? listed.localStartOffset), 0);
    return { lacksEnd: segments.length > 0, hasChanged: true };
  }
  const bases = [...found.keys()];
  const foreign = [
    ...basesInside(segments, bases),
    ...(isClean ? basesOutside(environment, listed, found) : []),
  ];
  for (const segment of segments) {
    const base = asOffset(segment.baseOffset);
    const hasOtherSize = found.has(base) && found.get(base) !== Number(segment.sizeBytes);
    if (hasOtherSize && (await originOf(disk, pathOf(base), segment)) === 'foreign') foreign.push(base);
  }
  const sizes = new Map(found);
  for (const base of foreign) {
    setAsideForeign(environment, pathOf(base));
    sizes.delete(base);
  }
  const lastBase = bases.findLast(base => !foreign.includes(base)) ?? -1n;
  const wrong = segments.filter(segment => {
    const foundBytes = sizes.get(asOffset(segment.baseOffset)) ?? -1;
    return segment.endOffset === MAY_HAVE_GROWN
      ? foundBytes < segment.sizeBytes
      : foundBytes !== Number(segment.sizeBytes);
  });
  const isEnd = ({ baseOffset, endOffset }: ListedSegment) =>
    endOffset === MAY_HAVE_GROWN && baseOffset >= lastBase;
  // A file that was put back has other records than its indexes and snapshots know.
  const grown = segments.filter(
    each => isClean && isEnd(each) && (sizes.get(asOffset(each.baseOffset)) ?? 0) > each.sizeBytes,
  );
  const damaged = [...wrong.filter(segment => !isEnd(segment)), ...grown].map(({ baseOffset }) =>
    asOffset(baseOffset),
  );
  // Once the sizes are right again, only this mark makes the next start look at the segments.
  if (damaged.length > 0)
    await writeDamagedSegments(disk, directory, [
      ...new Set([...readDamagedSegments(disk, directory), ...damaged]),
    ]);
  for (const segment of wrong) {
    const baseOffset = asOffset(segment.baseOffset);
    const facts = {
      path: pathOf(baseOffset),
      foundBytes: sizes.get(baseOffset),
      sizeBytes: Number(segment.sizeBytes),
    };
    environment.fileDamaged(facts.path, sizeProblem(facts));
    const isClosed = segment.endOffset !== MAY_HAVE_GROWN;
    if (isCompacted && isClosed)
      await setAsideIfOutdated(environment, {
        ...facts,
        offset: baseOffset,
        endOffset: asOffset(segment.endOffset),
      });
    resize(disk, facts.path, isEnd(segment) ? (facts.foundBytes ?? 0) : facts.sizeBytes);
  }
  // Without the empty segment after the closed ones, a log that ends in a gap would give out its last offsets again.
  const closedEnd = segments.at(-1)?.endOffset ?? MAY_HAVE_GROWN;
  if (closedEnd > lastBase) resize(disk, pathOf(closedEnd), 0);
  const hasChanged = foreign.length + wrong.length + grown.length > 0 || closedEnd > lastBase;
  return { lacksEnd: wrong.some(isEnd), hasChanged };
}

/**
 * Removes the empty segment that a start has made in place of a lost folder, if the folder's files were copied back
 * beside it. It would hide the records of the segment in which the log starts.
 * @returns whether there was one
 * @throws {DiskError}
 */
export function removePlaceholder(
  { directory, disk }: SegmentEnvironment,
  {
    sizes,
    losses,
    start,
  }: { readonly sizes: FoundFolder['sizes']; readonly losses: readonly Loss[]; readonly start: Offset },
): boolean {
  const [first = start] = sizes.keys();
  const isLost = losses.some(({ offset, endOffset }) => offset <= start && start < endOffset);
  if (sizes.get(start) !== 0 || first >= start || !isLost) return false;
  disk.remove(logFilePath(directory, start));
  return true;
}

/** The base offsets that lie within a closed segment. Their files are left from before a compaction. */
function basesInside(segments: readonly ListedSegment[], bases: readonly Offset[]): Offset[] {
  let at = 0;
  return bases.filter(base => {
    while (at < segments.length && segments[at]!.endOffset <= base) at++;
    return at < segments.length && segments[at]!.baseOffset < base;
  });
}

/**
 * The base offsets of the files that a copy over an earlier copy has left around a closed log: those of segments that have
 * moved to the tier since, and those of a deleted topic with the same name.
 * @throws {DiskError}
 */
function basesOutside(
  { directory, disk }: SegmentEnvironment,
  { localStartOffset, lostEnd, recoveryPoint, segments, startOffset }: ListedLog,
  sizes: FoundFolder['sizes'],
): Offset[] {
  const [first, last] = [segments[0], segments.at(-1)];
  if (first === undefined || last === undefined || lostEnd > 0n) return [];
  const isTiered = localStartOffset > startOffset;
  const isBefore = (base: Offset) => isTiered && base < localStartOffset && base < first.baseOffset;
  const lastBase = asOffset(last.baseOffset);
  const writtenMs = (base: Offset) => disk.modifiedMs(logFilePath(directory, base));
  // Later records of this log, which somebody has put back, are in newer files or have lengthened the last segment.
  const isAfter = (base: Offset) =>
    (base > recoveryPoint || (base === recoveryPoint && sizes.get(base) !== 0)) &&
    sizes.get(lastBase) === Number(last.sizeBytes) &&
    writtenMs(base) < writtenMs(lastBase);
  const outside = [...sizes.keys()].filter(base => isBefore(base) || isAfter(base));
  // A folder with a later end was put back as a whole.
  return outside.length > 0 && readSyncedMark(disk, directory).offset <= recoveryPoint ? outside : [];
}

interface WrongSize {
  readonly path: string;
  /** Undefined if the file is missing. */
  readonly foundBytes: number | undefined;
  readonly sizeBytes: number;
}

export function sizeProblem({ foundBytes, sizeBytes }: Omit<WrongSize, 'path'>): string {
  return foundBytes === undefined ? 'it is missing' : `it has ${foundBytes} bytes instead of ${sizeBytes}`;
}

/**
 * A compacted segment of another size that consists of whole batches may be a copy from before a compaction, with keys
 * that are deleted by now. None of it is believed then: it becomes the file of a loss, until a repair removes that.
 * @throws {DiskError}
 */
export async function setAsideIfOutdated(
  { directory, disk, files }: SegmentEnvironment,
  { path, foundBytes = 0, offset, endOffset }: WrongSize & Loss,
): Promise<void> {
  if (foundBytes === 0) return;
  const file = new LogFile(files, path, () => {});
  const range = { from: 0, to: foundBytes, minOffset: offset, endOffset };
  const { problem } = await scanBatches(file, range, { verify: false }, () => {}).finally(() => file.close());
  if (problem === undefined) disk.rename(path, lossPath(directory, { offset, endOffset }));
}

/** Creates the file if it is missing, and truncates it or fills it up with zeros. @throws {DiskError} */
export function resize(disk: Disk, path: string, sizeBytes: number): void {
  const file = disk.open(path, 'create');
  try {
    if (file.sizeBytes !== sizeBytes) file.truncate(sizeBytes);
  } finally {
    file.close();
  }
}
