/*
 * A quick check of the records that almost all producers send: valid, with consecutive offsets, and with no number that
 * takes more than three bytes. record_view.ts describes the layout, reads all other records, and says what is wrong.
 *
 * The functions are tiny and use no named constants, so that V8 puts them all into the loop. They leave numbers in their
 * zigzag form where they can: twice the number, and odd if it is negative.
 */

/** The facts about plain records that a leader needs. */
export interface PlainRecords {
  readonly hasAllKeys: boolean;
  /** The differences of the timestamps from the batch's base timestamp. */
  readonly smallestDelta: number;
  readonly largestDelta: number;
}

/**
 * Reads a varint: its size is in the lowest two bits of the result, and its zigzag value in the others. The result is 0
 * for a varint that is too long or past the end. Then the position stays, and all later fields are 0 as well.
 */
function fieldAt(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  if (first < 0x80) return (first << 2) | 1;
  const second = bytes[at + 1]!;
  return second < 0x80 ? ((first - 0x80) << 2) | (second << 9) | 2 : longFieldAt(bytes, at);
}

function longFieldAt(bytes: Uint8Array, at: number): number {
  const third = bytes[at + 2]!;
  return third < 0x80 ? ((bytes[at]! - 0x80) << 2) | ((bytes[at + 1]! - 0x80) << 9) | (third << 16) | 3 : 0;
}

const sizeOf = (field: number): number => field & 3;
const isNegative = (field: number): boolean => (field & 4) !== 0;
/** The size of a field that is a length, with the bytes that it counts. */
const sizeWithBytes = (field: number): number => (field & 3) + ((field & 4) === 0 ? field >> 3 : 0);

/** @returns undefined unless the bytes are exactly `count` plain records, and at least one */
export function checkPlainRecords(bytes: Uint8Array, count: number): PlainRecords | undefined {
  let hasAllKeys = true;
  let smallestDelta = 1 << 21;
  let largestDelta = -smallestDelta;
  let start = 0;
  for (let index = 0; index < count; index++) {
    const length = fieldAt(bytes, start);
    // The attributes follow the length.
    let at = start + sizeOf(length) + 1;
    start += sizeWithBytes(length);
    const timestamp = fieldAt(bytes, at);
    at += sizeOf(timestamp);
    const offset = fieldAt(bytes, at);
    at += sizeOf(offset);
    const key = fieldAt(bytes, at);
    at += sizeWithBytes(key);
    at += sizeWithBytes(fieldAt(bytes, at));
    at = bytes[at] === 0 ? at + 1 : pastHeaders(bytes, at);
    if (at !== start || offset >> 2 !== 2 * index) return undefined;
    if (isNegative(key)) hasAllKeys = false;
    const delta = isNegative(timestamp) ? ~(timestamp >> 3) : timestamp >> 3;
    if (delta < smallestDelta) smallestDelta = delta;
    if (delta > largestDelta) largestDelta = delta;
  }
  return count > 0 && start === bytes.length ? { hasAllKeys, smallestDelta, largestDelta } : undefined;
}

/** The position after the number of headers at `start`, and these headers; -1 if they are not plain. */
function pastHeaders(bytes: Uint8Array, start: number): number {
  const count = fieldAt(bytes, start);
  if (count === 0 || isNegative(count)) return -1;
  let at = start + sizeOf(count);
  for (let left = count >> 3; left > 0; left--) {
    const key = fieldAt(bytes, at);
    at += sizeWithBytes(key);
    const value = fieldAt(bytes, at);
    at += sizeWithBytes(value);
    if (value === 0 || isNegative(key)) return -1;
  }
  return at;
}
