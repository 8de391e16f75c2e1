import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { asOffset, type Offset } from '../model/ids.ts';
import { BATCH_OVERHEAD_BYTES } from '../records/record_batch.ts';
import { FileSuffix } from './files/file_names.ts';
import type { OffsetIndex } from './indexes/offset_index.ts';
import { emptyRead } from './log_types.ts';
import { baseOffsetAt, batchSizeAt, isPlausibleHeaderAt, lastOffsetAt } from './segments/batch_headers.ts';
import type { Segment } from './segments/segment.ts';
import type { SegmentList } from './segments/segment_list.ts';
import type { BatchChunks, ReadBounds } from './segments/tail_cache.ts';

/** Bytes read in addition, because the search starts at the indexed batch before the wanted one. */
const LOOKUP_SLACK_BYTES = 8 * 1024;

type SearchBounds = Pick<ReadBounds, 'maxBytes' | 'isUrgent'>;

/** The first batch of a read. */
interface Found {
  readonly buffer: Buffer;
  /** Where the batch starts in the buffer. */
  readonly at: number;
  /** Where the buffer starts in the file. */
  readonly position: number;
}

/**
 * Reads batches from the files of the segments, from the one that contains `startOffset` on, or from the next one.
 * Returns batches of one segment only.
 * @returns CORRUPT_MESSAGE if there is no batch where one must be
 * @throws {DiskError}
 */
export async function readSegments(
  segments: SegmentList,
  startOffset: Offset,
  bounds: ReadBounds,
): Promise<BatchChunks | Failure> {
  let segment = segments.floor(startOffset) ?? segments.first;
  for (;;) {
    // The active segment could grow during a rebuild. Until it is closed, searches skip its damaged pages.
    if (segment.hasDamagedIndex && segment !== segments.active) await segment.rebuildIndexes();
    const range = await findRange(segment, startOffset, bounds);
    if (range !== undefined) return range;
    const found = await findInSegment(segment, startOffset, bounds);
    if (found instanceof Failure) return found;
    if (found !== undefined) return collect(segment, found, startOffset, bounds);
    const next = segments.after(segment);
    if (next === undefined) return emptyRead(startOffset);
    segment = next;
  }
}

/**
 * The quick way of {@link readSegments} for a consumer that continues after a range. Undefined if the read needs the disk or
 * a search, or gives no range.
 * @throws {DiskError}
 */
export function findCachedRange(
  segments: SegmentList,
  startOffset: Offset,
  bounds: ReadBounds,
): BatchChunks | undefined {
  const segment = segments.floor(startOffset);
  if (segment === undefined || !segment.mayHaveRange(bounds.maxRangeBytes ?? 0)) return undefined;
  const index = segment.cachedOffsetIndex;
  const from = index?.nextPosition(startOffset);
  if (index === undefined || from === undefined) return undefined;
  const header = segment.file.readCached(from, BATCH_OVERHEAD_BYTES);
  if (header === undefined || !hasOffset(header, segment, startOffset)) return undefined;
  return rangeFrom(segment, index, from, bounds);
}

/** Finds batches that the connection can send from the file. Undefined if they are few, or can't be found. */
async function findRange(
  segment: Segment,
  startOffset: Offset,
  bounds: ReadBounds,
): Promise<BatchChunks | undefined> {
  if (!segment.mayHaveRange(bounds.maxRangeBytes ?? 0)) return undefined;
  const from = await startOfRange(segment, startOffset, bounds);
  return from === undefined ? undefined : rangeFrom(segment, await segment.offsetIndex(), from, bounds);
}

/** The position of the first batch that ends at `startOffset` or later; undefined if it can't be found. */
async function startOfRange(
  segment: Segment,
  startOffset: Offset,
  { isUrgent }: ReadBounds,
): Promise<number | undefined> {
  // A range ends before an indexed batch, so the same consumer's next range starts with one.
  const indexed = (await segment.offsetIndex()).nextPosition(startOffset);
  if (indexed !== undefined) {
    const header = await segment.file.read(indexed, BATCH_OVERHEAD_BYTES, isUrgent);
    if (hasOffset(header, segment, startOffset)) return indexed;
  }
  const found = await findInSegment(segment, startOffset, { maxBytes: 0, isUrgent });
  return found === undefined || found instanceof Failure ? undefined : found.position + found.at;
}

/** Whether the bytes are the header of the batch that contains the offset. */
function hasOffset(header: Buffer, segment: Segment, offset: Offset): boolean {
  return isPlausibleStart(header, segment.baseOffset, offset) && lastOffsetAt(header, 0) >= offset;
}

