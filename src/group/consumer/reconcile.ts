import { type Assignment, hasPartition, isSameAssignment, overlaps } from '../assignment.ts';
import { divide, hold, NOTHING_HELD } from '../held_partitions.ts';
import type { CurrentAssignment } from './consumer_member.ts';

interface Destination {
  /** The epoch that the member was last told. It goes on in this one if the response gets lost. */
  readonly toldEpoch: number;
  /** The epoch of the group's target assignment. */
  readonly epoch: number;
  readonly target: Assignment;
  /** Whether the member still subscribes to a topic of the target. */
  readonly isSubscribed: (topicId: string) => boolean;
  /** Whether the subscription changed since the member's last heartbeat. */
  readonly hasNewSubscription: boolean;
  /** The partitions that the member says it owns; undefined if it did not say. */
  readonly owned: Assignment | undefined;
  /** Whether no other member owns the partition. */
  readonly isFree: (topicId: string, partition: number) => boolean;
}

/**
 * The member's next step to the target: it gives up partitions first, and gets others when nobody owns them.
 * @returns `current` itself if nothing changes
 */
export function reconcile(current: CurrentAssignment, to: Destination): CurrentAssignment {
  switch (current.state) {
    case 'stable':
      return current.epoch === to.epoch && !to.hasNewSubscription ? current : nextStep(current, to);
    case 'unrevoked':
      if (to.owned !== undefined && !overlaps(to.owned, current.revoking)) return nextStep(current, to);
      return to.hasNewSubscription ? revokeUnsubscribed(current, to) : current;
    case 'unreleased':
      return nextStep(current, to);
  }
}

function nextStep(current: CurrentAssignment, to: Destination): CurrentAssignment {
  const { epoch, isFree, isSubscribed, owned, target, toldEpoch: previousEpoch } = to;
  const { kept, given } = divide(
    current.assigned,
    (topicId, partition) => isSubscribed(topicId) && hasPartition(target, topicId, partition),
  );
  if (given.size > 0 && (owned === undefined || overlaps(owned, given))) {
    return { epoch: current.epoch, previousEpoch, state: 'unrevoked', assigned: kept, revoking: given };
  }
  let isWaiting = false;
  const assigned = new Map<string, Map<number, number>>(kept);
  for (const [topicId, partitions] of target) {
    if (!isSubscribed(topicId)) continue;
    for (const partition of partitions.keys()) {
      if (hasPartition(kept, topicId, partition)) continue;
      if (isFree(topicId, partition)) hold(assigned, topicId, partition, epoch);
      else isWaiting = true;
    }
  }
  const state = isWaiting ? 'unreleased' : 'stable';
  const isUnchanged =
    state === current.state &&
    epoch === current.epoch &&
    previousEpoch === current.previousEpoch &&
    isSameAssignment(assigned, current.assigned);
  if (isUnchanged) return current;
  return { epoch, previousEpoch, state, assigned, revoking: NOTHING_HELD };
}

/** A member that still gives up partitions loses those of topics to which it does not subscribe any more as well. */
function revokeUnsubscribed(
  current: CurrentAssignment,
  { isSubscribed, toldEpoch: previousEpoch }: Destination,
): CurrentAssignment {
  const { kept, given } = divide(current.assigned, isSubscribed);
  if (given.size === 0) return current;
  for (const [topicId, partitions] of current.revoking) {
    for (const [partition, epoch] of partitions) hold(given, topicId, partition, epoch);
  }
  return { ...current, previousEpoch, assigned: kept, revoking: given };
}
