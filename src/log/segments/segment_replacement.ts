import { assert } from '../../model/assert.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { type Offset, UNKNOWN_LEADER_EPOCH } from '../../model/ids.ts';
import { FileState } from '../files/file_names.ts';
import type { LogCore } from '../log_core.ts';
import { Segment } from './segment.ts';

/** The parts of a log that {@link SegmentReplacement} needs. */
export type RewrittenLog = Pick<
  LogCore,
  | 'damage'
  | 'deleteFiles'
  | 'environment'
  | 'epochs'
  | 'exclusively'
  | 'expiry'
  | 'fileWatch'
  | 'listing'
  | 'name'
  | 'persistence'
  | 'segments'
  | 'services'
  | 'tail'
  | 'truncationCount'
>;

export interface ReplacementOptions {
  /** The log's truncation count when the old segments began to be read. */
  readonly truncations: number;
  /** The end of the last batch that has lost an expired tombstone or marker. */
  readonly expiredEnd?: Offset | undefined;
  /** The end of the records in whose favour others were removed. */
  readonly displacingEnd?: Offset | undefined;
}

/**
 * Replaces segments with those that a compaction has made from them. After a crash, either
 * the old segments are there or the new ones, because each step is on the disk before the next one: the content of the
 * new segments, their `.swap` names, the `.deleted` names of the old segments, and the final names of the new ones.
 * After the second step, the rest is done when the log is next loaded (temporary_files.ts).
 */
export class SegmentReplacement {
  readonly #core: RewrittenLog;

  constructor(core: RewrittenLog) {
    this.#core = core;
  }

  /** The segments that no longer grow and are on the disk with their indexes, up to the first damaged one: they can be compacted. */
  get closedSegments(): readonly Segment[] {
    const { damage, segments, persistence } = this.#core;
    if (damage.isAdopting) return [];
    const damaged = segments.all.findIndex(({ file }) => file.holes.length > 0);
    return segments.all
      .slice(0, damaged < 0 ? -1 : damaged)
      .filter(segment => segment.endOffset <= persistence.recoveryPoint);
  }

  /**
   * Creates a segment for {@link replace}. It is not part of the log, and is removed when the log is next loaded. Batches
   * are added with {@link Segment.append}, aborted transactions to the indexes in {@link Segment.growing}.
   * @throws {DiskError}
   */
  createSegment(baseOffset: Offset): Segment {
    const { environment, services } = this.#core;
    return Segment.create(environment, baseOffset, {
      createdMs: services.clock.nowMs(),
      state: FileState.cleaned,
    });
  }

  /**
   * Replaces closed segments with the cleaned ones that were made from them. Both start at the same offset. Readers see
   * either the old segments or the new ones.
   * @returns OPERATION_NOT_ATTEMPTED if an old segment was deleted or truncated meanwhile. The cleaned segments are
   *   removed then.
   */
  async replace(
    old: readonly Segment[],
    cleaned: readonly Segment[],
    { truncations, displacingEnd, expiredEnd }: ReplacementOptions,
  ): Promise<Failure | undefined> {
    const core = this.#core;
    assert(cleaned[0]?.baseOffset === old[0]?.baseOffset, 'a compaction must begin where its segments do');
    const result = await core.exclusively(async () => {
      const isGone = (segment: Segment) => segment.isDeleted || !core.segments.all.includes(segment);
      const isStale = core.truncationCount !== truncations || old.some(isGone);
      // Records from another file than the segment's own must not stay.
      const isForeign = !isStale && old.some(segment => segment.hasOtherSize);
      if (isForeign) void core.fileWatch.review();
      const abandon = () => {
        for (const segment of cleaned) segment.remove();
        return new Failure(
          Errors.OPERATION_NOT_ATTEMPTED,
          `Segments of ${core.name} were deleted or truncated while they were compacted`,
        );
      };
      if (isStale || isForeign) return abandon();
      assert(!old.includes(core.segments.active), 'the active segment is compacted');
      const leaderEpoch = core.epochs.latest?.leaderEpoch ?? UNKNOWN_LEADER_EPOCH;
      if (expiredEnd !== undefined) await core.expiry.raise({ endOffset: expiredEnd, leaderEpoch });
      if (displacingEnd !== undefined) core.listing.raiseDisplacingEnd(displacingEnd);
      const isDone = await core.listing.without(old, () =>
        this.#swap(old, cleaned, { hasExpired: expiredEnd !== undefined }),
      );
      return isDone ? undefined : abandon();
    });
    return result;
  }

  /** @returns false if somebody has removed a new segment's file */
  async #swap(
    old: readonly Segment[],
    cleaned: readonly Segment[],
    { hasExpired }: { readonly hasExpired: boolean },
  ): Promise<boolean> {
    const { segments, environment, persistence, tail } = this.#core;
    const { disk, directory } = environment;
    for (const segment of cleaned) {
      segment.complete();
      await segment.persistIndexes();
      await segment.file.sync();
    }
    if (cleaned.some(({ file }) => !disk.exists(file.path))) return false;
    // The first segment's name decides for all of them.
    for (const segment of cleaned.slice(1)) segment.rename(FileState.swap);
    if (cleaned.length > 1) await disk.syncDirectory(directory);
    cleaned[0]!.rename(FileState.swap);
    await disk.syncDirectory(directory);
    // A producer snapshot stays if a new segment starts at its offset: it describes the log before that offset.
    const bases = new Set(cleaned.map(segment => segment.baseOffset));
    const isReplaced = (segment: Segment): boolean => bases.has(segment.baseOffset);
    for (const segment of old)
      this.#core.deleteFiles(segment, { reason: 'it was replaced', keepSnapshot: isReplaced(segment) });
    persistence.forgetSnapshots(
      new Set(old.filter(segment => !isReplaced(segment)).map(segment => segment.baseOffset)),
    );
    await disk.syncDirectory(directory);
    for (const segment of cleaned) segment.rename(FileState.live);
    await disk.syncDirectory(directory);
    segments.replace(new Set(old), cleaned);
    if (hasExpired) this.#core.expiry.expired();
    tail.dropBefore(old.at(-1)!.endOffset);
    for (const segment of cleaned) segment.releaseIndexes();
    return true;
  }
}
