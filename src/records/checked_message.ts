import { failed } from '../model/failure.ts';
import type { Message, MessageInput, MessageOf } from '../protocol/schema.ts';
import { decodeVersioned, encodeVersioned } from '../protocol/stored.ts';
import { crc32c } from './crc32c.ts';

const CRC_BYTES = 4;

/** Encodes version 0 of a message with its CRC-32C, in Base64. */
export function encodeChecked<M extends Message>(message: M, value: MessageInput<M>): string {
  const bytes = Buffer.concat([Buffer.alloc(CRC_BYTES), encodeVersioned(message, 0, value)]);
  bytes.writeUInt32BE(crc32c(bytes.subarray(CRC_BYTES)));
  return bytes.toString('base64');
}

/** @returns undefined if the text is incomplete or damaged, or has an unknown version */
export function decodeChecked<M extends Message>(message: M, text: string): MessageOf<M> | undefined {
  const bytes = Buffer.from(text, 'base64');
  const body = bytes.subarray(CRC_BYTES);
  if (body.length === 0 || bytes.readUInt32BE() !== crc32c(body)) return undefined;
  const decoded = decodeVersioned(message, body);
  return failed(decoded) ? undefined : decoded.value;
}
