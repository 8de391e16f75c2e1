import type { ChainChange, ChainFrame, ChainState, Extent } from '../../messages/backup/backup_manifest.ts';

/** The copy of one partition's log. Immutable. */
export interface Chain {
  readonly state: ChainState;
  /** In the order of their offsets, without overlaps. */
  readonly extents: readonly Extent[];
  readonly sizeBytes: number;
  /** The size of the new extents of its last change, if this process has made it. */
  readonly addedBytes?: number;
}

/** By {@link chainKey}. */
export type Chains = ReadonlyMap<string, Chain>;

/** A frame with this many chains and extents is encoded in a few milliseconds. */
const FRAME_ITEMS = 4096;

export function chainKey(chain: {
  readonly topicId: string;
  readonly index: number;
  readonly isReplacement?: boolean;
}): string {
  return `${chain.topicId}:${chain.index}${chain.isReplacement === true ? ':replacement' : ''}`;
}

export function totalBytes(items: Iterable<{ readonly sizeBytes: number }>): number {
  let sum = 0;
  for (const { sizeBytes } of items) sum += sizeBytes;
  return sum;
}

export function changedChain(before: Chain | undefined, change: ChainChange): Chain {
  const { keptEndOffset, extents: added, ...state } = change;
  const old = before?.extents ?? [];
  let sizeBytes = (before?.sizeBytes ?? 0) + totalBytes(added);
  let [from, to] = [0, old.length];
  while (from < to && old[from]!.endOffset <= state.startOffset) sizeBytes -= old[from++]!.sizeBytes;
  while (from < to && old[to - 1]!.endOffset > keptEndOffset) sizeBytes -= old[--to]!.sizeBytes;
  return { state, extents: old.slice(from, to).concat(added), sizeBytes };
}

/** The frames that turn one set of chains into another. Unchanged chains and extents must be the same objects. */
export function* framesBetween(before: Chains, after: Chains): Iterable<ChainFrame> {
  let removed = [...before.keys()].filter(key => !after.has(key));
  let changes: ChainChange[] = [];
  let items = 0;
  for (const [key, chain] of after) {
    const old = before.get(key);
    if (old === chain) continue;
    let from = sharedCount(old?.extents ?? [], chain);
    do {
      const extents = chain.extents.slice(from, from + FRAME_ITEMS);
      changes.push({ keptEndOffset: chain.extents[from - 1]?.endOffset ?? 0n, extents, ...chain.state });
      from += extents.length;
      items += 1 + extents.length;
      if (items < FRAME_ITEMS) continue;
      yield { removed, changes };
      [removed, changes, items] = [[], [], 0];
    } while (from < chain.extents.length);
  }
  if (removed.length + changes.length > 0) yield { removed, changes };
}

/** The number of extents at the start of a chain that it had before. */
function sharedCount(old: readonly Extent[], { extents, state }: Chain): number {
  const first = old.indexOf(extents[0]!);
  // A change drops leading extents only by its start offset.
  if (first > 0 && old[first - 1]!.endOffset > state.startOffset) return 0;
  let count = 0;
  while (first >= 0 && count < extents.length && old[first + count] === extents[count]) count++;
  return count;
}
