import { alterReassignments } from '../../client/admin/reassignments.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { reportOutcomes, reportProposal } from '../actions/report_outcomes.ts';
import type { CommandContext } from '../command_context.ts';
import type { ExitCode } from '../exit_codes.ts';

/** Cancels running moves, or only shows them. */
export async function cancelMoves(
  context: CommandContext,
  client: ClusterClient,
  ours: readonly TopicPartition[],
  execute: boolean,
): Promise<ExitCode | Failure> {
  if (!execute) {
    const outcomes = ours.map(target => ({ name: partitionKey(target), failure: undefined }));
    const nothingYet = 'Nothing was cancelled yet';
    return await reportProposal(context, outcomes, {
      noun: 'partition',
      done: 'would stay where it is',
      nothingYet,
    });
  }
  if (ours.length === 0) return await reportOutcomes(context, [], { noun: 'partition', done: 'cancelled' });
  const outcomes = await alterReassignments(
    client,
    ours.map(({ partition, topic: name }) => ({ topic: name, partition, replicas: null })),
  );
  if (failed(outcomes)) return outcomes;
  return await reportOutcomes(context, outcomes, { noun: 'partition', done: 'cancelled' });
}
