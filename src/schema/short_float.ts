/** Nine significant digits identify every 32-bit float. */
const MAX_DIGITS = 9;

/** Rounds a 32-bit float to the fewest digits that still identify it: 0.1 instead of 0.10000000149011612. */
export function shortFloat(value: number): number {
  for (let digits = 1; digits <= MAX_DIGITS; digits++) {
    const rounded = Number(value.toPrecision(digits));
    if (Math.fround(rounded) === value) return rounded;
  }
  return value;
}
