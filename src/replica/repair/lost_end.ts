/*
 * A leader does not give out the offsets of lost records again, since a group that has read them would miss the new ones.
 * It may skip them only if no other replica can have the records. The copy of a mirror gets them again instead.
 */

import type { PartitionLog } from '../../log/partition_log.ts';
import type { LeaderEpoch, NodeId } from '../../model/ids.ts';
import { maxOffset } from '../../model/ids.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import type { TopicSettings } from '../../settings/topic_settings.ts';

/** The parts of a `Partition` that are needed here. */
interface Replica {
  readonly topic: string;
  readonly log: PartitionLog | undefined;
  readonly isLeader: boolean;
  readonly config: TopicSettings;
  readonly leaderEpoch: LeaderEpoch;
  readonly replicas: readonly NodeId[];
}

/**
 * An only replica skips them as late as it can, since the operator may still put its files back. A coordinator's topic can't
 * wait, because it is loaded first. A disk error fails the log.
 */
export function skipLostEnd(replica: Replica, when: 'elected' | 'written' | 'accepted'): void {
  const { log } = replica;
  if (log === undefined || (log.damage.losses.length === 0 && log.damage.acceptedEnd === undefined)) return;
  const { config, isLeader, leaderEpoch, replicas, topic } = replica;
  if (config.importStatus !== undefined || (when === 'written' && !isLeader)) return;
  const { acceptedEnd, losses } = log.damage;
  const isDue = replicas.length === 1 && (when !== 'elected' || isInternalTopic(topic));
  const ends = isDue ? losses.map(({ endOffset }) => endOffset) : [];
  if (acceptedEnd?.offset === log.endOffset && when === 'elected') ends.push(acceptedEnd.endOffset);
  log.skipLostOffsets(ends.reduce(maxOffset, log.endOffset), leaderEpoch);
}
