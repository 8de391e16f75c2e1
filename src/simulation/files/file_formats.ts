import type { SeededRandom } from '../seeded_random.ts';
import { batchesIn } from '../stored_batches.ts';

/* The places at which files are truncated and flipped. A file that is not known here is taken for text or for plain bytes. */

interface Flip {
  readonly position: number;
  readonly bit: number;
}

const BATCH_FILE = /\.(log|checkpoint|cut)(\.deleted)?$/;
/** By suffix: the bytes before the first entry, and those of an entry. */
const ENTRY_FILES: Readonly<Record<string, readonly [headerBytes: number, entryBytes: number]>> = {
  '.index': [0, 8],
  '.timeindex': [0, 12],
  '.txnindex': [0, 34],
  '.snapshot': [10, 46],
};
/** The fields of a batch that its checksum does not cover: offset, length, leader epoch and format. */
const UNCHECKED_FIELDS = [
  [0, 8],
  [8, 4],
  [12, 4],
  [16, 1],
] as const;
const CHECKSUM_AT = 17;
/** An id, or a number without its leading zeros. */
const VALUE = /(?<![\w-])(?=[\w-]*[A-Z])[\w-]{22}(?![\w-])|(?<=(?<![\w-])-?0*)(?:[1-9]\d*|0)(?![\w-])/g;
const PARTITION_LINE = /^\S+ \d+ \d+$/;

const isText = (bytes: Buffer) => bytes.every(byte => byte === 0x0a || (byte >= 0x20 && byte < 0x7f));

export function pick<T>(from: readonly T[], random: SeededRandom): T | undefined {
  return from.length === 0 ? undefined : from[random.below(from.length)];
}

/** The positions at which a batch, an entry or a line begins, but for the first. */
export function boundariesOf(path: string, bytes: Buffer): number[] {
  const ends: number[] = [];
  const entries = ENTRY_FILES[path.slice(path.lastIndexOf('.'))];
  if (entries !== undefined) for (let at = entries[0]; at < bytes.length; at += entries[1]) ends.push(at);
  else if (BATCH_FILE.test(path))
    for (const { sizeBytes } of batchesIn(bytes)) ends.push((ends.at(-1) ?? 0) + sizeBytes);
  else if (isText(bytes)) for (const [at, byte] of bytes.entries()) if (byte === 0x0a) ends.push(at + 1);
  return ends.filter(at => at > 0 && at < bytes.length);
}

/** @returns one flip, or one for each partition that a checkpoint lists; none if the file has no such place */
export function drawFlips(
  path: string,
  bytes: Buffer,
  { inHeader, random }: { readonly inHeader: boolean; readonly random: SeededRandom },
): Flip[] {
  if (bytes.length === 0) return [];
  if (isText(bytes)) return flipsInText(bytes.toString('latin1'), inHeader, random);
  const bit = random.below(8);
  if (!BATCH_FILE.test(path)) {
    // Most bytes of an index or a mark are zeros, and a check finds a flip there more easily.
    const used = [...bytes.keys()].filter(at => bytes[at] !== 0);
    const position = (random.chance(0.75) ? pick(used, random) : undefined) ?? random.below(bytes.length);
    return inHeader ? [] : [{ position, bit }];
  }
  const starts = [0, ...boundariesOf(path, bytes)];
  const at = random.below(starts.length);
  const [start, end] = [starts[at]!, starts[at + 1] ?? bytes.length];
  if (!inHeader) return [{ position: start + CHECKSUM_AT + random.below(end - start - CHECKSUM_AT), bit }];
  const [field, size] = pick(UNCHECKED_FIELDS, random)!;
  // A flip in the last byte gives a plausible number.
  return [{ position: start + field + (random.chance(0.6) ? size - 1 : random.below(size)), bit }];
}

/** Changes a digit into a digit, or a character of an id into another one, so that the text stays well-formed. */
function flipsInText(text: string, inHeader: boolean, random: SeededRandom): Flip[] {
  const lines = text.split('\n');
  const isCheckpoint = lines.length > 2 && /^\d+$/.test(lines[0]!);
  const ofPartitions: Flip[][] = [];
  const others: Flip[][] = [];
  let start = 0;
  for (const [index, line] of lines.entries()) {
    for (const { 0: value, index: at } of line.matchAll(VALUE)) {
      const isLast = at + value.length === line.length;
      const isHeader = isCheckpoint ? index < 2 || !isLast : /version\W*$/i.test(line.slice(0, at));
      if (isHeader !== inHeader) continue;
      (!inHeader && PARTITION_LINE.test(line) ? ofPartitions : others).push(flipsOf(value, start + at));
    }
    start += line.length + 1;
  }
  // A text without numbers or ids is one encoded value.
  if (!inHeader && text.search(VALUE) < 0) others.push(flipsOf(text, 0));
  const values = ofPartitions.length > 0 ? ofPartitions : [pick(others, random) ?? []];
  return values.flatMap(flips => pick(flips, random) ?? []);
}

function flipsOf(value: string, start: number): Flip[] {
  const isNumber = /^\d+$/.test(value);
  // The last character of an id has bits that mean nothing.
  return [...(isNumber ? value : value.slice(0, -1))].flatMap((character, at) =>
    [0, 1, 2, 3, 4, 5]
      .filter(bit =>
        (isNumber ? /\d/ : /[\w-]/).test(String.fromCharCode(character.charCodeAt(0) ^ (1 << bit))),
      )
      .map(bit => ({ position: start + at, bit })),
  );
}
