import { BATCH_OVERHEAD_BYTES, CompressionType, RecordBatch } from '../../records/record_batch.ts';

/*
 * Copied batches get this cluster's leader epochs, so epochs can't tell whether the source still has them. After each
 * interruption a mirror therefore fetches its last batch again, and compares the two.
 */

export const headerOf = (batch: Buffer): RecordBatch =>
  new RecordBatch(Buffer.from(batch.subarray(0, BATCH_OVERHEAD_BYTES)));

const lacksRecords = (batch: RecordBatch): boolean => batch.recordCount <= batch.lastOffsetDelta;

/**
 * Whether the source's first batch from the last copied offset on fits the copy. Both may have been compacted.
 * @param isConverted whether the source has it in an old format
 */
export function continues(copied: RecordBatch, atSource: RecordBatch, { isConverted = false } = {}): boolean {
  if (atSource.baseOffset > copied.lastOffset) return true;
  if (atSource.lastOffset !== copied.lastOffset) return false;
  // Such a batch keeps no trace of a compaction, and another machine may compress it to other bytes.
  if (isConverted && atSource.compression !== CompressionType.none) return copied.producerId < 0n;
  if (atSource.crc === copied.crc || atSource.recordCount === 0 || copied.recordCount === 0) return true;
  return (
    [copied, atSource].some(batch => lacksRecords(batch) || batch.hasDeleteHorizon) &&
    atSource.producerId === copied.producerId &&
    atSource.producerEpoch === copied.producerEpoch &&
    atSource.lastSequence === copied.lastSequence
  );
}

/** Whether compaction has removed any record from this offset on. */
export function hasGaps(batches: readonly RecordBatch[], fromOffset: bigint): boolean {
  let next = fromOffset;
  for (const batch of batches) {
    if (batch.nextOffset <= fromOffset) continue;
    if (batch.baseOffset > next || lacksRecords(batch)) return true;
    next = batch.nextOffset;
  }
  return false;
}
