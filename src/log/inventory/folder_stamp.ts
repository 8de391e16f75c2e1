/*
 * A copy of a running node's files may have an inventory that is older than a log's folder, and that lists segments which
 * were rightly deleted or compacted since. So the folder notes the inventory's generation before such a change, after the
 * mark in `.synced`. The stamp needs no fsync: it is never ahead of the inventory on the same disk.
 */

import { FolderStamp } from '../../messages/storage/inventory.ts';
import type { Disk } from '../../model/ports.ts';
import { decodeChecked, encodeChecked } from '../../records/checked_message.ts';
import { MARK_BYTES, SYNCED_MARK } from '../damage/synced_mark.ts';
import { openIfThere } from '../files/durable_file.ts';

const MAX_STAMP_BYTES = 128;

/** @throws {DiskError} */
export function writeStamp(disk: Disk, folder: string, stamp: FolderStamp): void {
  const file = disk.open(`${folder}/${SYNCED_MARK}`, 'create');
  try {
    file.write(MARK_BYTES, [Buffer.from(encodeChecked(FolderStamp, stamp))]);
  } finally {
    file.close();
  }
}

/** @throws {DiskError} */
export function readStamp(disk: Disk, folder: string): FolderStamp | undefined {
  const file = openIfThere(disk, `${folder}/${SYNCED_MARK}`);
  try {
    return file && decodeChecked(FolderStamp, file.readNow(MARK_BYTES, MAX_STAMP_BYTES).toString());
  } finally {
    file?.close();
  }
}
