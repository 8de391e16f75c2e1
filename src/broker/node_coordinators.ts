import { GroupCoordinator } from '../group/group_coordinator.ts';
import { endOffsets } from '../group/share/end_offsets.ts';
import type { AutoTopics } from '../handlers/auto_topics.ts';
import type { BrokerServices } from '../handlers/broker_services.ts';
import type { ProducerIdPool } from '../handlers/producer_id_pool.ts';
import { ShareStateTopic } from '../handlers/share_state_topic.ts';
import { TransactionTopic } from '../handlers/transaction_topic.ts';
import { failed } from '../model/failure.ts';
import { asPartitionIndex, asUuid, NO_NODE } from '../model/ids.ts';
import { GROUP_OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_STATE_TOPIC } from '../model/topic_name.ts';
import { PeerClient } from '../peers/peer_client.ts';
import { PartitionCoordinatorLog } from '../replica/partition_coordinator_log.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import { groupSettings } from '../settings/group_settings.ts';
import type { ShareStates } from '../share/share_states.ts';
import { ShareStateClient } from '../share/state/share_state_client.ts';
import { ShareStateCoordinator } from '../share/state/share_state_coordinator.ts';
import { type MarkerCluster, MarkerSender } from '../transaction/marker_sender.ts';
import { TransactionCoordinator } from '../transaction/transaction_coordinator.ts';
import { TransactionGate } from '../transaction/transaction_gate.ts';
import type { NodeMetadata } from './node_metadata.ts';
import type { NodeNetwork } from './node_network.ts';
import type { NodeReplication } from './node_replication.ts';
import type { StartContext } from './start_context.ts';

type CoordinatorNeeds = NodeNetwork & NodeMetadata & NodeReplication;

const TRANSACTION_FEATURE = 'transaction.version';

/** The log of a coordinator, which has damaged records replaced by those of another replica. */
function coordinatorLog(
  topic: string,
  { replicas, scrub }: NodeReplication,
  loadBufferBytes: number,
): PartitionCoordinatorLog {
  return new PartitionCoordinatorLog(topic, replicas, {
    loadBufferBytes,
    repair: partition => void scrub.scrub(partition),
  });
}

export function makeGroups(
  { loggers, node, ports }: StartContext,
  parts: CoordinatorNeeds,
  shareStates: ShareStates,
): GroupCoordinator {
  const { clock, random } = ports;
  const { cluster, peers } = parts;
  const topics = () => parts.metadata.image.topics;
  const leader = (topic: string, partition: number) => {
    const id = topics().byName(topic)?.partitions[partition]?.leader ?? NO_NODE;
    const endpoint = id === NO_NODE ? undefined : cluster.endpoint(id);
    return endpoint && { id, endpoint };
  };
  const own = (topic: string, index: number) => {
    const partition = parts.replicas.partition(topic, asPartitionIndex(index));
    const log = failed(partition) ? partition : partition.leaderLog();
    return failed(log) ? undefined : log.highWatermark;
  };
  return new GroupCoordinator({
    log: coordinatorLog(GROUP_OFFSETS_TOPIC, parts, node.current.offsetsLoadBufferSize),
    clock,
    random,
    logger: loggers.of('group'),
    settings: () => node.current,
    partitionCount: () => topics().byName(GROUP_OFFSETS_TOPIC)?.partitions.length ?? 0,
    settingsOf: name => {
      const own = parts.metadata.image.configs.of({ type: ConfigResourceType.GROUP, name });
      return groupSettings(node.current, own);
    },
    topics,
    shareStates,
    endOffsets: asked => endOffsets(asked, { leader, own, peers }),
  });
}

export function makeTransactions(
  { loggers, node, ports }: StartContext,
  parts: CoordinatorNeeds & { readonly autoTopics: AutoTopics; readonly producerIds: ProducerIdPool },
): Pick<BrokerServices, 'transactions' | 'transactionGate' | 'transactionTopic'> {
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

export function makeShareStates(
  { loggers, node, ports }: StartContext,
  parts: CoordinatorNeeds & { readonly autoTopics: AutoTopics },
): Pick<BrokerServices, 'shareCoordinator' | 'shareStates' | 'shareStateTopic'> {
  const { autoTopics, cluster, metadata, toBrokers } = parts;
  const { clock } = ports;
  const logger = loggers.of('share');
  const { nodeId } = node.current;
  const topics = () => metadata.image.topics;
  const partitions = () => topics().byName(SHARE_STATE_TOPIC)?.partitions ?? [];
  const partitionsOf = (topicId: string) => topics().byId(asUuid(topicId))?.partitions.length ?? 0;
  const shareCoordinator = new ShareStateCoordinator({
    log: coordinatorLog(SHARE_STATE_TOPIC, parts, node.current.shareCoordinatorLoadBufferSize),
    clock,
    logger,
    settings: () => node.current,
    partitionCount: () => partitions().length,
    partitionsOf,
  });
  const shareStateTopic = new ShareStateTopic({
    metadata,
    autoTopics,
    logger,
  });
  const shareStates = new ShareStateClient({
    nodeId,
    coordinator: shareCoordinator,
    cluster: {
      ready: () => shareStateTopic.ready(),
      partitionCount: () => partitions().length,
      leader: index => {
        const leader = partitions()[index]?.leader ?? NO_NODE;
        return leader === NO_NODE ? undefined : leader;
      },
      endpoint: id => cluster.endpoint(id),
      partitionsOf,
    },
    // Answers wait for the replicas of the state, and other requests on the same connection would wait with them.
    peers: new PeerClient(toBrokers),
    clock,
  });
  return { shareCoordinator, shareStateTopic, shareStates };
}
