import { assert } from '../../model/assert.ts';
import type { Failure } from '../../model/failure.ts';
import { offsetAfter } from '../../model/ids.ts';
import { isMissingFile } from '../files/open_files.ts';
import type { LogCore } from '../log_core.ts';
import type { SegmentKeeper } from '../log_types.ts';
import type { Segment } from '../segments/segment.ts';
import type { HeldState, TierView } from './holds.ts';
import { holdsOf } from './holds.ts';
import type { Hold, RetentionFacts, RetentionLimits, RetentionPlan } from './retention_plan.ts';
import { expiredEnd, firstHold, isExpired, NO_LIMITS, planRetention } from './retention_plan.ts';
import { type AgingLog, confirmAge, confirmedLatestMs, latestMsOf, writtenMsIfAhead } from './segment_age.ts';

/** The parts of a log that {@link LogRetention} needs. Of the offsets, it changes only the log start. */
type RetainedLog = AgingLog &
  HeldState &
  Pick<
    LogCore,
    | 'config'
    | 'directory'
    | 'endOffset'
    | 'environment'
    | 'fail'
    | 'failure'
    | 'hasRemoteRecords'
    | 'isTruncating'
    | 'localLogStartOffset'
    | 'removeSegments'
    | 'roll'
    | 'startAt'
    | 'startReason'
    | 'tail'
    | 'tieredMark'
  >;

/** Carries out the plans of `retention_plan.ts`. Nothing else deletes the oldest segments of a log. */
export class LogRetention {
  readonly #log: Parameters<typeof holdsOf>[0];
  readonly #core: RetainedLog;
  readonly #tier: TierView | undefined;

  constructor(log: Parameters<typeof holdsOf>[0], core: RetainedLog, tier: TierView | undefined) {
    this.#log = log;
    this.#core = core;
    this.#tier = tier;
  }

  /** Makes the plan without carrying it out. */
  async plan(): Promise<RetentionPlan | Failure> {
    return (await this.#confirmAges()) ?? this.#core.exclusively(async () => planRetention(this.#facts()));
  }

  /** @returns how many segments were deleted */
  async apply(): Promise<number | Failure> {
    return (await this.#confirmAges()) ?? this.#core.exclusively(() => this.#apply());
  }

  get #limits(): RetentionLimits {
    const { config } = this.#core;
    return config.cleanupPolicy.delete ? config : NO_LIMITS;
  }

  get #holds(): Hold[] {
    return holdsOf(this.#log, this.#core, this.#tier);
  }

  get #localSegments(): Segment[] {
    const { logStartOffset, segments } = this.#core;
    return segments.all.filter(({ endOffset, sizeBytes }) => sizeBytes > 0 && endOffset > logStartOffset);
  }

