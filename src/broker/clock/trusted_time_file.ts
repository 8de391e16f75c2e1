import { METADATA_LOG } from '../../log/directories/log_directory.ts';
import { readText, writeFile } from '../../log/files/durable_file.ts';
import { type Disk, DiskError } from '../../model/ports.ts';

/*
 * `.trusted-time`: a recent time at which the node trusted its clock, in milliseconds since 1970. The next process
 * compares its clock with it. The word `doubted` follows while there is evidence against the clock. A node also runs
 * without the file.
 */

const TRUSTED_TIME_FILE = '.trusted-time';

export interface TrustedTime {
  readonly timeMs: number;
  readonly isDoubted: boolean;
}

/** Kafka and earlier releases write no such file. After them, the last write to the metadata log takes its place. */
export function readTrustedTime(disk: Disk, directory: string, nowMs: number): TrustedTime | undefined {
  try {
    const text = readText(disk, `${directory}/${TRUSTED_TIME_FILE}`)?.trim() ?? '';
    const [, time, doubt] = /^(\d{1,15})( doubted)?$/.exec(text) ?? [];
    if (time !== undefined) return { timeMs: Number(time), isDoubted: doubt !== undefined };
    const log = `${directory}/${METADATA_LOG}`;
    const newest = disk
      .list(log)
      .filter(name => name.endsWith('.log'))
      .sort()
      .at(-1);
    if (newest === undefined) return undefined;
    // A file server has a clock of its own, so a time in the future is no evidence.
    return { timeMs: Math.min(nowMs, disk.modifiedMs(`${log}/${newest}`)), isDoubted: false };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return undefined;
  }
}

export async function writeTrustedTime(
  disk: Disk,
  directory: string,
  { isDoubted, timeMs }: TrustedTime,
): Promise<void> {
  try {
    await writeFile(disk, `${directory}/${TRUSTED_TIME_FILE}`, `${timeMs}${isDoubted ? ' doubted' : ''}\n`);
  } catch (error) {
    // The logs report a disk that fails.
    if (!(error instanceof DiskError)) throw error;
  }
}
