import { MAX_STRING_BYTES } from '../model/limits.ts';
import type { Random } from '../model/ports.ts';

/** A random UUID in Java's notation, which ends the generated member ids. */
export function randomUuidText(random: Random): string {
  const bytes = random.bytes(16);
  bytes[6] = (bytes[6]! & 0x0f) | 0x40;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  const hex = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}

/** The id of a member that joins with the classic protocol: its name and a UUID, if the protocol has room for both. */
export function newMemberId(name: string, random: Random): string {
  const suffix = `-${randomUuidText(random)}`;
  return (Buffer.byteLength(name) + suffix.length > MAX_STRING_BYTES ? 'member' : name) + suffix;
}
