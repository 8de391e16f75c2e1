import type { Disk } from '../../model/ports.ts';

/*
 * `.incomplete`: marks a log that may lack acknowledged records, in the log's directory. It is there from the moment
 * when the broker notices this until the cluster knows. If the process ends in between, the log would look complete to
 * the next one.
 */

export const INCOMPLETE_MARK = '.incomplete';

/** Creates the mark durably. @throws {DiskError} */
export async function markIncomplete(disk: Disk, directory: string): Promise<void> {
  disk.open(`${directory}/${INCOMPLETE_MARK}`, 'create').close();
  await disk.syncDirectory(directory);
}

/** To be called when the cluster knows. If the mark stays, the log is only reported once more. @throws {DiskError} */
export async function clearIncomplete(disk: Disk, directory: string): Promise<void> {
  const path = `${directory}/${INCOMPLETE_MARK}`;
  if (!disk.exists(path)) return;
  disk.remove(path);
  await disk.syncDirectory(directory);
}
