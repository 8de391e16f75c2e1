import { median } from '../runner/statistics.ts';

/** The costs of the same work in this build, divided by those in the last release. */
export interface Comparison {
  readonly ratio: number;
  /** In at least nine of ten comparisons, the true ratio is between these. */
  readonly least: number;
  readonly most: number;
  /** `unclear`: the work seems dearer, but that may be noise. `too few`: so few rounds say nothing. */
  readonly verdict: 'cheaper' | 'as before' | 'dearer' | 'unclear' | 'too few';
}

const DEARER = 1.15;
const CERTAINTY = 0.9;

/**
 * Compares the costs of rounds in which both builds did the same work, one right after the other. Other programs slow
 * both down, so each round gives a ratio, and how far these are apart shows the noise.
 */
export function compareCosts(
  rounds: readonly { readonly ours: number; readonly theirs: number }[],
): Comparison {
  const ratios = rounds.map(({ ours, theirs }) => ours / theirs).sort((left, right) => left - right);
  const outside = countOutside(ratios.length);
  const ratio = median(ratios)!;
  const least = ratios[outside]!;
  const most = ratios[ratios.length - 1 - outside]!;
  return { ratio, least, most, verdict: judge() };

  function judge(): Comparison['verdict'] {
    if (certaintyOf(ratios.length, outside) < CERTAINTY) return 'too few';
    if (ratio < 1 / DEARER && most < 1) return 'cheaper';
    if (ratio <= DEARER) return 'as before';
    return least > 1 ? 'dearer' : 'unclear';
  }
}

/**
 * The number of ratios at each end of the sorted list that can be left out. The others still enclose the true median,
 * with {@link CERTAINTY}.
 */
function countOutside(count: number): number {
  let outside = 0;
  while (certaintyOf(count, outside + 1) >= CERTAINTY) outside++;
  return outside;
}

/** The probability that the median is not among the `outside` lowest or highest of `count` values. */
function certaintyOf(count: number, outside: number): number {
  let ways = 1;
  let beyond = 0;
  for (let below = 0; below <= outside; below++) {
    beyond += ways;
    ways = (ways * (count - below)) / (below + 1);
  }
  return 1 - (2 * beyond) / 2 ** count;
}
