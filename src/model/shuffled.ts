import type { Random } from './ports.ts';

/** A copy of the items in a random order. */
export function shuffled<T>(items: readonly T[], random: Pick<Random, 'fraction'>): T[] {
  const copy = [...items];
  for (let last = copy.length - 1; last > 0; last--) {
    const other = Math.floor(random.fraction() * (last + 1));
    [copy[last], copy[other]] = [copy[other]!, copy[last]!];
  }
  return copy;
}
