/* A little of everything that a node stores, and the requests that read it back. */

import assert from 'node:assert/strict';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { Produce } from '../../src/messages/00_produce.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { Metadata } from '../../src/messages/03_metadata.ts';
import { OffsetCommit } from '../../src/messages/08_offset_commit.ts';
import { OffsetFetch } from '../../src/messages/09_offset_fetch.ts';
import { FindCoordinator } from '../../src/messages/10_find_coordinator.ts';
import { JoinGroup } from '../../src/messages/11_join_group.ts';
import { SyncGroup } from '../../src/messages/14_sync_group.ts';
import { DescribeGroups } from '../../src/messages/15_describe_groups.ts';
import { InitProducerId } from '../../src/messages/22_init_producer_id.ts';
import { EndTxn } from '../../src/messages/26_end_txn.ts';
import { DescribeAcls } from '../../src/messages/29_describe_acls.ts';
import { DescribeConfigs } from '../../src/messages/32_describe_configs.ts';
import { DescribeClientQuotas } from '../../src/messages/48_describe_client_quotas.ts';
import { DescribeUserScramCredentials } from '../../src/messages/50_describe_user_scram_credentials.ts';
import { DescribeProducers } from '../../src/messages/61_describe_producers.ts';
import { DescribeTransactions } from '../../src/messages/65_describe_transactions.ts';
import { ConsumerGroupHeartbeat } from '../../src/messages/68_consumer_group_heartbeat.ts';
import { ConsumerGroupDescribe } from '../../src/messages/69_consumer_group_describe.ts';
import { ShareGroupHeartbeat } from '../../src/messages/76_share_group_heartbeat.ts';
import { ShareGroupDescribe } from '../../src/messages/77_share_group_describe.ts';
import { ShareFetch } from '../../src/messages/78_share_fetch.ts';
import { ShareAcknowledge } from '../../src/messages/79_share_acknowledge.ts';
import { StreamsGroupHeartbeat } from '../../src/messages/88_streams_group_heartbeat.ts';
import { StreamsGroupDescribe } from '../../src/messages/89_streams_group_describe.ts';
import { DescribeShareGroupOffsets } from '../../src/messages/90_describe_share_group_offsets.ts';
import type { ErrorCode } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { asProducerEpoch, asProducerId } from '../../src/model/ids.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import type { Api, MessageInput, MessageOf } from '../../src/protocol/schema.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { parseHostPort } from '../../src/settings/address.ts';
import { subtopology } from '../group/streams/streams_client.ts';
import { run } from '../support/command_line.ts';
import { ok } from '../support/log_world.ts';
import type { MonitoredNode } from '../support/monitored_node.ts';
import { realPorts } from '../support/real_broker.ts';
import { until } from '../support/until.ts';
import { FIRST_RELEASE, RELEASES_WITH_COPIES } from './releases.ts';

/** The password of the user ann. */
export const PASSWORD = 'a sample password';
const TRANSACTIONS = ['committed', 'aborted', 'open'];
const LONG_MS = 600_000;
const MAX_BYTES = 1_000_000;

/** @param storeUrl the object store, for the releases that use one */
export function sampleSettings(release: string, storeUrl: string): string[] {
  const common = [
    'offsets.topic.num.partitions=1',
    'group.initial.rebalance.delay.ms=0',
    'log.retention.ms=-1',
  ];
  if (release === FIRST_RELEASE) return common;
  const copies = [
    `backup.url=${storeUrl}/backup`,
    'backup.interval.ms=1000',
    `remote.log.storage.url=${storeUrl}/tier`,
    'remote.log.storage.system.enable=true',
    'remote.log.manager.task.interval.ms=200',
    'rlmm.config.remote.log.metadata.topic.num.partitions=1',
    'log.initial.task.delay.ms=0',
    'log.retention.check.interval.ms=1000',
  ];
  return [
    ...common,
    ...(RELEASES_WITH_COPIES.includes(release) ? copies : []),
    'transaction.state.log.num.partitions=1',
    'share.coordinator.state.topic.num.partitions=1',
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS;User:ann',
  ];
}

export function clientOf({ bootstrap }: MonitoredNode): ClusterClient {
  return new ClusterClient({
    ports: realPorts,
    bootstrapServers: [parseHostPort(bootstrap)!],
    clientId: 'sample',
  });
}

/** One line for each value of a response, and for the length of each list. */
export function flatten(value: unknown, path: string): string[] {
  if (Buffer.isBuffer(value)) return [`${path}=${value.toString('base64')}`];
  if (typeof value !== 'object' || value === null) return [`${path}=${value}`];
  const lines = Object.entries(value).flatMap(([key, each]) => flatten(each, `${path}.${key}`));
  return Array.isArray(value) ? [`${path}.length=${value.length}`, ...lines] : lines;
}

