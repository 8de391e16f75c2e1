import { ClockWatch, type Witness } from '../../broker/clock/clock_watch.ts';
import type { GuardedClock } from '../../broker/clock/guarded_clock.ts';
import { writeTrustedTime } from '../../broker/clock/trusted_time_file.ts';
import type { CoreParts } from '../../broker/start/services.ts';
import { gauge, type MetricFamily } from '../../monitor/metric.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import { endpointOfNode } from '../../peers/peer_sender.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { Feature } from './feature.ts';

/** Brokers are asked for their time only while the voters are fewer than this, so large clusters ask no more. */
const ENOUGH_WITNESSES = 4;

/** The comparison of this node's clock with those of other nodes. */
export const CLOCKS: Feature = {
  apis: [],
  start: ({ guardedClock: clock, impairments, loggers, node, ports: { disk }, shutdown }, parts) => {
    if (clock === undefined) return { services: {} };
    const directory = parts.directories.metadataDirectory;
    // A request that times out closes its connection, which must not be one that elections use.
    const clients = {
      controllerPeers: new PeerClient(parts.toControllers),
      peers: new PeerClient(parts.toBrokers),
    };
    const watch = new ClockWatch({
      clock,
      logger: loggers.of('broker'),
      witnesses: () => witnessesOf({ ...parts, ...clients }, node.current),
      suspicionChanged: isSuspect => impairments.set('clock', null, isSuspect),
      outvoted: () => {
        // A broker gives up the quorum's lead with its demotion.
        if (!node.current.roles.includes('broker')) parts.quorum.stepDown();
      },
      storeTime: time => writeTrustedTime(disk, directory, time),
    });
    parts.metadata.subscribe('waiters', { metadataChanged: () => watch.witnessesChanged() });
    shutdown.at('stop tasks', () => watch.stop());
    shutdown.at('close connections', () => {
      for (const client of Object.values(clients)) client.close();
    });
    return { services: {}, metrics: () => clockMetrics(clock) };
  },
};

function witnessesOf(
  { controllerPeers, metadata, peers, quorum }: CoreParts,
  { interBrokerListenerName, nodeId, roles }: BrokerSettings,
): Witness[] | undefined {
  const { voters } = quorum.status.voters;
  if (voters.length === 0) return undefined;
  const witnesses: Witness[] = voters
    .filter(({ key }) => key.id !== nodeId)
    .map(({ endpoints, key }) => ({
      peers: controllerPeers,
      endpoint: endpointOfNode(key.id, endpoints[0]!),
      isVoter: true,
    }));
  // A node that is only a controller may have no credentials for the listeners of brokers.
  if (!roles.includes('broker')) return witnesses;
  // The only voter learns from the metadata whether it is alone.
  if (witnesses.length === 0 && !metadata.isCaughtUp) return undefined;
  for (const { fenced, id, listeners } of metadata.image.cluster.brokers.values()) {
    if (witnesses.length >= ENOUGH_WITNESSES) break;
    if (fenced || id === nodeId || voters.some(({ key }) => key.id === id)) continue;
    const endpoint = listeners.find(({ name }) => name === interBrokerListenerName);
    if (endpoint !== undefined)
      witnesses.push({ peers, endpoint: endpointOfNode(id, endpoint), isVoter: false });
  }
  return witnesses;
}

function* clockMetrics({ aheadMs, state }: GuardedClock): Iterable<MetricFamily> {
  yield gauge(
    { name: 'odradek_clock_trusted', help: '1 while this node deletes and expires by its clock, else 0.' },
    state === 'trusted' ? 1 : 0,
  );
  yield gauge(
    {
      name: 'odradek_clock_error_seconds',
      help: 'Time by which a clock in doubt is ahead; negative if it is behind, 0 while it is trusted, NaN if unknown.',
    },
    (aheadMs ?? Number.NaN) / 1000,
  );
}
