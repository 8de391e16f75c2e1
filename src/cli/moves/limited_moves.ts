import { hasLimitedMoves, liftLimit, limitMoves } from '../../admin/move_limit.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { PlannedMove } from '../../controller/placement/layout.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { CommandContext } from '../command_context.ts';
import { formatRate } from '../output/units.ts';

const LIFT_COMMAND = '"odradek cluster reassign --throttle none"';

/** Says that a limit is in force. */
export function limitText(rate: number, isMoving: boolean): string {
  return isMoving
    ? `Replica moves copy at most ${formatRate(rate)} at each broker. ${LIFT_COMMAND} lifts this limit.`
    : `A limit of ${formatRate(rate)} for moving replicas is still set, although no replica is being moved. ${LIFT_COMMAND} lifts this limit.`;
}

interface LimitOptions {
  readonly moves: readonly PlannedMove[];
  /** Bytes a second for each broker. Without it there is no limit. */
  readonly rate: number | undefined;
}

/**
 * Makes moves under a limit, and lifts it when they are done. If they go on without this command, the limit stays, and
 * the user is told how to lift it.
 * @param run starts the moves and waits for them
 */
export async function underLimit<Result>(
  context: CommandContext,
  client: ClusterClient,
  { moves, rate }: LimitOptions,
  run: () => Promise<Result>,
): Promise<Result | Failure> {
  if (rate === undefined) return await run();
  // An interrupt between the steps would leave a limit that nobody is told about.
  context.handleInterrupts();
  const result = (await limitMoves(client, moves, rate)) ?? (await run());
  const goesOn = await hasLimitedMoves(client);
  if (goesOn === true) {
    context.note(
      `Moves go on, and copy at most ${formatRate(rate)} at each broker. When they are done, lift this limit: ${LIFT_COMMAND}`,
    );
    return result;
  }
  const failure = failed(goesOn) ? goesOn : await liftLimit(client);
  if (failure !== undefined) {
    context.note(
      `The limit of ${formatRate(rate)} may still be in force: ${failure.message}. ${LIFT_COMMAND} lifts it.`,
    );
  }
  return result;
}
