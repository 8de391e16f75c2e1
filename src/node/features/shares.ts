import type { CoreParts } from '../../broker/start/services.ts';
import type { StartContext } from '../../broker/start/start_context.ts';
import { type ApiHandler, type Handle, serve } from '../../handlers/api_handler.ts';
import type { FeatureServices } from '../../handlers/broker_services.ts';
import { handleShareFetch, refuseShareFetch } from '../../handlers/share/78_share_fetch.ts';
import { handleShareAcknowledge, refuseShareAcknowledge } from '../../handlers/share/79_share_acknowledge.ts';
import { handleInitializeShareGroupState } from '../../handlers/share/83_initialize_share_group_state.ts';
import { handleReadShareGroupState } from '../../handlers/share/84_read_share_group_state.ts';
import { handleWriteShareGroupState } from '../../handlers/share/85_write_share_group_state.ts';
import { handleDeleteShareGroupState } from '../../handlers/share/86_delete_share_group_state.ts';
import { handleReadShareGroupStateSummary } from '../../handlers/share/87_read_share_group_state_summary.ts';
import { ShareStateTopic } from '../../handlers/share/share_state_topic.ts';
import type { AutoTopics } from '../../handlers/topics/auto_topics.ts';
import { CreateTopics } from '../../messages/19_create_topics.ts';
import { ShareFetch } from '../../messages/78_share_fetch.ts';
import { ShareAcknowledge } from '../../messages/79_share_acknowledge.ts';
import { InitializeShareGroupState } from '../../messages/83_initialize_share_group_state.ts';
import { ReadShareGroupState } from '../../messages/84_read_share_group_state.ts';
import { WriteShareGroupState } from '../../messages/85_write_share_group_state.ts';
import { DeleteShareGroupState } from '../../messages/86_delete_share_group_state.ts';
import { ReadShareGroupStateSummary } from '../../messages/87_read_share_group_state_summary.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asUuid, NO_NODE } from '../../model/ids.ts';
import { memoryBudgets } from '../../model/memory_budgets.ts';
import { SHARE_STATE_TOPIC } from '../../model/topic_name.ts';
import { shareMetrics } from '../../monitor/collect/share_metrics.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import type { VersionRange } from '../../protocol/versions.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { groupSettings } from '../../settings/group_settings.ts';
import { topicSettings } from '../../settings/topic_settings.ts';
import { DeadLetterQueue } from '../../share/dead_letters/dead_letter_queue.ts';
import { SharePartitions } from '../../share/partitions/share_partitions.ts';
import { ShareSessions } from '../../share/share_sessions.ts';
import type { ShareStateApi, ShareStates } from '../../share/share_states.ts';
import { ShareStateClient } from '../../share/state/share_state_client.ts';
import { ShareStateCoordinator } from '../../share/state/share_state_coordinator.ts';
import { refuseShareStates } from '../../share/state/share_state_requests.ts';
import { CLUSTER_ACTION, IN_ORDER, READ_SHARED } from './api_options.ts';
import { coordinatorLog } from './coordinator_log.ts';
import type { Feature } from './feature.ts';

const SHARE_FEATURE = 'share.version';
/** The level of {@link SHARE_FEATURE} with dead letter queues (KIP-1191). */
const LEVEL_WITH_DEAD_LETTERS = 2;
const CREATE_TIMEOUT_MS = 10_000;
/** The number that the controller chooses by its settings. */
const BY_CONTROLLER = -1;

/** The delivery of records to members of share groups, and its stored state (KIP-932). */
export const SHARES: Feature<
  'shareCoordinator' | 'sharePartitions' | 'shareSessions' | 'shareStates' | 'shareStateTopic',
  'autoTopics'
> = {
  start(context, parts) {
    const stored = makeShareStates(context, parts);
    const services = { ...stored, ...makeShares(context, { ...parts, states: stored.shareStates }) };
    return {
      services,
      metrics: ({ clock }) => shareMetrics(services, clock),
      topicsDeleted: () => services.shareCoordinator.topicsDeleted(),
      connectionClosed: connectionId => services.shareSessions.connectionClosed(connectionId),
      stop() {
        services.shareCoordinator.close();
        services.shareStates.close();
      },
    };
  },
  apis: [
    serve(ShareFetch, '1-2', handleShareFetch, { rights: READ_SHARED, refuse: refuseShareFetch }),
    serve(ShareAcknowledge, '1-2', handleShareAcknowledge, {
      rights: READ_SHARED,
      refuse: refuseShareAcknowledge,
    }),
    serveShareState(InitializeShareGroupState, '0', handleInitializeShareGroupState),
    serveShareState(ReadShareGroupState, '0', handleReadShareGroupState),
    serveShareState(WriteShareGroupState, '0-1', handleWriteShareGroupState),
    serveShareState(DeleteShareGroupState, '0', handleDeleteShareGroupState),
    serveShareState(ReadShareGroupStateSummary, '0-1', handleReadShareGroupStateSummary),
  ],
};

