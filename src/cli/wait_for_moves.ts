import { listReassignments } from '../client/admin/reassignments.ts';
import type { ClusterClient } from '../client/cluster_client.ts';
import { partitionKey, type TopicPartition } from '../client/topic_partition.ts';
import { type Failure, failed } from '../model/failure.ts';
import { wait } from '../model/wait.ts';
import type { CommandContext } from './command_context.ts';
import { ExitCode } from './exit_codes.ts';

const LOOK_MS = 500;

/**
 * Waits until the moves of these partitions are done, and shows the progress. An interrupt ends the command, not the
 * moves.
 */
export async function waitForMoves(
  context: CommandContext,
  client: ClusterClient,
  partitions: readonly TopicPartition[],
): Promise<Failure | ExitCode> {
  const ours = new Set(partitions.map(partitionKey));
  let isInterrupted = false;
  context.handleInterrupts();
  void context.interrupted.then(() => {
    isInterrupted = true;
  });
  while (!isInterrupted) {
    const moves = await listReassignments(client);
    if (failed(moves)) return moves;
    const left = moves.filter(move => ours.has(partitionKey(move))).length;
    if (left === 0) break;
    context.progress.show(`${ours.size - left} of ${ours.size} partitions moved`);
    await Promise.race([wait(client.ports.clock, LOOK_MS), context.interrupted]);
  }
  context.progress.end();
  if (!isInterrupted) return ExitCode.ok;
  context.note(
    'The reassignments continue without this command: "odradek cluster reassign --list" shows them.',
  );
  return ExitCode.failed;
}
