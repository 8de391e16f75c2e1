import { ChainFrame, type ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { Pacer } from '../../model/pacer.ts';
import { type BackupStore, manifestKey } from './backup_store.ts';
import { type Chain, type Chains, chainKey, changedChain } from './chain.ts';
import { damaged, decodeFrame } from './frames.ts';
import { readAhead } from './read_ahead.ts';

/** The content of a backup at one manifest. */
export interface Catalog {
  readonly header: ManifestHeader;
  readonly metadataFrame: Buffer;
  readonly chains: Chains;
}

/** Replays the manifests from a full one up to `last`. The chains of a catalog are valid until the next is asked for. */
export async function* replayManifests(
  store: BackupStore,
  base: number,
  last: number,
): AsyncGenerator<Catalog | Failure> {
  const sequences = Array.from({ length: last - base + 1 }, (_, index) => base + index);
  const pacer = new Pacer(store.clock);
  const chains = new Map<string, Chain>();
  let previous: Catalog | undefined;
  for await (const manifest of readAhead(sequences, sequence => store.manifest(sequence))) {
    if (failed(manifest)) return yield manifest;
    const { header, chainFrames } = manifest;
    const isFull = header.baseSequence === header.sequence;
    const metadataFrame = manifest.metadataFrame ?? previous?.metadataFrame;
    if (metadataFrame === undefined || (!isFull && header.previousId !== previous?.header.id))
      return yield damaged(manifestKey(header.sequence), 'does not continue the manifest before it');
    if (isFull) chains.clear();
    for (const bytes of chainFrames) {
      const frame = decodeFrame(ChainFrame, bytes);
      if (failed(frame)) return yield frame;
      for (const key of frame.removed) chains.delete(key);
      for (const change of frame.changes)
        chains.set(chainKey(change), changedChain(chains.get(chainKey(change)), change));
      await pacer.turn();
    }
    previous = { header, metadataFrame, chains };
    yield previous;
  }
}

export async function loadCatalog(store: BackupStore, header: ManifestHeader): Promise<Catalog | Failure> {
  let last: Catalog | Failure = damaged(manifestKey(header.sequence), 'names no full manifest');
  for await (const catalog of replayManifests(store, header.baseSequence, header.sequence)) last = catalog;
  return last;
}
