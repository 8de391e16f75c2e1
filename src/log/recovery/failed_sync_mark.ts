import type { Disk } from '../../model/ports.ts';
import { ignoringDiskErrors } from '../files/durable_file.ts';

/*
 * `.failed-sync`: marks a log whose disk failed, in the log's directory. After a failed sync the operating system may
 * treat the lost data as written: the next sync succeeds, and reads return data that is not on the disk. So the next
 * process that opens the log writes the data again. The mark is needed only while the page cache lives, so it is not
 * synced.
 */

export const FAILED_SYNC_MARK = '.failed-sync';

/** Creates the mark, if the disk allows it. */
export function markFailedSync(disk: Disk, directory: string): void {
  ignoringDiskErrors(() => disk.open(`${directory}/${FAILED_SYNC_MARK}`, 'create').close());
}

/** To be called when the log is on the disk. If the mark can't be removed, the next start has a little more work. */
export function clearFailedSync(disk: Disk, directory: string): void {
  ignoringDiskErrors(() => disk.remove(`${directory}/${FAILED_SYNC_MARK}`));
}

/** Writes a small file over itself, so that the next sync does not skip it as one that has failed. @throws {DiskError} */
export function writeAgain(disk: Disk, path: string): void {
  const file = disk.open(path, 'write');
  try {
    file.write(0, [file.readNow(0, file.sizeBytes)]);
  } finally {
    file.close();
  }
}
