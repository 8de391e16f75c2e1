import type { Offset } from '../../model/ids.ts';
import { writeFile } from '../files/durable_file.ts';
import { SegmentIndexes } from '../indexes/segment_indexes.ts';
import type { LogCore } from '../log_core.ts';
import { applyToProducers } from '../producers/batch_effects.ts';
import { snapshotPath } from '../producers/producer_loader.ts';
import { encodeProducerSnapshot } from '../producers/producer_snapshot.ts';
import type { ProducerState } from '../producers/producer_state.ts';
import { scanBatches } from '../segments/batch_scan.ts';
import type { Segment } from '../segments/segment.ts';

/** The parts of a log that a replay needs. */
export type ReplayedLog = Pick<
  LogCore,
  | 'config'
  | 'damage'
  | 'directory'
  | 'endOffset'
  | 'environment'
  | 'fail'
  | 'highWatermark'
  | 'listing'
  | 'loadProducers'
  | 'persistence'
  | 'producers'
  | 'segments'
  | 'snapshots'
>;

interface ReplayOptions {
  /** The producer state at the start of the first segment, in place of its snapshot. */
  readonly known?: ProducerState;
  /** Whether only the indexes of the first segment are wrong, so that later segments need no replay. */
  readonly isAlone?: boolean;
}

/**
 * Rebuilds the indexes, the producer state and its snapshots from the segment with `offset` on, after records were
 * repaired that the recovery had to skip. Appends go on meanwhile. To be run exclusively. After an error the log has
 * failed, and the next start does the work.
 */
export async function replayFrom(
  core: ReplayedLog,
  offset: Offset,
  options: ReplayOptions = {},
): Promise<void> {
  for (const place of core.damage.places) place.substitutes = undefined;
  try {
    await core.persistence.storeClosed();
    await replay(core, core.segments.floor(offset) ?? core.segments.first, options);
    core.listing.changed();
  } catch (error) {
    core.fail(error);
  }
}

async function replay(core: ReplayedLog, first: Segment, { known, isAlone }: ReplayOptions): Promise<void> {
  const { environment, segments, snapshots, persistence } = core;
  const producers =
    known ??
    (await core.loadProducers(segments.all.slice(0, segments.all.indexOf(first) + 1), {
      endOffset: first.baseOffset,
    }));
  const bases = new Set(segments.all.map(({ baseOffset }) => baseOffset));
  const stale = new Set(snapshots.filter(offset => offset > first.baseOffset && !bases.has(offset)));
  if (isAlone === true) stale.clear();
  for (const offset of stale) environment.disk.remove(snapshotPath(environment, offset));
  persistence.forgetSnapshots(stale);
  for (let segment: Segment | undefined = first; segment !== undefined; ) {
    const next: Segment | undefined = await replaySegment(core, segment, producers);
    if (next !== undefined) segment.complete();
    await segment.persistIndexes();
    await segment.file.sync();
    if (next !== undefined) {
      // A segment that was closed meanwhile has a snapshot of the old state waiting to be stored.
      await persistence.storeClosed();
      segment.releaseIndexes();
      const content = encodeProducerSnapshot(producers.producers);
      await writeFile(environment.disk, snapshotPath(environment, next.baseOffset), content);
    }
    segment = isAlone === true ? undefined : next;
  }
  persistence.renamed();
  await environment.disk.syncDirectory(core.directory);
}

/** @returns the next segment; undefined at the end of the log, which then has the new producer state */
async function replaySegment(
  core: ReplayedLog,
  segment: Segment,
  producers: ProducerState,
): Promise<Segment | undefined> {
  const indexes = SegmentIndexes.empty(segment.baseOffset);
  const interval = core.environment.indexIntervalBytes();
  // A scan would stop at damage that is not known yet.
  await core.damage.findHolesOf(segment);
  for (let from = 0; from < segment.sizeBytes; ) {
    const range = {
      from,
      to: segment.sizeBytes,
      minOffset: segment.baseOffset,
      endOffset: segment.endOffset,
    };
    await scanBatches(segment.file, range, { verify: false }, ({ batch, position, sizeBytes }) => {
      const { lastOffset, maxTimestamp } = batch;
      indexes.add({ lastOffset, maxTimestamp, position, sizeBytes }, interval);
      applyToProducers(batch, producers, core.config, transaction => indexes.addTransaction(transaction));
    });
    from = range.to;
  }
  for (const place of core.damage.places) if (place.segment === segment) place.wasSkippedByReplay = true;
  segment.recovered(indexes, segment.endOffset);
  segment.hasPartialIndexes = false;
  const next = core.segments.after(segment);
  if (next !== undefined) return next;
  producers.endOffset = core.endOffset;
  core.producers.replaceWith(producers);
  core.producers.replicated(core.highWatermark);
  return undefined;
}
