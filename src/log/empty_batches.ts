import { failed } from '../model/failure.ts';
import type { Offset } from '../model/ids.ts';
import { MAX_RECORD_BYTES } from '../model/limits.ts';
import { eachRecord } from '../records/read_records.ts';
import { RecordBatch } from '../records/record_batch.ts';
import { batchSizeAt, recordCountAt } from './segments/batch_headers.ts';

/* Compaction and lost records leave batches that have nothing for a consumer. */

/** The parts of the chunks whose batches have records; the same array if all have. */
export function withoutEmptyBatches(chunks: readonly Buffer[]): readonly Buffer[] {
  const parts: Buffer[] = [];
  let hasEmpty = false;
  for (const chunk of chunks) {
    let from = 0;
    for (let at = 0; at < chunk.length; at += batchSizeAt(chunk, at)) {
      if (recordCountAt(chunk, at) > 0) continue;
      hasEmpty = true;
      if (from < at) parts.push(chunk.subarray(from, at));
      from = at + batchSizeAt(chunk, at);
    }
    if (from < chunk.length) parts.push(from === 0 ? chunk : chunk.subarray(from));
  }
  return hasEmpty ? parts : chunks;
}

/**
 * Whether batches with records have none from an offset on: compaction has removed the last records of the only batch.
 * @param offset not above the last offset of the first batch
 */
export function endsBefore(chunks: readonly Buffer[], offset: Offset): boolean {
  const [chunk] = chunks;
  if (chunk === undefined) return true;
  if (chunks.length > 1 || batchSizeAt(chunk, 0) < chunk.length) return false;
  const batch = new RecordBatch(chunk);
  if (batch.recordCount > batch.lastOffsetDelta || batch.baseOffset >= offset) return false;
  let hasLater = false;
  const failure = eachRecord(batch, MAX_RECORD_BYTES, record => {
    hasLater ||= record.offset >= offset;
  });
  return !hasLater && !failed(failure);
}
