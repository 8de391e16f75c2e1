import { type Disk, DiskError } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { LogDirectory } from '../directories/log_directory.ts';
import { parsePartitionDirectory } from '../directories/partition_name.ts';
import { FileState, parseSegmentFileName } from '../files/file_names.ts';
import { TICKET_FILE } from '../journal/journal_format.ts';
import type { LogServices } from '../log_types.ts';
import { HOLD_MARK, MANIFEST_FILE } from '../trash/trash_folder.ts';

/** The blocks of large files become free in the background. */
export const FREEING_MS = 20;

/**
 * Removes what is deleted already from a directory that is low on space, before the start writes anything. With enough
 * room this is left to later, so that the node serves sooner. The trash goes last, oldest first, while the disk is full.
 * @throws {DiskError}
 */
export async function freeAtStart(
  { clock, disk, logger }: Pick<LogServices, 'clock' | 'disk' | 'logger'>,
  directory: LogDirectory,
): Promise<void> {
  const { room } = directory;
  room.review();
  if (!room.isLow) return;
  const attempt = (path: string, task: () => void): void => {
    try {
      task();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warn('Cannot remove deleted files', { path, error: error.message });
    }
  };
  const awaitRoom = async (): Promise<void> => {
    room.review();
    if (!room.isFull) return;
    await wait(clock, FREEING_MS);
    room.review();
  };
  const trash: { readonly path: string; readonly deletedMs: number }[] = [];
  for (const name of disk.list(directory.path)) {
    const path = directory.pathOf(name);
    const kind = parsePartitionDirectory(name)?.kind;
    attempt(path, () => {
      if (kind === 'log') removeDeletedSegments(disk, path);
      if (kind !== 'delete' || disk.exists(`${path}/${HOLD_MARK}`)) return;
      const manifest = `${path}/${MANIFEST_FILE}`;
      if (disk.exists(manifest)) trash.push({ path, deletedMs: disk.modifiedMs(manifest) });
      else disk.removeDirectory(path);
    });
  }
  await awaitRoom();
  for (const { path } of trash.sort((one, other) => one.deletedMs - other.deletedMs)) {
    if (!room.isFull) return;
    logger.warn('A deleted log leaves the trash early, because the disk is full', { path });
    // A folder without its manifest is never undeleted, so a crash can't leave half a log in the trash.
    disk.remove(`${path}/${MANIFEST_FILE}`);
    await disk.syncDirectory(path);
    attempt(path, () => disk.removeDirectory(path));
    await awaitRoom();
  }
}

function removeDeletedSegments(disk: Disk, path: string): void {
  for (const name of disk.list(path)) {
    if (name !== TICKET_FILE && parseSegmentFileName(name)?.state === FileState.deleted)
      disk.remove(`${path}/${name}`);
  }
}
