import type { ChainCopy, ChainOrder } from '../../messages/backup/backup_calls.ts';
import type { Gap } from '../../messages/backup/backup_manifest.ts';
import type { NodeId } from '../../model/ids.ts';
import type { Pacer } from '../../model/pacer.ts';
import { type Chain, type Chains, chainKey, changedChain, totalBytes } from '../format/chain.ts';
import { patchedChain } from './damaged_extents.ts';
import type { LedPartition } from './layout.ts';
import { PACK_BYTES } from './pack_writer.ts';

/*
 * Each round adds an extent to each active partition. To keep the catalog small and restores fast, the leader copies a
 * row of small extents again from its log, as one. A merge makes each of its extents several times larger, so a record is
 * copied a logarithmic number of times. Extents that the log no longer has, as in a tiered partition, come from their packs.
 */

const MERGE = { minExtents: 16, growth: 8, maxBytes: PACK_BYTES / 2 };
/** Long chains also merge their larger extents, at the price of one more copy. */
const LONG_MERGE = { minExtents: 3, growth: 2.5, maxBytes: PACK_BYTES };
/** A chain is long above this many extents, or above its share of a quarter of the backup's limit. */
const LONG_CHAIN_EXTENTS = 512;
const MAX_MERGED_EXTENTS = 256;
/** The bytes that a broker copies again in one round, besides a multiple of its new records. */
const MERGE_BUDGET_BYTES = 32 * 1024 ** 2;
/** A record of a slow partition is copied again up to three times. */
const MERGE_BUDGET_FACTOR = 3;
/** The extents that a broker downloads for merges, for each second of the interval. */
const DOWNLOADS_PER_SECOND = 100;
/** The small extents that wait for a merge at the end of each chain. They don't count for the limit. */
const TAIL_EXTENTS = 32;

/** The extents that count for the backup's limit. Their number follows from the size of the backup alone. */
export function countExtents(chains: Chains, { limit }: { readonly limit: number }): number {
  const tail = Math.min(TAIL_EXTENTS, Math.floor(limit / TAIL_EXTENTS));
  let count = 0;
  for (const { extents } of chains.values()) count += Math.max(0, extents.length - tail);
  return count;
}

type Merge = Pick<ChainOrder, 'mergeBytes' | 'mergeExtents' | 'mergeOffset'>;

const NO_MERGE: Merge = { mergeOffset: -1n, mergeBytes: 0, mergeExtents: [] };

function findMerge(
  { extents, state }: Chain,
  { longExtents, mayDownload }: { readonly longExtents: number; readonly mayDownload: boolean },
): Merge {
  if (state.damaged.length > 0) return NO_MERGE;
  let [mergeCount, mergeBytes, sizeBytes, largest] = [0, 0, 0, 0];
  for (let count = 1; count <= Math.min(extents.length, MAX_MERGED_EXTENTS); count++) {
    const extent = extents[extents.length - count]!;
    sizeBytes += extent.sizeBytes;
    largest = Math.max(largest, extent.sizeBytes);
    const rule = extents.length > longExtents && sizeBytes > MERGE.maxBytes ? LONG_MERGE : MERGE;
    if (sizeBytes > rule.maxBytes || extent.startOffset < state.startOffset) break;
    if (extent.startOffset < state.mergeFloor && (!mayDownload || extent.startOffset < state.packFloor))
      break;
    if (count >= rule.minExtents && sizeBytes >= rule.growth * largest)
      [mergeCount, mergeBytes] = [count, sizeBytes];
  }
  if (mergeCount === 0) return NO_MERGE;
  const mergeOffset = extents.at(-mergeCount)!.startOffset;
  return {
    mergeOffset,
    mergeBytes,
    mergeExtents: mergeOffset < state.mergeFloor ? extents.slice(-mergeCount) : [],
  };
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
      leaderProcess: 0,
      cleanedOffset: 0n,
      mergeFloor: 0n,
      packFloor: 0n,
      restartSequence: 0,
      damaged: [],
    },
    extents: [],
    sizeBytes: 0,
  };
}

const replacementKey = ({ index, topicId }: LedPartition) =>
  chainKey({ topicId, index, isReplacement: true });

interface OrderFacts {
  readonly chains: Chains;
  /** Changes with each round, so that all partitions get their share of the merges. */
  readonly turn: number;
  /** The backup's limit of extents. */
  readonly limit: number;
  /** The interval between rounds; 0 if leaders can't merge from packs. */
  readonly packMergeMs: number;
}

