import { readText, writeFile } from '../../log/files/durable_file.ts';
import { type Disk, DiskError } from '../../model/ports.ts';

/*
 * `.trusted-time`: a recent time at which the node trusted its clock, in milliseconds since 1970. The next process
 * compares its clock with it. The file is only evidence, so a node runs without it.
 */

const TRUSTED_TIME_FILE = '.trusted-time';

export function readTrustedTime(disk: Disk, directory: string): number | undefined {
  try {
    const text = readText(disk, `${directory}/${TRUSTED_TIME_FILE}`)?.trim() ?? '';
    return /^\d{1,15}$/.test(text) ? Number(text) : undefined;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return undefined;
  }
}

export async function writeTrustedTime(disk: Disk, directory: string, timeMs: number): Promise<void> {
  try {
    await writeFile(disk, `${directory}/${TRUSTED_TIME_FILE}`, `${timeMs}\n`);
  } catch (error) {
    // The logs report a disk that fails.
    if (!(error instanceof DiskError)) throw error;
  }
}
