import type { Failure } from '../model/failure.ts';
import { asNodeId, nodeClientId } from '../model/ids.ts';
import type { ClientSecurity } from '../model/security.ts';
import { PeerClient } from '../peers/peer_client.ts';
import type { PeerConnectionOptions } from '../peers/peer_connection.ts';
import type { Endpoint } from '../peers/peer_sender.ts';
import { ConnectionSecurity } from '../security/login/connection_security.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import { ActiveControllerChannel } from './active_controller_channel.ts';
import { Listeners } from './listeners.ts';
import { Logins } from './logins.ts';
import { refusalLog } from './refusal_log.ts';
import { RemoteController } from './remote_controller.ts';
import { RequestDispatcher } from './request_dispatcher.ts';
import { RequestStatistics } from './request_statistics.ts';
import { RivalWatch } from './rival_watch.ts';
import { ServedListeners } from './served_listeners.ts';
import type { StartContext } from './start_context.ts';
import { TokenValidators } from './token_validators.ts';

/** The connections of a node: those that it accepts and those that it opens. */
export interface NodeNetwork {
  readonly listeners: Listeners;
  readonly tokenValidators: TokenValidators;
  readonly served: ServedListeners;
  readonly requests: RequestStatistics;
  /** For brokers, at their inter-broker listener. */
  readonly peers: PeerClient;
  /** For controllers, at their listener. */
  readonly controllerPeers: PeerClient;
  /** For the quorum's fetches, which may wait long at the leader. */
  readonly quorumPeers: PeerClient;
  /** For further connections to brokers. */
  readonly toBrokers: PeerConnectionOptions;
  /** The processes that answer as a broker with this node's id. */
  readonly brokerRivals: RivalWatch;
  /** The processes that answer as a controller with this node's id. */
  readonly controllerRivals: RivalWatch;
  readonly channel: ActiveControllerChannel;
}

/** Settings that limit connections and may change at run time; `listeners` has the limits of single listeners. */
const CONNECTION_LIMITS = ['maxConnections', 'maxConnectionsPerIpOverrides', 'listeners'] as const;

export function makeNetwork(context: StartContext): NodeNetwork {
  const { audit, handlers, incarnationId, loggers, loop, node, ports, started } = context;
  const { clock, network, random, tokens, web } = ports;
  const logger = loggers.of('broker');
  const { nodeId } = node.current;
  const settings = () => node.current;
  const tokenValidators = new TokenValidators({ clock, logger, settings, web });
  const listeners = new Listeners({
    network,
    clock,
    logger,
    settings,
    loop,
    logins: new Logins({
      clock,
      random,
      settings,
      services: () => started.services,
      audit,
      tokens: listenerName => tokenValidators.of(listenerName),
    }),
    // The ports are opened before the metadata is read: no client has a quota until then.
    connected: host => started.services?.quotas.connected(host) ?? 0,
    isKnownNode: id => started.metadata?.image.cluster.isNode(asNodeId(id)) ?? false,
    closed: connectionId => {
      started.controllerHost?.watch.connectionClosed(connectionId);
      started.services?.shareSessions.connectionClosed(connectionId);
    },
  });
  node.subscribe(CONNECTION_LIMITS, () => listeners.limitsChanged());
  const requests = new RequestStatistics(clock);
  const services = () => started.services!;
  const dispatcher = new RequestDispatcher({ handlers, services, logger, statistics: requests });
  const clientId = nodeClientId(nodeId);
  const refused = refusalLog(clock, logger);
  const connect = (security: () => ClientSecurity) => ({
    network,
    clock,
    clientId,
    security: new ConnectionSecurity({ security, random, tokens }),
    refused,
  });
  const toBrokers = connect(() => settings().interBrokerSecurity);
  const toControllers = connect(() => settings().controllerSecurity);
  const peers = new PeerClient(toBrokers);
  const controllerPeers = new PeerClient(toControllers);
  const self = () => ({ nodeId, clusterId: started.directories?.identity.clusterId, incarnationId });
  const served = new ServedListeners({ listeners, dispatcher, logger });
  const isOwn = (endpoint: Endpoint) => served.isOwn(endpoint);
  return {
    listeners,
    tokenValidators,
    served,
    requests,
    peers,
    controllerPeers,
    quorumPeers: new PeerClient(toControllers),
    toBrokers: { ...toBrokers, traffic: peers.traffic },
    brokerRivals: new RivalWatch({
      peers,
      self,
      listenerName: () => settings().interBrokerListenerName,
      isOwn,
    }),
    controllerRivals: new RivalWatch({
      peers: controllerPeers,
      self,
      listenerName: () => settings().controllerListenerNames[0]!,
      isOwn,
    }),
    channel: new ActiveControllerChannel({
      quorum: () => started.quorum!,
      controller: () => started.controllerHost?.controller,
      remote: new RemoteController(toControllers),
      clock,
      settings,
      handlers,
      services,
      metadataOffset: () => started.metadata!.image.lastOffset,
    }),
  };
}

/**
 * Opens the listeners, and opens and closes some when `listeners` changes. Connections wait until the node can answer
 * them.
 */
export async function listen(
  { loggers, node, started }: StartContext,
  { served }: NodeNetwork,
): Promise<Failure | undefined> {
  const change = async (settings: BrokerSettings): Promise<void> => {
    const before = served.all;
    const failure = await served.become(settings);
    if (failure !== undefined)
      loggers.of('broker').error('Cannot open a listener', { error: failure.message });
    if (served.all !== before) started.membership?.listenersChanged();
  };
  const failure = await served.become(node.current);
  if (failure === undefined) node.subscribe(['listeners'], settings => void change(settings));
  return failure;
}
