import { assert } from '../model/assert.ts';

/*
 * Reads and writes the integers of batch headers. This must be fast, because searches in a log read every header on their way.
 * Buffer's own methods check their arguments each time, and are slow with 64-bit numbers.
 */

/** Turns 8 bytes into an int64 and back. `BigInt(number)` and Buffer's methods call V8's runtime for that. */
const scratch = new DataView(new ArrayBuffer(8));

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
  scratch.setInt32(0, int32At(buffer, position));
  scratch.setInt32(4, int32At(buffer, position + 4));
  return scratch.getBigInt64(0);
}

/** Writes an int64 at `position`. The buffer must have room for it. */
export function setInt64At(buffer: Buffer, position: number, value: bigint): void {
  scratch.setBigInt64(0, value);
  buffer.writeInt32BE(scratch.getInt32(0), position);
  buffer.writeInt32BE(scratch.getInt32(4), position + 4);
}
