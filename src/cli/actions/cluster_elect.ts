import { findMisses, findReaders } from '../../admin/group_misses.ts';
import type { Outcome } from '../../client/admin/answers.ts';
import { electLeaders } from '../../client/admin/cluster.ts';
import { listLosses } from '../../client/admin/losses.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { NO_NODE } from '../../model/ids.ts';
import { allTopics, partitionsOf } from '../cluster/find_topics.ts';
import { noteMisses } from '../cluster/miss_notes.ts';
import type { CommandContext } from '../command_context.ts';
import { Misuse } from '../exit_codes.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes, reportProposal } from './report_outcomes.ts';

interface Options {
  readonly topic: readonly string[];
  readonly unclean?: boolean;
  readonly execute?: boolean;
}

export const clusterElect: Action<[], Options> = async (context, _args, options) => {
  const { execute = false, topic, unclean = false } = options;
  if (unclean && topic.length === 0)
    return new Misuse('--unclean can lose records, so it needs the partitions (-t)');
  const client = await context.connect();
  if (failed(client)) return client;
  const partitions = topic.length === 0 ? undefined : await partitionsOf(client, topic);
  if (failed(partitions)) return partitions;
  if (!execute) {
    const outcomes = await findDue(client, partitions, { isUnclean: unclean });
    if (failed(outcomes)) return outcomes;
    return await reportProposal(context, outcomes, {
      noun: 'partition',
      done: unclean ? 'would get a leader that may lack records' : 'would be led by its preferred replica',
      nothingYet: 'No leader was elected yet',
    });
  }
  const outcomes = unclean
    ? await electUnclean(context, client, partitions!)
    : await electLeaders(client, partitions, { isUnclean: false });
  if (failed(outcomes)) return outcomes;
  return await reportOutcomes(context, outcomes, {
    noun: 'partition',
    done: unclean ? 'has a leader' : 'led by its preferred replica',
  });
};

/** Reads the groups' offsets first: those that are committed after the election may be of new records. */
async function electUnclean(
  context: CommandContext,
  client: ClusterClient,
  partitions: readonly TopicPartition[],
): Promise<Outcome[] | Failure> {
  const offline = partitions.filter(each => client.metadata.partition(each)?.leader === NO_NODE);
  const epochs = new Map(
    offline.map(each => [partitionKey(each), client.metadata.partition(each)!.leaderEpoch]),
  );
  const readers = await findReaders(client, offline);
  const outcomes = await electLeaders(client, partitions, { isUnclean: true });
  if (failed(outcomes)) return outcomes;
  await noteLosses(context, client, partitions);
  const elected = new Set(outcomes.filter(({ failure }) => failure === undefined).map(({ name }) => name));
  const misses = failed(readers)
    ? readers
    : await findMisses(
        client,
        readers.filter(each => elected.has(partitionKey(each))),
        epochs,
      );
  noteMisses(context, misses);
  return outcomes;
}

/** An only replica without its log counts as the leader, but serves nobody, and no election changes that. */
async function noteLosses(
  context: CommandContext,
  client: ClusterClient,
  partitions: readonly TopicPartition[],
): Promise<void> {
  const alone = partitions.filter(each => client.metadata.partition(each)?.replicas.length === 1);
  const losses = alone.length === 0 ? [] : await listLosses(client);
  const lacking = new Set(failed(losses) ? [] : losses.map(partitionKey));
  for (const target of alone.filter(each => lacking.has(partitionKey(each))))
    context.note(
      `The only replica of ${partitionKey(target)} has lost records. If clients still wait, run "odradek cluster accept-loss -t ${target.topic}:${target.partition}".`,
    );
}

/** The partitions whose leader an election would change. */
async function findDue(
  client: ClusterClient,
  chosen: readonly TopicPartition[] | undefined,
  { isUnclean }: { readonly isUnclean: boolean },
): Promise<Outcome[] | Failure> {
  const topics = await allTopics(client);
  if (failed(topics)) return topics;
  const keys = chosen && new Set(chosen.map(partitionKey));
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions
      .filter(({ isr, leader, replicas }) =>
        isUnclean ? leader === NO_NODE : leader !== replicas[0] && isr.includes(replicas[0]!),
      )
      .map(({ partition }) => ({ name: partitionKey({ topic, partition }), failure: undefined }))
      .filter(({ name }) => keys === undefined || keys.has(name)),
  );
}
