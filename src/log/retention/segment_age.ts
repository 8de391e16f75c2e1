/*
 * The age of a segment. Its time index says which segments may be old, but has no checksum. So only the batches
 * themselves confirm it: as they are appended, through the inventory, or by one scan.
 */

import { NO_TIMESTAMP } from '../../records/record.ts';
import { BATCH_OVERHEAD_BYTES } from '../../records/record_batch.ts';
import type { LogCore } from '../log_core.ts';
import { batchSizeAt, maxTimestampAt } from '../segments/batch_headers.ts';
import { scanBatches, scanHeadersNow } from '../segments/batch_scan.ts';
import type { Segment } from '../segments/segment.ts';

/** The parts of a log that confirm the age of its segments. */
export type AgingLog = Pick<
  LogCore,
  'damage' | 'exclusively' | 'listing' | 'segments' | 'services' | 'truncationCount'
>;

/** Undefined unless the batches have confirmed the segment's largest timestamp. @throws {DiskError} */
export function confirmedLatestMs(core: AgingLog, segment: Segment): number | undefined {
  const { confirmedTimestamp } = segment;
  return confirmedTimestamp === undefined ? undefined : latestMsOf(core, segment, confirmedTimestamp);
}

/** The time of the last write counts if no record has a timestamp. @throws {DiskError} */
export function latestMsOf(core: AgingLog, segment: Segment, timestamp: bigint): number {
  return timestamp >= 0n ? Number(timestamp) : Math.min(writtenMsOf(core, segment), gapMsOf(core, segment));
}

const writtenMsOf = ({ services }: AgingLog, { file }: Segment): number =>
  Math.floor(services.disk.modifiedMs(file.path));

/**
 * A segment that only stands for lost records has a new file. It is as old as the first record after it.
 * @returns Infinity for any other segment
 * @throws {DiskError}
 */
function gapMsOf({ segments }: AgingLog, segment: Segment): number {
  let timestamp: bigint | undefined;
  for (let each: Segment | undefined = segment; each?.file.holes.length === 0; each = segments.after(each)) {
    const range = { from: 0, to: each.sizeBytes, minOffset: each.baseOffset, endOffset: each.endOffset };
    const { problem } = scanHeadersNow(each.file, range, (chunk, at) => {
      if (batchSizeAt(chunk, at) > BATCH_OVERHEAD_BYTES) timestamp = maxTimestampAt(chunk, at);
      return timestamp === undefined;
    });
    if (problem !== undefined) break;
    if (timestamp !== undefined) return each === segment || timestamp < 0n ? Infinity : Number(timestamp);
  }
  return Infinity;
}

/** The time of the last write, if `latestMs` lies in the future of a trusted clock. @throws {DiskError} */
export function writtenMsIfAhead(
  core: AgingLog,
  segment: Segment,
  latestMs: number | undefined,
): number | undefined {
  const isAhead = latestMs !== undefined && latestMs > (core.services.clock.trustedNowMs() ?? Infinity);
  return isAhead ? writtenMsOf(core, segment) : undefined;
}

/** Finds a segment's largest timestamp in its batches, unless they have confirmed it already. @throws {DiskError} */
export async function confirmAge(core: AgingLog, segment: Segment): Promise<void> {
  if (segment.confirmedTimestamp !== undefined) return;
  const { truncationCount } = core;
  const { baseOffset: minOffset, file } = segment;
  const { holes } = file;
  let latest = NO_TIMESTAMP;
  // The active segment may grow during the scan.
  for (let from = 0; from < segment.sizeBytes; ) {
    const range = { from, to: segment.sizeBytes, minOffset, endOffset: segment.endOffset };
    const { problem } = await scanBatches(file, range, { verify: true }, ({ batch }) => {
      if (batch.maxTimestamp > latest) latest = batch.maxTimestamp;
    });
    if (core.truncationCount !== truncationCount || file.holes !== holes) return;
    if (problem !== undefined) return await core.damage.inspect(segment);
    from = range.to;
  }
  if (holes.length === 0) segment.confirmedTimestamp = latest;
  else {
    // The damaged records are at most as young as the file.
    const writtenMs = BigInt(writtenMsOf(core, segment));
    segment.confirmedTimestamp = latest > writtenMs ? latest : writtenMs;
  }
  core.listing.changed();
  const isClosed = segment !== core.segments.active && !segment.isGrowing;
  if (isClosed && holes.length === 0 && (await segment.largestTimestamp()).timestamp !== latest)
    await core.exclusively(() => segment.rebuildIndexes());
}
