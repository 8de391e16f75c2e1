import type { Failure } from '../../model/failure.ts';
import { asNodeId, nodeClientId } from '../../model/ids.ts';
import type { ClientSecurity } from '../../model/security.ts';
import { wait } from '../../model/wait.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import type { PeerConnectionOptions } from '../../peers/peer_connection.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import { ConnectionSecurity } from '../../security/login/connection_security.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import { Logins } from '../authentication/logins.ts';
import { TokenValidators } from '../authentication/token_validators.ts';
import { Listeners } from '../connections/listeners.ts';
import { ServedListeners } from '../connections/served_listeners.ts';
import { RivalWatch } from '../membership/rival_watch.ts';
import { refusalLog } from '../requests/refusal_log.ts';
import { RequestDispatcher } from '../requests/request_dispatcher.ts';
import { RequestStatistics } from '../requests/request_statistics.ts';
import type { StartContext } from './start_context.ts';

/** The connections of a node: those that it accepts and those that it opens. */
export interface NodeNetwork {
  readonly listeners: Listeners;
  readonly served: ServedListeners;
  readonly requests: RequestStatistics;
  readonly tokenValidators: TokenValidators;
  /** For brokers, at their inter-broker listener. */
  readonly peers: PeerClient;
  /** For controllers, at their listener. */
  readonly controllerPeers: PeerClient;
  /** For the quorum's fetches, which may wait long at the leader. */
  readonly quorumPeers: PeerClient;
  /** For further connections to brokers. */
  readonly toBrokers: PeerConnectionOptions;
  readonly toControllers: Omit<PeerConnectionOptions, 'traffic'>;
  /** The processes that answer as a broker with this node's id. */
  readonly brokerRivals: RivalWatch;
  /** The processes that answer as a controller with this node's id. */
  readonly controllerRivals: RivalWatch;
}

/** Settings that limit connections and may change at run time; `listeners` has the limits of single listeners. */
const CONNECTION_LIMITS = ['maxConnections', 'maxConnectionsPerIpOverrides', 'listeners'] as const;
/** Requests in flight have this time to complete. After it, those that wait for records or replicas fail. */
const GRACE_MS = 100;
const DRAIN_MS = 5_000;

export function makeNetwork(context: StartContext): NodeNetwork {
  const { audit, handlers, incarnationId, late, loggers, loop, node, ports, shutdown } = context;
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
    memory: ports.memory,
    logins: new Logins({
      clock,
      random,
      settings,
      services: () => late.opened.ifSet?.services,
      audit,
      tokens: listenerName => tokenValidators.of(listenerName),
    }),
    // The ports are opened before the metadata is read: no client has a quota until then.
    connected: host => late.opened.ifSet?.services.quotas.connected(host) ?? 0,
    isKnownNode: id => late.opened.ifSet?.services.metadata.image.cluster.isNode(asNodeId(id)) ?? false,
    closed: (connectionId, isByClient) => {
      late.controller.ifSet?.watch.connectionClosed(connectionId);
      for (const feature of late.opened.ifSet?.features ?? [])
        feature.connectionClosed?.(connectionId, isByClient);
    },
  });
  node.subscribe(CONNECTION_LIMITS, () => listeners.limitsChanged());
  const requests = new RequestStatistics(clock);
  const services = () => late.opened.value.services;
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
  const quorumPeers = new PeerClient(toControllers);
  drainAtShutdown(context, listeners);
  shutdown.at('close connections', () => {
    for (const each of [peers, controllerPeers, quorumPeers]) each.close();
    tokenValidators.stop();
  });
  const self = () => ({ nodeId, clusterId: services().directories.identity.clusterId, incarnationId });
  const served = new ServedListeners({ listeners, dispatcher, logger });
  const isOwn = (endpoint: Endpoint) => served.isOwn(endpoint);
  return {
    listeners,
    served,
    requests,
    tokenValidators,
    peers,
    controllerPeers,
    quorumPeers,
    toControllers,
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
  };
}

function drainAtShutdown({ ports, shutdown }: StartContext, listeners: Listeners): void {
  shutdown.at('stop accepting', async () => {
    await listeners.stopAccepting();
    const drained = listeners.drain(DRAIN_MS);
    shutdown.at('send last responses', () => drained);
    await Promise.race([drained, wait(ports.clock, GRACE_MS)]);
  });
}

/**
 * Opens the listeners, and opens and closes some when `listeners` changes. Connections wait until the node can answer
 * them.
 */
export async function listen(
  { late, loggers, node }: StartContext,
  { served }: NodeNetwork,
): Promise<Failure | undefined> {
  const change = async (settings: BrokerSettings): Promise<void> => {
    const before = served.all;
    const failure = await served.become(settings);
    if (failure !== undefined)
      loggers.of('broker').error('Cannot open a listener', { error: failure.message });
    if (served.all !== before) late.broker.ifSet?.membership.listenersChanged();
  };
  const failure = await served.become(node.current);
  if (failure === undefined) node.subscribe(['listeners'], settings => void change(settings));
  return failure;
}
