import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { int32At } from './header_fields.ts';
import {
  BATCH_OVERHEAD_BYTES,
  CURRENT_MAGIC,
  LOG_OVERHEAD_BYTES,
  MAGIC_POSITION,
  RecordBatch,
} from './record_batch.ts';

/*
 * Finds the batches in bytes of a log or of a fetch response. An incomplete batch at the end is not an error: a read
 * ends at its size limit, and a crash can leave a half-written batch.
 */

/** The smallest valid length. It is that of the older formats, whose batches can be skipped, too. */
const MIN_LENGTH = 14;
/** The largest valid length: the size of the whole batch has to fit into an int32. */
const MAX_LENGTH = 0x7fffffff - LOG_OVERHEAD_BYTES;
const LENGTH_POSITION = 8;
const MAGIC_END = MAGIC_POSITION + 1;

/**
 * The size of the batch at `position`; undefined if the batch is incomplete.
 * @returns CORRUPT_MESSAGE if there can't be a batch
 */
export function validBatchSizeAt(buffer: Buffer, position: number): number | undefined | Failure {
  const remaining = buffer.length - position;
  if (remaining < LOG_OVERHEAD_BYTES) return undefined;
  const length = int32At(buffer, position + LENGTH_POSITION);
  if (length < MIN_LENGTH || length > MAX_LENGTH) return corrupt(position, `its length is ${length}`);
  if (remaining < MAGIC_END) return undefined;
  const magic = buffer.readInt8(position + MAGIC_POSITION);
  if (magic < 0 || magic > CURRENT_MAGIC) return corrupt(position, `its magic is ${magic}`);
  const sizeBytes = LOG_OVERHEAD_BYTES + length;
  return sizeBytes > remaining ? undefined : sizeBytes;
}

/**
 * The batch at `position`; undefined if it is incomplete. The checksum is not checked.
 * @returns CORRUPT_MESSAGE if there can't be a batch; UNSUPPORTED_FOR_MESSAGE_FORMAT for a message set in the formats 0
 *   and 1, which Kafka has not written since 0.11
 */
export function batchAt(buffer: Buffer, position: number): RecordBatch | undefined | Failure {
  const sizeBytes = validBatchSizeAt(buffer, position);
  if (sizeBytes === undefined || failed(sizeBytes)) return sizeBytes;
  const magic = buffer.readInt8(position + MAGIC_POSITION);
  if (magic !== CURRENT_MAGIC) {
    return new Failure(
      Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT,
      `The bytes at ${position} are a message set of format ${magic}; only format 2, of Kafka 0.11 and later, is read`,
    );
  }
  if (sizeBytes < BATCH_OVERHEAD_BYTES) {
    return corrupt(position, `its size is ${sizeBytes}, below the ${BATCH_OVERHEAD_BYTES} of its header`);
  }
  return new RecordBatch(
    sizeBytes === buffer.length ? buffer : buffer.subarray(position, position + sizeBytes),
  );
}

function corrupt(position: number, what: string): Failure {
  return new Failure(Errors.CORRUPT_MESSAGE, `There is no record batch at byte ${position}: ${what}`);
}

interface SplitBatches {
  readonly batches: readonly RecordBatch[];
  /**
   * Where the last whole batch ends. After it there is an incomplete batch, or the bytes that caused the
   * {@link failure}.
   */
  readonly endPosition: number;
  readonly failure: Failure | undefined;
}

/** Splits bytes into batches, up to the first that is incomplete or invalid. Nothing is copied. */
export function splitBatches(buffer: Buffer): SplitBatches {
  const batches: RecordBatch[] = [];
  let endPosition = 0;
  for (;;) {
    const batch = batchAt(buffer, endPosition);
    if (batch === undefined) return { batches, endPosition, failure: undefined };
    if (failed(batch)) return { batches, endPosition, failure: batch };
    batches.push(batch);
    endPosition += batch.sizeBytes;
  }
}
