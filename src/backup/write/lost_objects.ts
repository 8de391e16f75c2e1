import { type Failure, failed } from '../../model/failure.ts';
import { Pacer } from '../../model/pacer.ts';
import { type BackupStore, isDamage, MANIFESTS, manifestKey, PACKS } from '../format/backup_store.ts';
import type { Catalog } from '../format/catalog.ts';
import { type Chains, changedChain } from '../format/chain.ts';

/* New restore points use old objects. If a lifecycle rule or a person deletes one, they are all worthless. */

/** The keys of the objects that a catalog needs, and the store lacks. */
export async function findLostObjects(
  store: BackupStore,
  { chains, header }: Catalog,
): Promise<ReadonlySet<string> | Failure> {
  const pacer = new Pacer(store.clock);
  const [manifests, packs] = [new Set<string>(), new Set<string>()];
  for (let at = header.baseSequence; at <= header.sequence; at++) manifests.add(manifestKey(at));
  for (const { extents } of chains.values()) {
    for (const { pack } of extents) {
      packs.add(PACKS + pack);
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

/** Truncates each chain before its first lost pack. Without a source, its leader checks whether it can go on from there. */
export async function withoutLostPacks(
  chains: Chains,
  lost: ReadonlySet<string>,
  pacer: Pacer,
): Promise<Chains> {
  const kept = new Map(chains);
  for (const [key, chain] of chains) {
    const endOffset = chain.extents.find(({ pack }) => lost.has(PACKS + pack))?.startOffset;
    if (endOffset !== undefined) {
      const change = {
        ...chain.state,
        endOffset,
        keptEndOffset: endOffset,
        extents: [],
        lastCrc: 0,
        source: 0,
      };
      kept.set(key, changedChain(chain, change));
    }
    await pacer.turn();
  }
  return kept;
}
