/*
 * A segment's file says nothing about its partition, so the file of another one has valid batches at the expected
 * offsets. The inventory tells them apart by the checksum of the first batch.
 */

import type { ListedLog, ListedSegment } from '../../messages/storage/inventory.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { BATCH_OVERHEAD_BYTES, RecordBatch } from '../../records/record_batch.ts';
import { readSyncedMark } from '../damage/synced_mark.ts';
import { openIfThere } from '../files/durable_file.ts';
import { FOREIGN_SUFFIX, logFilePath } from '../files/file_names.ts';
import { batchSizeAt, checksumAt, isPlausibleHeaderAt } from '../segments/batch_headers.ts';
import type { SegmentEnvironment } from '../segments/segment_environment.ts';
import type { FolderFacts } from './assess_folder.ts';

/** A larger size in a header is taken for damage. */
const MAX_FIRST_BATCH_BYTES = 100 * 1024 * 1024;

/**
 * The checksum of a file's first batch. Undefined if the file is missing, or begins with damage.
 * @param expected a checksum that needs no verification
 * @throws {DiskError}
 */
export async function readFirstChecksum(
  disk: Disk,
  path: string,
  expected: number | undefined,
): Promise<number | undefined> {
  const file = openIfThere(disk, path);
  if (file === undefined) return undefined;
  try {
    const header = await file.read(0, BATCH_OVERHEAD_BYTES);
    if (header.length < BATCH_OVERHEAD_BYTES || !isPlausibleHeaderAt(header, 0)) return undefined;
    const checksum = checksumAt(header, 0);
    if (checksum === expected) return checksum;
    const sizeBytes = batchSizeAt(header, 0);
    if (sizeBytes > Math.min(file.sizeBytes, MAX_FIRST_BATCH_BYTES)) return undefined;
    const bytes = await file.read(0, sizeBytes);
    return bytes.length === sizeBytes && new RecordBatch(bytes).isCrcValid() ? checksum : undefined;
  } finally {
    file.close();
  }
}

/** A file is `foreign` if it begins with another intact batch than its entry says. @throws {DiskError} */
export async function originOf(
  disk: Disk,
  path: string,
  { firstChecksum }: ListedSegment,
): Promise<'own' | 'foreign' | 'unknown'> {
  if (firstChecksum < 0n) return disk.exists(path) ? 'own' : 'unknown';
  const found = await readFirstChecksum(disk, path, Number(firstChecksum));
  return found === undefined ? 'unknown' : found === Number(firstChecksum) ? 'own' : 'foreign';
}

/** @throws {DiskError} */
export function setAsideForeign({ disk, fileDamaged }: SegmentEnvironment, path: string): void {
  fileDamaged(path, 'it does not belong to the log, and was renamed');
  disk.rename(path, path + FOREIGN_SUFFIX);
}

interface Folder {
  readonly disk: Disk;
  readonly directory: string;
  /** Whether the inventory names all segments. */
  readonly isClean: boolean;
  readonly sizes: () => ReadonlyMap<Offset, number>;
}

/** Compares the segments in a folder with a log's entry. @throws {DiskError} */
export async function compareSegments(
  folder: Folder,
  listed: ListedLog,
  { index, isCompacted }: { readonly index: number; readonly isCompacted: boolean },
): Promise<FolderFacts['segments']> {
  const isForeign = await isForeignFolder(folder, listed);
  const usual = isForeign ? 'foreign' : 'listed';
  const last = listed.segments.at(-1);
  // Without compaction, an older folder is the start of the present log.
  const mayBeRewritten = isCompacted || listed.displacingEnd > 0n;
  if (last === undefined || (!mayBeRewritten && listed.lostEnd === 0n)) return usual;
  const { offset, partition } = readSyncedMark(folder.disk, folder.directory);
  const bringsLostEnd = listed.lostEnd > 0n && offset > listed.recoveryPoint;
  if (!bringsLostEnd && offset >= listed.recoveryPoint && offset > last.baseOffset) return usual;
  const sizes = folder.sizes();
  const listedSizes = new Map(listed.segments.map(each => [each.baseOffset, Number(each.sizeBytes)]));
  const lacksEnd = (sizes.get(asOffset(last.baseOffset)) ?? 0) < last.sizeBytes;
  const differs = [...sizes].some(
    ([base, sizeBytes]) => base < last.baseOffset && sizeBytes > 0 && sizeBytes !== listedSizes.get(base),
  );
  const isCopy = bringsLostEnd || (lacksEnd && mayBeRewritten);
  if (!isCopy || !(isForeign || differs)) return usual;
  if (!isForeign || partition === index) return 'copy';
  return partition === undefined ? 'unknown' : 'foreign';
}

/** Whether a folder has none of a log's segments, but others. Usually only its last segment is read. @throws {DiskError} */
async function isForeignFolder(
  { disk, directory, isClean, sizes }: Folder,
  { segments }: ListedLog,
): Promise<boolean> {
  if (segments.length === 0) return false;
  let hasForeign = false;
  for (const segment of segments.toReversed()) {
    const path = logFilePath(directory, segment.baseOffset);
    const origin = await originOf(disk, path, segment);
    if (origin === 'own') return false;
    hasForeign ||= origin === 'foreign';
  }
  const listed = new Set(segments.map(({ baseOffset }) => baseOffset));
  const isUnexpected = (base: Offset) =>
    !listed.has(base) && base > segments[0]!.baseOffset && (isClean || base < segments.at(-1)!.baseOffset);
  return hasForeign || [...sizes()].some(([base, sizeBytes]) => sizeBytes > 0 && isUnexpected(base));
}
