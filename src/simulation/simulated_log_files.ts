import type { SimulatedDisk } from './simulated_disk.ts';
import { SimulatedFile } from './simulated_file.ts';
import { isRestInJournal } from './simulated_journal.ts';
import { SimulatedDirectory } from './simulated_namespace.ts';

const LOG_FILE = /^\d{20}\.log$/;

export interface SegmentFile {
  /** The offset in its name. */
  readonly baseOffset: bigint;
  readonly file: SimulatedFile;
}

/** The log files of a directory, in order. */
export function segmentFilesOf(disk: SimulatedDisk, directory: string): SegmentFile[] {
  const entry = disk.namespace.find(directory);
  if (!(entry instanceof SimulatedDirectory)) return [];
  const names = [...entry.entries.keys()].filter(name => LOG_FILE.test(name)).sort();
  return names.flatMap(name => {
    const file = entry.entries.get(name);
    return file instanceof SimulatedFile ? { baseOffset: BigInt(name.slice(0, -'.log'.length)), file } : [];
  });
}

export function logFilesOf(disk: SimulatedDisk, directory: string): SimulatedFile[] {
  return segmentFilesOf(disk, directory).map(({ file }) => file);
}

/** Whether all log files of a directory are on the disk itself or in its journal there, so that a power failure would leave them. */
export function areLogFilesOnDisk(disk: SimulatedDisk, directory: string): boolean {
  const entry = disk.namespace.find(directory);
  if (!(entry instanceof SimulatedDirectory)) return true;
  for (const [name, file] of entry.entries) {
    // The name is checked last, because few files have unsynced bytes.
    if (
      file instanceof SimulatedFile &&
      !file.isOnDisk &&
      LOG_FILE.test(name) &&
      !isRestInJournal(disk, directory, name)
    )
      return false;
  }
  return true;
}
