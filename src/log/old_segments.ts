import { maxOffset, type Offset } from '../model/ids.ts';
import type { LogCore } from './log_core.ts';
import { type KeeperOfSegments, segmentsToDelete } from './retention.ts';
import type { Segment } from './segments/segment.ts';

interface RetainedLog {
  readonly isFollower: boolean;
  readonly retentionLimit: Offset;
}

/** See `PartitionLog.deleteOldSegments`. To be run exclusively. @throws {DiskError} */
export async function deleteOldSegments(
  core: LogCore,
  log: RetainedLog,
  keeperFor: KeeperOfSegments | undefined,
): Promise<number> {
  const count = await deleteExpired(core, log, keeperFor);
  // A release without tiers would leave the mark on a log whose stored start it does not keep up to date.
  if (core.isMarkedTiered && core.config.remoteStorageEnable !== true && !core.hasRemoteRecords)
    await core.markTiered(false);
  return core.remote === undefined ? count : count + (await deleteReleased(core, keeperFor));
}

async function deleteExpired(
  core: LogCore,
  log: RetainedLog,
  keeperFor: KeeperOfSegments | undefined,
): Promise<number> {
  const { clock, disk } = core.services;
  const { segments, logStartOffset, endOffset } = core;
  const modifiedMs = (segment: Segment): number => disk.modifiedMs(segment.file.path);
  const state = {
    // A copy, because the log may roll while retention reads an index.
    segments: [...segments.all],
    limit: maxOffset(logStartOffset, log.retentionLimit),
    logStartOffset,
    nowMs: clock.trustedNowMs(),
    isFollower: log.isFollower,
    modifiedMs,
  };
  const oldSegments = await segmentsToDelete(state, core.config);
  // Retention did not look at records that were appended to the active segment meanwhile.
  if (oldSegments.at(-1) === state.segments.at(-1) && core.endOffset > endOffset) oldSegments.pop();
  if (log.isFollower && !state.isFollower) return 0;
  if (oldSegments.length === 0 || core.failure !== undefined) return 0;
  if (oldSegments.at(-1) === segments.active) core.roll(core.endOffset);
  const { baseOffset } = segments.after(oldSegments.at(-1)!)!;
  const keep = await keeperFor?.(baseOffset);
  if (core.failure !== undefined) return 0;
  if (core.config.remoteStorageEnable !== true && core.isMarkedTiered) await core.markTiered(false);
  if (baseOffset > core.logStartOffset) core.startAt(baseOffset);
  for (const segment of oldSegments) {
    core.removeSegments([segment]);
    await keep?.(segment);
    // Each deletion is made durable before the next one, from the oldest segment on: a crash must not leave a gap
    // in the log.
    await disk.syncDirectory(core.directory);
  }
  return oldSegments.length;
}

/** Deletes local copies of records that the tier has. The log start offset stays. */
async function deleteReleased(core: LogCore, keeperFor: KeeperOfSegments | undefined): Promise<number> {
  const { persistence, segments, services } = core;
  const isReleased = ({ endOffset }: Segment) =>
    core.failure === undefined &&
    segments.count > 1 &&
    endOffset <= (core.remote?.releasedOffset ?? 0n) &&
    endOffset <= core.highWatermark &&
    // The leader epochs and the producer snapshot at its end are stored then.
    endOffset <= persistence.recoveryPoint;
  await persistence.storeClosed();
  if (!isReleased(segments.first)) return 0;
  await core.markTiered(true);
  // The tier lacks records that were cut before their segment was copied.
  const keep =
    segments.first.baseOffset < core.logStartOffset ? await keeperFor?.(core.logStartOffset) : undefined;
  let count = 0;
  for (; isReleased(segments.first); count++) {
    const { first } = segments;
    core.removeSegments([first]);
    core.tail.dropBefore(core.localLogStartOffset);
    if (count === 0) await keep?.(first);
    await services.disk.syncDirectory(core.directory);
  }
  return count;
}
