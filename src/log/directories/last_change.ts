import { asOffset, type Offset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { readText } from '../files/durable_file.ts';

/*
 * `.last-change`: how far this node had read the metadata log when records last became durable in the log directory.
 * The controller learns the offset once it is on the disk. A stale disk, such as a snapshot or an old copy, has
 * a lower offset than the controller knows.
 *
 * The file has 20 digits and a line feed, and is overwritten in place. It is smaller than a sector, so a power failure
 * leaves the old number or the new one, and a full disk has room for it.
 */

const LAST_CHANGE_FILE = '.last-change';
const DIGITS = 20;
/** The mark of a directory in which nothing has changed yet. */
export const NEVER_CHANGED = asOffset(-1n);

/**
 * Reads the mark and writes it again: an earlier process may have left it in the page cache only.
 * @throws {DiskError}
 */
export async function loadLastChange(disk: Disk, directory: string): Promise<Offset> {
  const offset = readLastChange(disk, directory);
  if (offset !== NEVER_CHANGED) await writeLastChange(disk, directory, offset);
  return offset;
}

/** Writes the mark durably. @throws {DiskError} */
export async function writeLastChange(disk: Disk, directory: string, offset: Offset): Promise<void> {
  const path = `${directory}/${LAST_CHANGE_FILE}`;
  const isNew = !disk.exists(path);
  const file = disk.open(path, 'create');
  try {
    file.write(0, [Buffer.from(`${String(offset).padStart(DIGITS, '0')}\n`)]);
    await file.sync();
  } finally {
    file.close();
  }
  if (isNew) await disk.syncDirectory(directory);
}

/** @throws {DiskError} */
export function readLastChange(disk: Disk, directory: string): Offset {
  const text = readText(disk, `${directory}/${LAST_CHANGE_FILE}`) ?? '';
  return /^\d{20}\n$/.test(text) ? asOffset(BigInt(text.trimEnd())) : NEVER_CHANGED;
}
