import { failed } from '../../../model/failure.ts';
import { MAX_RECORD_BYTES } from '../../../model/limits.ts';
import { readRecords } from '../../../records/read_records.ts';
import { splitBatches } from '../../../records/split_batches.ts';
import type { SegmentFile } from '../../simulated_log_files.ts';
import { batchesIn, type StoredBatch } from '../../stored_batches.ts';

/*
 * How far each rule allows records to be deleted, judged by the bytes of one replica. The rules know batches, not segments or
 * indexes, so they hold for any way in which a broker divides its log.
 */

/** A batch, or the bytes from a damaged batch to the end of its file. */
interface Piece {
  readonly baseOffset: bigint;
  readonly endOffset: bigint;
  readonly sizeBytes: number;
  /** -1 without a timestamp, which counts as old. Infinity for damaged bytes. */
  readonly latestMs: number;
  readonly deleteHorizonMs?: number | undefined;
}

interface StoredLog {
  /** The offset from which the files and the tier have the log. */
  readonly startOffset: bigint;
  readonly pieces: readonly Piece[];
}

/** The key of a record in `__share_group_state` begins with its type, and names a share partition after that. */
const SHARE_TYPE_BYTES = 2;
const SHARE_SNAPSHOT = 0;

/** Reads a replica's files, and takes what lies before them from the batches in the tier. */
export function readLog(files: readonly SegmentFile[], remote: readonly StoredBatch[]): StoredLog {
  const localStart = files[0]?.baseOffset ?? 0n;
  // Two leaders may have uploaded the same batch.
  const earlier = new Map(
    remote.filter(each => each.baseOffset < localStart).map(each => [each.baseOffset, each]),
  );
  const pieces = [...earlier.values()].map(pieceOf).sort((a, b) => Number(a.baseOffset - b.baseOffset));
  const startOffset = pieces[0]?.baseOffset ?? localStart;
  for (const { baseOffset, file } of files) {
    let [offset, restBytes] = [baseOffset, file.sizeBytes];
    for (const batch of batchesIn(file.readAsWritten(file.sizeBytes))) {
      if (!batch.isIntact || batch.baseOffset < offset) break;
      pieces.push(pieceOf(batch));
      offset = batch.lastOffset + 1n;
      restBytes -= batch.sizeBytes;
    }
    if (restBytes > 0)
      pieces.push({ baseOffset: offset, endOffset: offset + 1n, sizeBytes: restBytes, latestMs: Infinity });
  }
  return { startOffset, pieces };
}

function pieceOf({ baseOffset, lastOffset, sizeBytes, latestMs, deleteHorizonMs }: StoredBatch): Piece {
  return { baseOffset, endOffset: lastOffset + 1n, sizeBytes, latestMs, deleteHorizonMs };
}

/**
 * The end of the batches from `from` on whose records are all older than `beforeMs`. Offsets that the log lacks are not old:
 * they end the search, unless compaction may have removed them.
 */
export function endByTime(
  { startOffset, pieces }: StoredLog,
  {
    from,
    beforeMs,
    mayHaveGaps,
  }: { readonly from: bigint; readonly beforeMs: number; readonly mayHaveGaps: boolean },
): bigint {
  if (startOffset > from) return from;
  let end = from;
  for (const { baseOffset, endOffset, latestMs } of pieces) {
    if (endOffset <= end) continue;
    if (baseOffset > end && !mayHaveGaps) break;
    if (latestMs >= beforeMs) return baseOffset > end ? baseOffset : end;
    end = endOffset;
  }
  return end;
}

/** The highest offset from which the log still has `keptBytes`. */
export function endBySize({ pieces }: StoredLog, keptBytes: number): bigint {
  if (keptBytes === 0) return pieces.at(-1)?.endOffset ?? 0n;
  let sizeBytes = 0;
  for (const piece of pieces.toReversed()) {
    sizeBytes += piece.sizeBytes;
    if (sizeBytes >= keptBytes) return piece.baseOffset;
  }
  return 0n;
}

/** The end of the last batch whose tombstones or marker are due to expire. */
export function endOfExpiry({ pieces }: StoredLog, nowMs: number): bigint {
  return pieces.findLast(({ deleteHorizonMs = Infinity }) => deleteHorizonMs <= nowMs)?.endOffset ?? 0n;
}

/** The oldest record in `__share_group_state` that is the last committed snapshot of a share partition. */
export function endOfShareState(files: readonly SegmentFile[], committedEnd: bigint): bigint {
  const snapshots = new Map<string, bigint>();
  let end = 0n;
  for (const batch of files.flatMap(({ file }) => splitBatches(file.readAsWritten(file.sizeBytes)).batches)) {
    const records = readRecords(batch, MAX_RECORD_BYTES);
    if (failed(records) || batch.nextOffset > committedEnd) break;
    for (const { key, offset, value } of batch.isControl ? [] : records) {
      const bytes = Buffer.from(key!);
      const sharePartition = bytes.toString('hex', SHARE_TYPE_BYTES);
      if (value === null) snapshots.delete(sharePartition);
      else if (bytes.readInt16BE() === SHARE_SNAPSHOT) snapshots.set(sharePartition, offset);
    }
    end = batch.nextOffset;
  }
  return [...snapshots.values()].reduce((lowest, offset) => (offset < lowest ? offset : lowest), end);
}
