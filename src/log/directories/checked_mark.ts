import type { Disk } from '../../model/ports.ts';

/**
 * Removes `.checked`, durably. An earlier release writes this file, and skips most checksums after a crash while it is
 * there, although a remount may have lost unsynced pages. After a rollback it must not trust logs that were written since.
 * @throws {DiskError}
 */
export async function removeCheckedMark(disk: Disk, directory: string): Promise<void> {
  const path = `${directory}/.checked`;
  if (!disk.exists(path)) return;
  disk.remove(path);
  await disk.syncDirectory(directory);
}
