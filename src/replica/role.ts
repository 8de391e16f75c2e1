import type { LeaderEpoch, NodeId } from '../model/ids.ts';

/** This broker's role for a partition. Each leader epoch is a new role. */
export type Role =
  | { readonly kind: 'none' }
  | { readonly kind: 'leading'; readonly epoch: LeaderEpoch }
  | { readonly kind: 'following'; readonly leader: NodeId; readonly epoch: LeaderEpoch };

export function sameRole(left: Role, right: Role): boolean {
  if (left.kind === 'none' || right.kind === 'none') return left.kind === right.kind;
  if (left.kind !== right.kind || left.epoch !== right.epoch) return false;
  return left.kind === 'leading' || right.kind === 'leading' || left.leader === right.leader;
}
