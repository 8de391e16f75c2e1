import type { EpochEnd } from '../log/leader_epochs.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import { asLeaderEpoch } from '../model/ids.ts';

/**
 * The end of a leader epoch for a reader. A consumer may have its epoch from the source of an import: all of those end
 * where the import ends.
 * @param lastImportedEpoch of the topic; undefined for a follower
 */
export function epochEndFor(log: PartitionLog, epoch: number, lastImportedEpoch = -1): EpochEnd {
  const leaderEpoch = asLeaderEpoch(epoch);
  if (epoch < 0 || epoch > lastImportedEpoch) return log.endOffsetForEpoch(leaderEpoch);
  const firstOwn = log.leaderEpochs.find(each => each.leaderEpoch > lastImportedEpoch);
  return { leaderEpoch, endOffset: firstOwn?.startOffset ?? log.endOffset };
}
