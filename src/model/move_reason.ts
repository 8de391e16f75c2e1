/**
 * Why the planner changes a partition, the highest goal first. The keys are stored in the metadata, and must not change.
 * Moves that only balance copy at a limited rate.
 */
export const MOVE_REASONS = {
  replace: { text: 'its broker is dead or leaves', isBalance: false },
  replicas: { text: 'the number of replicas changes', isBalance: false },
  spread: { text: 'replicas share a rack or machine', isBalance: false },
  disk: { text: 'a disk is nearly full', isBalance: false },
  share: { text: 'evens out replicas', isBalance: true },
  leaders: { text: 'evens out leaders', isBalance: true },
  bytes: { text: 'evens out bytes', isBalance: true },
  traffic: { text: 'evens out traffic', isBalance: true },
} as const;

export type MoveReason = keyof typeof MOVE_REASONS;

/** Undefined for the moves of other tools, and for reasons of later releases. */
export function asMoveReason(text: string): MoveReason | undefined {
  return Object.hasOwn(MOVE_REASONS, text) ? (text as MoveReason) : undefined;
}

/** Whether the move improves a partition that has all its replicas. */
export function isOptional(reason: MoveReason | undefined): boolean {
  return reason !== undefined && reason !== 'replace' && reason !== 'replicas';
}

export function isForBalance(reason: MoveReason | undefined): boolean {
  return reason !== undefined && MOVE_REASONS[reason].isBalance;
}
