import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { BATCH_OVERHEAD_BYTES, RecordBatch } from '../../records/record_batch.ts';
import { batchSizeAt, isPlausibleHeaderAt } from '../segments/batch_headers.ts';
import type { Segment } from '../segments/segment.ts';

/**
 * Reads the batches of a closed segment in the order of their offsets, some at a time.
 * @param chunkBytes bytes per read; a larger batch is read at once
 * @returns CORRUPT_MESSAGE for bytes that are not a valid batch, after the batches before them. No checksum covers the
 *   offset of a batch, so one that is too high may show only at the next batch.
 * @throws {DiskError}
 */
export async function* segmentBatches(
  segment: Segment,
  chunkBytes: number,
  { from, to: sizeBytes } = { from: 0, to: segment.sizeBytes },
): AsyncGenerator<readonly RecordBatch[] | Failure> {
  let position = from;
  let wantedBytes = chunkBytes;
  let nextOffset = segment.baseOffset;
  while (position < sizeBytes) {
    const chunk = await segment.file.read(position, Math.min(wantedBytes, sizeBytes - position));
    const batches: RecordBatch[] = [];
    let at = 0;
    let problem: string | undefined;
    wantedBytes = chunkBytes;
    while (at < chunk.length) {
      if (chunk.length - at < BATCH_OVERHEAD_BYTES) {
        if (position + chunk.length >= sizeBytes) problem = 'the last batch is incomplete';
        break;
      }
      if (!isPlausibleHeaderAt(chunk, at)) {
        problem = 'there is no batch';
        break;
      }
      const batchBytes = batchSizeAt(chunk, at);
      if (at + batchBytes > chunk.length) {
        if (position + at + batchBytes > sizeBytes) problem = 'the last batch is incomplete';
        wantedBytes = Math.max(chunkBytes, batchBytes);
        break;
      }
      const batch = new RecordBatch(chunk.subarray(at, at + batchBytes));
      if (!batch.isCrcValid()) {
        problem = 'the batch fails its checksum';
        break;
      }
      if (batch.baseOffset < nextOffset || batch.nextOffset > segment.endOffset) {
        problem = `the base offset ${batch.baseOffset} is out of order`;
        break;
      }
      nextOffset = batch.nextOffset;
      batches.push(batch);
      at += batchBytes;
    }
    if (batches.length > 0) yield batches;
    position += at;
    if (chunk.length === 0) problem ??= 'the file is shorter than it was';
    if (problem === undefined) continue;
    yield new Failure(
      Errors.CORRUPT_MESSAGE,
      `Cannot compact ${segment.file.path}: at byte ${position} ${problem}`,
    );
    return;
  }
}
