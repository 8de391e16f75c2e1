import { ChainFrame } from '../../messages/backup/backup_manifest.ts';
import { assert } from '../../model/assert.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { Pacer } from '../../model/pacer.ts';
import { type BackupStore, MANIFESTS, manifestKey, PACKS, sequenceIn } from '../format/backup_store.ts';
import { damaged, decodeFrame } from '../format/frames.ts';

/**
 * Deletes what no manifest from the full one `oldest` on uses. A manifest uses only packs of its predecessor, and packs
 * with its own sequence. So a pack up to `oldest` that this one lacks is never used again, whatever writers do meanwhile.
 */
export async function collectGarbage(store: BackupStore, oldest: number): Promise<Failure | undefined> {
  const used = await packsOf(store, oldest);
  if (failed(used)) return used;
  const erase = (keys: readonly string[]) => {
    for (const key of keys) {
      const sequence = sequenceIn(key)!;
      const isGarbage = key.startsWith(PACKS)
        ? sequence <= oldest && !used.has(key.slice(PACKS.length))
        : sequence < oldest;
      assert(isGarbage, 'an object that a restore point needs would be deleted');
    }
    return store.delete(keys);
  };
  for await (const keys of store.list(MANIFESTS, manifestKey(oldest))) {
    const failure = failed(keys) ? keys : await erase(keys.filter(key => sequenceIn(key)! < oldest));
    if (failure !== undefined) return failure;
  }
  for await (const keys of store.list(PACKS)) {
    if (failed(keys)) return keys;
    const old = keys.filter(key => sequenceIn(key)! <= oldest);
    const failure = await erase(old.filter(key => !used.has(key.slice(PACKS.length))));
    if (failure !== undefined || old.length < keys.length) return failure;
  }
  return undefined;
}

async function packsOf(store: BackupStore, sequence: number): Promise<Set<string> | Failure> {
  const manifest = await store.manifest(sequence);
  if (failed(manifest)) return manifest;
  if (manifest.header.baseSequence !== sequence)
    return damaged(manifestKey(sequence), 'is not a full manifest');
  const pacer = new Pacer(store.clock);
  const packs = new Set<string>();
  for (const bytes of manifest.chainFrames) {
    const frame = decodeFrame(ChainFrame, bytes);
    if (failed(frame)) return frame;
    for (const { extents } of frame.changes) for (const { pack } of extents) packs.add(pack);
    await pacer.turn();
  }
  return packs;
}
