/*
 * Finds repeated bytes, for the LZ4 compressor. Four bytes are looked up by their hash.
 */

const HASH_BITS = 14;

/** A table with the last position of each hash. */
export function makeHashTable(): Int32Array {
  return new Int32Array(1 << HASH_BITS);
}

/** Hash of the four bytes at `at`: an index of the table. */
export function hash4(input: Buffer, at: number): number {
  const word = input[at]! | (input[at + 1]! << 8) | (input[at + 2]! << 16) | (input[at + 3]! << 24);
  return Math.imul(word, 0x9e3779b1) >>> (32 - HASH_BITS);
}

export function isSame4(input: Buffer, one: number, two: number): boolean {
  return (
    input[one] === input[two] &&
    input[one + 1] === input[two + 1] &&
    input[one + 2] === input[two + 2] &&
    input[one + 3] === input[two + 3]
  );
}

/**
 * Number of bytes from `two` on, but before `end`, that are equal to those from `one` on. The first four must be equal.
 */
export function matchLength(input: Buffer, one: number, two: number, end: number): number {
  let at = two + 4;
  for (let from = one + 4; at < end && input[from] === input[at]; from++) at++;
  return at - two;
}
