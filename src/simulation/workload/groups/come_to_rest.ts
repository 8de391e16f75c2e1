import type { Clock } from '../../../model/ports.ts';
import { wait } from '../../../model/wait.ts';
import type { GroupSeat } from './group_seat.ts';

interface RestOptions {
  readonly clock: Clock;
  /** Whether the groups have nothing left to do. */
  readonly isSettled: () => boolean;
  /** The epochs of the groups, in words. */
  readonly epochs: () => string;
}

const CHECK_INTERVAL_MS = 200;
const CALM_MS = 10_000;

/** Whether the members of a stable group are those in the seats. One that has crashed stays in the group for a while. */
export function isStableWith(
  seats: readonly GroupSeat[],
  { members, state }: { readonly members: ReadonlyMap<string, unknown>; readonly state: string },
): boolean {
  return (
    state === 'Stable' &&
    members.size === seats.length &&
    seats.every(({ memberId }) => members.has(memberId))
  );
}

/**
 * Ends the changes of members, and waits until their groups have come to rest.
 * @throws {Error} when a group changes afterwards, without a reason
 */
export async function comeToRest(
  seats: readonly GroupSeat[],
  { clock, epochs, isSettled }: RestOptions,
): Promise<void> {
  for (const seat of seats) seat.settle();
  while (!isSettled()) await wait(clock, CHECK_INTERVAL_MS);
  const before = epochs();
  await wait(clock, CALM_MS);
  const after = epochs();
  if (after !== before) throw new Error(`Epochs rose without a change: ${before}, then ${after}`);
}
