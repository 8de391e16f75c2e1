import { fillerOf, isFiller, offsetsText, openGapsIn } from '../../log/files/holes.ts';
import type { ChainCopy, ChainOrder } from '../../messages/backup/backup_calls.ts';
import type { ChainState, Extent, OffsetRange } from '../../messages/backup/backup_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, maxOffset, type Offset } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import { wait } from '../../model/wait.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import { chainKey } from '../format/chain.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';
import { type Continuity, continuityByBatch, continuityByOffsets, identityOf } from './continuity.ts';
import { copyPauseMs } from './copy_pace.ts';
import { type LocalCut, type PartitionCut, unchangedCopy } from './local_cut.ts';
import { PackWriter } from './pack_writer.ts';
import { type Merged, type Read, readFromLog, readFromPacks } from './read_merged.ts';

const READ_BYTES = 1024 ** 2;
/** A long copy stores its progress after this time, and goes on with a new cut. */
const MAX_COPY_MS = 20_000;
/** The share of the interval for which merges may download, so that a slow store delays no new records for long. */
const DOWNLOAD_SHARE = 0.5;
/** Replacements get this much in a round, and twice the new records, so that they catch up. */
const REPLACEMENT_BYTES = 16 * 1024 ** 2;
/** A chain is replaced when it has twice the size of its compacted log, and this much more. */
const BLOAT_BYTES = 4 * 1024;

/** The copy of a range, as far as it got. */
interface Copied {
  readonly endOffset: Offset;
  /** Undefined if nothing was read; 0 if the range ends with a gap. */
  readonly lastCrc: number | undefined;
  readonly problem: string;
}

/** Brings the chains of the partitions that this broker leads up to a cut. */
export class LogCopier {
  readonly packs: PackWriter;
  readonly #parts: BackupParts;
  readonly #cut: LocalCut;
  readonly #pacer: Pacer;
  readonly #lastRoundBytes: number;
  readonly #startedMs: number;
  readonly #deadlineMs: number;
  #maxBytes = Infinity;
  #downloadMs = 0;

  constructor(parts: BackupParts, cut: LocalCut, sequence: number, lastRoundBytes: number) {
    this.#lastRoundBytes = lastRoundBytes;
    this.#startedMs = parts.clock.monotonicMs();
    this.#parts = parts;
    this.#cut = cut;
    this.packs = new PackWriter(parts, sequence);
    this.#pacer = new Pacer(parts.clock, { workMs: 2, restMs: 1 });
    this.#deadlineMs = this.#startedMs + Math.max(MAX_COPY_MS, parts.node.current.backupIntervalMs);
  }

