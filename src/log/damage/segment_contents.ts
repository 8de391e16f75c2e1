import { failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { segmentBatches } from '../compaction/segment_batches.ts';
import { fillerOf, type Hole } from '../files/holes.ts';
import type { Segment } from '../segments/segment.ts';

export const COPY_BYTES = 1024 * 1024;

/** Batches that a repair brings. Those of a large range arrive while they are written. */
export type RepairBatches = readonly RecordBatch[] | AsyncIterable<RecordBatch | 'interrupted'>;

/** The batches of a segment's replacement. It ends with `damaged` if the segment has damage besides its known holes. */
export type SegmentContent = AsyncIterable<RecordBatch | 'interrupted' | 'damaged'>;

/** The batches of a segment, with others in place of its holes. A hole without batches becomes a filler. */
export function withRepairs(segment: Segment, repairs: ReadonlyMap<Hole, RepairBatches>): SegmentContent {
  return aroundHoles(segment, hole => repairs.get(hole) ?? [fillerOf(hole)]);
}

/** The batches of a segment, with others in place of its holes and of all that it has from `offset` to `endOffset`. */
export async function* withRange(
  segment: Segment,
  { offset, endOffset }: { readonly offset: Offset; readonly endOffset: Offset },
  batches: RepairBatches,
): SegmentContent {
  let isInserted = false;
  for await (const own of aroundHoles(segment, () => [])) {
    if (typeof own === 'string' || own.nextOffset <= offset) yield own;
    else if (own.baseOffset >= endOffset) {
      if (!isInserted) yield* batches;
      isInserted = true;
      yield own;
    }
  }
  if (!isInserted) yield* batches;
}

/** @throws {DiskError} */
async function* aroundHoles(segment: Segment, batchesOf: (hole: Hole) => RepairBatches): SegmentContent {
  let from = 0;
  for (const hole of [...segment.file.holes, undefined]) {
    const to = hole?.position ?? segment.sizeBytes;
    for await (const batches of segmentBatches(segment, COPY_BYTES, { from, to })) {
      if (failed(batches)) return yield 'damaged';
      yield* batches;
    }
    if (hole === undefined) return;
    yield* batchesOf(hole);
    from = hole.endPosition;
  }
}
