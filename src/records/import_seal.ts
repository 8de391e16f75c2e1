import { failed } from '../model/failure.ts';
import { buildBatch } from './build_batch.ts';
import { readRecords } from './read_records.ts';
import type { RecordBatch } from './record_batch.ts';

/*
 * The seal is a control batch that follows the batches of another cluster. Producer ids before it have nothing to do
 * with those after it. Only 0.2.0 needs it, and some clients hand it to their applications. Compaction keeps it.
 */

/** Version 0 and type 10,280. */
const KEY = Buffer.from([0, 0, 0x28, 0x28]);
/** Version 0, padded to the size of a transaction marker: some clients parse every control record as one. */
const VALUE = Buffer.alloc(6);
const MAX_SEAL_BYTES = 1024;

export function buildImportSeal(timestamp: bigint): RecordBatch {
  return buildBatch([{ timestamp, key: KEY, value: VALUE }], { isControl: true });
}

export function isImportSeal(batch: RecordBatch): boolean {
  if (!batch.isControl || batch.producerId >= 0n) return false;
  const records = readRecords(batch, MAX_SEAL_BYTES);
  return !failed(records) && records[0]?.key?.equals(KEY) === true;
}
