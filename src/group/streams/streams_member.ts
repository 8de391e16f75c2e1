import type { MemberState } from '../member_state.ts';
import { type HeldTasks, NO_TASKS } from './tasks.ts';

/** Where other instances of the application reach a member's state stores. */
interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** The member's own statements about itself. */
export interface StreamsFacts {
  readonly id: string;
  /** `group.instance.id` of a static member. */
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  /** The epoch of the topology that the member runs. */
  readonly topologyEpoch: number;
  /** Members of one process share its state directory, so a task is at one of them at most. */
  readonly processId: string;
  readonly endpoint: Endpoint | null;
  readonly clientTags: ReadonlyMap<string, string>;
}

export interface CurrentTasks {
  /** The epoch of the target that the member has reached; 0 for a new member, `AWAY` for an absent one. */
  readonly epoch: number;
  /** A member that missed the last response still has this epoch. */
  readonly previousEpoch: number;
  readonly state: MemberState;
  readonly assigned: HeldTasks;
  /** The tasks that the member must give up before it gets others. Empty unless the state is `unrevoked`. */
  readonly revoking: HeldTasks;
}

export interface StreamsMember {
  readonly facts: StreamsFacts;
  readonly current: CurrentTasks;
}

export const NEW_MEMBER: CurrentTasks = {
  epoch: 0,
  previousEpoch: 0,
  state: 'stable',
  assigned: NO_TASKS,
  revoking: NO_TASKS,
};
