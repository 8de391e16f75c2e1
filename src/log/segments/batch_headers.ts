import { asOffset, type Offset } from '../../model/ids.ts';
import { int32At, int64At } from '../../records/header_fields.ts';
import {
  BATCH_OVERHEAD_BYTES,
  CURRENT_MAGIC,
  LOG_OVERHEAD_BYTES,
  MAGIC_POSITION,
} from '../../records/record_batch.ts';

/*
 * Reads fields of batch headers from a buffer, without creating a RecordBatch for each. The layout is described in
 * records/record_batch.ts.
 */

/**
 * Size in bytes of the batch at `position`; the buffer must hold at least {@link LOG_OVERHEAD_BYTES} from there on. A
 * result below {@link BATCH_OVERHEAD_BYTES} means that there is no batch.
 */
export function batchSizeAt(buffer: Buffer, position: number): number {
  return LOG_OVERHEAD_BYTES + int32At(buffer, position + 8);
}

export function baseOffsetAt(buffer: Buffer, position: number): Offset {
  return asOffset(int64At(buffer, position));
}

export function checksumAt(buffer: Buffer, position: number): number {
  return buffer.readUInt32BE(position + 17);
}

export function lastOffsetAt(buffer: Buffer, position: number): Offset {
  return asOffset(int64At(buffer, position) + BigInt(int32At(buffer, position + 23)));
}

export function maxTimestampAt(buffer: Buffer, position: number): bigint {
  return int64At(buffer, position + 35);
}

export function recordCountAt(buffer: Buffer, position: number): number {
  return int32At(buffer, position + 57);
}

/**
 * Whether a batch of the current format may start at `position`, judging by its header. The buffer must hold the whole
 * header.
 */
export function isPlausibleHeaderAt(buffer: Buffer, position: number): boolean {
  return (
    batchSizeAt(buffer, position) >= BATCH_OVERHEAD_BYTES &&
    buffer.readInt8(position + MAGIC_POSITION) === CURRENT_MAGIC &&
    int64At(buffer, position) >= 0n &&
    int32At(buffer, position + 23) >= 0
  );
}
