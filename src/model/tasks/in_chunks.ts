/** The number of requests of one task that are in flight together. */
const MAX_CONCURRENT_REQUESTS = 32;

export function* chunksOf<Item>(items: readonly Item[], size: number): Generator<Item[]> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
}

/** Maps items with a limited number of calls at a time, one chunk after the other. */
export async function mapLimited<Item, Result>(
  items: readonly Item[],
  call: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (const chunk of chunksOf(items, MAX_CONCURRENT_REQUESTS))
    results.push(...(await Promise.all(chunk.map(call))));
  return results;
}
