import { type Failure, failed } from '../../model/failure.ts';
import { Pacer } from '../../model/pacer.ts';
import { type BackupStore, isDamage, MANIFESTS, manifestKey, PACKS } from '../format/backup_store.ts';
import type { Catalog } from '../format/catalog.ts';
import { isMarked } from './damaged_extents.ts';

/* New restore points use old objects. If a lifecycle rule or a person deletes one, they are all worthless. */

/** The keys of the objects that a catalog needs, and the store lacks. Those that are known to be damaged are left out. */
export async function findLostObjects(
  store: BackupStore,
  { chains, header }: Catalog,
): Promise<ReadonlySet<string> | Failure> {
  const pacer = new Pacer(store.clock);
  const [manifests, packs] = [new Set<string>(), new Set<string>()];
  for (let at = header.baseSequence; at <= header.sequence; at++) manifests.add(manifestKey(at));
  for (const chain of chains.values()) {
    for (const extent of chain.extents) {
      if (!isMarked(chain, extent)) packs.add(PACKS + extent.pack);
      if (pacer.step()) await pacer.rest();
    }
  }
  const failure =
    (await removeListed(store, MANIFESTS, manifests)) ?? (await removeListed(store, PACKS, packs));
  if (failure !== undefined) return failure;
  for (const key of manifests) packs.add(key);
  const [first] = packs;
  if (first === undefined) return packs;
  // A list may omit objects that exist.
  const read = await store.objects.get(first, { position: 0, length: 1 });
  return failed(read) ? (isDamage(read) ? packs : read) : new Set();
}

async function removeListed(
  store: BackupStore,
  prefix: string,
  wanted: Set<string>,
): Promise<Failure | undefined> {
  for await (const keys of store.list(prefix)) {
    if (failed(keys)) return keys;
    for (const key of keys) wanted.delete(key);
    if (wanted.size === 0) break;
  }
  return undefined;
}
