import { failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import { minOffset } from '../../model/ids.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import type { LeaderEpochs } from '../leader_epochs.ts';
import { contradictsEpoch } from '../leader_epochs.ts';
import type { SegmentList } from '../segments/segment_list.ts';
import type { BatchChunks } from '../segments/tail_cache.ts';

interface ReadFacts {
  readonly startOffset: Offset;
  readonly minOneBatch: boolean;
  readonly isCompacted: boolean;
  readonly epochs: LeaderEpochs;
  readonly segments: SegmentList;
}

/**
 * Verifies batches that were read from a segment. Checksums cover neither offsets nor leader epochs, so these are
 * compared with the neighbouring batches and the known epochs.
 * @returns `unusual` if the batches may be right, but only a search of the whole segment can tell
 * @throws {DiskError}
 */
export async function verifyRead(
  { chunks }: BatchChunks,
  { startOffset, minOneBatch, isCompacted, epochs, segments }: ReadFacts,
): Promise<'intact' | 'unusual' | 'corrupt'> {
  const batches = intactBatches(chunks);
  if (failed(batches)) return 'corrupt';
  const last = batches.at(-1);
  if (last === undefined && !minOneBatch) return 'intact';
  const first = segments.floor(startOffset) ?? segments.first;
  // A read that starts in a gap may have come from a later segment.
  const source = (last && segments.floor(batches[0]!.baseOffset)) ?? first;
  let expected = minOffset(startOffset, batches[0]?.baseOffset ?? startOffset);
  let followsGap = false;
  for (const { baseOffset, nextOffset, partitionLeaderEpoch: epoch } of batches) {
    if (baseOffset < expected || nextOffset > source.endOffset) return 'corrupt';
    followsGap = baseOffset > expected;
    const hasOtherEpoch = contradictsEpoch(epochs, epoch, baseOffset, nextOffset);
    if (hasOtherEpoch && !source.hasUnknownEpochs && !first.hasUnknownEpochs) return 'unusual';
    if (followsGap && !isCompacted && !source.hasGaps && !first.hasGaps) return 'unusual';
    expected = nextOffset;
  }
  // The read may start in a gap or inside a batch, or the offset of that batch is wrong.
  if (batches[0]?.baseOffset !== startOffset && !(await first.isIntactAround(startOffset))) return 'unusual';
  return followsGap && !(await source.isIntactAround(last!.baseOffset)) ? 'unusual' : 'intact';
}
