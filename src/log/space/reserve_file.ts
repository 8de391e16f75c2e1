import { Errors } from '../../model/error_codes.ts';
import type { Failure } from '../../model/failure.ts';
import { type Disk, DiskError, type Random } from '../../model/ports.ts';

/*
 * `.reserve`: a file that holds a part of the reserve, so that other programs can't take it. It shrinks when a write
 * finds the disk full, a little at a time, because the other program may take all that becomes free. Its content means
 * nothing, and is never synced.
 */

export const RESERVE_FILE = '.reserve';
/** Random bytes repeat after this many. File systems compress smaller units, so the file really takes its space. */
const PATTERN_BYTES = 128 * 1024;
/** Room for the blocks that a file system needs besides the written bytes. */
const OVERHEAD_BYTES = 8 * 1024;

/** Whether the error says that the disk or the user's quota is full. */
export function isOutOfSpace(error: unknown): error is DiskError {
  return error instanceof DiskError && (error.code === 'ENOSPC' || error.code === 'EDQUOT');
}

/** The same for a failure. Its text has the system's name for the error. */
export function isLackOfSpace({ code, message }: Failure): boolean {
  return code === Errors.KAFKA_STORAGE_ERROR && /: (ENOSPC|EDQUOT)\b/.test(message);
}

/** @throws {DiskError} */
export function reserveFileBytes(disk: Disk, directory: string): number {
  const path = `${directory}/${RESERVE_FILE}`;
  return disk.exists(path) ? disk.fileSizeBytes(path) : 0;
}

/** @throws {DiskError} */
export function growReserveFile(
  { disk, random }: { readonly disk: Disk; readonly random: Random },
  directory: string,
  sizeBytes: number,
): void {
  const file = disk.open(`${directory}/${RESERVE_FILE}`, 'create');
  try {
    const pattern = random.bytes(Math.min(PATTERN_BYTES, sizeBytes));
    while (file.sizeBytes < sizeBytes)
      file.write(file.sizeBytes, [pattern.subarray(0, sizeBytes - file.sizeBytes)]);
  } finally {
    file.close();
  }
}

/**
 * Frees room for a write. One write gets at most half of what is left, so a large batch can't take the room of the
 * metadata.
 * @returns whether anything was freed
 * @throws {DiskError}
 */
export function shrinkReserveFile(disk: Disk, directory: string, neededBytes: number): boolean {
  const sizeBytes = reserveFileBytes(disk, directory);
  if (sizeBytes <= 2 * neededBytes) return false;
  const file = disk.open(`${directory}/${RESERVE_FILE}`, 'write');
  try {
    file.truncate(Math.max(0, sizeBytes - neededBytes - OVERHEAD_BYTES));
  } finally {
    file.close();
  }
  return true;
}