/** The batches from a position on that the bounds allow. They end with the segment, or before an indexed batch. */
function rangeFrom(
  segment: Segment,
  index: OffsetIndex,
  from: number,
  { maxRangeBytes = 0, upTo, isUrgent }: ReadBounds,
): BatchChunks | undefined {
  let { sizeBytes: to, endOffset: nextOffset } = segment;
  if (to > from + maxRangeBytes || nextOffset > upTo) {
    const next = index.lastBatch(from + maxRangeBytes, upTo);
    if (next === undefined) return undefined;
    to = next.position;
    nextOffset = next.lastOffset;
  }
  const range = segment.range(from, to, isUrgent);
  return range && { chunks: [], range, sizeBytes: range.byteLength, nextOffset, isReusable: false };
}

/**
 * The first batch that ends at `startOffset` or later; undefined if the segment has none.
 * @param bounds about `maxBytes` are read from the batch on
 */
async function findInSegment(
  segment: Segment,
  startOffset: Offset,
  bounds: SearchBounds,
): Promise<Found | Failure | undefined> {
  const index = await segment.offsetIndex();
  const found = await search(segment, startOffset, index.lookup(startOffset), bounds);
  if (!(found instanceof Failure) || segment.isDeleted) return found;
  if (segment.isGrowing) {
    const walked = await search(segment, startOffset, 0, bounds);
    if (!(walked instanceof Failure))
      segment.stored.damaged(FileSuffix.offsetIndex, 'an entry points to no batch');
    return walked;
  }
  // The index may be corrupt. If the rebuilt index does not lead to a batch either, the log itself is corrupt.
  const rebuilt = await segment.rebuildIndexes();
  return search(segment, startOffset, rebuilt.offsets.lookup(startOffset), bounds);
}

async function search(
  segment: Segment,
  startOffset: Offset,
  indexed: number,
  { maxBytes, isUrgent }: SearchBounds,
): Promise<Found | Failure | undefined> {
  const from = segment.file.walkStart(indexed);
  let position = from;
  let wantedBytes = maxBytes + LOOKUP_SLACK_BYTES;
  while (position < segment.sizeBytes) {
    const buffer = await segment.file.read(
      position,
      Math.min(wantedBytes, segment.sizeBytes - position),
      isUrgent,
    );
    if (position === from && from > 0 && !isPlausibleStart(buffer, segment.baseOffset, startOffset)) {
      return corrupt(segment, position);
    }
    let at = 0;
    while (at + BATCH_OVERHEAD_BYTES <= buffer.length) {
      if (!isPlausibleHeaderAt(buffer, at)) return corrupt(segment, position + at);
      if (lastOffsetAt(buffer, at) >= startOffset) return { buffer, at, position };
      at += batchSizeAt(buffer, at);
    }
    if (at === 0) return corrupt(segment, position);
    position += at;
    wantedBytes = Math.max(wantedBytes, LOOKUP_SLACK_BYTES);
  }
  return undefined;
}

/** Whether the bytes at an indexed position are a batch from which a search for `offset` can start. */
function isPlausibleStart(buffer: Buffer, segmentBase: Offset, offset: Offset): boolean {
  if (buffer.length < BATCH_OVERHEAD_BYTES || !isPlausibleHeaderAt(buffer, 0)) return false;
  const baseOffset = baseOffsetAt(buffer, 0);
  return baseOffset >= segmentBase && baseOffset <= offset;
}

function corrupt(segment: Segment, position: number): Failure {
  return new Failure(
    Errors.CORRUPT_MESSAGE,
    `Cannot read ${segment.file.path}: there is no record batch at byte ${position}. Restart the broker to have the log checked, or move the replica elsewhere.`,
  );
}

/** Whole batches from the one that was found on, as many as the bounds allow. */
async function collect(
  segment: Segment,
  found: Found,
  startOffset: Offset,
  bounds: ReadBounds,
): Promise<BatchChunks | Failure> {
  let { buffer, at } = found;
  const firstBytes = batchSizeAt(buffer, at);
  if (lastOffsetAt(buffer, at) >= bounds.upTo) return emptyRead(startOffset);
  if (firstBytes > bounds.maxBytes && !bounds.minOneBatch) return emptyRead(startOffset);
  if (at + firstBytes > buffer.length) {
    const wantedBytes = Math.max(
      firstBytes,
      Math.min(bounds.maxBytes, segment.sizeBytes - found.position - at),
    );
    buffer = await segment.file.read(found.position + at, wantedBytes, bounds.isUrgent);
    at = 0;
    if (buffer.length < firstBytes) return corrupt(segment, found.position);
  }
  let last = at;
  let end = at + firstBytes;
  while (end + BATCH_OVERHEAD_BYTES <= buffer.length) {
    if (!isPlausibleHeaderAt(buffer, end)) break;
    const next = end + batchSizeAt(buffer, end);
    if (next > buffer.length || next - at > bounds.maxBytes || lastOffsetAt(buffer, end) >= bounds.upTo)
      break;
    last = end;
    end = next;
  }
  const nextOffset = asOffset(lastOffsetAt(buffer, last) + 1n);
  return { chunks: [buffer.subarray(at, end)], sizeBytes: end - at, nextOffset, isReusable: true };
}
