import type { Loss } from '../../log/damage/damage_files.ts';
import { lossPath } from '../../log/damage/damage_files.ts';
import { offsetsText } from '../../log/files/holes.ts';
import { maxOffset, type Offset } from '../../model/ids.ts';
import type { Partition } from '../partition.ts';

/** Records that a replica should have, and lacks. */
export interface ReplicaLoss {
  /**
   * `waiting` for a repair; `cut` (the word is sent): missing at the end of the log, which a leader may give again;
   * `lost`, and skipped by readers; `forked`, and replaced by other records.
   */
  readonly state: 'waiting' | 'cut' | 'lost' | 'forked';
  /** `offsets 7 to 9` */
  readonly offsets: string;
  /** The damaged segment, or the file that reports the loss. */
  readonly path: string;
}

/** The losses of a replica, those that may stop clients first. */
export function lossesOf({ isLeader, log }: Partition): ReplicaLoss[] {
  if (log === undefined) return [];
  const { damage, directory } = log;
  const described = (state: ReplicaLoss['state'], loss: Loss, path = lossPath(directory, loss)) => ({
    state,
    offsets: offsetsText(loss),
    path,
  });
  const joined = (state: ReplicaLoss['state'], losses: readonly Loss[]) =>
    rangesOf(losses).map(({ first, endOffset }) =>
      described(state, { offset: first.offset, endOffset }, lossPath(directory, first)),
    );
  const isAtEnd = (loss: Loss) => !isLeader && damage.endLosses.has(loss);
  const waiting = damage.places.filter(({ state }) => state !== 'skipped');
  return [
    ...joined('cut', damage.losses.filter(isAtEnd)),
    ...waiting.map(({ hole, segment }) => described('waiting', hole, segment.file.path)),
    ...damage.forks.map(fork => described('forked', fork)),
    ...joined(
      'lost',
      damage.losses.filter(loss => !isAtEnd(loss)),
    ),
  ];
}

/** Joins losses that touch or overlap, as those of several missing segments do. `first` is the lowest loss of a range. */
function rangesOf(losses: readonly Loss[]): { readonly first: Loss; endOffset: Offset }[] {
  const ranges: { readonly first: Loss; endOffset: Offset }[] = [];
  for (const loss of losses.toSorted((one, other) => Number(one.offset - other.offset))) {
    const last = ranges.at(-1);
    if (last === undefined || last.endOffset < loss.offset)
      ranges.push({ first: loss, endOffset: loss.endOffset });
    else last.endOffset = maxOffset(last.endOffset, loss.endOffset);
  }
  return ranges;
}
