import { crc32 } from 'node:zlib';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asOffset, type Offset } from '../model/ids.ts';
import { MAX_RECORD_BYTES } from '../model/limits.ts';
import { buildBatch, type RecordInput } from './build_batch.ts';
import { decompress } from './compression/compression.ts';
import { withHeaderChecksum } from './compression/lz4.ts';
import { NO_TIMESTAMP } from './record.ts';
import {
  COMPRESSION_MASK,
  CompressionType,
  CURRENT_MAGIC,
  LOG_OVERHEAD_BYTES,
  MAGIC_POSITION,
  type RecordBatch,
  TIMESTAMP_TYPE_FLAG,
} from './record_batch.ts';
import { validBatchSizeAt } from './split_batches.ts';

/*
 * Messages in the formats 0 and 1, which Kafka wrote before 0.11:
 *
 *     offset int64 · size int32 · CRC-32 · magic int8 · attributes int8 · [timestamp int64] · key bytes · value bytes
 *
 * The value of a compressed message is a row of messages, and its offset is that of the last. Their own offsets are
 * absolute in format 0, and relative in format 1.
 */

const ATTRIBUTES_POSITION = MAGIC_POSITION + 1;
const MAX_OFFSET_DELTA = 0x7fffffffn;

interface Message extends RecordInput {
  readonly offset: Offset;
  readonly value: Buffer | null;
  readonly magic: number;
  readonly compression: CompressionType;
  readonly hasLogAppendTime: boolean;
}

export const beginsInOldFormat = (records: Buffer): boolean =>
  (records[MAGIC_POSITION] ?? CURRENT_MAGIC) < CURRENT_MAGIC;

/**
 * Turns each message of the old formats into one batch with the same offsets, timestamps and compression. Batches stay as they
 * are, and an incomplete one at the end is left out.
 * @param maxBytes nothing is begun after so many bytes of the input
 */
export function convertOldFormats(records: Buffer, maxBytes: number): Buffer | Failure {
  const converted: Buffer[] = [];
  for (let at = 0; at < maxBytes; ) {
    const sizeBytes = validBatchSizeAt(records, at);
    if (failed(sizeBytes)) return sizeBytes;
    if (sizeBytes === undefined) break;
    const bytes = records.subarray(at, at + sizeBytes);
    const batch = beginsInOldFormat(bytes) ? batchOf(bytes) : { buffer: bytes };
    if (failed(batch)) return batch;
    converted.push(batch.buffer);
    at += sizeBytes;
  }
  return Buffer.concat(converted);
}

function batchOf(bytes: Buffer): RecordBatch | Failure {
  const message = readMessage(bytes);
  if (failed(message)) return message;
  const { compression, hasLogAppendTime, timestamp } = message;
  const records = compression === CompressionType.none ? [message] : unwrap(message);
  if (failed(records)) return records;
  const baseOffset = records[0]!.offset;
  return buildBatch(records, {
    baseOffset,
    compression,
    ...(hasLogAppendTime && { logAppendTimeMs: timestamp }),
  });
}

/** @returns at least one message, in the order of their offsets */
function unwrap({ compression, magic, offset, value }: Message): Message[] | Failure {
  if (value === null) return corrupt(offset, 'is compressed, but has no value');
  const frame = magic === 0 && compression === CompressionType.lz4 ? withHeaderChecksum(value) : value;
  const plain = decompress(compression, frame, MAX_RECORD_BYTES);
  if (failed(plain)) return corrupt(offset, `cannot be decompressed: ${plain.message}`);
  const inner: Message[] = [];
  for (let at = 0; at < plain.length; ) {
    const sizeBytes = validBatchSizeAt(plain, at);
    if (sizeBytes === undefined || failed(sizeBytes)) return corrupt(offset, 'has an incomplete message');
    const message = readMessage(plain.subarray(at, at + sizeBytes));
    if (failed(message)) return message;
    if (message.compression !== CompressionType.none || message.offset <= (inner.at(-1)?.offset ?? -1n))
      return corrupt(offset, 'has messages that are compressed again, or out of order');
    inner.push(message);
    at += sizeBytes;
  }
  const [first, last] = [inner[0], inner.at(-1)];
  if (first === undefined || last === undefined) return corrupt(offset, 'has no messages');
  const shift = magic === 0 ? 0n : offset - last.offset;
  if (shift < 0n || last.offset - first.offset > MAX_OFFSET_DELTA)
    return corrupt(offset, 'has impossible offsets');
  return inner.map(each => ({ ...each, offset: asOffset(each.offset + shift) }));
}

/** @param bytes have the size that they name, and a magic */
function readMessage(bytes: Buffer): Message | Failure {
  const offset = asOffset(bytes.readBigInt64BE(0));
  const [magic, attributes] = [bytes[MAGIC_POSITION]!, bytes[ATTRIBUTES_POSITION]!];
  if (
    magic >= CURRENT_MAGIC ||
    bytes.readUInt32BE(LOG_OVERHEAD_BYTES) !== crc32(bytes.subarray(MAGIC_POSITION))
  )
    return corrupt(offset, 'fails its checksum');
  let at = ATTRIBUTES_POSITION + 1 + 8 * magic;
  const readBytes = (): Buffer | null | undefined => {
    const length = at + 4 > bytes.length ? Infinity : bytes.readInt32BE(at);
    at += 4 + Math.max(0, length);
    if (at > bytes.length) return undefined;
    return length < 0 ? null : bytes.subarray(at - length, at);
  };
  const [key, value] = [readBytes(), readBytes()];
  if (key === undefined || value === undefined) return corrupt(offset, 'is longer than its size');
  return {
    offset,
    timestamp: magic === 0 ? NO_TIMESTAMP : bytes.readBigInt64BE(ATTRIBUTES_POSITION + 1),
    key,
    value,
    magic,
    compression: (attributes & COMPRESSION_MASK) as CompressionType,
    hasLogAppendTime: magic > 0 && (attributes & TIMESTAMP_TYPE_FLAG) !== 0,
  };
}

const corrupt = (offset: bigint, what: string) =>
  new Failure(Errors.CORRUPT_MESSAGE, `The message at offset ${offset} ${what}`);
