/*
 * A quick check of the records that almost all producers send: valid, with consecutive offsets, and with no number that
 * takes more than three bytes. record_view.ts describes the layout, reads all other records, and says what is wrong.
 */

/** The facts about plain records that a leader needs. */
export interface PlainRecords {
  readonly hasAllKeys: boolean;
  /** The differences of the timestamps from the batch's base timestamp. */
  readonly smallestDelta: number;
  readonly largestDelta: number;
}

/** The lowest bits of a field have the number of its bytes, and the others its zigzag value. */
const SIZE_BITS = 2;
const SIZE_MASK = 3;
/** A field of no bytes: it is longer than three, or past the end. Nothing behind it is read, since the position stays. */
const NO_FIELD = 0;

function fieldAt(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  if (first < 0x80) return (first << SIZE_BITS) | 1;
  const second = bytes[at + 1]!;
  if (second < 0x80) return (((first & 0x7f) | (second << 7)) << SIZE_BITS) | 2;
  const third = bytes[at + 2]!;
  return third < 0x80
    ? (((first & 0x7f) | ((second & 0x7f) << 7) | (third << 14)) << SIZE_BITS) | 3
    : NO_FIELD;
}

function numberOf(field: number): number {
  return (field >>> (SIZE_BITS + 1)) ^ -((field >>> SIZE_BITS) & 1);
}

/** The position after a length at `at` and the bytes that it counts. */
function pastBytes(at: number, length: number): number {
  return at + (length & SIZE_MASK) + Math.max(0, numberOf(length));
}

/** @returns undefined unless the bytes are exactly `count` plain records, and at least one */
export function checkPlainRecords(bytes: Uint8Array, count: number): PlainRecords | undefined {
  let hasAllKeys = true;
  let smallestDelta = 2 ** 30 - 1;
  let largestDelta = -smallestDelta;
  let at = 0;
  for (let index = 0; index < count; index++) {
    const length = fieldAt(bytes, at);
    const end = pastBytes(at, length);
    // The attributes follow the length.
    at += (length & SIZE_MASK) + 1;
    const timestamp = fieldAt(bytes, at);
    at += timestamp & SIZE_MASK;
    const offset = fieldAt(bytes, at);
    at += offset & SIZE_MASK;
    const key = fieldAt(bytes, at);
    at = pastBytes(at, key);
    at = pastBytes(at, fieldAt(bytes, at));
    const headers = fieldAt(bytes, at);
    at += headers & SIZE_MASK;
    if (numberOf(headers) !== 0) at = pastHeaders(bytes, at, numberOf(headers), end);
    if (headers === NO_FIELD || at !== end || numberOf(offset) !== index) return undefined;
    if (numberOf(key) < 0) hasAllKeys = false;
    const delta = numberOf(timestamp);
    if (delta < smallestDelta) smallestDelta = delta;
    if (delta > largestDelta) largestDelta = delta;
  }
  return count > 0 && at === bytes.length ? { hasAllKeys, smallestDelta, largestDelta } : undefined;
}

/** The position after the headers at `start`; -1 if they are not plain. */
function pastHeaders(bytes: Uint8Array, start: number, count: number, end: number): number {
  let at = start;
  for (let index = 0; index < count; index++) {
    const key = fieldAt(bytes, at);
    at = pastBytes(at, key);
    const value = fieldAt(bytes, at);
    at = pastBytes(at, value);
    if (value === NO_FIELD || numberOf(key) < 0 || at > end) return -1;
  }
  return count < 0 ? -1 : at;
}
