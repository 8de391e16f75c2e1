import assert from 'node:assert/strict';
import { FindCoordinator } from '../../src/messages/10_find_coordinator.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import type { Api } from '../../src/protocol/schema.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { subtopology } from '../group/streams/streams_client.ts';
import { SingleNode } from '../support/single_node.ts';
import { type FieldValues, sizedRequest } from '../support/sized_request.ts';

/* Values with which requests that are made from their declarations get past the checks of their handlers. */

const topic = (index: number) => `topic${index}`;
const consumers = (index: number) => `consumers${index}`;
const sharers = (index: number) => `sharers${index}`;
const batch = buildBatch([{ timestamp: 1n, key: null, value: Buffer.from('v') }]).buffer;

/** Values of fields that many APIs have. */
const COMMON: FieldValues = {
  name: topic,
  topic,
  topicName: topic,
  topicNames: topic,
  resourceName: topic,
  resourceType: () => 2,
  groupId: index => `group${index}`,
  groups: index => `group${index}`,
  groupsNames: index => `group${index}`,
  timeoutMs: () => 10_000,
  replicaId: () => -1,
  currentLeaderEpoch: () => -1,
  leaderEpoch: () => 0,
};

const configs: FieldValues = { 'configs.name': () => 'retention.ms', value: () => '1000000' };

const ANY_ACL: FieldValues = {
  resourceTypeFilter: () => 2,
  resourceNameFilter: topic,
  patternTypeFilter: () => 3,
  principalFilter: () => null,
  hostFilter: () => null,
  operation: () => 1,
  permissionType: () => 1,
};

/** Values for single APIs. */
const VALUES: Readonly<Record<string, FieldValues>> = {
  Produce: { acks: () => -1, transactionalId: () => null, records: () => [batch] },
  Fetch: { maxBytes: () => 1_000_000, partitionMaxBytes: () => 1000, sessionEpoch: () => -1 },
  ListOffsets: { timestamp: () => -1n },
  OffsetCommit: { generationIdOrMemberEpoch: () => -1 },
  CreateTopics: {
    name: index => `new${index}`,
    numPartitions: () => 1,
    replicationFactor: () => 1,
    assignments: () => [],
    configs: () => [],
  },
  DeleteTopics: { name: index => `new${index}`, topicId: () => ZERO_UUID },
  AlterPartition: { brokerId: () => 1, 'newIsrWithEpochs.brokerEpoch': () => -1n },
  AssignReplicasToDirs: { brokerId: () => 1 },
  BrokerHeartbeat: {
    brokerId: () => 1,
    currentMetadataOffset: () => 1_000_000n,
    release: () => ({ version: '1', capabilities: [] }),
  },
  AllocateProducerIds: { brokerId: () => 1 },
  ApiVersions: { clientSoftwareName: () => 'test', clientSoftwareVersion: () => '1' },
  InitProducerId: { transactionalId: () => null, producerId: () => -1n, producerEpoch: () => -1 },
  JoinGroup: {
    sessionTimeoutMs: () => 10_000,
    rebalanceTimeoutMs: () => 10_000,
    groupInstanceId: () => 'static',
    protocolType: () => 'consumer',
  },
  ConsumerGroupHeartbeat: {
    groupId: consumers,
    memberId: () => 'member',
    rebalanceTimeoutMs: () => 10_000,
    subscribedTopicNames: topic,
    topicPartitions: () => [],
  },
  ConsumerGroupDescribe: { groupIds: consumers },
  ShareGroupHeartbeat: { groupId: sharers, memberId: () => 'member', subscribedTopicNames: topic },
  ShareGroupDescribe: { groupIds: sharers },
  ShareFetch: {
    memberId: () => 'member',
    maxBytes: () => 1000,
    maxRecords: () => 10,
    acknowledgementBatches: () => [],
    forgottenTopicsData: () => [],
  },
  ShareAcknowledge: {
    memberId: () => 'member',
    shareSessionEpoch: () => 1,
    acknowledgeTypes: () => 1,
  },
  DescribeShareGroupOffsets: { groupId: sharers },
  AlterShareGroupOffsets: { groupId: () => 'altered', startOffset: () => 0n },
  DeleteShareGroupOffsets: { groupId: () => 'altered' },
  StreamsGroupHeartbeat: {
    groupId: index => `streams${index}`,
    memberId: () => 'member',
    rebalanceTimeoutMs: () => 10_000,
    'topology.subtopologies': (_, length) =>
      Array.from({ length }, (_none, at) => subtopology(`${at}`, { sourceTopics: [topic(at)] })),
    activeTasks: () => [],
    standbyTasks: () => [],
    warmupTasks: () => [],
    taskOffsets: () => [],
    taskEndOffsets: () => [],
    clientTags: () => [],
  },
  StreamsGroupDescribe: { groupIds: index => `streams${index}` },
  ListConfigResources: { resourceTypes: () => 2 },
  AlterConfigs: configs,
  IncrementalAlterConfigs: configs,
  DescribeConfigs: { configurationKeys: () => 'retention.ms' },
  CreatePartitions: { count: () => 2, assignments: () => null },
  AlterPartitionReassignments: { replicas: () => 1 },
  AlterClientQuotas: {
    entity: index => [{ entityType: 'user', entityName: `user${index}` }],
    ops: () => [{ key: 'producer_byte_rate', value: 1000, remove: false }],
  },
  DescribeClientQuotas: { components: () => [] },
  CreateAcls: {
    resourcePatternType: () => 3,
    principal: index => `User:user${index}`,
    host: () => '*',
    operation: () => 3,
    permissionType: () => 3,
  },
  DescribeAcls: ANY_ACL,
  DeleteAcls: { ...ANY_ACL, principalFilter: index => `User:user${index}` },
  AlterUserScramCredentials: { deletions: () => [], mechanism: () => 1, iterations: () => 4096 },
};

