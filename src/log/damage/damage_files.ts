import { asOffset, type Offset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { readText, writeFileDurably } from '../files/durable_file.ts';
import type { Hole } from '../files/holes.ts';
import type { LogFile } from '../files/open_files.ts';

/*
 * The files about damage in a log's directory:
 * - `.damaged` has the base offsets of the segments with holes, one a line. A start inspects these segments.
 * - `<first offset>-<end offset>.lost` has the bytes of records that could not be repaired. An alert fires until the
 *   operator removes it.
 * - `<first offset>-<end offset>.forked` is empty. The replica has given up these committed records, because its leader
 *   had committed others at their offsets. An alert fires for it in the same way.
 */

export const DAMAGED_MARK = '.damaged';
const LOSS_NAME = /^(\d{20})-(\d{20})\.(lost|forked)$/;
const COPY_BYTES = 1024 * 1024;

/** The offsets of records that are missing from a log. */
export interface Loss extends Pick<Hole, 'offset' | 'endOffset'> {
  /** Whether the log has other records at these offsets. */
  readonly isFork?: boolean;
  /** Known only to the process that finds the loss: the records went with the page `cache`, or the folder is an older `copy`. */
  readonly cause?: 'cache' | 'copy';
}

/** @throws {DiskError} */
export function readDamagedSegments(disk: Disk, directory: string): Offset[] {
  const numbers = readText(disk, `${directory}/${DAMAGED_MARK}`)?.match(/\d+/g) ?? [];
  return numbers.map(number => asOffset(BigInt(number)));
}

/** @throws {DiskError} */
export async function writeDamagedSegments(
  disk: Disk,
  directory: string,
  bases: readonly Offset[],
): Promise<void> {
  const path = `${directory}/${DAMAGED_MARK}`;
  if (bases.length === 0) disk.remove(path);
  else await writeFileDurably(disk, path, `${bases.join('\n')}\n`);
}

export function lossPath(directory: string, { offset, endOffset, isFork }: Loss): string {
  return `${directory}/${String(offset).padStart(20, '0')}-${String(endOffset).padStart(20, '0')}.${isFork ? 'forked' : 'lost'}`;
}

/** The losses that the names in a log's directory stand for. */
export function lossesIn(names: Iterable<string>): Loss[] {
  return [...names].flatMap(name => {
    const match = LOSS_NAME.exec(name);
    if (match === null) return [];
    const offsets = { offset: asOffset(BigInt(match[1]!)), endOffset: asOffset(BigInt(match[2]!)) };
    return match[3] === 'forked' ? { ...offsets, isFork: true } : offsets;
  });
}

/** Copies the bytes of lost records into a file of their own, durably. @throws {DiskError} */
export async function keepLostBytes(
  { disk, directory }: { readonly disk: Disk; readonly directory: string },
  source: LogFile,
  lost: Loss & Pick<Hole, 'position' | 'endPosition'>,
): Promise<void> {
  const file = disk.open(lossPath(directory, lost), 'create');
  try {
    for (let at = lost.position; at < lost.endPosition; at += COPY_BYTES) {
      const bytes = await source.readStored(at, Math.min(COPY_BYTES, lost.endPosition - at));
      // The zeros that stand for a missing segment would only fill the disk.
      if (!bytes.equals(Buffer.alloc(bytes.length))) file.write(at - lost.position, [bytes]);
    }
    await file.sync();
  } finally {
    file.close();
  }
  await disk.syncDirectory(directory);
}
