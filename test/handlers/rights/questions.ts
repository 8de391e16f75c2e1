import { Produce } from '../../../src/messages/00_produce.ts';
import { Fetch } from '../../../src/messages/01_fetch.ts';
import { ListOffsets } from '../../../src/messages/02_list_offsets.ts';
import { Metadata } from '../../../src/messages/03_metadata.ts';
import { OffsetCommit } from '../../../src/messages/08_offset_commit.ts';
import { OffsetFetch } from '../../../src/messages/09_offset_fetch.ts';
import { FindCoordinator } from '../../../src/messages/10_find_coordinator.ts';
import { JoinGroup } from '../../../src/messages/11_join_group.ts';
import { Heartbeat } from '../../../src/messages/12_heartbeat.ts';
import { LeaveGroup } from '../../../src/messages/13_leave_group.ts';
import { SyncGroup } from '../../../src/messages/14_sync_group.ts';
import { DescribeGroups } from '../../../src/messages/15_describe_groups.ts';
import { ListGroups } from '../../../src/messages/16_list_groups.ts';
import { ApiVersions } from '../../../src/messages/18_api_versions.ts';
import { CreateTopics } from '../../../src/messages/19_create_topics.ts';
import { DeleteTopics } from '../../../src/messages/20_delete_topics.ts';
import { DeleteRecords } from '../../../src/messages/21_delete_records.ts';
import { InitProducerId } from '../../../src/messages/22_init_producer_id.ts';
import { OffsetForLeaderEpoch } from '../../../src/messages/23_offset_for_leader_epoch.ts';
import { AddPartitionsToTxn } from '../../../src/messages/24_add_partitions_to_txn.ts';
import { AddOffsetsToTxn } from '../../../src/messages/25_add_offsets_to_txn.ts';
import { EndTxn } from '../../../src/messages/26_end_txn.ts';
import { WriteTxnMarkers } from '../../../src/messages/27_write_txn_markers.ts';
import { TxnOffsetCommit } from '../../../src/messages/28_txn_offset_commit.ts';
import { CreatePartitions } from '../../../src/messages/37_create_partitions.ts';
import { DeleteGroups } from '../../../src/messages/42_delete_groups.ts';
import { OffsetDelete } from '../../../src/messages/47_offset_delete.ts';
import { DescribeCluster } from '../../../src/messages/60_describe_cluster.ts';
import { DescribeProducers } from '../../../src/messages/61_describe_producers.ts';
import { DescribeTransactions } from '../../../src/messages/65_describe_transactions.ts';
import { ListTransactions } from '../../../src/messages/66_list_transactions.ts';
import { ConsumerGroupHeartbeat } from '../../../src/messages/68_consumer_group_heartbeat.ts';
import { ConsumerGroupDescribe } from '../../../src/messages/69_consumer_group_describe.ts';
import { DescribeTopicPartitions } from '../../../src/messages/75_describe_topic_partitions.ts';
import { ShareGroupHeartbeat } from '../../../src/messages/76_share_group_heartbeat.ts';
import { ShareGroupDescribe } from '../../../src/messages/77_share_group_describe.ts';
import { ShareFetch } from '../../../src/messages/78_share_fetch.ts';
import { ShareAcknowledge } from '../../../src/messages/79_share_acknowledge.ts';
import { InitializeShareGroupState } from '../../../src/messages/83_initialize_share_group_state.ts';
import { ReadShareGroupState } from '../../../src/messages/84_read_share_group_state.ts';
import { WriteShareGroupState } from '../../../src/messages/85_write_share_group_state.ts';
import { DeleteShareGroupState } from '../../../src/messages/86_delete_share_group_state.ts';
import { ReadShareGroupStateSummary } from '../../../src/messages/87_read_share_group_state_summary.ts';
import { StreamsGroupHeartbeat } from '../../../src/messages/88_streams_group_heartbeat.ts';
import { StreamsGroupDescribe } from '../../../src/messages/89_streams_group_describe.ts';
import { DescribeShareGroupOffsets } from '../../../src/messages/90_describe_share_group_offsets.ts';
import { AlterShareGroupOffsets } from '../../../src/messages/91_alter_share_group_offsets.ts';
import { DeleteShareGroupOffsets } from '../../../src/messages/92_delete_share_group_offsets.ts';
import { asProducerEpoch, asProducerId } from '../../../src/model/ids.ts';
import { ZERO_UUID } from '../../../src/model/uuid.ts';
import type { MessageInput } from '../../../src/protocol/schema.ts';
import { buildBatch } from '../../../src/records/build_batch.ts';
import type { ShareStateApi } from '../../../src/share/share_states.ts';
import { subtopology, topicInfo } from '../../group/streams/streams_client.ts';
import { ask, type Question } from '../questions/question.ts';
import { adminQuestions } from './admin_questions.ts';

