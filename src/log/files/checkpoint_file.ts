import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { Disk } from '../../model/ports.ts';
import { readText, writeFileDurably } from './durable_file.ts';

/*
 * Kafka's checkpoint files: text with the format version, the number of entries, and one line per entry. A checkpoint
 * is written to a temporary file, synced and renamed, and then the directory is synced: a crash leaves the old file or
 * the new one.
 */

/** A kind of checkpoint file: its version and the encoding of a line. */
export interface CheckpointFormat<Entry> {
  readonly version: number;
  encode(entry: Entry): string;
  /** Returns undefined if the line is malformed. */
  decode(line: string): Entry | undefined;
}

export function encodeCheckpoint<Entry>(format: CheckpointFormat<Entry>, entries: readonly Entry[]): string {
  return [format.version, entries.length, ...entries.map(entry => format.encode(entry))]
    .join('\n')
    .concat('\n');
}

/**
 * Decodes a checkpoint. Trailing blank lines and carriage returns are ignored. As in Kafka, an empty file has no
 * entries.
 * @param path for the error message
 * @returns KAFKA_STORAGE_ERROR if the text is malformed
 */
export function decodeCheckpoint<Entry>(
  format: CheckpointFormat<Entry>,
  text: string,
  path: string,
): Entry[] | Failure {
  const malformed = (why: string) =>
    new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `Cannot read the checkpoint file ${path}: ${why}. Restore the file or remove it.`,
    );
  const lines = text.trimEnd().split(/\r?\n/);
  if (lines.length === 1 && lines[0] === '') return [];
  if (Number(lines[0]) !== format.version) {
    return malformed(`its version is "${shown(lines[0]!)}", not ${format.version}`);
  }
  const count = lines[1] ?? '0';
  if (!/^\d+$/.test(count)) return malformed(`its number of entries is "${shown(count)}"`);
  if (lines.length - 2 !== Number(count) && !(lines.length === 1 && Number(count) === 0)) {
    return malformed(`it declares ${count} entries but has ${lines.length - 2}`);
  }
  const entries: Entry[] = [];
  for (const line of lines.slice(2)) {
    const entry = format.decode(line);
    if (entry === undefined) return malformed(`the line "${shown(line)}" is malformed`);
    entries.push(entry);
  }
  return entries;
}

function shown(line: string): string {
  return line.length > 80 ? `${line.slice(0, 80)}…` : line;
}

/**
 * @returns undefined if there is no file, a failure if it is malformed
 * @throws {DiskError}
 */
export function readCheckpoint<Entry>(
  disk: Disk,
  path: string,
  format: CheckpointFormat<Entry>,
): Entry[] | Failure | undefined {
  const text = readText(disk, path);
  return text === undefined ? undefined : decodeCheckpoint(format, text, path);
}

/** @throws {DiskError} */
export async function writeCheckpoint<Entry>(
  disk: Disk,
  path: string,
  format: CheckpointFormat<Entry>,
  entries: readonly Entry[],
): Promise<void> {
  await writeFileDurably(disk, path, encodeCheckpoint(format, entries));
}
