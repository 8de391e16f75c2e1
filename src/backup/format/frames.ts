import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Message, MessageInput, MessageOf } from '../../protocol/schema.ts';
import { decodeVersioned, encodeVersioned } from '../../protocol/stored.ts';
import { crc32c } from '../../records/crc32c.ts';

/* A manifest is a row of frames: length uint32, CRC-32C uint32, and then what they cover: version int16, message. */

const PREFIX_BYTES = 8;
const FORMAT_VERSION = 0;

export function encodeFrame<M extends Message>(message: M, value: MessageInput<M>): Buffer {
  const body = encodeVersioned(message, FORMAT_VERSION, value);
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(body.length);
  prefix.writeUInt32BE(crc32c(body), 4);
  return Buffer.concat([prefix, body]);
}

export function damaged(key: string, problem: string): Failure {
  return new Failure(Errors.CORRUPT_MESSAGE, `The backup's object ${key} ${problem}`);
}

/** The checked frames of an object. A last one that is incomplete is left out. */
export function splitFrames(key: string, bytes: Buffer): Buffer[] | Failure {
  const frames: Buffer[] = [];
  for (let at = 0; at + PREFIX_BYTES <= bytes.length; ) {
    const end = at + PREFIX_BYTES + bytes.readUInt32BE(at);
    if (end > bytes.length) break;
    const body = bytes.subarray(at + PREFIX_BYTES, end);
    if (body.length === 0 || crc32c(body) !== bytes.readUInt32BE(at + 4))
      return damaged(key, `fails its checksum at byte ${at}`);
    frames.push(bytes.subarray(at, end));
    at = end;
  }
  return frames;
}

export function decodeFrame<M extends Message>(message: M, frame: Buffer): MessageOf<M> | Failure {
  const decoded = decodeVersioned(message, frame.subarray(PREFIX_BYTES));
  if (!failed(decoded)) return decoded.value;
  if (decoded.code !== Errors.UNSUPPORTED_VERSION) return decoded;
  return new Failure(
    decoded.code,
    `The backup has format version ${frame.readInt16BE(PREFIX_BYTES)}, which this release can't read: use the release that wrote it`,
  );
}