/** Sends requests, and retries them until no part of the response has an error. */
export function sender(client: ClusterClient) {
  return async <A extends Api>(
    api: A,
    maxVersion: number,
    request: MessageInput<A['request']>,
  ): Promise<MessageOf<A['response']>> => {
    const errorOf = (response: unknown) => {
      const line = flatten(response, api.name).find(each => /errorCode=[^0]/i.test(each));
      return line === undefined ? undefined : new Failure(Number(line.split('=')[1]) as ErrorCode, line);
    };
    return ok(await client.request('any', api, () => request, { maxVersion, errorOf }));
  };
}

type Send = ReturnType<typeof sender>;

/** Runs commands against a node. They must succeed. */
export function commander(node: MonitoredNode) {
  return async (line: string, input?: string): Promise<void> => {
    const { code, stderr } = await run([...line.split(' '), '-B', node.bootstrap], { input });
    assert.equal(code, 0, `${line}: ${stderr}`);
  };
}

/** Stores all kinds of data that the release knows, except those of sample_copies.ts. */
export async function writeSample(node: MonitoredNode, release: string): Promise<void> {
  const command = commander(node);
  await command('topic create orders -p 2 -c max.message.bytes=500000');
  for (const codec of ['none', 'gzip', 'snappy', 'lz4', 'zstd']) {
    await command(`produce orders -p 0 -K : -H codec=${codec} -z ${codec}`, 'a:1\nb:2\n');
  }
  await command('topic trim orders -p 0 --before 3 --execute');
  await command('config set broker log.cleaner.backoff.ms=20000');
  await command('quota set --user ann producer_byte_rate=1000');
  const client = clientOf(node);
  try {
    const send = sender(client);
    await writeClassicGroup(send);
    if (release === FIRST_RELEASE) return;
    await command('user add ann', `${PASSWORD}\n`);
    await command('acl add --allow-principal ann --operation Read --topic orders');
    await command('config set group/share share.auto.offset.reset=earliest');
    await writeTransactions(send);
    await writeNewGroups(send);
  } finally {
    client.close();
  }
}

async function writeClassicGroup(send: Send): Promise<void> {
  const groupId = 'classic';
  await send(FindCoordinator, 3, { key: groupId, keyType: 0, coordinatorKeys: [] });
  const protocols = [{ name: 'plain', metadata: Buffer.from('subscription') }];
  const { memberId, generationId } = await send(JoinGroup, 5, {
    groupId,
    memberId: '',
    groupInstanceId: 'pod-0',
    sessionTimeoutMs: LONG_MS,
    rebalanceTimeoutMs: LONG_MS,
    protocolType: 'sample',
    protocols,
  });
  await send(SyncGroup, 3, {
    groupId,
    memberId,
    generationId,
    assignments: [{ memberId, assignment: Buffer.from('work') }],
  });
  const partitions = [{ partitionIndex: 0, committedOffset: 7n, committedMetadata: 'note' }];
  await send(OffsetCommit, 8, {
    groupId,
    memberId,
    generationIdOrMemberEpoch: generationId,
    topics: [{ name: 'orders', topicId: ZERO_UUID, partitions }],
  });
}

async function writeTransactions(send: Send): Promise<void> {
  for (const transactionalId of TRANSACTIONS) {
    await send(FindCoordinator, 3, { key: transactionalId, keyType: 1, coordinatorKeys: [] });
    const started = await send(InitProducerId, 5, { transactionalId, transactionTimeoutMs: LONG_MS });
    const producer = {
      producerId: asProducerId(started.producerId),
      producerEpoch: asProducerEpoch(started.producerEpoch),
    };
    const record = { timestamp: BigInt(Date.now()), key: null, value: Buffer.from(transactionalId) };
    const records = [buildBatch([record], { ...producer, baseSequence: 0, isTransactional: true }).buffer];
    const topicData = [{ name: 'orders', topicId: ZERO_UUID, partitionData: [{ index: 1, records }] }];
    await send(Produce, 12, { transactionalId, acks: -1, timeoutMs: LONG_MS, topicData });
    if (transactionalId === 'open') continue;
    await send(EndTxn, 5, { ...producer, transactionalId, committed: transactionalId === 'committed' });
    await until(async () => {
      const { transactionStates } = await send(DescribeTransactions, 0, {
        transactionalIds: [transactionalId],
      });
      return transactionStates[0]!.transactionState.startsWith('Complete');
    });
  }
}

