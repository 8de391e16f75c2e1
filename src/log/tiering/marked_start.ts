import { asOffset, type Offset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { readText, writeFileDurably } from '../files/durable_file.ts';
import { TIERED_MARK } from './remote_part.ts';

/*
 * The mark of a tiered log holds a copy of the log start offset. A release without tiered storage takes the first local
 * record for the start, and writes that to `log-start-offset-checkpoint`, even while its broker is fenced. Without the
 * copy, the upgraded broker would later lead with that start, and delete all remote segments.
 */

/** @returns undefined if the mark is missing or damaged @throws {DiskError} */
export function readMarkedStart(disk: Disk, directory: string): Offset | undefined {
  const text = readText(disk, `${directory}/${TIERED_MARK}`)?.trim() ?? '';
  return /^\d{1,19}$/.test(text) ? asOffset(BigInt(text)) : undefined;
}

/** @throws {DiskError} */
export function writeMarkedStart(disk: Disk, directory: string, start: Offset): Promise<void> {
  return writeFileDurably(disk, `${directory}/${TIERED_MARK}`, `${start}\n`);
}
