/*
 * Converts between an int64 and its two signed halves. V8 compiles the accesses to these arrays into their callers. It
 * calls its runtime for the methods of Buffer and DataView.
 */

const whole = new BigInt64Array([1n]);
const halves = new Int32Array(whole.buffer);
/** The indexes depend on the byte order of the machine. */
const LOW = halves.indexOf(1);
const HIGH = 1 - LOW;

export function int64Of(high: number, low: number): bigint {
  halves[HIGH] = high;
  halves[LOW] = low;
  return whole[0]!;
}

export function highHalf(value: bigint): number {
  whole[0] = value;
  return halves[HIGH]!;
}

export function lowHalf(value: bigint): number {
  whole[0] = value;
  return halves[LOW]!;
}
