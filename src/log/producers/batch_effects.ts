import { failed } from '../../model/failure.ts';
import { type EndTransactionMarker, readControlRecord } from '../../records/control_records.ts';
import { isImportSeal } from '../../records/import_seal.ts';
import { readRecords } from '../../records/read_records.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { AbortedTransaction } from '../indexes/transaction_index.ts';
import { type ImportBoundary, isForeign } from './imported_producers.ts';
import type { ProducerState } from './producer_state.ts';

/** Limit for a control batch when decompressed. Kafka never compresses them. */
const MAX_CONTROL_BYTES = 1024 * 1024;

/**
 * The marker in a control batch that ends a transaction. Undefined for other control records, and for a batch that
 * compaction has emptied.
 */
export function endMarkerOf(batch: RecordBatch): EndTransactionMarker | undefined {
  const records = readRecords(batch, MAX_CONTROL_BYTES);
  // Compaction removes the record once no batch of the transaction is left.
  if (failed(records) || records.length === 0) return undefined;
  const marker = readControlRecord(records[0]!);
  if (failed(marker) || (marker.type !== 'COMMIT' && marker.type !== 'ABORT')) return undefined;
  return marker;
}

/**
 * Updates the producer state for a batch that was just appended, or is read again from the log.
 * @param aborted called if the batch aborts a transaction
 */
export function applyToProducers(
  batch: RecordBatch,
  producers: ProducerState,
  boundary: ImportBoundary,
  aborted: (transaction: AbortedTransaction) => void,
): void {
  const { producerId } = batch;
  if (producerId >= 0n) {
    if (!batch.isControl) {
      producers.apply(batch);
    } else {
      const marker = endMarkerOf(batch);
      const completed = marker === undefined ? undefined : producers.applyMarker(batch, marker);
      if (completed !== undefined) {
        const lastStableOffset = producers.complete(completed);
        const { firstOffset, lastOffset } = completed;
        if (completed.isAborted) aborted({ producerId, firstOffset, lastOffset, lastStableOffset });
      }
    }
    if (isForeign(batch.partitionLeaderEpoch, boundary)) producers.forgetIfIdle(producerId);
  } else if (isImportSeal(batch)) {
    producers.forgetIdle();
  }
  producers.endOffset = batch.nextOffset;
}
