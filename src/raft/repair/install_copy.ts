import { encodeSyncedMark, SYNCED_MARK } from '../../log/damage/synced_mark.ts';
import { writeFile } from '../../log/files/durable_file.ts';
import { FileSuffix, LEADER_EPOCH_FILE, segmentFileName } from '../../log/files/file_names.ts';
import { LeaderEpochs } from '../../log/leader_epochs.ts';
import type { Disk } from '../../model/ports.ts';
import { BOOTSTRAP_SNAPSHOT, snapshotName } from '../snapshots/snapshot_store.ts';
import { endOf, type MetadataCopy } from './metadata_copy.ts';

/*
 * Replaces the log and the snapshots in `__cluster_metadata-0`. The new files are written to the folder `repair.part`,
 * which is renamed to `repair.ready` when it is complete. While that exists, a start moves the old files to a folder
 * `damaged-N` and copies the new ones in. `quorum-state` and `.vote` stay, so the node remembers its vote.
 */

const PART = 'repair.part';
const READY = 'repair.ready';
const KEPT_NAME = /^damaged-(\d+)$/;
/** Older folders with damaged files are removed. */
const MAX_KEPT_FOLDERS = 3;

/** @throws {DiskError} */
export async function readBytes(disk: Disk, path: string): Promise<Buffer> {
  const file = disk.open(path, 'read');
  try {
    return await file.read(0, file.sizeBytes);
  } finally {
    file.close();
  }
}

/** @returns the folder that has the old files @throws {DiskError} */
export async function installCopy(
  disk: Disk,
  directory: string,
  copy: MetadataCopy,
): Promise<string | undefined> {
  const { snapshot, batches } = copy;
  const part = `${directory}/${PART}`;
  disk.removeDirectory(part);
  disk.makeDirectory(part);
  if (snapshot !== undefined) await writeFile(disk, `${part}/${snapshotName(snapshot.id)}`, snapshot.bytes);
  const segment = segmentFileName((snapshot?.id ?? BOOTSTRAP_SNAPSHOT).offset, FileSuffix.log);
  await writeFile(disk, `${part}/${segment}`, Buffer.concat(batches.map(({ buffer }) => buffer)));
  const epochs = new LeaderEpochs();
  for (const batch of batches) epochs.assign(batch.partitionLeaderEpoch, batch.baseOffset);
  await writeFile(
    disk,
    `${part}/${SYNCED_MARK}`,
    encodeSyncedMark({ offset: endOf(copy).offset, epochs: epochs.entries }),
  );
  await disk.syncDirectory(part);
  disk.rename(part, `${directory}/${READY}`);
  return finishInstall(disk, directory);
}

/** Finishes a replacement, if one is under way. @returns as {@link installCopy} @throws {DiskError} */
export async function finishInstall(disk: Disk, directory: string): Promise<string | undefined> {
  const ready = `${directory}/${READY}`;
  if (!disk.exists(ready)) return undefined;
  const names = disk.list(directory);
  const numbers = names.flatMap(name => KEPT_NAME.exec(name)?.[1] ?? []).map(Number);
  const number = Math.max(0, ...numbers) + 1;
  const kept = `${directory}/damaged-${number}`;
  disk.makeDirectory(kept);
  await disk.syncDirectory(directory);
  for (const name of names.filter(isReplaced)) disk.rename(`${directory}/${name}`, `${kept}/${name}`);
  await disk.syncDirectory(kept);
  for (const name of disk.list(ready)) {
    await writeFile(disk, `${directory}/${name}`, await readBytes(disk, `${ready}/${name}`));
  }
  await disk.syncDirectory(directory);
  disk.removeDirectory(`${directory}/${PART}`);
  disk.rename(ready, `${directory}/${PART}`);
  await disk.syncDirectory(directory);
  disk.removeDirectory(`${directory}/${PART}`);
  for (const old of numbers)
    if (old <= number - MAX_KEPT_FOLDERS) disk.removeDirectory(`${directory}/damaged-${old}`);
  return kept;
}

function isReplaced(name: string): boolean {
  return /^\d{20}/.test(name) || name === LEADER_EPOCH_FILE || name === SYNCED_MARK;
}