/** A request, and the rights with which it is not refused. */
export interface RightsQuestion extends Question {
  /** `READ Topic data`. */
  readonly rights: readonly string[];
  /** The listener that gets the request; by default, a broker's. */
  readonly to?: 'controller';
  /** Set if the answer tells all that the client may do, which takes more questions than the API needs. */
  readonly tellsOperations?: true;
}

const withRights = (rights: readonly string[], question: Question): RightsQuestion => ({
  ...question,
  rights,
});

const withOperations = (rights: readonly string[], question: Question): RightsQuestion => ({
  ...withRights(rights, question),
  tellsOperations: true,
});

const record = { timestamp: 1n, key: null, value: Buffer.from('v') };
const plain = buildBatch([record]).buffer;
const transactional = buildBatch([record], {
  producerId: asProducerId(1n),
  producerEpoch: asProducerEpoch(0),
  baseSequence: 0,
  isTransactional: true,
}).buffer;

const produce = (version: number, records: Buffer, topic: { name: string; topicId: string }, id?: string) =>
  ask(Produce, version, {
    transactionalId: id ?? null,
    acks: -1,
    timeoutMs: 5000,
    topicData: [{ ...topic, partitionData: [{ index: 0, records: [records] }] }],
  });
const fetch = (version: number, topic: { topic: string } | { topicId: string }, replicaId = -1) =>
  ask(Fetch, version, {
    replicaId,
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: 1000,
    sessionEpoch: -1,
    topics: [{ ...topic, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }] }],
    forgottenTopicsData: [],
  });
const ofShareState = <A extends ShareStateApi>(
  api: A,
  topic: { readonly topicId: string; readonly partitions: readonly object[] },
) =>
  withRights(
    ['CLUSTER_ACTION Cluster'],
    ask(api, 0, { groupId: 'share', topics: [topic] } as unknown as MessageInput<A['request']>),
  );
const sharer = { groupId: 'fetchers', memberId: 'member' };
const accepted = {
  partitionIndex: 0,
  partitionMaxBytes: 0,
  acknowledgementBatches: [{ firstOffset: 0n, lastOffset: 0n, acknowledgeTypes: [1] }],
};
const metadata = (
  topics: { name: string | null; topicId: string }[] | null,
  { allowAutoTopicCreation = false } = {},
) => ask(Metadata, 12, { topics, allowAutoTopicCreation, includeTopicAuthorizedOperations: false });
const named = (name: string) => ({ name, topicId: ZERO_UUID });
const member = { generationId: 1, memberId: 'm', groupInstanceId: null };
const offsets = { partitions: [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: '' }] };
const producer = { producerId: 1n, producerEpoch: 0 };
const partition = { name: 'data', partitions: [0] };
const newTopic = { numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };

/**
 * Requests to a node that has the topics `data`, `other` and `doomed`, offsets of the group `g`, and an open transaction
 * of the transactional id `open`.
 * @param dataId the id of the topic `data`
 * @param doomedId the id of the topic `doomed`
 */
