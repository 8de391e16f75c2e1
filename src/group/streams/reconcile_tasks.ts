import { hasPartition } from '../assignment.ts';
import { divide, hold } from '../held_partitions.ts';
import type { CurrentTasks } from './streams_member.ts';
import { hasTasks, isSameTasks, NO_TASKS, type Role, shareTasks, type Tasks } from './tasks.ts';

interface TaskDestination {
  /** The epoch that the member was last told. It goes on in this one if the response gets lost. */
  readonly toldEpoch: number;
  /** The epoch of the group's target assignment. */
  readonly epoch: number;
  readonly target: Tasks;
  /** The tasks that the member says it has; undefined if it did not say. */
  readonly owned: Tasks | undefined;
  /** Whether the member may begin the task now. */
  readonly isFree: (role: Role, subtopologyId: string, partition: number) => boolean;
}

/**
 * The member's next step to the target: it gives up tasks first, and gets others when they are free.
 * @returns `current` itself if nothing changes
 */
export function reconcileTasks(current: CurrentTasks, to: TaskDestination): CurrentTasks {
  switch (current.state) {
    case 'stable':
      return current.epoch === to.epoch ? current : nextStep(current, current.epoch, to);
    case 'unrevoked':
      if (to.owned === undefined || shareTasks(to.owned, current.revoking)) return current;
      // The epoch tells the next revocation from this one.
      return nextStep(current, current.epoch + 1, to);
    case 'unreleased':
      return nextStep(current, current.epoch, to);
  }
}

function nextStep(current: CurrentTasks, epoch: number, to: TaskDestination): CurrentTasks {
  const { assigned } = current;
  const { isFree, owned, target, toldEpoch: previousEpoch } = to;
  const active = divide(assigned.active, (id, partition) => hasPartition(target.active, id, partition));
  // A standby task that is to become active keeps its state up to date until then.
  const standby = divide(
    assigned.standby,
    (id, partition) =>
      hasPartition(target.standby, id, partition) || hasPartition(target.active, id, partition),
  );
  const next = { active: active.kept, standby: standby.kept };
  const given = { active: active.given, standby: standby.given };
  if (hasTasks(given) && (owned === undefined || shareTasks(owned, given))) {
    return { epoch, previousEpoch, state: 'unrevoked', assigned: next, revoking: given };
  }
  let isWaiting = false;
  for (const role of ['active', 'standby'] as const) {
    for (const [id, partitions] of target[role]) {
      for (const partition of partitions.keys()) {
        if (hasPartition(next[role], id, partition)) continue;
        if (!isFree(role, id, partition)) {
          isWaiting = true;
          continue;
        }
        hold(next[role], id, partition, to.epoch);
        if (role === 'active') release(next.standby, id, partition);
      }
    }
  }
  const state = isWaiting ? 'unreleased' : 'stable';
  const isUnchanged =
    state === current.state &&
    to.epoch === current.epoch &&
    previousEpoch === current.previousEpoch &&
    isSameTasks(next, assigned);
  if (isUnchanged) return current;
  return { epoch: to.epoch, previousEpoch, state, assigned: next, revoking: NO_TASKS };
}

function release(held: Map<string, Map<number, number>>, id: string, partition: number): void {
  const partitions = held.get(id);
  partitions?.delete(partition);
  if (partitions?.size === 0) held.delete(id);
}
