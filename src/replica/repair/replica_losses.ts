import type { Loss } from '../../log/damage/damage_files.ts';
import { lossPath } from '../../log/damage/damage_files.ts';
import { offsetsText } from '../../log/files/holes.ts';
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
  const isAtEnd = (loss: Loss) => !isLeader && damage.endLosses.has(loss);
  const isPart = (loss: Loss) =>
    damage.losses.some(each => each.offset === loss.offset && each.endOffset > loss.endOffset);
  const waiting = damage.places.filter(({ state }) => state !== 'skipped');
  return [
    ...damage.losses.filter(isAtEnd).map(loss => described('cut', loss)),
    ...waiting.map(({ hole, segment }) => described('waiting', hole, segment.file.path)),
    ...damage.forks.map(fork => described('forked', fork)),
    ...damage.losses.filter(loss => !isAtEnd(loss) && !isPart(loss)).map(loss => described('lost', loss)),
  ];
}
