import type { ChainCopy } from '../../messages/backup/backup_calls.ts';
import type { Extent, OffsetRange } from '../../messages/backup/backup_manifest.ts';
import type { Pacer } from '../../model/pacer.ts';
import { type Chain, type Chains, totalBytes } from '../format/chain.ts';

/*
 * An extent that is missing or damaged is marked in its chain, and the leader copies only that range again. The extent
 * stays listed until then: a release that does not know the mark must find damage there, and not a gap.
 */

/** Beyond this many ranges in a chain, the last one grows over intact extents too. */
const MAX_RANGES = 1_000;

export function isMarked({ state }: Chain, { startOffset }: Extent): boolean {
  return state.damaged.some(range => range.startOffset <= startOffset && startOffset < range.endOffset);
}

/** Marks extents as damaged. Unfinished replacements with such extents are dropped. */
export async function withMarks(
  chains: Chains,
  isDamaged: (extent: Extent) => boolean,
  pacer: Pacer,
): Promise<Chains> {
  const marked = new Map(chains);
  for (const [key, chain] of chains) {
    await pacer.turn();
    if (!chain.extents.some(isDamaged)) continue;
    const damaged: OffsetRange[] = [];
    let isAdjacent = false;
    for (const extent of chain.extents) {
      const isHit = isDamaged(extent) || isMarked(chain, extent);
      const last = isHit && (isAdjacent || damaged.length === MAX_RANGES) ? damaged.pop() : undefined;
      if (isHit) damaged.push({ startOffset: (last ?? extent).startOffset, endOffset: extent.endOffset });
      isAdjacent = isHit;
    }
    if (chain.state.isReplacement) marked.delete(key);
    else marked.set(key, { ...chain, state: { ...chain.state, damaged } });
  }
  return marked;
}

/** Replaces the start of a damaged range with new extents. */
export function patchedChain({ extents: old, state }: Chain, patch: ChainCopy['patches'][number]): Chain {
  const { endOffset, startOffset } = patch;
  const isCut = (range: OffsetRange) => range.startOffset < endOffset && range.endOffset > endOffset;
  const extents = [
    ...old.filter(extent => extent.endOffset <= startOffset),
    ...patch.extents,
    ...old
      .filter(extent => extent.endOffset > endOffset)
      // Its bytes begin with batches that the patch has, so it must not pass its checksum.
      .map(extent =>
        isCut(extent) ? { ...extent, startOffset: endOffset, crc: (extent.crc + 1) >>> 0 } : extent,
      ),
  ];
  const damaged = state.damaged
    .filter(range => range.endOffset <= startOffset || range.endOffset > endOffset)
    .map(range => (isCut(range) ? { ...range, startOffset: endOffset } : range));
  return { state: { ...state, damaged }, extents, sizeBytes: totalBytes(extents) };
}
