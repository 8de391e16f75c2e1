import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { convertOldFormats } from '../../records/old_formats.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { splitBatches } from '../../records/split_batches.ts';

/** This much in the formats before Kafka 0.11 is converted in some tens of milliseconds. */
export const MAX_CONVERTED_BYTES = 128 * 1024;

interface FetchedBatches {
  readonly records: Buffer;
  readonly batches: readonly RecordBatch[];
  /** Whether some were in an old format. */
  readonly isConverted: boolean;
}

/** The source's records, as batches that this cluster can store. */
export function readFetched(fetched: Buffer): FetchedBatches | Failure {
  const { batches, failure } = splitBatches(fetched);
  if (failure?.code !== Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT)
    return failure ?? { records: fetched, batches, isConverted: false };
  const records = convertOldFormats(fetched, MAX_CONVERTED_BYTES);
  if (failed(records)) return records;
  const converted = splitBatches(records);
  return converted.failure ?? { records, batches: converted.batches, isConverted: true };
}
