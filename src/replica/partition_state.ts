import { assert } from '../model/assert.ts';
import type { LeaderEpoch, NodeId, Uuid } from '../model/ids.ts';
import type { MoveReason } from '../model/move_reason.ts';

/** The part of a partition's metadata that its replicas use. */
export interface PartitionState {
  /** NO_NODE when there is no leader. */
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  /** Counts every change of the partition. */
  readonly partitionEpoch: number;
  /** The first one is the preferred leader. */
  readonly replicas: readonly NodeId[];
  /** Those that a reassignment adds. */
  readonly addingReplicas?: readonly NodeId[];
  readonly moveReason?: MoveReason | undefined;
  /** The log directory of each replica. */
  readonly directories?: readonly Uuid[];
  /** In-sync replicas. */
  readonly isr: readonly NodeId[];
  /** Eligible leader replicas. */
  readonly elr?: readonly NodeId[];
  /** No committed records were given up after this leader epoch began. */
  readonly cleanSinceEpoch?: LeaderEpoch;
  /** Whether that epoch began with a fork. */
  readonly isForked?: boolean;
  /** Whether it began with an empty log. */
  readonly isEmptied?: boolean;
  readonly lostEnd?: bigint;
}

/** Asserts that leader epochs only rise, and that each has one leader. */
export function assertSuccession(
  partition: { readonly name: string },
  before: PartitionState,
  after: PartitionState,
): void {
  if (after.leaderEpoch > before.leaderEpoch) return;
  if (after.leaderEpoch === before.leaderEpoch && after.leader === before.leader) return;
  assert(
    false,
    `${partition.name} gets leader ${after.leader} in epoch ${after.leaderEpoch}, after leader ${before.leader} in epoch ${before.leaderEpoch}`,
  );
}