/** The chains that a broker has to continue. */
export function ordersFor(
  leader: NodeId,
  partitions: readonly LedPartition[],
  { chains, limit, packMergeMs, turn }: OrderFacts,
): ChainOrder[] {
  const own = partitions.filter(partition => partition.leader === leader);
  const first = Math.floor(turn * own.length);
  const longExtents = Math.min(LONG_CHAIN_EXTENTS, limit / 4 / partitions.length);
  const orders: ChainOrder[] = [];
  const lastBytes = own.reduce((sum, each) => sum + (chains.get(chainKey(each))?.addedBytes ?? 0), 0);
  let budgetBytes = MERGE_BUDGET_BYTES + MERGE_BUDGET_FACTOR * lastBytes;
  let downloads = (DOWNLOADS_PER_SECOND * packMergeMs) / 1_000;
  for (const partition of [...own.slice(first), ...own.slice(0, first)]) {
    const chain = chains.get(chainKey(partition)) ?? emptyChain(partition, false);
    const merge = budgetBytes > 0 ? findMerge(chain, { longExtents, mayDownload: downloads > 0 }) : NO_MERGE;
    budgetBytes -= merge.mergeBytes;
    downloads -= merge.mergeExtents.length;
    orders.push({ state: chain.state, sizeBytes: chain.sizeBytes, ...merge });
    const replacement = chains.get(replacementKey(partition));
    if (replacement !== undefined) orders.push({ state: replacement.state, sizeBytes: 0, ...NO_MERGE });
  }
  return orders;
}

type Place = Omit<Gap, 'timeMs'>;

interface Advance {
  readonly chains: Chains;
  /** The reason why the chains are no complete restore point. */
  readonly problem: string | undefined;
  /** The partitions whose copies have a problem. */
  readonly behind: readonly LedPartition[];
  /** Records that were deleted before they were copied. */
  readonly skipped: readonly Place[];
  /** Chains that have started over because their logs have given up records, as they were before. */
  readonly diverged: readonly Place[];
}

/**
 * The chains after a round. Those of deleted topics are left out.
 * @param sequence that of the next manifest
 */
export async function advanceChains(
  before: Chains,
  partitions: readonly LedPartition[],
  results: readonly ChainCopy[],
  { pacer, sequence }: { readonly pacer: Pacer; readonly sequence: number },
): Promise<Advance> {
  const copies = new Map<string, ChainCopy>();
  for (const copy of results) {
    if (pacer.step()) await pacer.rest();
    copies.set(chainKey(copy.change), copy);
  }
  const advanced = (key: string) => {
    const copy = copies.get(key);
    return copy === undefined ? before.get(key) : withCopy(before.get(key), copy, sequence);
  };
  const chains = new Map<string, Chain>();
  const behind: LedPartition[] = [];
  const skipped: Place[] = [];
  const diverged: Place[] = [];
  let problem: string | undefined;
  for (const partition of partitions) {
    if (pacer.step()) await pacer.rest();
    const [key, secondKey] = [chainKey(partition), replacementKey(partition)];
    const copy = copies.get(key);
    let chain = advanced(key) ?? emptyChain(partition, false);
    const replacement = advanced(secondKey);
    if (replacement !== undefined && copies.get(secondKey)?.problem === '') {
      // It lacks the tombstones that have expired, so it can't continue an earlier restore point.
      const restartSequence = replacement.state.mergeFloor > 0n ? sequence : chain.state.restartSequence;
      chain = { ...replacement, state: { ...replacement.state, isReplacement: false, restartSequence } };
    } else if (replacement !== undefined || copy?.isBloated === true) {
      chains.set(secondKey, replacement ?? emptyChain(partition, true));
    }
    chains.set(key, chain);
    const names = { topic: partition.topic, partition: partition.index };
    const own =
      copy?.problem ||
      (chain.state.damaged.length > 0
        ? `${partition.topic}-${partition.index}: its leader has not replaced the damaged objects yet`
        : undefined);
    problem ??= own;
    if (own !== undefined) behind.push(partition);
    const { endOffset = 0n, startOffset = 0n } = before.get(key)?.state ?? {};
    if (endOffset < chain.state.startOffset)
      skipped.push({ ...names, startOffset: endOffset, endOffset: chain.state.startOffset });
    if (copy?.hasDiverged === true) diverged.push({ ...names, startOffset, endOffset });
  }
  return { chains, problem, behind, skipped, diverged };
}

/** Applies a leader's result. Leaders of earlier releases drop the fields that the coordinator sets. */
function withCopy(before: Chain | undefined, copy: ChainCopy, sequence: number): Chain {
  const { change } = copy;
  const hasRestarted = change.keptEndOffset === 0n && !copy.isContinued;
  const { damaged = [], restartSequence = 0 } = before?.state ?? {};
  const changed = changedChain(before, {
    ...change,
    restartSequence: hasRestarted ? sequence : restartSequence,
    damaged: hasRestarted ? [] : damaged.filter(({ endOffset }) => endOffset > change.startOffset),
  });
  // A copy that has failed must not cause a manifest in each round.
  if (before !== undefined && copy.patches.length === 0 && isSameChain(before, changed)) return before;
  const addedBytes = totalBytes(
    change.extents.filter(({ endOffset }) => endOffset > (before?.state.endOffset ?? 0n)),
  );
  return { ...copy.patches.reduce(patchedChain, changed), addedBytes };
}

function isSameChain(one: Chain, other: Chain): boolean {
  const { damaged, ...fields } = one.state;
  return (
    one.extents.length === other.extents.length &&
    one.extents.at(-1) === other.extents.at(-1) &&
    damaged.length === other.state.damaged.length &&
    Object.entries(fields).every(([name, value]) => other.state[name as keyof typeof fields] === value)
  );
}
