import type { Extent } from '../../messages/backup/backup_manifest.ts';
import { Failure, failed } from '../../model/failure.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { buildControlBatch, readControlRecord } from '../../records/control_records.ts';
import { readRecords } from '../../records/read_records.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { splitBatches } from '../../records/split_batches.ts';
import { type BackupStore, isDamage } from '../format/backup_store.ts';
import { readAhead } from '../format/read_ahead.ts';
import { CompactedValues } from './compacted_values.ts';
import type { PointPartition } from './restore_point.ts';

interface ReadOptions {
  readonly fromOffset?: bigint;
  /** If set, damaged and missing extents are left out, and reported here. */
  readonly skipped?: ((extent: Extent, damage: Failure) => void) | undefined;
  /** The values to leave out. */
  readonly compacted?: CompactedValues | undefined;
}

function download(store: BackupStore, extents: readonly Extent[]) {
  return readAhead(
    extents,
    async extent => ({ extent, records: await store.extent(extent) }),
    extent => extent.sizeBytes,
  );
}

/**
 * Downloads a partition's batches, from the one with `fromOffset` on. Each buffer has whole batches, has passed its
 * checksum, and belongs to the caller. The first may begin with earlier batches. A failure ends the iteration.
 */
export async function* readPartition(
  store: BackupStore,
  partition: PointPartition,
  { compacted, fromOffset = partition.startOffset, skipped }: ReadOptions = {},
): AsyncGenerator<Buffer | Failure> {
  const { cleanedOffset, completeEnd, extents } = partition;
  const wanted = extents.filter(({ endOffset }) => endOffset > fromOffset);
  let nextOffset = 0n;
  for await (const { extent, records } of download(store, wanted)) {
    const previousEnd = nextOffset;
    nextOffset = extent.endOffset;
    if (failed(records)) {
      if (!isDamage(records)) return yield records;
      if (skipped === undefined)
        return yield new Failure(records.code, `${records.message}. To restore the rest, add --skip-damaged`);
      skipped(extent, records);
      continue;
    }
    let result: Buffer | Failure = records;
    if (extent.endOffset > completeEnd)
      result = changed(records, batch => {
        if (batch.baseOffset < previousEnd) return undefined;
        return batch.baseOffset < completeEnd ? batch : withoutCommit(batch);
      });
    else if (compacted !== undefined && extent.startOffset < cleanedOffset)
      result = changed(records, batch => compacted.without(batch));
    yield result;
    if (failed(result)) return;
  }
}

/** Reads a partition a first time, if compaction may have removed some of its values. */
export async function findCompacted(
  store: BackupStore,
  { cleanedOffset, completeEnd, extents }: PointPartition,
  secret: Uint8Array,
): Promise<CompactedValues | undefined | Failure> {
  if (cleanedOffset <= (extents[0]?.startOffset ?? cleanedOffset)) return undefined;
  const compacted = new CompactedValues(cleanedOffset, secret);
  const complete = extents.filter(({ endOffset }) => endOffset <= completeEnd);
  for await (const { records } of download(store, complete)) {
    // An abort marker may be lost, so nothing after the damage replaces a value. The second pass reports it.
    if (failed(records)) return isDamage(records) ? compacted : records;
    for (const batch of splitBatches(records).batches) {
      const goesOn = compacted.note(batch);
      if (goesOn !== true) return failed(goesOn) ? goesOn : compacted;
    }
  }
  return compacted;
}

function changed(
  records: Buffer,
  change: (batch: RecordBatch) => RecordBatch | undefined | Failure,
): Buffer | Failure {
  const buffers: Buffer[] = [];
  for (const batch of splitBatches(records).batches) {
    const result = change(batch);
    if (failed(result)) return result;
    if (result !== undefined) buffers.push(result.buffer);
  }
  return Buffer.concat(buffers);
}

/** Turns a commit marker into an abort marker. */
function withoutCommit(batch: RecordBatch): RecordBatch | Failure {
  if (!batch.isControl) return batch;
  const records = readRecords(batch, MAX_RECORD_BYTES);
  const marker = failed(records) ? records : records[0] && readControlRecord(records[0]);
  if (failed(marker)) return marker;
  if (marker?.type !== 'COMMIT') return batch;
  const { baseOffset, maxTimestamp: timestamp, partitionLeaderEpoch: leaderEpoch } = batch;
  const { producerEpoch, producerId } = batch;
  return buildControlBatch([{ ...marker, type: 'ABORT' }], {
    baseOffset,
    leaderEpoch,
    producerId,
    producerEpoch,
    isTransactional: true,
    timestamp,
  });
}
