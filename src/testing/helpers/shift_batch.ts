import { realTimers } from '../../io/real_timers.ts';
import { crc32c } from '../../records/crc32c.ts';

const AT = { magic: 16, crc: 17, attributes: 21, baseTimestamp: 27, maxTimestamp: 35, records: 61 };

/**
 * Moves a client's batch from the real date to the cluster's, in place, so that earlier advances do not age it.
 * Invalid batches, and those that are dated nearer to the cluster's date than to the real one, stay as they are.
 */
export function shiftRecords(pieces: readonly Buffer[], byMs: number): void {
  if (byMs === 0) return;
  const batch = Buffer.concat(pieces);
  shiftBatch(batch, byMs);
  let at = 0;
  for (const piece of pieces) at += batch.copy(piece, 0, at);
}

function shiftBatch(batch: Buffer, byMs: number): void {
  if (batch.length < AT.records || batch[AT.magic] !== 2) return;
  const checksum = () => crc32c(batch.subarray(AT.attributes)) >>> 0;
  if (checksum() !== batch.readUInt32BE(AT.crc)) return;
  if (batch.readBigInt64BE(AT.baseTimestamp) > realTimers.wall() + byMs / 2) return;
  for (const at of [AT.baseTimestamp, AT.maxTimestamp]) {
    const timestamp = batch.readBigInt64BE(at);
    if (timestamp >= 0n) batch.writeBigInt64BE(BigInt.asIntN(64, timestamp + BigInt(Math.round(byMs))), at);
  }
  batch.writeUInt32BE(checksum(), AT.crc);
}
