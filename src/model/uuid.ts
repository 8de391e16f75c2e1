import { asUuid, type Uuid } from './ids.ts';
import type { Random } from './ports.ts';

/** All zero: "none" on the wire. */
export const ZERO_UUID: Uuid = asUuid('AAAAAAAAAAAAAAAAAAAAAA');
/** Kafka's name for a log directory that is not known yet (KIP-858, `DirectoryId.UNASSIGNED`). */
export const UNASSIGNED_DIRECTORY: Uuid = ZERO_UUID;
/** A directory that was lost (KIP-858, `DirectoryId.LOST`). */
export const LOST_DIRECTORY: Uuid = asUuid('AAAAAAAAAAAAAAAAAAAAAQ');
/** Stands for a replica of a broker older than KIP-858 (`DirectoryId.MIGRATING`). */
export const MIGRATING_DIRECTORY: Uuid = asUuid('AAAAAAAAAAAAAAAAAAAAAg');

const RESERVED_BELOW = 100;
const UUID_PATTERN = /^[A-Za-z0-9_-]{21}[AQgw]$/;

/** Whether `text` is 16 bytes in canonical base64url. */
export function isUuid(text: string): text is Uuid {
  return UUID_PATTERN.test(text);
}

/**
 * A random version 4 UUID. It is never one of the reserved ones (below 100), and never starts with `-`, which command
 * lines take for an option.
 */
export function randomUuid(random: Pick<Random, 'bytes'>): Uuid {
  for (;;) {
    const bytes = random.bytes(16);
    bytes[6] = (bytes[6]! & 0x0f) | 0x40;
    bytes[8] = (bytes[8]! & 0x3f) | 0x80;
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, 16).toString('base64url');
    if (!text.startsWith('-')) return asUuid(text);
  }
}

/** Whether Kafka reserves the id, so that no topic or directory may have it. */
export function isReservedUuid(uuid: Uuid): boolean {
  const bytes = Buffer.from(uuid, 'base64url');
  return bytes.readBigUInt64BE(0) === 0n && bytes.readBigUInt64BE(8) < BigInt(RESERVED_BELOW);
}
