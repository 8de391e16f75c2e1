/*
 * A leader does not give out the offsets of lost records again, since a group that has read them would miss the new ones.
 * It skips them as late as it can, since the operator or a returning replica may still bring the records. The copy of a
 * mirror gets them again instead.
 */

import type { Loss } from '../../log/damage/damage_files.ts';
import type { PartitionLog } from '../../log/partition_log.ts';
import type { LeaderEpoch, NodeId } from '../../model/ids.ts';
import { asOffset, maxOffset } from '../../model/ids.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import type { TopicSettings } from '../../settings/topic_settings.ts';
import type { PartitionState } from '../partition_state.ts';

/** The parts of a `Partition` that are needed here. */
interface Replica {
  readonly topic: string;
  readonly log: PartitionLog | undefined;
  readonly isLeader: boolean;
  readonly config: TopicSettings;
  readonly leaderEpoch: LeaderEpoch;
  readonly replicas: readonly NodeId[];
  readonly state: PartitionState | undefined;
}

/** `changed` is a new state in the same leader epoch. */
type Occasion = 'elected' | 'changed' | 'written' | 'accepted';

/** A disk error fails the log. */
export function skipLostEnd(replica: Replica, when: Occasion): void {
  const { log } = replica;
  if (log === undefined || replica.config.importStatus !== undefined) return;
  if (when === 'elected') skipEndLostByAll(replica, log);
  const { acceptedEnd, losses } = log.damage;
  if (losses.length === 0 && acceptedEnd === undefined) return;
  // Nobody can put a page cache back.
  const due = isDue(replica, when)
    ? losses
    : losses.filter(({ cause }) => cause === 'cache' && when === 'elected');
  const ends = due.map(({ endOffset }) => endOffset);
  if (acceptedEnd?.offset === log.endOffset && when === 'elected') ends.push(acceptedEnd.endOffset);
  log.skipLostOffsets(ends.reduce(maxOffset, log.endOffset), replica.leaderEpoch);
}

/** The controller has found that no replica has these offsets. Other replicas may have known of more than this log did. */
function skipEndLostByAll({ leaderEpoch, state }: Replica, log: PartitionLog): void {
  const loss = { offset: log.endOffset, endOffset: asOffset(state?.lostEnd ?? 0n) };
  if (loss.endOffset <= loss.offset) return;
  void log.repair.report(loss);
  log.skipLostOffsets(loss.endOffset, leaderEpoch);
}

/** Ends the report of a lost end that was copied again. The offsets that the leader has skipped stay reported on this replica too. */
export async function forgetCopiedEnd({ state }: Replica, log: PartitionLog, loss: Loss): Promise<void> {
  const { cleanSinceEpoch = 0, lostEnd = 0n } = state ?? {};
  const { endOffset } = loss;
  const offset = log.leaderEpochs.find(each => each.leaderEpoch >= cleanSinceEpoch)?.startOffset ?? endOffset;
  await log.repair.forget(loss);
  if (offset < endOffset && endOffset <= lostEnd) await log.repair.report({ offset, endOffset });
}

function isDue({ isLeader, replicas, state, topic }: Replica, when: Occasion): boolean {
  const isOnly = replicas.length === 1;
  // A coordinator's topic can't wait, because it is loaded first.
  if (isInternalTopic(topic)) return isOnly && (isLeader || when === 'accepted');
  if (when === 'accepted') return isOnly || isLeader;
  // Another replica may lead before the next write. A new one knows nothing of the loss, and after an unclean election the
  // others forget it.
  const isUnclean = !isOnly && state?.cleanSinceEpoch === state?.leaderEpoch;
  return isLeader && (when === 'written' || isUnclean || (state?.addingReplicas?.length ?? 0) > 0);
}
