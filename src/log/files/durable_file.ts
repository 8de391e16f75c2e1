import type { Disk, DiskFile } from '../../model/ports.ts';
import { DiskError } from '../../model/ports.ts';
import { TEMPORARY_SUFFIX } from './file_names.ts';
import { isMissingFile } from './open_files.ts';

/* Small files that are read and replaced as a whole. */

/** The largest file that is read. The largest ones are checkpoints, and those of a million partitions are smaller. */
const MAX_FILE_BYTES = 256 * 1024 * 1024;

/** Opens a file for reading. @returns undefined if there is none @throws {DiskError} */
export function openIfThere(disk: Disk, path: string): DiskFile | undefined {
  try {
    return disk.exists(path) ? disk.open(path, 'read') : undefined;
  } catch (error) {
    if (!isMissingFile(error)) throw error;
    return undefined;
  }
}

/**
 * Reads a whole small file.
 * @returns undefined if there is none
 * @throws {DiskError}
 */
export function readText(disk: Disk, path: string): string | undefined {
  const file = openIfThere(disk, path);
  if (file === undefined) return undefined;
  try {
    return file.readNow(0, Math.min(file.sizeBytes, MAX_FILE_BYTES)).toString('utf8');
  } finally {
    file.close();
  }
}

/**
 * Creates or replaces a file so that a crash leaves the old content or the new. Its name is durable once the directory
 * is synced. Callers must not write to the same path concurrently.
 * @throws {DiskError}
 */
export async function writeFile(disk: Disk, path: string, content: string | Buffer): Promise<void> {
  const temporary = path + TEMPORARY_SUFFIX;
  const file = disk.open(temporary, 'create');
  try {
    file.truncate(0);
    file.write(0, [typeof content === 'string' ? Buffer.from(content) : content]);
    await file.sync();
  } finally {
    file.close();
  }
  disk.rename(temporary, path);
}

/** Like {@link writeFile}, but durable when the promise resolves. @throws {DiskError} */
export async function writeFileDurably(disk: Disk, path: string, content: string | Buffer): Promise<void> {
  await writeFile(disk, path, content);
  await disk.syncDirectory(path.slice(0, path.lastIndexOf('/')));
}

/** Runs a task on a file that the log can do without. @returns undefined after a disk error */
export function ignoringDiskErrors<T>(task: () => T): T | undefined {
  try {
    return task();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return undefined;
  }
}