  /** @param checkStore runs first, unless there is nothing to do */
  async copy(
    orders: readonly ChainOrder[],
    checkStore: () => Promise<Failure | undefined>,
  ): Promise<ChainCopy[] | Failure> {
    const tasks = [];
    const copies: ChainCopy[] = [];
    for (const order of orders) {
      const { index, topicId } = order.state;
      const cut = this.#cut.partitions.get(chainKey({ topicId, index }));
      if (cut === undefined)
        copies.push(
          unchangedCopy(order.state, `partition ${index} of topic ${topicId} is not in this restore point`),
        );
      else if (!this.#isCurrent(order, cut)) {
        const { cleanupPolicy, retentionMs } = cut.log.config;
        tasks.push({
          order,
          cut,
          rank: rankOf(order, cut),
          lifetime: cleanupPolicy.delete ? retentionMs : -1,
        });
      }
      if (this.#pacer.step()) await this.#pacer.rest();
    }
    const unusable = tasks.length === 0 ? undefined : await checkStore();
    if (unusable !== undefined) return unusable;
    tasks.sort((one, other) => one.rank - other.rank || one.lifetime - other.lifetime);
    for (const [at, { cut, lifetime, order }] of tasks.entries()) {
      if (order.state.isReplacement)
        this.#maxBytes = Math.min(this.#maxBytes, REPLACEMENT_BYTES + 3 * this.packs.addedBytes);
      if (lifetime !== tasks[at - 1]?.lifetime) await this.packs.changeLifetime();
      const copy = await this.#copyChain(order, cut);
      copies.push(failed(copy) ? unchangedCopy(order.state, `${cut.partition.name}: ${copy.message}`) : copy);
      if (this.#pacer.step()) await this.#pacer.rest();
    }
    return (await this.packs.finish()) ?? copies;
  }

  #identity(cut: PartitionCut): Pick<ChainState, 'leaderProcess' | 'source'> {
    return identityOf(this.#parts.incarnationId, cut);
  }

  #isCurrent(order: ChainOrder, cut: PartitionCut): boolean {
    const { state } = order;
    const isKnown =
      state.source === this.#identity(cut).source ||
      (isQuietInTier(state, cut) &&
        state.leaderEpoch === cut.leaderEpoch &&
        continuityByOffsets(state, cut) === 'continues');
    return (
      state.endOffset === cut.endOffset &&
      state.startOffset >= cut.startOffset &&
      state.cleanedOffset >= cut.cleanedOffset &&
      !state.isReplacement &&
      state.damaged.length === 0 &&
      order.mergeOffset < 0n &&
      isKnown &&
      !isBloated(order, cut)
    );
  }

  async #copyChain(order: ChainOrder, cut: PartitionCut): Promise<ChainCopy | Failure> {
    const { state } = order;
    const { endOffset, leaderEpoch, log } = cut;
    const identity = this.#identity(cut);
    const seenEpoch = log.leaderEpochAt(asOffset(endOffset - 1n)) ?? -1;
    const continuity =
      this.#interruption(cut) ??
      // The chain that it would replace may have the lost records.
      (state.isReplacement ? log.damage.lossRefusal(cut.startOffset) : undefined) ??
      (await this.#continuity(state, cut));
    if (failed(continuity)) return continuity;
    const continues = continuity === 'continues';
    const startOffset = continues ? maxOffset(cut.startOffset, asOffset(state.startOffset)) : cut.startOffset;
    const extents: Extent[] = [];
    const merged = continues ? await this.#merge(order, cut, extents) : {};
    const keptEndOffset = !continues ? 0n : merged.chunks !== undefined ? order.mergeOffset : state.endOffset;
    const from = continues ? maxOffset(startOffset, asOffset(state.endOffset)) : startOffset;
    const copied = await this.#copyRange(
      cut,
      { startOffset: from, endOffset },
      { extents, source: identity.source },
    );
    const patched = await this.#patch(continues ? state.damaged : [], cut, {
      startOffset,
      source: identity.source,
    });
    // The last batch of a quiet chain is compared when the chain grows again, so that it waits for no tier.
    const isUnchecked =
      continues && state.leaderProcess !== identity.leaderProcess && isQuietInTier(state, cut);
    const floor = maxOffset(log.localLogStartOffset, log.expiry.endOffset);
    return {
      change: {
        ...state,
        ...(isUnchecked ? undefined : identity),
        startOffset,
        endOffset: copied.endOffset,
        leaderEpoch,
        seenOffset: endOffset,
        seenEpoch,
        lastCrc: copied.lastCrc ?? (continues && from === state.endOffset ? state.lastCrc : 0),
        cleanedOffset: maxOffset(cut.cleanedOffset, asOffset(continues ? state.cleanedOffset : 0n)),
        mergeFloor: maxOffset(floor, asOffset(continues ? (merged.mergeFloor ?? state.mergeFloor) : 0n)),
        packFloor: continues ? (merged.packFloor ?? state.packFloor) : 0n,
        keptEndOffset,
        extents,
      },
      problem: copied.problem || patched.problem,
      isBloated: continues && isBloated(order, cut),
      isContinued: continues,
      hasDiverged: continuity === 'diverged',
      patches: patched.patches,
    };
  }

  async #continuity(state: ChainState, cut: PartitionCut): Promise<Continuity | Failure> {
    const { log } = cut;
    const { leaderProcess, source } = this.#identity(cut);
    const lossRefusal =
      log.damage.lossRefusal(cut.startOffset) &&
      obstacle(
        'it has to be copied again, but has lost records: start the other replicas, or run odradek cluster accept-loss',
      );
    // A patch would lack expired tombstones, whose keys may have values in earlier extents.
    if (state.damaged.some(({ startOffset }) => startOffset < log.expiry.endOffset))
      return lossRefusal ?? 'outdated';
    if (state.source === source) return 'continues';
    const byOffsets = continuityByOffsets(state, cut);
    if (byOffsets !== 'continues' || state.leaderProcess === leaderProcess || isQuietInTier(state, cut))
      return byOffsets;
    const read = await this.#read(cut, { startOffset: state.endOffset - 1n, endOffset: cut.endOffset }, 1);
    if (failed(read)) return read;
    const isCompacted =
      log.config.cleanupPolicy.compact || state.cleanedOffset > 0n || this.#parts.cleanedOffsetOf(log) > 0n;
    const byBatch = continuityByBatch(state, read.batches[0], { isCompacted });
    // A new copy would lack the lost records, and this one may have another history.
    return byBatch === 'outdated' ? (lossRefusal ?? byBatch) : byBatch;
  }

  /** Copies the chain's last extents again, as one. */
  async #merge(order: ChainOrder, cut: PartitionCut, extents: Extent[]): Promise<Merged> {
    const { mergeExtents, mergeOffset } = order;
    if (mergeOffset < cut.startOffset) return {};
    const merged = await (mergeExtents.length > 0
      ? this.#download(mergeExtents)
      : this.#readAgain(order, cut));
    const { chunks = [], endOffset = mergeOffset } = merged;
    if (endOffset > mergeOffset)
      await this.packs.add(extents, chunks, { startOffset: mergeOffset, endOffset });
    await this.#pause();
    return merged;
  }

  async #readAgain(order: ChainOrder, cut: PartitionCut): Promise<Merged> {
    const { source } = this.#identity(cut);
    const merged = await readFromLog(order, cut, async range => {
      await this.#pacer.turn();
      return await this.#read(cut, range, READ_BYTES);
    });
    return source === this.#identity(cut).source ? merged : {};
  }

  async #download(extents: readonly Extent[]): Promise<Merged> {
    const { clock, node, store } = this.#parts;
    const startedMs = clock.monotonicMs();
    if (this.#downloadMs > DOWNLOAD_SHARE * node.current.backupIntervalMs) return {};
    const merged = await readFromPacks(store, extents);
    this.#downloadMs += clock.monotonicMs() - startedMs;
    return merged;
  }

  async #patch(
    damaged: readonly OffsetRange[],
    cut: PartitionCut,
    { source, startOffset }: { readonly source: number; readonly startOffset: Offset },
  ): Promise<Pick<ChainCopy, 'patches' | 'problem'>> {
    const patches: ChainCopy['patches'][number][] = [];
    for (const range of damaged) {
      const extents: Extent[] = [];
      const from = maxOffset(startOffset, asOffset(range.startOffset));
      const { endOffset, problem } = await this.#copyRange(
        cut,
        { ...range, startOffset: from },
        { extents, source },
      );
      if (endOffset > from) patches.push({ startOffset: range.startOffset, endOffset, extents });
      if (problem !== '') return { patches, problem };
    }
    return { patches, problem: '' };
  }

  /** Adds the batches of a range to `extents`, until something stops that. */
  async #copyRange(
    cut: PartitionCut,
    range: OffsetRange,
    { extents, source }: { readonly extents: Extent[]; readonly source: number },
  ): Promise<Copied> {
    const { log, partition } = cut;
    const endOffset = asOffset(range.endOffset);
    let offset = asOffset(range.startOffset);
    let lastCrc: number | undefined;
    let problem = '';
    while (offset < endOffset) {
      log.expiry.noteCopy('backup', offset, this.#parts.clock.monotonicMs());
      let read = await this.#read(cut, { startOffset: offset, endOffset }, READ_BYTES);
      if (offset < log.expiry.endOffset && source !== this.#identity(cut).source)
        read = obstacle('tombstones expired during its copy');
      const [gap] = failed(read) ? [] : read.chunks.flatMap(openGapsIn);
      if (gap !== undefined)
        read = obstacle(
          `${offsetsText(gap)} are damaged: start the other replicas, or run odradek cluster accept-loss`,
        );
      if (failed(read)) {
        problem = `${partition.name}: ${read.message}`;
        break;
      }
      const last = read.batches.at(-1);
      const next = last?.nextOffset ?? endOffset;
      lastCrc = last?.crc ?? 0;
      if (last !== undefined)
        await this.packs.add(extents, read.chunks, { startOffset: offset, endOffset: next });
      offset = next;
      await this.#pause();
    }
    log.expiry.noteCopy('backup', offset, this.#parts.clock.monotonicMs());
    return { endOffset: offset, lastCrc, problem };
  }

  #pause(): Promise<void> {
    const { clock, node } = this.#parts;
    const pauseMs = copyPauseMs({
      copiedBytes: this.packs.addedBytes,
      elapsedMs: clock.monotonicMs() - this.#startedMs,
      lastRoundBytes: this.#lastRoundBytes,
      intervalMs: node.current.backupIntervalMs,
    });
    return pauseMs > 0 ? wait(clock, pauseMs) : this.#pacer.turn();
  }

  #interruption({ leaderEpoch, partition }: PartitionCut): Failure | undefined {
    const log = partition.leaderLog(leaderEpoch);
    if (failed(log)) return log;
    return this.#cut.isClosed ? obstacle('its round has ended') : this.packs.failure;
  }

  async #read(
    cut: PartitionCut,
    { endOffset, startOffset }: OffsetRange,
    maxBytes: number,
  ): Promise<Read | Failure> {
    if (
      this.#parts.clock.monotonicMs() > this.#deadlineMs + this.#downloadMs ||
      this.packs.addedBytes > this.#maxBytes
    )
      return obstacle(`the copy is catching up, at offset ${startOffset} of ${cut.endOffset}`);
    // DeleteRecords may have passed the start of the cut by now.
    const read = await cut.log.reads.readDeleted(asOffset(startOffset), {
      maxBytes,
      upTo: asOffset(endOffset),
      minOneBatch: true,
    });
    if (failed(read)) return read;
    if (read.sizeBytes === 0 && read.hasMore) return obstacle(`offset ${startOffset} can't be read yet`);
    const batches = this.#interruption(cut) ?? intactBatches(read.chunks);
    if (failed(batches)) return batches;
    const [first, ...others] = batches;
    if (first === undefined || first.baseOffset >= startOffset || !isFiller(first))
      return { chunks: read.chunks, batches };
    // The chain has records where the hole begins.
    const rest = {
      offset: asOffset(startOffset),
      endOffset: first.nextOffset,
      leaderEpoch: first.partitionLeaderEpoch,
    };
    const clipped = [fillerOf(rest, { isOpen: openGapsIn(first.buffer).length > 0 }), ...others];
    return { chunks: [Buffer.concat(clipped.map(({ buffer }) => buffer))], batches: clipped };
  }
}

/** Chains that may take long come later, so that they don't use up the time of the others. */
function rankOf({ state }: ChainOrder, { log, startOffset }: PartitionCut): number {
  if (state.isReplacement) return 3;
  if (log.localLogStartOffset > startOffset && state.endOffset <= log.localLogStartOffset) return 2;
  return state.endOffset < state.seenOffset || state.damaged.length > 0 ? 1 : 0;
}

/** Whether the chain has all records of the cut, and only the tier has the last of them. */
function isQuietInTier({ endOffset }: ChainState, cut: PartitionCut): boolean {
  return endOffset === cut.endOffset && endOffset <= cut.log.localLogStartOffset;
}

function isBloated({ sizeBytes }: ChainOrder, { log }: PartitionCut): boolean {
  return log.config.cleanupPolicy.compact && sizeBytes > 2 * log.sizeBytes + BLOAT_BYTES;
}