const NO_LOGIN = 'only clients that have logged in may send it';

/** APIs that a plain connection can't use, and why. */
export const LEFT_OUT: Readonly<Record<string, string>> = {
  Envelope: 'it carries a request of another API',
  SaslHandshake: 'connections answer it before the login',
  SaslAuthenticate: 'connections answer it before the login',
  CreateDelegationToken: NO_LOGIN,
  RenewDelegationToken: NO_LOGIN,
  ExpireDelegationToken: NO_LOGIN,
  DescribeDelegationToken: NO_LOGIN,
};

export async function nodeWith(topics: number): Promise<{ node: SingleNode; ids: string[] }> {
  const node = await SingleNode.start([
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
  ]);
  const values = { ...COMMON, ...VALUES['CreateTopics'], name: topic };
  const request = sizedRequest(CreateTopics, { size: topics, version: 7, values });
  const created = await node.send(CreateTopics, 7, request);
  assert.ok(created.topics.every(({ errorCode }) => errorCode === 0));
  // Creates the topics for groups and for the state of share partitions.
  await node.send(FindCoordinator, 4, { key: '', keyType: 0, coordinatorKeys: ['group0'] });
  const ofShare = `group0:${created.topics[0]!.topicId}:0`;
  await node.send(FindCoordinator, 6, { key: '', keyType: 2, coordinatorKeys: [ofShare] });
  await node.time.advance(1000);
  return { node, ids: created.topics.map(({ topicId }) => topicId) };
}

/** The values of an API's fields, for a node of {@link nodeWith}. */
export function valuesFor(api: Api, { node, ids }: { node: SingleNode; ids: string[] }): FieldValues {
  const brokerEpoch = [...node.broker.image.cluster.brokers.values()][0]!.epoch;
  return { ...COMMON, topicId: index => ids[index], brokerEpoch: () => brokerEpoch, ...VALUES[api.name] };
}
