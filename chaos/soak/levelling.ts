/* The verdict on whether a quantity has levelled off. */

/** The growth that still counts as level: `amount`, plus `share` of the earlier value. */
export interface Allowance {
  readonly amount: number;
  readonly share: number;
}

interface Levelling {
  /** The medians of the second and the last third of the samples. */
  readonly earlier: number;
  readonly later: number;
  readonly allowed: number;
  readonly isLevel: boolean;
}

/** The fewest samples whose thirds have medians that one outlier can't move far. */
export const MIN_SAMPLES = 9;

/**
 * Compares the last third of a run with the second. The first is left out, because caches and retentions fill in it.
 * Medians ignore the peaks of faults, and the phase of a log that is trimmed now and then.
 * @param samples taken at regular intervals
 * @returns undefined if there are too few for a verdict
 */
export function judgeLevelling(
  samples: readonly number[],
  { amount, share }: Allowance,
): Levelling | undefined {
  if (samples.length < MIN_SAMPLES) return undefined;
  const third = Math.floor(samples.length / 3);
  const earlier = median(samples.slice(-2 * third, -third));
  const later = median(samples.slice(-third));
  const allowed = amount + share * earlier;
  return { earlier, later, allowed, isLevel: later - earlier <= allowed };
}

const median = (values: readonly number[]): number =>
  [...values].sort((one, other) => one - other)[Math.floor(values.length / 2)]!;
