import { assert } from '../model/assert.ts';
import { type Failure, failed } from '../model/failure.ts';
import { minOffset, type Offset } from '../model/ids.ts';
import { lowerSyncedMark } from './damage/synced_mark.ts';
import type { LogCore } from './log_core.ts';
import { assertOffsetOrder } from './offset_order.ts';
import { loadProducers } from './producers/producer_loader.ts';
import { Segment } from './segments/segment.ts';

/**
 * Truncates a log: see {@link PartitionLog}. Segments are deleted one after the other, the last one first. So a crash
 * at any point leaves a log without gaps, with all records before the truncation point and perhaps some after it.
 */
export class LogTruncation {
  readonly #core: LogCore;

  constructor(core: LogCore) {
    this.#core = core;
  }

  truncateTo(offset: Offset): Promise<Failure | undefined> {
    const core = this.#core;
    return this.#truncating(async () => {
      if (offset >= core.endOffset) {
        core.epochs.truncateFromEnd(core.endOffset);
        return;
      }
      if (offset < core.segments.first.baseOffset) return this.#deleteAll(offset);
      const last = core.segments.floor(offset)!;
      // A damaged header would make the search for the offset end too early.
      if (!(await last.isIntactBefore(offset))) await core.damage.findHolesOf(last);
      await this.#prepare(await last.endAfterTruncation(offset));
      while (core.segments.active.baseOffset > offset) {
        const { active } = core.segments;
        core.removeSegments([active]);
        await core.services.disk.syncDirectory(core.directory);
      }
      const { active } = core.segments;
      await active.truncateTo(offset);
      await active.file.sync();
      core.logStartOffset = minOffset(core.logStartOffset, active.endOffset);
      await this.#end(active.endOffset);
    });
  }

  /** @param refill runs before anyone can see the empty log */
  truncateFullyAndStartAt(offset: Offset, refill?: () => Failure | undefined): Promise<Failure | undefined> {
    return this.#truncating(() => this.#deleteAll(offset), refill);
  }

  async #truncating(
    task: () => Promise<void>,
    refill?: () => Failure | undefined,
  ): Promise<Failure | undefined> {
    const core = this.#core;
    assert(!core.isTruncating, `${core.directory} is truncated twice at the same time`);
    core.isTruncating = true;
    core.truncationCount++;
    const result = await core.exclusively(task);
    core.truncationCount++;
    core.isTruncating = false;
    return failed(result) ? result : refill?.();
  }

  async #prepare(offset: Offset): Promise<void> {
    await this.#core.durability.pause();
    await this.#core.options.owner.lowerRecoveryPoint(offset);
    await lowerSyncedMark(this.#core.services.disk, this.#core.directory, offset);
  }

  async #deleteAll(offset: Offset): Promise<void> {
    const { segments, services, environment, epochs, producers } = this.#core;
    await this.#prepare(minOffset(offset, segments.first.baseOffset));
    const old = [...segments.all];
    for (const segment of old.reverse()) {
      this.#core.deleteFiles(segment);
      await services.disk.syncDirectory(this.#core.directory);
    }
    segments.replace(new Set(old), [
      Segment.create(environment, offset, { createdMs: services.clock.nowMs() }),
    ]);
    epochs.clear();
    producers.clear(offset);
    this.#core.logStartOffset = offset;
    this.#core.highWatermark = offset;
    await this.#end(offset);
  }

  /** Updates everything that depends on the segments, which now end at `offset`. */
  async #end(offset: Offset): Promise<void> {
    const core = this.#core;
    const { segments, producers, snapshots, services, options, environment } = core;
    core.endOffset = offset;
    core.highWatermark = minOffset(core.highWatermark, offset);
    core.tail.truncateTo(offset);
    core.epochs.truncateFromEnd(offset);
    await core.persistence.truncated(offset);
    if (producers.isEmpty) {
      producers.clear(offset);
    } else {
      const loaded = await loadProducers(environment, {
        clock: services.clock,
        segments: segments.all,
        snapshots,
        endOffset: offset,
        producerIdExpirationMs: options.producerIdExpirationMs(),
      });
      producers.replaceWith(loaded);
      producers.replicated(core.highWatermark);
    }
    core.durability.truncated(offset);
    assertOffsetOrder(core);
  }
}
