const MAX_ENTRIES = 1_000;

/** Sets an entry of a bounded map. The entry that was set longest ago goes first. */
export function keepLatest<T>(map: Map<string, T>, key: string, value: T): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > MAX_ENTRIES) map.delete(map.keys().next().value!);
}
