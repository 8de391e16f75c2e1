/* kafka-topics. Except for `--create`, `--topic` is a regular expression. */
import { describeConfigs } from '../../client/admin/configs.ts';
import { listReassignments } from '../../client/admin/reassignments.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { PartitionMetadata, TopicMetadata } from '../../client/cluster_metadata.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { NO_NODE } from '../../model/ids.ts';
import { topicAddPartitions } from '../actions/topic_add_partitions.ts';
import { topicAlter } from '../actions/topic_alter.ts';
import { topicCreate } from '../actions/topic_create.ts';
import { topicDelete } from '../actions/topic_delete.ts';
import type { CommandContext } from '../command_context.ts';
import { ExitCode, Misuse } from '../exit_codes.ts';
import type { Given, ToolAction } from './given.ts';
import { printLines } from './print_lines.ts';
import { matchingTopics } from './tool_input.ts';

/** The options that choose partitions. `wanted` is the number of replicas without those that a reassignment adds. */
const FILTERS: Readonly<
  Record<
    string,
    (partition: PartitionMetadata, counts: { readonly minIsr: number; readonly wanted: number }) => boolean
  >
> = {
  '--under-replicated-partitions': ({ isr }, { wanted }) => isr.length < wanted,
  '--under-min-isr-partitions': ({ isr, leader }, { minIsr }) => leader === NO_NODE || isr.length < minIsr,
  '--at-min-isr-partitions': ({ isr }, { minIsr }) => isr.length === minIsr,
  '--unavailable-partitions': ({ leader }) => leader === NO_NODE,
};

/** The options that only some actions have. */
const OWN_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  '--list': [],
  '--create': ['--partitions', '--replication-factor', '--replica-assignment', '--config'],
  '--alter': ['--partitions', '--config'],
  '--delete': [],
  '--describe': ['--topic-id', '--topics-with-overrides', ...Object.keys(FILTERS)],
};

export const topicsTool: ToolAction = async (context, _args, given) => {
  const action = given.choice(...Object.keys(OWN_OPTIONS));
  if (failed(action)) return action;
  const foreign = Object.values(OWN_OPTIONS)
    .flat()
    .find(option => given.has(option) && !OWN_OPTIONS[action]!.includes(option));
  if (foreign !== undefined) return new Misuse(`${foreign} cannot be combined with ${action}`);
  if (given.all('--topic').length > 1)
    return new Misuse('--topic is repeated: separate the topics by commas');
  const isRead = action === '--list' || action === '--describe';
  const pattern = isRead ? given.last('--topic') : given.required('--topic');
  if (failed(pattern)) return pattern;
  if (action === '--create') return await create(context, pattern!, given);
  const client = await context.connect();
  if (failed(client)) return client;
  const matching = await matchingTopics(client, pattern);
  if (failed(matching)) return matching;
  const id = given.last('--topic-id');
  // A dot in a name would also match other topics, and a pattern those with the offsets of groups.
  const named = isRead ? undefined : matching.find(({ name }) => name === pattern);
  const topics = (named === undefined ? matching : [named]).filter(
    ({ isInternal, topicId }) =>
      (id ?? topicId) === topicId &&
      (!isInternal || (!given.has('--exclude-internal') && (isRead || named !== undefined))),
  );
  const names = topics.map(({ name }) => name);
  if (action === '--list') return await printLines(context, names);
  if (topics.length === 0) {
    if (given.has('--if-exists') || (id ?? pattern) === undefined) return undefined;
    return new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, `The topic "${id ?? pattern}" does not exist`);
  }
  if (action === '--describe') return await describe(context, client, { topics, given });
  if (action === '--alter') return await alter(context, names, given);
  return await topicDelete(context, [names], { execute: true, ifExists: given.has('--if-exists') });
};

function create(context: CommandContext, name: string, given: Given): ReturnType<ToolAction> {
  const [partitions, replicas, assignment] = OWN_OPTIONS['--create']!.map(option => given.last(option));
  return topicCreate(context, [[name]], {
    ...(partitions !== undefined && { partitions }),
    ...(replicas !== undefined && { replicas }),
    ...(assignment !== undefined && { assignment }),
    config: given.all('--config'),
    ifNotExists: given.has('--if-not-exists'),
  });
}

async function alter(context: CommandContext, names: string[], given: Given): ReturnType<ToolAction> {
  const change = given.choice('--partitions', '--config');
  if (failed(change)) return change;
  if (change === '--config')
    return await topicAlter(context, [names], { config: given.all(change), unset: [] });
  for (const name of names) {
    const result = await topicAddPartitions(context, [name], { total: given.last(change)! });
    if ((result ?? ExitCode.ok) !== ExitCode.ok) return result;
  }
  return undefined;
}

async function describe(
  context: CommandContext,
  client: ClusterClient,
  { given, topics }: { readonly topics: readonly TopicMetadata[]; readonly given: Given },
): ReturnType<ToolAction> {
  const [allConfigs, moves] = await Promise.all([
    describeConfigs(
      client,
      topics.map(({ name }) => ({ type: 'topic', name })),
      { withSynonyms: false },
    ),
    listReassignments(client),
  ]);
  if (failed(allConfigs)) return allConfigs;
  // A user who may describe topics need not be allowed to list reassignments.
  const adding = new Map(failed(moves) ? [] : moves.map(move => [partitionKey(move), move.adding.length]));
  const filters = Object.keys(FILTERS).filter(option => given.has(option));
  const lines: string[][] = [];
  for (const [at, { name, partitions, topicId }] of topics.entries()) {
    const configs = allConfigs[at]!;
    if (failed(configs)) return configs;
    const wantedOf = ({ partition, replicas }: PartitionMetadata) =>
      replicas.length - (adding.get(partitionKey({ topic: name, partition })) ?? 0);
    const changed = configs.filter(({ source }) => source !== 'default');
    if (filters.length === 0 && (changed.length > 0 || !given.has('--topics-with-overrides'))) {
      lines.push([
        `Topic: ${name}`,
        `TopicId: ${topicId}`,
        `PartitionCount: ${partitions.length}`,
        `ReplicationFactor: ${wantedOf(partitions[0]!)}`,
        `Configs: ${changed.map(entry => `${entry.name}=${entry.value}`).join(',')}`,
      ]);
    }
    if (given.has('--topics-with-overrides')) continue;
    const minIsr = Number(configs.find(entry => entry.name === 'min.insync.replicas')?.value);
    for (const each of partitions) {
      const counts = { minIsr, wanted: wantedOf(each) };
      if (filters.length > 0 && !filters.some(option => FILTERS[option]!(each, counts))) continue;
      lines.push([
        '',
        `Topic: ${name}`,
        `Partition: ${each.partition}`,
        `Leader: ${each.leader === NO_NODE ? 'none' : each.leader}`,
        `Replicas: ${each.replicas.join(',')}`,
        `Isr: ${each.isr.join(',')}`,
      ]);
    }
  }
  return await printLines(context, lines);
}
