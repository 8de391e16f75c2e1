import { assert } from '../model/assert.ts';

/** The first item with the lowest rank. Ranks are compared number by number, from left to right. */
export function least<T>(items: readonly T[], rank: (item: T) => readonly number[]): T {
  let best: T | undefined;
  let bestRank: readonly number[] = [];
  for (const item of items) {
    const itemRank = rank(item);
    const difference = itemRank.findIndex((value, index) => value !== bestRank[index]);
    if (best === undefined || (difference >= 0 && itemRank[difference]! < bestRank[difference]!)) {
      best = item;
      bestRank = itemRank;
    }
  }
  assert(best !== undefined, 'least() needs at least one item');
  return best;
}
