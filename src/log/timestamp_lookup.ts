import { Failure, failed } from '../model/failure.ts';
import { type LeaderEpoch, maxOffset, minOffset, type Offset } from '../model/ids.ts';
import { MAX_RECORD_BYTES } from '../model/limits.ts';
import type { Pacer } from '../model/pacer.ts';
import { eachRecord } from '../records/read_records.ts';
import { NO_TIMESTAMP } from '../records/record.ts';
import { RecordBatch } from '../records/record_batch.ts';
import { batchSizeAt, maxTimestampAt } from './segments/batch_headers.ts';
import type { SegmentList } from './segments/segment_list.ts';
import type { BatchChunks, ReadBounds } from './segments/tail_cache.ts';

/** Reads start small, since the index leads near the record, and grow. */
const FIRST_READ_BYTES = 1024;
const MAX_READ_BYTES = 256 * 1024;

/** A record that was found by its timestamp. */
export interface FoundTimestamp {
  readonly timestamp: bigint;
  readonly offset: Offset;
  readonly leaderEpoch: LeaderEpoch;
}

interface SearchRange {
  readonly startOffset: Offset;
  readonly endOffset: Offset;
}

/** The offsets of the log, and the means to read it. */
export interface Lookup extends SearchRange {
  /** Paces the reading of many indexes. */
  readonly pacer: Pacer;
  read(offset: Offset, bounds: ReadBounds): BatchChunks | Failure | Promise<BatchChunks | Failure>;
  /** Refuses a result while records before it wait for a repair: no index may know their timestamps. */
  refusalBelow(offset: Offset): Failure | undefined;
}

/**
 * The first record from `startOffset` on whose timestamp is `timestamp` or later; undefined if there is none.
 * @throws {DiskError}
 */
export async function findTimestamp(
  segments: SegmentList,
  timestamp: bigint,
  range: Lookup,
): Promise<FoundTimestamp | undefined | Failure> {
  for await (const segment of segments.timesFrom(range.startOffset).reaching(timestamp, range.pacer)) {
    const largest = segment.knownLargestTimestamp ?? (await segment.largestTimestamp());
    if (largest.timestamp < timestamp) continue;
    const from = await segment.offsetBefore(timestamp);
    const startOffset = maxOffset(from, range.startOffset);
    const endOffset = minOffset(segment.endOffset, range.endOffset);
    const found = await search(
      range,
      { startOffset, endOffset },
      maxTimestamp => maxTimestamp >= timestamp,
      record => record.timestamp >= timestamp && record.offset >= range.startOffset,
    );
    if (found !== undefined) return failed(found) ? found : (range.refusalBelow(found.offset) ?? found);
  }
  return range.refusalBelow(range.endOffset);
}

/**
 * The first record with the largest timestamp of the log (KIP-734); undefined if no record has a timestamp.
 * @throws {DiskError}
 */
export async function findMaxTimestamp(
  segments: SegmentList,
  range: Lookup,
): Promise<FoundTimestamp | undefined | Failure> {
  let largest = NO_TIMESTAMP;
  let offset: Offset | undefined;
  for (const segment of await segments.timesFrom(range.startOffset).latest(range.pacer)) {
    const last = segment.knownLargestTimestamp ?? (await segment.largestTimestamp());
    if (last.timestamp <= largest) continue;
    largest = last.timestamp;
    offset = last.offset;
  }
  const refusal = range.refusalBelow(range.endOffset);
  if (offset === undefined || refusal !== undefined) return refusal;
  return search(
    range,
    { startOffset: offset, endOffset: range.endOffset },
    maxTimestamp => maxTimestamp === largest,
    record => record.timestamp === largest,
  );
}

/**
 * The first record for which `isWanted` is true. Batches are skipped if `mayHold` is false for their largest timestamp.
 */
async function search(
  log: Pick<Lookup, 'read'>,
  range: SearchRange,
  mayHold: (maxTimestamp: bigint) => boolean,
  isWanted: (record: { readonly timestamp: bigint; readonly offset: Offset }) => boolean,
): Promise<FoundTimestamp | undefined | Failure> {
  let { startOffset } = range;
  for (
    let maxBytes = FIRST_READ_BYTES;
    startOffset < range.endOffset;
    maxBytes = Math.min(16 * maxBytes, MAX_READ_BYTES)
  ) {
    const bounds = { maxBytes, upTo: range.endOffset, minOneBatch: true };
    const read = await log.read(startOffset, bounds);
    if (read instanceof Failure) return read;
    if (read.sizeBytes === 0) return undefined;
    for (const chunk of read.chunks) {
      for (let at = 0; at < chunk.length; at += batchSizeAt(chunk, at)) {
        if (!mayHold(maxTimestampAt(chunk, at))) continue;
        const found = searchBatch(new RecordBatch(chunk.subarray(at, at + batchSizeAt(chunk, at))), isWanted);
        if (found !== undefined) return found;
      }
    }
    startOffset = read.nextOffset;
  }
  return undefined;
}

export function searchBatch(
  batch: RecordBatch,
  isWanted: (record: { readonly timestamp: bigint; readonly offset: Offset }) => boolean,
): FoundTimestamp | undefined | Failure {
  let found: FoundTimestamp | undefined;
  const failure = eachRecord(batch, MAX_RECORD_BYTES, record => {
    if (!isWanted(record)) return true;
    const { timestamp, offset } = record;
    found = { timestamp, offset, leaderEpoch: batch.partitionLeaderEpoch };
    return false;
  });
  return found ?? failure;
}
