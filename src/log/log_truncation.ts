import { type Failure, failed } from '../model/failure.ts';
import { minOffset, type Offset } from '../model/ids.ts';
import { DiskError } from '../model/ports.ts';
import { replayFrom } from './damage/replay.ts';
import { lowerSyncedMark } from './damage/synced_mark.ts';
import { DamagedIndex } from './indexes/damaged_index.ts';
import type { LogCore, LogOffsets } from './log_core.ts';
import { assertOffsetOrder } from './offset_order.ts';
import { Segment } from './segments/segment.ts';
import type { LocalStart } from './tiering/remote_part.ts';

/** Keeps the records that a truncation removes. Its failures are its own, and stop nothing. */
export interface BranchKeeper {
  /** To be awaited before each {@link take}. Syncs the segment. */
  prepare(segment: Segment): Promise<unknown>;
  /** Takes the synced file of a segment away before it returns. */
  take(segment: Segment): Promise<unknown>;
  /** Copies the batches of a segment from the point of truncation on. */
  copyEnd(
    segment: Segment,
    truncation: { readonly endPosition: number; readonly endOffset: Offset },
  ): Promise<unknown>;
}

/**
 * Truncates a log: see {@link PartitionLog}. Segments are deleted one after the other, the last one first. So a crash
 * at any point leaves a log without gaps, with all records before the truncation point and perhaps some after it.
 */
export class LogTruncation {
  readonly #core: LogCore;

  constructor(core: LogCore) {
    this.#core = core;
  }

  /** @param keeper takes the records that the log gives up */
  truncateTo(offset: Offset, keeper?: BranchKeeper): Promise<Failure | undefined> {
    const core = this.#core;
    return this.#truncating(async () => {
      if (offset >= core.endOffset) {
        core.epochs.truncateFromEnd(core.endOffset);
        return;
      }
      // The producer state inside the tier is unknown, so such a log is copied again from its start.
      // A keeper that takes all segments needs no room for a copy of the first.
      if (offset < core.segments.first.baseOffset || (offset === 0n && keeper !== undefined))
        return this.#deleteAll(minOffset(offset, core.logStartOffset), keeper);
      const last = core.segments.floor(offset)!;
      if (!last.hasUsableAborts) await replayFrom(core, last.baseOffset, { isAlone: true });
      // A damaged header would make the search for the offset end too early.
      if (!(await last.isIntactBefore(offset))) await core.damage.findHolesOf(last);
      await this.#prepare((await last.truncationAt(offset)).endOffset);
      while (core.segments.active.baseOffset > offset) {
        const { active } = core.segments;
        if (keeper !== undefined) await keeper.prepare(active);
        const taken = keeper?.take(active);
        core.removeSegments([active], 'the log is truncated');
        await taken;
        await core.environment.disk.syncDirectory(core.directory);
      }
      const { active } = core.segments;
      await keeper?.copyEnd(active, await active.truncationAt(offset));
      await active.truncateTo(offset);
      await active.file.sync();
      const { endOffset } = active;
      await this.#end({
        logStartOffset: minOffset(core.logStartOffset, endOffset),
        highWatermark: minOffset(core.highWatermark, endOffset),
        endOffset,
      });
    });
  }

  /** @param refill runs before anyone can see the empty log */
  truncateFullyAndStartAt(offset: Offset, refill?: () => Failure | undefined): Promise<Failure | undefined> {
    return this.#truncating(() => this.#deleteAll(offset), refill);
  }

  /** A crash leaves a part of the old log, an empty one at its old start, or the whole new state. */
  startAfterTier(start: LocalStart, logStartOffset: Offset): Promise<Failure | undefined> {
    const core = this.#core;
    return this.#truncating(async () => {
      const { offset } = start;
      const old = await this.#deleteFiles(offset);
      await core.tieredMark.store(true);
      core.epochs.clear();
      for (const { leaderEpoch, startOffset } of start.epochs) core.epochs.assign(leaderEpoch, startOffset);
      core.epochs.truncateFromStart(logStartOffset);
      await core.persistence.storeStart(offset, start.producerSnapshot);
      this.#replaceSegments(old, offset);
      await this.#end({ logStartOffset, highWatermark: offset, endOffset: offset }, { hasSnapshot: true });
      core.producers.countAsWritten();
    });
  }

  async #truncating(
    task: () => Promise<void>,
    refill?: () => Failure | undefined,
  ): Promise<Failure | undefined> {
    const core = this.#core;
    core.beginTruncation();
    const result = await core.exclusively(() =>
      task().catch(error => {
        // A truncation can't be left half done, so the log fails.
        throw error instanceof DamagedIndex ? new DiskError(error.code, error.path, error.message) : error;
      }),
    );
    core.endTruncation();
    return failed(result) ? result : refill?.();
  }

  async #prepare(offset: Offset): Promise<void> {
    await this.#core.journalMember.leave();
    await this.#core.durability.pause();
    await this.#core.options.owner.lowerRecoveryPoint(offset);
    await this.#core.listing.limitTo(offset);
    await lowerSyncedMark(this.#core.environment.disk, this.#core.directory, offset);
  }

  async #deleteAll(offset: Offset, keeper?: BranchKeeper): Promise<void> {
    this.#replaceSegments(await this.#deleteFiles(offset, keeper), offset);
    this.#core.epochs.clear();
    await this.#end({ logStartOffset: offset, highWatermark: offset, endOffset: offset });
  }

  async #deleteFiles(offset: Offset, keeper?: BranchKeeper): Promise<readonly Segment[]> {
    const { environment, segments } = this.#core;
    await this.#prepare(minOffset(offset, segments.first.baseOffset));
    const old = [...segments.all];
    for (const segment of old.reverse()) {
      if (keeper !== undefined) await keeper.prepare(segment);
      const taken = keeper?.take(segment);
      this.#core.deleteFiles(segment, { reason: 'the log starts over' });
      await taken;
      await environment.disk.syncDirectory(this.#core.directory);
    }
    this.#core.persistence.forgetSnapshots(new Set(old.map(({ baseOffset }) => baseOffset)));
    return old;
  }

  #replaceSegments(old: readonly Segment[], offset: Offset): void {
    const { segments, services, environment, producers } = this.#core;
    segments.replace(new Set(old), [
      Segment.create(environment, offset, { createdMs: services.clock.nowMs() }),
    ]);
    producers.clear(offset);
  }

  /** Updates everything that depends on the segments, which now have these offsets. */
  async #end(offsets: LogOffsets, { hasSnapshot = false } = {}): Promise<void> {
    const core = this.#core;
    const { segments, producers } = core;
    const offset = offsets.endOffset;
    core.truncatedTo(offsets);
    core.tail.truncateTo(offset);
    core.epochs.truncateFromEnd(offset);
    await core.persistence.truncated(offset);
    if (core.tieredMark.isSet) await core.tieredMark.store(true);
    if (producers.isEmpty && !hasSnapshot) {
      producers.clear(offset);
    } else {
      const loaded = await core.loadProducers(segments.all, { endOffset: offset });
      producers.replaceWith(loaded);
      producers.replicated(core.highWatermark);
    }
    core.durability.truncated(offset);
    core.listing.truncated();
    assertOffsetOrder(core);
  }
}
