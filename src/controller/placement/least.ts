import { assert } from '../../model/assert.ts';

/** The item that sorting would put first. Comparing makes no objects, as a large topic needs a million comparisons. */
export function least<T>(items: readonly T[], compare: (one: T, other: T) => number): T {
  assert(items.length > 0, 'least() needs at least one item');
  let best = items[0]!;
  for (let index = 1; index < items.length; index++)
    if (compare(items[index]!, best) < 0) best = items[index]!;
  return best;
}
