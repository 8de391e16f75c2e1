import { assert } from '../model/assert.ts';
import { highHalf, int64Of, lowHalf } from '../model/int64.ts';

/*
 * Reads and writes the integers of batch headers. This must be fast, because searches in a log read every header on their way.
 * Buffer's own methods check their arguments each time, and are slow with 64-bit numbers.
 */

/** The int32 at `position`. The buffer must have all of it. */
export function int32At(buffer: Buffer, position: number): number {
  if (position < 0 || position + 4 > buffer.length)
    assert(false, `no int32 at ${position} of ${buffer.length} bytes`);
  return (
    (buffer[position]! << 24) |
    (buffer[position + 1]! << 16) |
    (buffer[position + 2]! << 8) |
    buffer[position + 3]!
  );
}

/** The int64 at `position`. The buffer must have all of it. */
export function int64At(buffer: Buffer, position: number): bigint {
  return int64Of(int32At(buffer, position), int32At(buffer, position + 4));
}

/** Writes an int64 at `position`. The buffer must have room for it. */
export function setInt64At(buffer: Buffer, position: number, value: bigint): void {
  buffer.writeInt32BE(highHalf(value), position);
  buffer.writeInt32BE(lowHalf(value), position + 4);
}
