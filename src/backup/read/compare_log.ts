import { isFiller } from '../../log/files/holes.ts';
import type { OffsetRange } from '../../messages/backup/backup_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { readRecords } from '../../records/read_records.ts';
import type { Record } from '../../records/record.ts';
import type { RecordBatch } from '../../records/record_batch.ts';

/**
 * The ways in which a log and its copy can disagree, the worst first.
 * - `rewritten`: they have different records at one offset.
 * - `lost`: the log lacks records of the copy.
 * - `uncopied`: the copy lacks records of the log, which was repaired after it was copied.
 */
const KINDS = ['rewritten', 'lost', 'uncopied'] as const;

export interface Mismatch extends OffsetRange {
  readonly kind: (typeof KINDS)[number];
}

interface ComparedLog {
  /** Whether compaction may have removed records from the log or from the copy. */
  readonly isCompacted: boolean;
  /** Reads about a megabyte of batches, from the one with this offset on; none at the end of the log. */
  read(offset: bigint): Promise<readonly RecordBatch[] | Failure>;
}

/** Compares intact batches with a log, within a range that both cover. @returns the extent of the worst mismatch */
export async function compareWithLog(
  copy: readonly RecordBatch[],
  { endOffset, startOffset }: OffsetRange,
  log: ComparedLog,
): Promise<Mismatch | undefined | Failure> {
  const found = new Map<Mismatch['kind'], Mismatch>();
  for (let offset = startOffset; offset < endOffset; ) {
    const read = await log.read(offset);
    if (failed(read)) return read;
    const next = read.at(-1)?.nextOffset ?? endOffset;
    const part = { startOffset: offset, endOffset: next > offset && next < endOffset ? next : endOffset };
    const isInPart = (batch: RecordBatch) =>
      batch.nextOffset > part.startOffset && batch.baseOffset < part.endOffset;
    for (const each of mismatches(copy.filter(isInPart), read.filter(isInPart), log))
      found.set(each.kind, { ...each, startOffset: (found.get(each.kind) ?? each).startOffset });
    offset = part.endOffset;
  }
  return KINDS.map(kind => found.get(kind)).find(each => each !== undefined);
}

function* mismatches(
  copy: readonly RecordBatch[],
  log: readonly RecordBatch[],
  { isCompacted }: Pick<ComparedLog, 'isCompacted'>,
): Iterable<Mismatch> {
  const of = (kind: Mismatch['kind'], { baseOffset, nextOffset }: RecordBatch) => ({
    kind,
    startOffset: baseOffset,
    endOffset: nextOffset,
  });
  // Compaction leaves gaps and empty batches, but no fillers.
  const isMissing = (others: readonly RecordBatch[]) => !isCompacted || others.some(isFiller);
  for (const [batch, others] of withOverlaps(copy, log)) {
    const twin = others.find(hasRecords);
    if (twin === undefined ? isMissing(others) : !isSame(batch, twin, isCompacted))
      yield of(twin === undefined ? 'lost' : 'rewritten', batch);
  }
  for (const [batch, others] of withOverlaps(log, copy))
    if (!others.some(hasRecords) && isMissing(others)) yield of('uncopied', batch);
}

const hasRecords = ({ recordCount }: RecordBatch) => recordCount > 0;

/** Each batch with records, and the other side's batches that share offsets with it. */
function* withOverlaps(
  batches: readonly RecordBatch[],
  others: readonly RecordBatch[],
): Iterable<[RecordBatch, RecordBatch[]]> {
  let first = 0;
  for (const batch of batches.filter(hasRecords)) {
    while (first < others.length && others[first]!.nextOffset <= batch.baseOffset) first++;
    let end = first;
    while (end < others.length && others[end]!.baseOffset < batch.nextOffset) end++;
    yield [batch, others.slice(first, end)];
  }
}

/** Compaction keeps the first and the last offset of a batch, and the records that it does not remove. */
function isSame(one: RecordBatch, other: RecordBatch, isCompacted: boolean): boolean {
  if (one.baseOffset !== other.baseOffset || one.nextOffset !== other.nextOffset) return false;
  if (one.crc === other.crc || !isCompacted) return one.crc === other.crc;
  const [own, others] = [readRecords(one, MAX_RECORD_BYTES), readRecords(other, MAX_RECORD_BYTES)];
  if (failed(own) || failed(others)) return false;
  const byOffset = new Map(others.map(record => [record.offset, record]));
  return own.every(record => isSameRecord(record, byOffset.get(record.offset) ?? record));
}

function isSameRecord(one: Record, other: Record): boolean {
  const isEqual = (left: Buffer | null, right: Buffer | null) =>
    left === null || right === null ? left === right : left.equals(right);
  return one.timestamp === other.timestamp && isEqual(one.key, other.key) && isEqual(one.value, other.value);
}
