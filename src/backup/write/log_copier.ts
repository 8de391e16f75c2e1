import { offsetsText, openGapsIn } from '../../log/files/holes.ts';
import type { ChainCopy, ChainOrder } from '../../messages/backup/backup_calls.ts';
import type { ChainState, Extent } from '../../messages/backup/backup_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, maxOffset, type Offset } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import { wait } from '../../model/wait.ts';
import { crc32c } from '../../records/crc32c.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { chainKey } from '../format/chain.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';
import { copyPauseMs } from './copy_pace.ts';
import type { LocalCut, PartitionCut } from './local_cut.ts';
import { PackWriter } from './pack_writer.ts';

const READ_BYTES = 1024 ** 2;
/** A long copy stores its progress after this time, and goes on with a new cut. */
const MAX_COPY_MS = 20_000;
/** Replacements get this much in a round, and twice the new records, so that they catch up. */
const REPLACEMENT_BYTES = 16 * 1024 ** 2;
/** A chain is replaced when it has twice the size of its compacted log, and this much more. */
const BLOAT_BYTES = 4 * 1024;

interface Read {
  readonly chunks: readonly Buffer[];
  /** Undefined if the log has no more batches below the cut. */
  readonly last: RecordBatch | undefined;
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
    for (const order of orders) {
      const { index, isReplacement, topicId } = order.state;
      const cut = this.#cut.partitions.get(chainKey({ topicId, index }));
      if (cut === undefined) return obstacle(`partition ${index} of topic ${topicId} is not in its cut`);
      const { cleanupPolicy, retentionMs } = cut.log.config;
      if (!this.#isCurrent(order, cut))
        tasks.push({ order, cut, isReplacement, lifetime: cleanupPolicy.delete ? retentionMs : -1 });
      if (this.#pacer.step()) await this.#pacer.rest();
    }
    const unusable = tasks.length === 0 ? undefined : await checkStore();
    if (unusable !== undefined) return unusable;
    tasks.sort(
      (one, other) =>
        Number(one.isReplacement) - Number(other.isReplacement) || one.lifetime - other.lifetime,
    );
    const copies: ChainCopy[] = [];
    for (const [at, { cut, isReplacement, lifetime, order }] of tasks.entries()) {
      if (isReplacement)
        this.#maxBytes = Math.min(this.#maxBytes, REPLACEMENT_BYTES + 3 * this.packs.addedBytes);
      if (lifetime !== tasks[at - 1]?.lifetime) await this.packs.changeLifetime();
      copies.push(await this.#copyChain(order, cut));
      if (this.#pacer.step()) await this.#pacer.rest();
    }
    return (await this.packs.finish()) ?? copies;
  }

  #source({ leaderEpoch, log }: PartitionCut): number {
    return crc32c(
      Buffer.from(`${this.#parts.incarnationId} ${leaderEpoch} ${log.directory} ${log.expiry.count}`),
    );
  }

  #isCurrent(order: ChainOrder, cut: PartitionCut): boolean {
    const { endOffset, isReplacement, source, startOffset } = order.state;
    const isAtCut = endOffset === cut.endOffset && startOffset >= cut.startOffset;
    return (
      isAtCut &&
      !isReplacement &&
      !mayMerge(order, cut) &&
      source === this.#source(cut) &&
      !isBloated(order, cut)
    );
  }

  async #copyChain(order: ChainOrder, cut: PartitionCut): Promise<ChainCopy> {
    const { mergeOffset, state } = order;
    const { endOffset, leaderEpoch, log, partition } = cut;
    const source = this.#source(cut);
    const seenEpoch = log.leaderEpochAt(asOffset(endOffset - 1n)) ?? -1;
    const continues =
      this.#interruption(cut) ?? (state.source === source || (await this.#continues(state, cut)));
    if (failed(continues)) {
      const change = { keptEndOffset: state.endOffset, extents: [], ...state };
      return { change, problem: `${partition.name}: ${continues.message}`, isBloated: false };
    }
    const startOffset = continues ? maxOffset(cut.startOffset, asOffset(state.startOffset)) : cut.startOffset;
    const keptEndOffset = continues ? (mayMerge(order, cut) ? mergeOffset : state.endOffset) : 0n;
    const extents: Extent[] = [];
    let offset = maxOffset(startOffset, asOffset(keptEndOffset));
    let { lastCrc } = state;
    let problem = '';
    while (offset < endOffset) {
      log.expiry.noteCopy('backup', offset, this.#parts.clock.monotonicMs());
      let read = await this.#read(cut, offset, READ_BYTES);
      if (offset < log.expiry.endOffset && source !== this.#source(cut))
        read = obstacle('tombstones expired during its copy');
      if (failed(read)) {
        problem = `${partition.name}: ${read.message}`;
        break;
      }
      const next = read.last?.nextOffset ?? endOffset;
      lastCrc = read.last?.crc ?? 0;
      if (read.last !== undefined)
        await this.packs.add(extents, read.chunks, { startOffset: offset, endOffset: next });
      offset = next;
      await this.#pause();
    }
    log.expiry.noteCopy('backup', offset, this.#parts.clock.monotonicMs());
    if (extents.length === 0 && offset !== state.endOffset) lastCrc = 0;
    const { index, isReplacement, topicId } = state;
    return {
      change: {
        topicId,
        index,
        isReplacement,
        startOffset,
        endOffset: offset,
        leaderEpoch,
        seenOffset: endOffset,
        seenEpoch,
        lastCrc,
        source,
        keptEndOffset,
        extents,
      },
      problem,
      isBloated: continues && isBloated(order, cut),
    };
  }

  /**
   * Whether a chain from another source can be continued from this log. If not, it starts over: it has missed
   * tombstones or markers, or it has records that the log has lost, as after an unclean election.
   */
  async #continues(state: ChainState, cut: PartitionCut): Promise<boolean | Failure> {
    const { log } = cut;
    if (state.endOffset <= cut.startOffset || state.seenOffset > cut.endOffset) return false;
    if (state.endOffset < log.expiry.endOffset) return false;
    if (log.leaderEpochAt(asOffset(state.seenOffset - 1n)) !== state.seenEpoch) return false;
    if (log.config.cleanupPolicy.compact || state.lastCrc === 0) return true;
    // A cluster that was started from old copies of its disks uses its leader epochs a second time.
    const read = await this.#read(cut, asOffset(state.endOffset - 1n), 1);
    return failed(read) ? read : read.last?.crc === state.lastCrc;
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

  async #read(cut: PartitionCut, offset: Offset, maxBytes: number): Promise<Read | Failure> {
    if (this.#parts.clock.monotonicMs() > this.#deadlineMs || this.packs.addedBytes > this.#maxBytes)
      return obstacle(`the copy is catching up, at offset ${offset} of ${cut.endOffset}`);
    // DeleteRecords may have passed the start of the cut by now.
    const read = await cut.log.reads.readDeleted(offset, {
      maxBytes,
      upTo: cut.endOffset,
      minOneBatch: true,
    });
    if (failed(read)) return read;
    if (read.sizeBytes === 0 && read.hasMore) return obstacle(`offset ${offset} can't be read yet`);
    const [gap] = read.chunks.flatMap(openGapsIn);
    if (gap !== undefined)
      return obstacle(
        `${offsetsText(gap)} are damaged: start the other replicas, or run odradek cluster accept-loss`,
      );
    const batches = this.#interruption(cut) ?? intactBatches(read.chunks);
    return failed(batches) ? batches : { chunks: read.chunks, last: batches.at(-1) };
  }
}

function isBloated({ sizeBytes }: ChainOrder, { log }: PartitionCut): boolean {
  return log.config.cleanupPolicy.compact && sizeBytes > 2 * log.sizeBytes + BLOAT_BYTES;
}

/** A merge continues the chain from an earlier offset, so the log must have everything from there on. */
function mayMerge({ mergeOffset }: ChainOrder, { log }: PartitionCut): boolean {
  return mergeOffset >= log.localLogStartOffset && mergeOffset >= log.expiry.endOffset;
}
