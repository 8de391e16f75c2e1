import type { ChainCopy, ChainOrder } from '../../messages/backup/backup_calls.ts';
import type { Gap } from '../../messages/backup/backup_manifest.ts';
import type { NodeId } from '../../model/ids.ts';
import type { Pacer } from '../../model/pacer.ts';
import { type Chain, type Chains, chainKey, changedChain } from '../format/chain.ts';
import type { LedPartition } from './layout.ts';
import { PACK_BYTES } from './pack_writer.ts';

/*
 * Each round adds an extent to each active partition. To keep the catalog small and restores fast, the leader copies a
 * row of small extents again from its log, as one. A merge makes each of its extents several times larger, so a record is
 * copied a logarithmic number of times.
 */

const MERGE = { minExtents: 16, growth: 8, maxBytes: PACK_BYTES / 2 };
/** Long chains also merge their larger extents, at the price of one more copy. */
const LONG_MERGE = { minExtents: 3, growth: 2.5, maxBytes: PACK_BYTES };
const LONG_CHAIN_EXTENTS = 512;
const MAX_MERGED_EXTENTS = 256;
/** The bytes that a broker copies again in one round. */
const MERGE_BUDGET_BYTES = 32 * 1024 ** 2;

function findMerge({
  extents,
  state,
}: Chain): { readonly offset: bigint; readonly sizeBytes: number } | undefined {
  let found: ReturnType<typeof findMerge>;
  let [sizeBytes, largest] = [0, 0];
  for (let count = 1; count <= Math.min(extents.length, MAX_MERGED_EXTENTS); count++) {
    const extent = extents[extents.length - count]!;
    sizeBytes += extent.sizeBytes;
    largest = Math.max(largest, extent.sizeBytes);
    const rule = extents.length > LONG_CHAIN_EXTENTS && sizeBytes > MERGE.maxBytes ? LONG_MERGE : MERGE;
    if (sizeBytes > rule.maxBytes || extent.startOffset < state.startOffset) break;
    if (count >= rule.minExtents && sizeBytes >= rule.growth * largest)
      found = { offset: extent.startOffset, sizeBytes };
  }
  return found;
}

function emptyChain({ index, topicId }: LedPartition, isReplacement: boolean): Chain {
  return {
    state: {
      topicId,
      index,
      isReplacement,
      startOffset: 0n,
      endOffset: 0n,
      leaderEpoch: -1,
      seenOffset: 0n,
      seenEpoch: -1,
      lastCrc: 0,
      source: 0,
    },
    extents: [],
    sizeBytes: 0,
  };
}

const replacementKey = ({ index, topicId }: LedPartition) =>
  chainKey({ topicId, index, isReplacement: true });

/**
 * The chains that a broker has to continue.
 * @param turn changes with each round, so that all partitions get their share of the merges
 */
export function ordersFor(
  leader: NodeId,
  partitions: readonly LedPartition[],
  { chains, turn }: { readonly chains: Chains; readonly turn: number },
): ChainOrder[] {
  const own = partitions.filter(partition => partition.leader === leader);
  const first = Math.floor(turn * own.length);
  const orders: ChainOrder[] = [];
  let budgetBytes = MERGE_BUDGET_BYTES;
  for (const partition of [...own.slice(first), ...own.slice(0, first)]) {
    const chain = chains.get(chainKey(partition)) ?? emptyChain(partition, false);
    const merge = budgetBytes > 0 ? findMerge(chain) : undefined;
    budgetBytes -= merge?.sizeBytes ?? 0;
    orders.push({ state: chain.state, sizeBytes: chain.sizeBytes, mergeOffset: merge?.offset ?? -1n });
    const replacement = chains.get(replacementKey(partition));
    if (replacement !== undefined) orders.push({ state: replacement.state, sizeBytes: 0, mergeOffset: -1n });
  }
  return orders;
}

interface Advance {
  readonly chains: Chains;
  /** The reason why the chains are no restore point. */
  readonly problem: string | undefined;
  /** Records that were deleted before they were copied. */
  readonly skipped: readonly Omit<Gap, 'timeMs'>[];
}

/** The chains after a round. Those of deleted topics are left out. */
export async function advanceChains(
  before: Chains,
  partitions: readonly LedPartition[],
  results: readonly ChainCopy[],
  pacer: Pacer,
): Promise<Advance> {
  const copies = new Map<string, ChainCopy>();
  for (const copy of results) {
    if (pacer.step()) await pacer.rest();
    copies.set(chainKey(copy.change), copy);
  }
  const advanced = (key: string) => {
    const copy = copies.get(key);
    return copy === undefined ? before.get(key) : changedChain(before.get(key), copy.change);
  };
  const chains = new Map<string, Chain>();
  const skipped: Omit<Gap, 'timeMs'>[] = [];
  let problem: string | undefined;
  for (const partition of partitions) {
    if (pacer.step()) await pacer.rest();
    const [key, secondKey] = [chainKey(partition), replacementKey(partition)];
    const copy = copies.get(key);
    let chain = advanced(key) ?? emptyChain(partition, false);
    const replacement = advanced(secondKey);
    if (replacement !== undefined && copies.get(secondKey)?.problem === '') {
      chain = { ...replacement, state: { ...replacement.state, isReplacement: false } };
    } else if (replacement !== undefined || copy?.isBloated === true) {
      chains.set(secondKey, replacement ?? emptyChain(partition, true));
    }
    chains.set(key, chain);
    problem ??= copy?.problem || undefined;
    const copiedEnd = before.get(key)?.state.endOffset ?? 0n;
    if (copiedEnd < chain.state.startOffset)
      skipped.push({
        topic: partition.topic,
        partition: partition.index,
        startOffset: copiedEnd,
        endOffset: chain.state.startOffset,
      });
  }
  return { chains, problem, skipped };
}
