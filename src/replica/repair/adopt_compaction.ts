import type { Hole } from '../../log/files/holes.ts';
import type { Segment } from '../../log/segments/segment.ts';
import { maxOffset, minOffset } from '../../model/ids.ts';
import { checkRest, type Source, streamBatches } from './peer_batches.ts';

/*
 * Replicas compact at different times. If one of two has expired a tombstone while the other still has the deleted
 * value, a log that is put together from both keeps that key for ever. The same goes for a marker and its transaction.
 * So the damaged replica takes the other's batches from its log start on, up to an offset from which it has no holes and
 * has expired nothing itself.
 */

/**
 * Repairs a compacted log with more than the batches of a hole, if those alone could bring back a deleted key.
 * @returns `unneeded` if they can't; `lacks` if the other replica does not have the rest; `interrupted` if another
 *   attempt may succeed
 */
export async function adoptCompaction(
  source: Source,
  hole: Hole,
): Promise<'repaired' | 'unneeded' | 'lacks' | 'interrupted'> {
  const log = source.partition.log!;
  const { damage, expiry, logStartOffset, repair } = log;
  const first = await source.fetcher(logStartOffset, false);
  if (typeof first === 'string') return first === 'unreachable' ? 'interrupted' : 'lacks';
  const { expiredEnd } = first;
  if (expiry.endOffset <= hole.endOffset && expiredEnd <= hole.offset) return 'unneeded';
  const end = damage.places.reduce((last, { hole }) => maxOffset(last, hole.endOffset), expiry.endOffset);
  const segments = log.segments.filter(each => each.endOffset > logStartOffset && each.baseOffset < end);
  const lacking = await checkRest(source, { endOffset: end }, segments[0]?.baseOffset);
  if (lacking !== undefined) return lacking === 'unreachable' ? 'interrupted' : 'lacks';
  // The hole goes last: it keeps readers and compaction from a log that is half replaced, and a crash leads here again.
  const isLast = ({ file }: Segment) => Number(file.holes.includes(hole));
  for (const segment of segments.toSorted((one, other) => isLast(one) - isLast(other))) {
    const endOffset = minOffset(segment.endOffset, end);
    const batches = streamBatches(
      { ...source, dropsAborted: true },
      { offset: segment.baseOffset, endOffset },
    );
    if (!(await repair.adopt(segment, { batches, endOffset, expiredEnd: minOffset(expiredEnd, endOffset) })))
      return 'interrupted';
  }
  return 'repaired';
}