function serveShareState<A extends ShareStateApi>(
  api: A,
  versions: VersionRange,
  handle: Handle<A>,
): ApiHandler {
  return serve(api, versions, handle, {
    rights: CLUSTER_ACTION,
    refuse: refuseShareStates<A>,
    ...IN_ORDER,
  });
}

function makeShareStates(
  { loggers, node, ports }: StartContext,
  parts: CoreParts & { readonly autoTopics: AutoTopics },
): Pick<FeatureServices, 'shareCoordinator' | 'shareStates' | 'shareStateTopic'> {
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

/** Makes what hands out the records of this broker's partitions to members of share groups. */
function makeShares(
  context: StartContext,
  parts: CoreParts & { readonly states: ShareStates },
): Pick<FeatureServices, 'sharePartitions' | 'shareSessions'> {
  const { loggers, node, ports } = context;
  const { metadata, states } = parts;
  const settingsOf = (name: string) =>
    groupSettings(node.current, metadata.image.configs.of({ type: ConfigResourceType.GROUP, name }));
  const { clock } = ports;
  const logger = loggers.of('share');
  const sharePartitions = new SharePartitions({
    states,
    deadLetters: makeDeadLetters(context, parts, settingsOf),
    clock,
    logger,
    settingsOf,
  });
  const shareSessions = new ShareSessions({
    maxSessions: () => node.current.groupShareMaxShareSessions,
    maxPartitions: memoryBudgets(ports.memory).shareSessionPartitions,
    left: (groupId, memberId, isLast) => {
      sharePartitions.release(groupId, memberId);
      if (isLast) sharePartitions.retire(groupId);
    },
  });
  return { sharePartitions, shareSessions };
}

function makeDeadLetters(
  { loggers, node, ports }: StartContext,
  { channel, cluster, metadata, peers }: CoreParts,
  settingsOf: SharePartitions['settingsOf'],
): DeadLetterQueue {
  return new DeadLetterQueue({
    cluster: {
      topic: name => {
        const topic = metadata.image.topics.byName(name);
        if (topic === undefined) return undefined;
        const own = metadata.image.configs.of({ type: ConfigResourceType.TOPIC, name });
        return {
          topicId: topic.id,
          isAllowed: topicSettings(node.current, own).errorsDeadletterqueueGroupEnable,
          leaders: topic.partitions.map(({ leader }) => leader),
        };
      },
      endpoint: id => cluster.endpoint(id),
      create: async name => {
        const configs = [
          { name: 'errors.deadletterqueue.group.enable', value: 'true' },
          // The dead letters have the time at which the records were given up.
          { name: 'message.timestamp.type', value: 'CreateTime' },
        ];
        const counts = { numPartitions: BY_CONTROLLER, replicationFactor: BY_CONTROLLER };
        const response = await channel.send(
          CreateTopics,
          { topics: [{ name, ...counts, assignments: [], configs }], timeoutMs: CREATE_TIMEOUT_MS },
          CREATE_TIMEOUT_MS,
        );
        if (failed(response)) return response;
        const code = (response.topics[0]?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR) as ErrorCode;
        if (code === Errors.NONE || code === Errors.TOPIC_ALREADY_EXISTS) return undefined;
        return new Failure(
          code,
          `Cannot create ${name}: ${response.topics[0]?.errorMessage ?? `error ${code}`}`,
        );
      },
    },
    peers,
    clock: ports.clock,
    logger: loggers.of('share'),
    settingsOf,
    isSupported: () => metadata.image.features.levelOf(SHARE_FEATURE) >= LEVEL_WITH_DEAD_LETTERS,
    rules: () => ({
      prefix: node.current.errorsDeadletterqueueTopicNamePrefix,
      mayCreate: node.current.errorsDeadletterqueueAutoCreateTopicsEnable,
    }),
  });
}
