import { failed } from '../model/failure.ts';
import { type ObjectStore, StoreFailure } from '../model/object_store.ts';
import type { Random } from '../model/ports.ts';

const CHECK_FOLDER = '.odradek-check/';

interface StoreNeeds {
  /** Whether the caller relies on `ifAbsent`. Some stores accept the condition and ignore it. */
  readonly conditionalPut: boolean;
  /** The text before all of the caller's keys. Credentials may allow nothing else. */
  readonly keyPrefix?: string;
}

/**
 * Tries the calls that backups and tiers rely on with two small objects, and deletes them. A failure can pass, so the
 * caller repeats the check after a pause.
 * @returns the first thing that the store lacks
 */
export async function checkStore(
  store: ObjectStore,
  random: Random,
  needs: StoreNeeds,
): Promise<StoreFailure | undefined> {
  const bytes = Buffer.from(random.bytes(16));
  const prefix = `${needs.keyPrefix ?? ''}${CHECK_FOLDER}${bytes.toString('hex')}-`;
  const [first, second] = [`${prefix}1`, `${prefix}2`];
  const lacks = (what: string) =>
    new StoreFailure('refused', `The object store ${store.url} ${what}. Use another store, or a folder`);

  const exercise = async (): Promise<StoreFailure | undefined> => {
    const unwritten = (await store.put(second, bytes)) ?? (await store.put(first, bytes));
    if (unwritten !== undefined) return unwritten;
    if (needs.conditionalPut) {
      const conflict = await store.put(first, bytes, { ifAbsent: true });
      if (conflict === undefined) {
        return lacks('ignores conditional writes (If-None-Match), which keep two writers apart');
      }
      if (conflict.kind !== 'exists') return conflict;
    }
    const part = await store.get(first, { position: 4, length: 8 });
    if (failed(part))
      return part.kind === 'missing' ? lacks('does not find an object after its write') : part;
    if (!part.equals(bytes.subarray(4, 12))) return lacks('returns wrong bytes for a range');
    const page = await store.list(prefix, first);
    if (failed(page)) return page;
    const isListed = page.objects.length === 1 && page.objects[0]?.key === second;
    return isListed ? undefined : lacks('does not list new objects at once, in the order of their keys');
  };

  const problem = await exercise();
  const undeleted = await store.delete([first, second]);
  if (problem !== undefined || undeleted !== undefined) return problem ?? undeleted;
  const gone = await store.get(first);
  if (!failed(gone)) return lacks('still returns an object after its deletion');
  return gone.kind === 'missing' ? undefined : gone;
}