  /** @throws {DiskError} */
  #facts(): RetentionFacts {
    const core = this.#core;
    const tier = this.#tier;
    return {
      logStartOffset: core.logStartOffset,
      remote: tier?.remote() ?? [],
      local: this.#localSegments.map(segment => {
        const { endOffset, sizeBytes } = segment;
        const latestMs = confirmedLatestMs(core, segment);
        const writtenMs = tier && writtenMsIfAhead(core, segment, latestMs);
        return { endOffset, sizeBytes, latestMs, writtenMs };
      }),
      limits: this.#limits,
      localLimits: tier?.localLimits,
      holds: this.#holds,
      nowMs: core.services.clock.trustedNowMs(),
    };
  }

  /** Confirms the age of the segments that may be old enough to go. */
  async #confirmAges(): Promise<Failure | undefined> {
    const core = this.#core;
    const nowMs = core.services.clock.trustedNowMs();
    const decides = firstHold(this.#holds, 'records', offsetAfter(core.logStartOffset, 1)) === undefined;
    const ofCopies = this.#tier?.localLimits ?? NO_LIMITS;
    const limits = [decides ? this.#limits : NO_LIMITS, ofCopies];
    try {
      for (const each of limits.filter(({ retentionMs }) => retentionMs >= 0)) {
        const segments = this.#localSegments;
        const undated = segments.map(({ endOffset, sizeBytes }) => ({
          endOffset,
          sizeBytes,
          latestMs: undefined,
        }));
        const surplusEnd = expiredEnd(undated, each, nowMs);
        for (const segment of segments.filter(({ endOffset }) => endOffset > surplusEnd)) {
          if (core.failure !== undefined || core.isTruncating || segment.isDeleted) break;
          const timestamp = segment.confirmedTimestamp ?? (await segment.largestTimestamp()).timestamp;
          const latestMs = latestMsOf(core, segment, timestamp);
          const writtenMs = each === ofCopies ? writtenMsIfAhead(core, segment, latestMs) : undefined;
          if (!isExpired({ latestMs: writtenMs ?? latestMs }, each, nowMs)) break;
          await confirmAge(core, segment);
        }
      }
      return undefined;
    } catch (error) {
      // A segment was deleted or replaced meanwhile. The next run looks at the new ones.
      return isMissingFile(error) ? undefined : core.fail(error);
    }
  }

  /** @throws {DiskError} */
  async #apply(): Promise<number> {
    const core = this.#core;
    const count = await this.#deleteRecords();
    // A release without tiers would leave the mark on a log whose stored start it does not keep up to date.
    if (core.tieredMark.isSet && core.config.remoteStorageEnable !== true && !core.hasRemoteRecords)
      await core.tieredMark.store(false);
    return this.#tier === undefined ? count : count + (await this.#deleteCopies());
  }

  /** Raises the log start as planned, and deletes the segments below it. */
  async #deleteRecords(): Promise<number> {
    const core = this.#core;
    const { config, environment, options, segments } = core;
    const { heldBy, start } = planRetention(this.#facts());
    if (heldBy !== undefined) environment.logger.debug('retention keeps expired records', { heldBy });
    const startOffset = start?.offset ?? core.logStartOffset;
    const { active } = segments;
    if (config.cleanupPolicy.delete && active.sizeBytes > 0 && active.endOffset <= startOffset)
      core.roll(core.endOffset);
    const old = segments.all.slice(0, -1).filter(({ endOffset }) => endOffset <= startOffset);
    if (start === undefined && old.length === 0) return 0;
    const keep = await options.owner.keeperOf?.(start?.offset ?? old.at(-1)!.endOffset);
    if (core.failure !== undefined) return 0;
    if (start !== undefined && start.offset > core.logStartOffset) {
      // The replica may have become a follower while the trash was prepared.
      if (firstHold(this.#holds, 'records', start.offset) !== undefined) return 0;
      core.startAt(start.offset, start.reason);
    }
    if (old.length === 0) return 0;
    if (config.remoteStorageEnable !== true && core.tieredMark.isSet) await core.tieredMark.store(false);
    await options.owner.storeListing?.();
    for (const segment of old) {
      assert(segment.endOffset <= core.logStartOffset, `${segment.file.path} is deleted above the log start`);
      await this.#delete(segment, core.startReason, keep);
    }
    return old.length;
  }

  /** Deletes local copies of records that the tier has. The log start offset stays. */
  async #deleteCopies(): Promise<number> {
    const core = this.#core;
    const { listing, options, persistence, segments } = core;
    await persistence.storeClosed();
    const { releasedEnd } = planRetention(this.#facts());
    const copies = segments.all.slice(0, -1).filter(({ endOffset }) => endOffset <= releasedEnd);
    if (copies.length === 0 || core.failure !== undefined) return 0;
    await core.tieredMark.store(true);
    // The tier lacks records that were deleted before their segment was copied.
    const hasDeletedRange = segments.first.baseOffset < core.logStartOffset;
    const keep = hasDeletedRange ? await options.owner.keeperOf?.(core.logStartOffset) : undefined;
    return await listing.without(copies, async () => {
      for (const [count, segment] of copies.entries()) {
        if (core.failure !== undefined || firstHold(this.#holds, 'copies', segment.endOffset)) return count;
        await this.#delete(segment, 'the tier has it', count === 0 ? keep : undefined);
      }
      return copies.length;
    });
  }

  async #delete(segment: Segment, reason: string, keep: SegmentKeeper | undefined): Promise<void> {
    const core = this.#core;
    // A later sync would not find the file in the trash.
    if (keep !== undefined) await segment.file.sync();
    core.removeSegments([segment], reason);
    core.tail.dropBefore(core.localLogStartOffset);
    await keep?.(segment);
    // Each deletion is durable before the next one, from the oldest segment on: a crash must not leave a gap in the log.
    await core.environment.disk.syncDirectory(core.directory);
  }
}
