import type { CoreParts } from '../../broker/start/services.ts';
import type { StartContext } from '../../broker/start/start_context.ts';
import { serve } from '../../handlers/api_handler.ts';
import type { FeatureServices } from '../../handlers/broker_services.ts';
import type { AutoTopics } from '../../handlers/topics/auto_topics.ts';
import { handleInitProducerId } from '../../handlers/transactions/22_init_producer_id.ts';
import { handleAddPartitionsToTxn } from '../../handlers/transactions/24_add_partitions_to_txn.ts';
import { handleAddOffsetsToTxn } from '../../handlers/transactions/25_add_offsets_to_txn.ts';
import { handleEndTxn } from '../../handlers/transactions/26_end_txn.ts';
import { handleWriteTxnMarkers, refuseMarkers } from '../../handlers/transactions/27_write_txn_markers.ts';
import {
  handleTxnOffsetCommit,
  refuseTxnOffsetCommit,
} from '../../handlers/transactions/28_txn_offset_commit.ts';
import { handleDescribeTransactions } from '../../handlers/transactions/65_describe_transactions.ts';
import { handleListTransactions } from '../../handlers/transactions/66_list_transactions.ts';
import { handleAllocateProducerIds } from '../../handlers/transactions/67_allocate_producer_ids.ts';
import { ProducerIdPool } from '../../handlers/transactions/producer_id_pool.ts';
import { TransactionTopic } from '../../handlers/transactions/transaction_topic.ts';
import { InitProducerId } from '../../messages/22_init_producer_id.ts';
import { AddPartitionsToTxn } from '../../messages/24_add_partitions_to_txn.ts';
import { AddOffsetsToTxn } from '../../messages/25_add_offsets_to_txn.ts';
import { EndTxn } from '../../messages/26_end_txn.ts';
import { WriteTxnMarkers } from '../../messages/27_write_txn_markers.ts';
import { TxnOffsetCommit } from '../../messages/28_txn_offset_commit.ts';
import { DescribeTransactions } from '../../messages/65_describe_transactions.ts';
import { ListTransactions } from '../../messages/66_list_transactions.ts';
import { AllocateProducerIds } from '../../messages/67_allocate_producer_ids.ts';
import { TRANSACTION_STATE_TOPIC } from '../../model/topic_name.ts';
import { transactionMetrics } from '../../monitor/collect/transaction_metrics.ts';
import { type MarkerCluster, MarkerSender } from '../../transaction/marker_sender.ts';
import { TransactionCoordinator } from '../../transaction/transaction_coordinator.ts';
import { TransactionGate } from '../../transaction/transaction_gate.ts';
import { CLUSTER_ACTION, IN_ORDER } from './api_options.ts';
import { coordinatorLog } from './coordinator_log.ts';
import type { Feature } from './feature.ts';

const TRANSACTION_FEATURE = 'transaction.version';

/** Producer ids and transactions. */
export const TRANSACTIONS: Feature<
  'producerIds' | 'transactionGate' | 'transactions' | 'transactionTopic',
  'autoTopics'
> = {
  start(context, parts) {
    const producerIds = new ProducerIdPool({
      nodeId: context.node.current.nodeId,
      brokerEpoch: () => context.late.broker.value.membership.brokerEpoch,
      controller: parts.channel,
    });
    const services = { producerIds, ...makeTransactions(context, { ...parts, producerIds }) };
    return {
      services,
      metrics: ({ clock }) => transactionMetrics(services, clock),
      runDatedTasks: () => services.transactions.runDatedTasks(),
      stop: () => services.transactions.close(),
    };
  },
  apis: [
    serve(InitProducerId, '0-5', handleInitProducerId, {
      rights: [
        { right: 'WRITE TransactionalId', for: 'transactional producers' },
        { right: 'IDEMPOTENT_WRITE Cluster', or: 'WRITE any Topic', for: 'other producers' },
      ],
    }),
    serve(AddPartitionsToTxn, '0-5', handleAddPartitionsToTxn, {
      rights: [
        { right: 'WRITE TransactionalId', for: 'clients (versions 0 to 3)' },
        { right: 'WRITE Topic', for: 'clients (versions 0 to 3)', each: true },
        { right: 'CLUSTER_ACTION Cluster', for: 'brokers (from version 4)' },
      ],
    }),
    serve(AddOffsetsToTxn, '0-4', handleAddOffsetsToTxn, {
      rights: [{ right: 'WRITE TransactionalId' }, { right: 'READ Group' }],
    }),
    serve(EndTxn, '0-5', handleEndTxn, { rights: [{ right: 'WRITE TransactionalId' }] }),
    serve(WriteTxnMarkers, '1-2', handleWriteTxnMarkers, {
      rights: [{ right: 'CLUSTER_ACTION Cluster', or: 'ALTER Cluster' }],
      refuse: refuseMarkers,
    }),
    serve(TxnOffsetCommit, '0-6', handleTxnOffsetCommit, {
      rights: [
        { right: 'WRITE TransactionalId' },
        { right: 'READ Group' },
        { right: 'READ Topic', each: true },
      ],
      refuse: refuseTxnOffsetCommit,
    }),
    serve(DescribeTransactions, '0', handleDescribeTransactions, {
      rights: [
        { right: 'DESCRIBE TransactionalId', each: true },
        { right: 'DESCRIBE Topic', for: 'the topics of a transaction', each: true, denied: 'left out' },
      ],
    }),
    serve(ListTransactions, '0-2', handleListTransactions, {
      rights: [{ right: 'DESCRIBE TransactionalId', each: true, denied: 'left out' }],
    }),
    serve(AllocateProducerIds, '0', handleAllocateProducerIds, { rights: CLUSTER_ACTION, ...IN_ORDER }),
  ],
};

function makeTransactions(
  { loggers, node, ports }: StartContext,
  parts: CoreParts & { readonly autoTopics: AutoTopics; readonly producerIds: ProducerIdPool },
): Pick<FeatureServices, 'transactions' | 'transactionGate' | 'transactionTopic'> {
  const { autoTopics, channel, cluster, metadata, peers, producerIds } = parts;
  const { clock } = ports;
  const logger = loggers.of('transaction');
  const { nodeId } = node.current;
  const settings = () => node.current;
  const topics = () => metadata.image.topics;
  const partitionCount = () => topics().byName(TRANSACTION_STATE_TOPIC)?.partitions.length ?? 0;
  const leaders: MarkerCluster = {
    leader: (topic, partition) => {
      const found = topics().byName(topic)?.partitions[partition];
      if (found === undefined) return 'gone';
      return found.leader < 0 ? undefined : found.leader;
    },
    endpoint: id => cluster.endpoint(id),
  };
  const transactions = new TransactionCoordinator({
    log: coordinatorLog(TRANSACTION_STATE_TOPIC, parts, node.current.transactionStateLogLoadBufferSize),
    clock,
    logger,
    settings,
    partitionCount,
    feature: () => metadata.image.features.levelOf(TRANSACTION_FEATURE),
    newProducerId: () => producerIds.next(),
    markers: new MarkerSender({ cluster: leaders, peers, clock, logger }),
  });
  return {
    transactions,
    transactionGate: new TransactionGate({
      nodeId,
      coordinator: transactions,
      cluster: leaders,
      peers,
      clock,
      settings,
      partitionCount,
      stateTopic: TRANSACTION_STATE_TOPIC,
    }),
    transactionTopic: new TransactionTopic({
      metadata,
      cluster,
      peers,
      controller: channel,
      autoTopics,
      logger,
    }),
  };
}