async function writeNewGroups(send: Send): Promise<void> {
  const joining = { memberId: 'member', memberEpoch: 0, rebalanceTimeoutMs: LONG_MS };
  const subscribedTopicNames = ['orders'];
  await send(ConsumerGroupHeartbeat, 1, {
    ...joining,
    groupId: 'consumer',
    subscribedTopicNames,
    topicPartitions: [],
  });
  const topology = { epoch: 0, subtopologies: [subtopology('0', { sourceTopics: ['orders'] })] };
  await send(StreamsGroupHeartbeat, 0, {
    ...joining,
    groupId: 'streams',
    endpointInformationEpoch: 0,
    processId: 'process',
    topology,
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
  });
  const member = { groupId: 'share', memberId: 'member' };
  let memberEpoch = 0;
  let topicId = '';
  await until(async () => {
    const response = await send(ShareGroupHeartbeat, 1, { ...member, memberEpoch, subscribedTopicNames });
    memberEpoch = response.memberEpoch;
    topicId = response.assignment?.topicPartitions[0]?.topicId ?? '';
    return topicId !== '';
  });
  const partition = { partitionIndex: 0, partitionMaxBytes: 0, acknowledgementBatches: [] };
  await send(ShareFetch, 1, {
    ...member,
    shareSessionEpoch: 0,
    maxWaitMs: 20_000,
    minBytes: 1,
    maxBytes: MAX_BYTES,
    maxRecords: 10,
    batchSize: 10,
    topics: [{ topicId, partitions: [partition] }],
    forgottenTopicsData: [],
  });
  // Accepted, released and accepted.
  const acknowledgementBatches = [{ firstOffset: 3n, lastOffset: 5n, acknowledgeTypes: [1, 2, 1] }];
  await send(ShareAcknowledge, 1, {
    ...member,
    shareSessionEpoch: 1,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
  });
}

/** Reads both partitions of the sample topic. */
export async function fetchSample(send: Send, isolationLevel: number) {
  const partitions = [3n, 0n].map((fetchOffset, partition) => ({
    partition,
    fetchOffset,
    partitionMaxBytes: MAX_BYTES,
  }));
  const { responses } = await send(Fetch, 12, {
    maxWaitMs: 0,
    minBytes: 0,
    isolationLevel,
    topics: [{ topic: 'orders', partitions }],
    forgottenTopicsData: [],
  });
  return responses[0]!.partitions;
}

/** Reads the quotas, users and ACLs. */
export async function readAccess(send: Send, release: string): Promise<string[]> {
  const answers = {
    quotas: (await send(DescribeClientQuotas, 1, { components: [], strict: false })).entries,
    ...(release !== FIRST_RELEASE && {
      users: await send(DescribeUserScramCredentials, 0, { users: null }),
      acls: await send(DescribeAcls, 3, {
        resourceTypeFilter: 1,
        resourceNameFilter: null,
        patternTypeFilter: 1,
        principalFilter: null,
        hostFilter: null,
        operation: 1,
        permissionType: 1,
      }),
    }),
  };
  return flatten(answers, 'sample');
}

/** Reads back what {@link writeSample} has stored. */
export async function readSample(send: Send, release: string): Promise<string[]> {
  const isFirst = release === FIRST_RELEASE;
  const group = (id: string) => ({ groupIds: [id], includeAuthorizedOperations: false });
  const setting = async (resourceType: number, resourceName: string, key: string) => {
    const { results } = await send(DescribeConfigs, 4, {
      resources: [{ resourceType, resourceName, configurationKeys: [key] }],
    });
    return results[0]!.configs[0]!.value;
  };
  const { clusterId, topics } = await send(Metadata, 12, {
    topics: [{ name: 'orders' }],
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: false,
  });
  const answers = {
    ids: [clusterId, topics[0]!.topicId],
    records: await fetchSample(send, 0),
    settings: [
      await setting(2, 'orders', 'max.message.bytes'),
      await setting(4, '', 'log.cleaner.backoff.ms'),
    ],
    producers: await send(DescribeProducers, 0, { topics: [{ name: 'orders', partitionIndexes: [0, 1] }] }),
    classic: await send(DescribeGroups, 5, { groups: ['classic'], includeAuthorizedOperations: false }),
    offsets: await send(OffsetFetch, 7, { groupId: 'classic', topics: null, groups: [] }),
    ...(!isFirst && {
      committed: await fetchSample(send, 1),
      transactions: await send(DescribeTransactions, 0, { transactionalIds: TRANSACTIONS }),
      groupSetting: await setting(32, 'share', 'share.auto.offset.reset'),
      consumer: await send(ConsumerGroupDescribe, 1, group('consumer')),
      streams: await send(StreamsGroupDescribe, 0, group('streams')),
      share: await send(ShareGroupDescribe, 1, group('share')),
      shareOffsets: await send(DescribeShareGroupOffsets, 1, {
        groups: [{ groupId: 'share', topics: null }],
      }),
    }),
  };
  return [...flatten(answers, 'sample'), ...(await readAccess(send, release))];
}
