import { type EpochEntry, LeaderEpochs } from '../../log/leader_epochs.ts';
import { asOffset, maxOffset, minOffset, type Offset } from '../../model/ids.ts';
import type { RemoteSegment } from './remote_segments.ts';

/** The offsets that a log takes from a remote segment. */
export interface Extent {
  readonly segment: RemoteSegment;
  readonly startOffset: Offset;
  readonly endOffset: Offset;
}

/**
 * The remote records of one replica, in order and without overlaps. Two leaders may have copied the same offsets, and
 * after an unclean election the tier has records that the log does not. A segment counts up to the last offset at which
 * it has the log's leader epoch, because both are equal up to there.
 */
export class Extents {
  readonly all: Extent[] = [];
  /** The size of all segments, also of those that have no extent. */
  readonly sizeBytes: number = 0;

  constructor(copied: readonly RemoteSegment[], logEpochs: readonly EpochEntry[]) {
    const epochs = withEarlierEpochs(logEpochs, copied);
    const ends = new Map(epochs.map(({ leaderEpoch }, at) => [leaderEpoch, epochs[at + 1]?.startOffset]));
    let covered = asOffset(0n);
    for (const segment of copied.toSorted((one, other) => Number(one.startOffset - other.startOffset))) {
      this.sizeBytes += segment.sizeBytes;
      const at = segment.epochs.findLastIndex(({ leaderEpoch }) => ends.has(leaderEpoch));
      if (at < 0) continue;
      const epochEnd = segment.epochs[at + 1]?.startOffset ?? segment.endOffset;
      const endOffset = minOffset(epochEnd, ends.get(segment.epochs[at]!.leaderEpoch) ?? epochEnd);
      const startOffset = maxOffset(covered, segment.startOffset);
      if (endOffset <= startOffset) continue;
      this.all.push({ segment, startOffset, endOffset });
      covered = endOffset;
    }
  }

  at(offset: Offset): Extent | undefined {
    const extent = this.all[this.#countBelow(offset)];
    return extent !== undefined && extent.startOffset <= offset ? extent : undefined;
  }

  /** The extents that end above `offset`. */
  from(offset: Offset): Extent[] {
    return this.all.slice(this.#countBelow(offset));
  }

  /** The first offset from `offset` on that the tier lacks. */
  endFrom(offset: Offset): Offset {
    let end = offset;
    for (let at = this.#countBelow(offset); at < this.all.length && this.all[at]!.startOffset <= end; at++)
      end = this.all[at]!.endOffset;
    return end;
  }

  #countBelow(offset: Offset): number {
    return countWhile(this.all.length, at => this.all[at]!.endOffset <= offset);
  }
}

/** A binary search: the number of entries for which a condition holds that holds only for the first ones. */
export function countWhile(count: number, holds: (at: number) => boolean): number {
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** A log knows no epochs below its start, nor those of the tier if it has lost their file. There the latest leader counts. */
function withEarlierEpochs(
  known: readonly EpochEntry[],
  copied: readonly RemoteSegment[],
): readonly EpochEntry[] {
  const [first] = known;
  const earlier = copied
    .flatMap(({ epochs }) => epochs)
    .filter(
      each =>
        first === undefined ||
        (each.leaderEpoch <= first.leaderEpoch && each.startOffset < first.startOffset),
    )
    .sort((one, other) => one.leaderEpoch - other.leaderEpoch);
  return new LeaderEpochs([...earlier, ...known]).entries;
}
