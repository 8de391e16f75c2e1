import { describeConfigs } from '../../client/admin/configs.ts';
import { findImports } from '../../client/admin/imports.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { TopicMetadata } from '../../client/cluster_metadata.ts';
import { listOffsets } from '../../client/list_offsets.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../messages/02_list_offsets.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { NO_NODE } from '../../model/ids.ts';
import { allTopics, findTopics } from '../cluster/find_topics.ts';
import { type Block, facts, table, text, titled } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';

export const topicDescribe: Action<[names: string[]], object> = async (context, [names]) => {
  const client = await context.connect();
  if (failed(client)) return client;
  const topics = await (names.length === 0 ? allTopics(client) : findTopics(client, names));
  if (failed(topics)) return topics;
  const described = [];
  for (const topic of topics) {
    if (names.length === 0 && topic.isInternal) continue;
    const one = await describe(client, topic);
    if (failed(one)) return one;
    described.push(one);
  }
  const blocks = described.length === 0 ? [text('There are no topics.')] : described.flatMap(toBlocks);
  await context.output.show(described, ...blocks);
  return undefined;
};

async function describe(client: ClusterClient, topic: TopicMetadata) {
  const targets = topic.partitions.map(({ partition }) => ({ topic: topic.name, partition }));
  const ask = (timestamp: bigint) =>
    listOffsets(
      client,
      // Skips partitions without a leader, which would only time out.
      targets
        .filter(target => client.metadata.partition(target)?.leader !== NO_NODE)
        .map(target => ({ ...target, timestamp })),
      { isolationLevel: 'read_uncommitted' },
    );
  const [earliest, latest, configs, importOf] = await Promise.all([
    ask(EARLIEST_TIMESTAMP),
    ask(LATEST_TIMESTAMP),
    describeConfigs(client, [{ type: 'topic', name: topic.name }]),
    findImports(client, [topic.name]),
  ]);
  if (failed(configs)) return configs;
  const [entries] = configs;
  if (failed(entries)) return entries as Failure;
  const offsetIn = (found: typeof earliest, key: string) => {
    const result = found.get(key);
    return result === undefined || failed(result) ? null : result.offset;
  };
  return {
    name: topic.name,
    topicId: topic.topicId,
    isInternal: topic.isInternal,
    ...importOf(topic.name),
    replicationFactor: Math.max(0, ...topic.partitions.map(({ replicas }) => replicas.length)),
    configs: (entries ?? [])
      .filter(({ source }) => source === 'topic')
      .map(({ name, value }) => ({ name, value })),
    partitions: topic.partitions.map(partition => {
      const key = partitionKey({ topic: topic.name, partition: partition.partition });
      return {
        ...partition,
        leader: partition.leader === NO_NODE ? null : partition.leader,
        earliestOffset: offsetIn(earliest, key),
        latestOffset: offsetIn(latest, key),
      };
    }),
  };
}

type Described = Exclude<Awaited<ReturnType<typeof describe>>, Failure>;

function toBlocks({
  configs,
  isHalfRestored,
  isInternal,
  mirror,
  name,
  partitions,
  replicationFactor,
  topicId,
}: Described): Block[] {
  return [
    facts([
      ['Topic', name],
      ['Id', topicId],
      ['Partitions', partitions.length],
      ['Replicas', replicationFactor],
      ...(isInternal ? ([['Internal', 'yes']] as const) : []),
      ...(isHalfRestored ? ([['State', 'restore unfinished: read-only, and lacks records']] as const) : []),
      ...(mirror === null ? [] : ([['State', `read-only: the mirror ${mirror} copies it`]] as const)),
    ]),
    titled(
      'Changed settings',
      table(
        [
          { header: 'KEY', value: row => row.name },
          { header: 'VALUE', value: row => row.value, canBeShortened: true },
        ],
        configs,
        {
          empty: `The topic uses the defaults of the cluster. "odradek config get topic/${name}" shows them.`,
        },
      ),
    ),
    titled(
      'Partitions',
      table(
        [
          { header: 'PARTITION', value: row => row.partition, isRight: true },
          { header: 'LEADER', value: (row, paint) => row.leader ?? paint.bad('none'), isRight: true },
          { header: 'EPOCH', value: row => row.leaderEpoch, isRight: true, isWide: true },
          { header: 'REPLICAS', value: row => row.replicas },
          {
            header: 'IN SYNC',
            value: ({ isr, replicas }, paint) =>
              isr.length < replicas.length ? paint.warning(isr.join(',')) : isr.join(','),
          },
          {
            header: 'OFFLINE',
            isOptional: true,
            value: (row, paint) => row.offlineReplicas.map(id => paint.bad(String(id))),
          },
          { header: 'EARLIEST', value: row => row.earliestOffset, isRight: true },
          { header: 'LATEST', value: row => row.latestOffset, isRight: true },
        ],
        partitions,
        { empty: 'None' },
      ),
    ),
  ];
}