export const rightsQuestions = (
  dataId: string,
  doomedId: string,
): Readonly<Record<string, RightsQuestion>> => ({
  produce: withRights(['WRITE Topic data'], produce(11, plain, named('data'))),
  'produce nowhere': withRights(['WRITE Topic nope'], produce(11, plain, named('nope'))),
  'produce by id': withRights(['WRITE Topic data'], produce(13, plain, { name: '', topicId: dataId })),
  'produce in a transaction': withRights(
    ['WRITE TransactionalId tx', 'WRITE Topic data'],
    produce(11, transactional, named('data'), 'tx'),
  ),
  fetch: withRights(['READ Topic data'], fetch(12, { topic: 'data' })),
  'fetch nothing': withRights(['READ Topic nope'], fetch(12, { topic: 'nope' })),
  'fetch by id': withRights(['READ Topic data'], fetch(13, { topicId: dataId })),
  // A client that may not act as a node reads nothing as a follower (CVE-2018-1288).
  'fetch as a follower': withRights(['CLUSTER_ACTION Cluster'], fetch(12, { topic: 'data' }, 5)),
  'list offsets': withRights(
    ['DESCRIBE Topic data', 'DESCRIBE Topic nope'],
    ask(ListOffsets, 7, {
      replicaId: -1,
      isolationLevel: 0,
      topics: ['data', 'nope'].map(name => ({
        name,
        partitions: [{ partitionIndex: 0, timestamp: -2n }],
      })),
    }),
  ),
  'metadata of all topics': withRights(
    ['DESCRIBE Topic data', 'DESCRIBE Topic other', 'DESCRIBE Topic doomed'],
    metadata(null),
  ),
  'metadata by name': withRights(
    ['DESCRIBE Topic data', 'DESCRIBE Topic nope', 'DESCRIBE Topic __consumer_offsets'],
    metadata([named('data'), named('nope'), named('__consumer_offsets')]),
  ),
  'metadata by id': withRights(['DESCRIBE Topic data'], metadata([{ name: null, topicId: dataId }])),
  'metadata of a new topic': withRights(
    ['DESCRIBE Topic new', 'CREATE Topic new'],
    metadata([named('new')], { allowAutoTopicCreation: true }),
  ),
  'metadata of a new topic by any name': withRights(
    ['DESCRIBE Topic newer', 'CREATE Cluster'],
    metadata([named('newer')], { allowAutoTopicCreation: true }),
  ),
  'commit offsets': withRights(
    ['READ Group g', 'READ Topic data', 'READ Topic nope'],
    ask(OffsetCommit, 8, {
      groupId: 'g',
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [
        { name: 'data', ...offsets },
        { name: 'nope', ...offsets },
      ],
    }),
  ),
  'commit offsets by id': withRights(
    ['READ Group g', 'READ Topic data'],
    ask(OffsetCommit, 10, {
      groupId: 'g',
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [{ topicId: dataId, ...offsets }],
    }),
  ),
  'fetch offsets': withRights(
    ['DESCRIBE Group g', 'DESCRIBE Topic data'],
    ask(OffsetFetch, 8, {
      groups: [{ groupId: 'g', topics: [{ name: 'data', partitionIndexes: [0] }] }],
      requireStable: false,
    }),
  ),
  'fetch offsets by id': withRights(
    ['DESCRIBE Group g', 'DESCRIBE Topic data'],
    ask(OffsetFetch, 10, {
      groups: [{ groupId: 'g', topics: [{ topicId: dataId, partitionIndexes: [0] }] }],
      requireStable: false,
    }),
  ),
  'fetch offsets before groups were listed': withRights(
    ['DESCRIBE Group g', 'DESCRIBE Topic data'],
    ask(OffsetFetch, 5, { groupId: 'g', topics: [{ name: 'data', partitionIndexes: [0] }] }),
  ),
  'fetch offsets in version 1': withRights(
    ['DESCRIBE Group g', 'DESCRIBE Topic data'],
    ask(OffsetFetch, 1, { groupId: 'g', topics: [{ name: 'data', partitionIndexes: [0] }] }),
  ),
  'fetch all offsets': withRights(
    ['DESCRIBE Group g', 'DESCRIBE Topic data'],
    ask(OffsetFetch, 8, { groups: [{ groupId: 'g', topics: null }], requireStable: false }),
  ),
  'find the coordinator of a group': withRights(
    ['DESCRIBE Group g'],
    ask(FindCoordinator, 4, { keyType: 0, coordinatorKeys: ['g'] }),
  ),
  'find one coordinator': withRights(['DESCRIBE Group g'], ask(FindCoordinator, 3, { keyType: 0, key: 'g' })),
  'find the coordinator of a transaction': withRights(
    ['DESCRIBE TransactionalId tx'],
    ask(FindCoordinator, 4, { keyType: 1, coordinatorKeys: ['tx'] }),
  ),
  'find the coordinator of a share group': withRights(
    ['CLUSTER_ACTION Cluster'],
    ask(FindCoordinator, 6, { keyType: 2, coordinatorKeys: ['g:BBBBBBBBBBBBBBBBBBBBBA:0'] }),
  ),
  'join a group': withRights(
    ['READ Group j'],
    ask(JoinGroup, 9, {
      groupId: 'j',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      memberId: '',
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
    }),
  ),
  'join a group in version 5': withRights(
    ['READ Group j'],
    ask(JoinGroup, 5, {
      groupId: 'j',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      memberId: '',
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
    }),
  ),
  heartbeat: withRights(['READ Group g'], ask(Heartbeat, 4, { groupId: 'g', ...member })),
  'leave a group': withRights(
    ['READ Group g'],
    ask(LeaveGroup, 5, { groupId: 'g', members: [{ memberId: 'm', groupInstanceId: null }] }),
  ),
  'leave a group in version 2': withRights(
    ['READ Group g'],
    ask(LeaveGroup, 2, { groupId: 'g', memberId: 'm' }),
  ),
  'sync a group': withRights(
    ['READ Group g'],
    ask(SyncGroup, 5, {
      groupId: 'g',
      ...member,
      protocolType: 'consumer',
      protocolName: 'range',
      assignments: [],
    }),
  ),
  'join a consumer group': withRights(
    ['READ Group c', 'DESCRIBE Topic data', 'DESCRIBE Topic nope'],
    ask(ConsumerGroupHeartbeat, 0, {
      groupId: 'c',
      memberId: 'member',
      memberEpoch: 0,
      rebalanceTimeoutMs: 10_000,
      subscribedTopicNames: ['data', 'nope'],
      topicPartitions: [],
    }),
  ),
  'describe consumer groups': withRights(
    ['DESCRIBE Group c', 'DESCRIBE Group nope', 'DESCRIBE Topic data'],
    ask(ConsumerGroupDescribe, 1, { groupIds: ['c', 'nope'], includeAuthorizedOperations: false }),
  ),
  'join a share group': withRights(
    ['READ Group joined', 'DESCRIBE Topic data', 'DESCRIBE Topic nope'],
    ask(ShareGroupHeartbeat, 1, {
      groupId: 'joined',
      memberId: 'member',
      memberEpoch: 0,
      subscribedTopicNames: ['data', 'nope'],
    }),
  ),
  'describe share groups': withRights(
    ['DESCRIBE Group s', 'DESCRIBE Group nope', 'DESCRIBE Topic data'],
    ask(ShareGroupDescribe, 1, { groupIds: ['s', 'nope'], includeAuthorizedOperations: false }),
  ),
  'fetch records for a share group': withRights(
    ['READ Group fetchers', 'READ Topic data'],
    ask(ShareFetch, 2, {
      ...sharer,
      shareSessionEpoch: 0,
      maxWaitMs: 100,
      minBytes: 1,
      maxBytes: 1000,
      maxRecords: 10,
      batchSize: 10,
      topics: [{ topicId: dataId, partitions: [{ ...accepted, acknowledgementBatches: [] }] }],
      forgottenTopicsData: [],
    }),
  ),
  'acknowledge records of a share group': withRights(
    ['READ Group fetchers', 'READ Topic data'],
    ask(ShareAcknowledge, 2, {
      ...sharer,
      shareSessionEpoch: 1,
      topics: [{ topicId: dataId, partitions: [accepted] }],
    }),
  ),
  'change start offsets': withRights(
    ['READ Group offsets', 'READ Topic data', 'READ Topic nope'],
    ask(AlterShareGroupOffsets, 0, {
      groupId: 'offsets',
      topics: ['data', 'nope'].map(topicName => ({
        topicName,
        partitions: [{ partitionIndex: 0, startOffset: 0n }],
      })),
    }),
  ),
  'describe start offsets': withRights(
    ['DESCRIBE Group offsets', 'DESCRIBE Topic data', 'DESCRIBE Topic nope'],
    ask(DescribeShareGroupOffsets, 1, {
      groups: [
        { groupId: 'offsets', topics: ['data', 'nope'].map(topicName => ({ topicName, partitions: [0] })) },
      ],
    }),
  ),
  'describe all start offsets': withRights(
    ['DESCRIBE Group offsets', 'DESCRIBE Topic data'],
    ask(DescribeShareGroupOffsets, 1, { groups: [{ groupId: 'offsets', topics: null }] }),
  ),
  'delete start offsets': withRights(
    ['DELETE Group offsets', 'READ Topic data', 'READ Topic nope'],
    ask(DeleteShareGroupOffsets, 0, {
      groupId: 'offsets',
      topics: [{ topicName: 'data' }, { topicName: 'nope' }],
    }),
  ),
  'join a streams group': withRights(
    ['READ Group app', 'DESCRIBE Topic data', 'DESCRIBE Topic app-state'],
    ask(StreamsGroupHeartbeat, 0, {
      groupId: 'app',
      memberId: 'member',
      memberEpoch: 0,
      endpointInformationEpoch: 0,
      rebalanceTimeoutMs: 10_000,
      topology: {
        epoch: 0,
        subtopologies: [
          subtopology('0', { sourceTopics: ['data'], stateChangelogTopics: [topicInfo('app-state')] }),
        ],
      },
      activeTasks: [],
      standbyTasks: [],
      warmupTasks: [],
      processId: 'process',
      clientTags: [],
    }),
  ),
  'describe streams groups': withRights(
    ['DESCRIBE Group app', 'DESCRIBE Group nope', 'DESCRIBE Topic data', 'DESCRIBE Topic app-state'],
    ask(StreamsGroupDescribe, 0, { groupIds: ['app', 'nope'], includeAuthorizedOperations: false }),
  ),
  'describe groups': withRights(
    ['DESCRIBE Group g', 'DESCRIBE Group nope'],
    ask(DescribeGroups, 6, { groups: ['g', 'nope'], includeAuthorizedOperations: false }),
  ),
  'list groups': withRights(['DESCRIBE Group g'], ask(ListGroups, 4, { statesFilter: [] })),
  'list all groups': withRights(['DESCRIBE Cluster'], ask(ListGroups, 4, { statesFilter: [] })),
  versions: withRights([], ask(ApiVersions, 3, { clientSoftwareName: 'test', clientSoftwareVersion: '1' })),
  'init a producer': withRights(
    ['IDEMPOTENT_WRITE Cluster'],
    ask(InitProducerId, 4, { transactionalId: null, transactionTimeoutMs: 1000 }),
  ),
  'init a producer of any topic': withRights(
    ['WRITE Topic whatever'],
    ask(InitProducerId, 4, { transactionalId: null, transactionTimeoutMs: 1000 }),
  ),
  'init a transactional producer': withRights(
    ['WRITE TransactionalId tx'],
    ask(InitProducerId, 4, { transactionalId: 'tx', transactionTimeoutMs: 1000 }),
  ),
  'find the ends of epochs': withRights(
    ['DESCRIBE Topic data'],
    ask(OffsetForLeaderEpoch, 4, {
      replicaId: -1,
      topics: [{ topic: 'data', partitions: [{ partition: 0, leaderEpoch: 0 }] }],
    }),
  ),
  'find the ends of epochs as a follower': withRights(
    ['CLUSTER_ACTION Cluster'],
    ask(OffsetForLeaderEpoch, 4, {
      replicaId: 5,
      topics: [{ topic: 'data', partitions: [{ partition: 0, leaderEpoch: 0 }] }],
    }),
  ),
  'add partitions to a transaction': withRights(
    ['WRITE TransactionalId tx', 'WRITE Topic data', 'WRITE Topic other'],
    ask(AddPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: 'tx',
      v3AndBelowProducerId: 1n,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: [partition, { name: 'other', partitions: [0] }],
    }),
  ),
  'add an internal topic to a transaction': withRights(
    ['WRITE TransactionalId tx', 'WRITE Topic __consumer_offsets'],
    ask(AddPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: 'tx',
      v3AndBelowProducerId: 1n,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: [partition, { name: '__consumer_offsets', partitions: [0] }],
    }),
  ),
  'add partitions to transactions': withRights(
    ['CLUSTER_ACTION Cluster'],
    ask(AddPartitionsToTxn, 5, {
      transactions: [{ transactionalId: 'tx', ...producer, verifyOnly: true, topics: [partition] }],
    }),
  ),
  'add offsets to a transaction': withRights(
    ['WRITE TransactionalId tx', 'READ Group g'],
    ask(AddOffsetsToTxn, 3, { transactionalId: 'tx', ...producer, groupId: 'g' }),
  ),
  'end a transaction': withRights(
    ['WRITE TransactionalId tx'],
    ask(EndTxn, 3, { transactionalId: 'tx', ...producer, committed: true }),
  ),
  'write markers': withRights(
    ['CLUSTER_ACTION Cluster'],
    ask(WriteTxnMarkers, 1, {
      markers: [
        {
          ...producer,
          transactionResult: false,
          topics: [{ name: 'data', partitionIndexes: [0] }],
          coordinatorEpoch: 0,
        },
      ],
    }),
  ),
  'write no markers': withRights(['ALTER Cluster'], ask(WriteTxnMarkers, 1, { markers: [] })),
  'initialize the state of a share partition': ofShareState(InitializeShareGroupState, {
    topicId: dataId,
    partitions: [{ partition: 0, stateEpoch: 1, startOffset: 0n }],
  }),
  'read the state of a share partition': ofShareState(ReadShareGroupState, {
    topicId: dataId,
    partitions: [{ partition: 0, leaderEpoch: 0 }],
  }),
  'write the state of a share partition': ofShareState(WriteShareGroupState, {
    topicId: dataId,
    partitions: [{ partition: 0, stateEpoch: 1, leaderEpoch: 0, startOffset: 1n, stateBatches: [] }],
  }),
  'read the start offset of a share partition': ofShareState(ReadShareGroupStateSummary, {
    topicId: dataId,
    partitions: [{ partition: 0, leaderEpoch: 0 }],
  }),
  'delete the state of a share partition': ofShareState(DeleteShareGroupState, {
    topicId: dataId,
    partitions: [{ partition: 0 }],
  }),
  'commit offsets in a transaction': withRights(
    ['WRITE TransactionalId tx', 'READ Group g', 'READ Topic data'],
    ask(TxnOffsetCommit, 3, {
      transactionalId: 'tx',
      groupId: 'g',
      ...producer,
      topics: [{ name: 'data', ...offsets }],
    }),
  ),
  'describe producers': withRights(
    ['READ Topic data', 'READ Topic nope'],
    ask(DescribeProducers, 0, {
      topics: ['data', 'nope', 'a b'].map(name => ({ name, partitionIndexes: [0] })),
    }),
  ),
  'describe transactions': withRights(
    ['DESCRIBE TransactionalId tx', 'DESCRIBE TransactionalId nope'],
    ask(DescribeTransactions, 0, { transactionalIds: ['tx', 'nope'] }),
  ),
  'describe an open transaction': withRights(
    ['DESCRIBE TransactionalId open', 'DESCRIBE Topic data', 'DESCRIBE Topic other'],
    ask(DescribeTransactions, 0, { transactionalIds: ['open'] }),
  ),
  'list transactions': withRights(
    ['DESCRIBE TransactionalId tx'],
    ask(ListTransactions, 1, { stateFilters: [], producerIdFilters: [] }),
  ),
  'describe partitions': withOperations(
    ['DESCRIBE Topic data', 'DESCRIBE Topic nope'],
    ask(DescribeTopicPartitions, 0, { topics: [{ name: 'data' }, { name: 'nope' }] }),
  ),
  'describe all partitions': withOperations(
    ['DESCRIBE Topic data', 'DESCRIBE Topic other'],
    ask(DescribeTopicPartitions, 0, { topics: [], responsePartitionLimit: 1 }),
  ),
  'operations on topics': withOperations(
    ['WRITE Topic data', 'ALTER_CONFIGS Topic data', 'DESCRIBE Topic nope'],
    ask(Metadata, 12, {
      topics: [named('data'), named('nope')],
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: true,
    }),
  ),
  'operations on partitions': withOperations(
    ['WRITE Topic data', 'DELETE Topic data'],
    ask(DescribeTopicPartitions, 0, { topics: [{ name: 'data' }] }),
  ),
  'operations on groups': withOperations(
    ['READ Group g', 'DELETE Group g'],
    ask(DescribeGroups, 5, { groups: ['g'], includeAuthorizedOperations: true }),
  ),
  'operations on the cluster': withOperations(
    ['ALTER Cluster', 'CREATE Cluster'],
    ask(DescribeCluster, 1, { includeClusterAuthorizedOperations: true, endpointType: 1 }),
  ),
  'operations on the cluster in its metadata': withOperations(
    ['ALTER Cluster', 'CREATE Cluster'],
    ask(Metadata, 8, {
      topics: [],
      allowAutoTopicCreation: false,
      includeClusterAuthorizedOperations: true,
      includeTopicAuthorizedOperations: false,
    }),
  ),
  ...adminQuestions,
  'delete offsets': withRights(
    ['DELETE Group g', 'READ Topic data', 'READ Topic nope'],
    ask(OffsetDelete, 0, {
      groupId: 'g',
      topics: ['data', 'nope'].map(name => ({ name, partitions: [{ partitionIndex: 0 }] })),
    }),
  ),
  'delete groups': withRights(
    ['DELETE Group g', 'DELETE Group nope'],
    ask(DeleteGroups, 2, { groupsNames: ['g', 'nope'] }),
  ),
  'delete records': withRights(
    ['DELETE Topic data', 'DELETE Topic nope'],
    ask(DeleteRecords, 2, {
      topics: ['data', 'nope'].map(name => ({ name, partitions: [{ partitionIndex: 0, offset: 0n }] })),
      timeoutMs: 5000,
    }),
  ),
  'create topics': withRights(
    ['CREATE Topic made', 'DESCRIBE_CONFIGS Topic made'],
    ask(CreateTopics, 7, { topics: [{ name: 'made', ...newTopic }], timeoutMs: 5000, validateOnly: true }),
  ),
  'create topics that exist': withRights(
    ['CREATE Topic data', 'CREATE Topic a b'],
    ask(CreateTopics, 7, {
      topics: ['data', 'a b', 'twice', 'twice', '__cluster_metadata'].map(name => ({ name, ...newTopic })),
      timeoutMs: 5000,
    }),
  ),
  'create any topic': withRights(
    ['CREATE Cluster', 'DESCRIBE_CONFIGS Topic made'],
    ask(CreateTopics, 7, { topics: [{ name: 'made', ...newTopic }], timeoutMs: 5000, validateOnly: true }),
  ),
  'create partitions': withRights(
    ['ALTER Topic data', 'ALTER Topic nope'],
    ask(CreatePartitions, 3, {
      topics: ['data', 'nope', 'twice', 'twice'].map(name => ({ name, count: 1, assignments: null })),
      timeoutMs: 5000,
      validateOnly: false,
    }),
  ),
  'delete a topic that may only be seen': withRights(
    ['DESCRIBE Topic doomed', 'DESCRIBE Topic nope', 'DESCRIBE Topic data'],
    ask(DeleteTopics, 6, {
      topics: [named('doomed'), named('nope'), { name: null, topicId: dataId }],
      timeoutMs: 5000,
    }),
  ),
  'delete a topic with all rights on the cluster': withRights(
    ['ALL Cluster'],
    ask(DeleteTopics, 6, { topics: [named('nope')], timeoutMs: 5000 }),
  ),
  'delete topics by id': withRights(
    ['DELETE Topic doomed'],
    ask(DeleteTopics, 6, { topics: [{ name: null, topicId: doomedId }], timeoutMs: 5000 }),
  ),
  'delete topics by name': withRights(
    ['DELETE Topic other', 'DELETE Topic nope'],
    ask(DeleteTopics, 5, { topicNames: ['other', 'nope'], timeoutMs: 5000 }),
  ),
});
