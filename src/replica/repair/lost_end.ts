/*
 * A leader does not give out the offsets of lost records again, since a group that has read them would miss the new ones.
 * It may skip them only if no other replica can have the records. The copy of a mirror gets them again instead.
 */

import type { PartitionLog } from '../../log/partition_log.ts';
import type { LeaderEpoch, NodeId } from '../../model/ids.ts';
import { maxOffset } from '../../model/ids.ts';
import type { TopicSettings } from '../../settings/topic_settings.ts';

/** The parts of a `Partition` that are needed here. */
interface Replica {
  readonly config: TopicSettings;
  readonly leaderEpoch: LeaderEpoch;
  readonly replicas: readonly NodeId[];
}

/** To be called when a replica begins to lead. A disk error fails the log. */
export function skipLostEnd({ config, leaderEpoch, replicas }: Replica, log: PartitionLog): void {
  const { acceptedEnd, losses } = log.damage;
  if ((losses.length === 0 && acceptedEnd === undefined) || config.importMark !== undefined) return;
  const ends = replicas.length === 1 ? losses.map(({ endOffset }) => endOffset) : [];
  if (acceptedEnd?.offset === log.endOffset) ends.push(acceptedEnd.endOffset);
  log.skipLostOffsets(ends.reduce(maxOffset, log.endOffset), leaderEpoch);
}
