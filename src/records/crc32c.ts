import { loadNative } from './load_native.ts';

/*
 * CRC-32C (Castagnoli), the checksum of a batch from its attributes to its end. It uses tables in JavaScript for the
 * first bytes, and from then on native code if the prebuilt binary can be loaded.
 */

type Crc32c = (bytes: Uint8Array, initial?: number) => number;

/** The native implementation is loaded after so many bytes. Loading it takes longer than all batches of a start. */
const FEW_BYTES = 64 * 1024;

const POLYNOMIAL = 0x82f63b78;
let tables: readonly Uint32Array[] | undefined;

function makeTables(): readonly Uint32Array[] {
  const made = Array.from({ length: 8 }, () => new Uint32Array(256));
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc & 1) === 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
    made[0]![byte] = crc;
  }
  for (let slice = 1; slice < 8; slice++) {
    for (let byte = 0; byte < 256; byte++) {
      const before = made[slice - 1]![byte]!;
      made[slice]![byte] = (before >>> 8) ^ made[0]![before & 0xff]!;
    }
  }
  return made;
}

/** The implementation in JavaScript, with eight bytes in each step. */
export function portableCrc32c(bytes: Uint8Array, initial = 0): number {
  tables ??= makeTables();
  const [t0, t1, t2, t3, t4, t5, t6, t7] = tables as [
    Uint32Array,
    Uint32Array,
    Uint32Array,
    Uint32Array,
    Uint32Array,
    Uint32Array,
    Uint32Array,
    Uint32Array,
  ];
  let crc = ~initial;
  let at = 0;
  for (const last = bytes.length - 8; at <= last; at += 8) {
    crc ^= bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    crc =
      t7[crc & 0xff]! ^
      t6[(crc >>> 8) & 0xff]! ^
      t5[(crc >>> 16) & 0xff]! ^
      t4[crc >>> 24]! ^
      t3[bytes[at + 4]!]! ^
      t2[bytes[at + 5]!]! ^
      t1[bytes[at + 6]!]! ^
      t0[bytes[at + 7]!]!;
  }
  for (; at < bytes.length; at++) crc = (crc >>> 8) ^ t0[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}

let fewBytes = 0;
let used: Crc32c = (bytes, initial) => {
  fewBytes += bytes.length;
  if (fewBytes > FEW_BYTES) used = nativeCrc32c() ?? portableCrc32c;
  return portableCrc32c(bytes, initial);
};

/** The native implementation; undefined if there is none for this system. */
export const nativeCrc32c = (): Crc32c | undefined =>
  loadNative<{ crc32c: Crc32c }>('@node-rs/crc32')?.crc32c;

/** The CRC-32C of `bytes` as an unsigned number. `initial` is the checksum of the bytes before them. */
export const crc32c: Crc32c = (bytes, initial) => used(bytes, initial);
