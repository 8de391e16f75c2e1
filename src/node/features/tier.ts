import type { RemoteStatus } from '../../log/tiering/remote_part.ts';
import { groupBy } from '../../model/group_by.ts';
import { REMOTE_METADATA_TOPIC } from '../../model/topic_name.ts';
import { counter, gauge, gauges, type MetricFamily } from '../../monitor/metric.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import type { ReplicaManager } from '../../replica/replica_manager.ts';
import { TIER_IS_OFF, tierLocation } from '../../settings/tier_settings.ts';
import { TierCounts } from '../../tier/tier_parts.ts';
import { TieredStorage } from '../../tier/tiered_storage.ts';
import type { Feature } from './feature.ts';

/** Tiered storage (KIP-405). It serves no API of its own: logs read through it. */
export const TIER: Feature<never, 'autoTopics' | 'trash'> = {
  apis: [],
  start(
    { loggers, node, ports },
    { autoTopics, channel, cluster, directories, metadata, replicas, toBrokers, trash },
  ) {
    const location = tierLocation(node.current);
    if (location === TIER_IS_OFF || !node.current.roles.includes('broker')) return { services: {} };
    const logger = loggers.of('log');
    if (typeof location === 'string' || ports.stores === undefined) {
      logger.warn(
        `Tiered storage is off: ${typeof location === 'string' ? location : 'this host has no object stores'}`,
      );
      return { services: {} };
    }
    const store = ports.stores.open(location);
    const peers = new PeerClient(toBrokers);
    const counts = new TierCounts();
    let isStopped = false;
    const tier = new TieredStorage({
      nodeId: node.current.nodeId,
      clock: ports.clock,
      random: ports.random,
      logger,
      store,
      peers,
      counts,
      settings: () => node.current,
      image: () => metadata.image,
      endpoint: id => cluster.endpoint(id),
      caughtUp: () => channel.caughtUp(),
      createCatalogTopic: () => autoTopics.create([REMOTE_METADATA_TOPIC]),
      storeLogStart: log => directories.storeLogStart(log),
      isRangePending: ({ partition, topicId }) =>
        trash.ranges.isPending({ topicId: topicId!, index: partition }),
      isStopped: () => isStopped,
    });
    replicas.configured = partition => tier.notice(partition);
    directories.space.addReclaimer(async ({ path }) => {
      tier.freeSpace(path);
      return false;
    });
    return {
      services: {},
      metrics: () => tierMetrics(tier, counts, replicas),
      runDatedTasks: () => tier.runDatedTasks(),
      stop: () => {
        isStopped = true;
        tier.stop();
        store.close();
        peers.close();
      },
    };
  },
};

const PREFIX = 'kafka_server_brokertopicmetrics_remote';

const COUNTERS: Readonly<Record<keyof TierCounts, string>> = {
  copyRequests: 'Attempts to copy a segment to tiered storage.',
  copyBytes: 'Bytes copied to tiered storage.',
  copyErrors: 'Failed attempts to copy a segment to tiered storage.',
  fetchRequests: 'Downloads from tiered storage.',
  fetchBytes: 'Bytes downloaded from tiered storage.',
  fetchErrors: 'Downloads from tiered storage that failed or were damaged.',
  deleteRequests: 'Attempts to delete a remote segment.',
  deleteErrors: 'Failed deletions in tiered storage.',
};

const GAUGES: readonly (readonly [string, string, (status: RemoteStatus) => number])[] = [
  ['logsizebytes', 'Bytes in tiered storage', ({ sizeBytes }) => sizeBytes],
  ['logmetadatacount', 'Segments in tiered storage', ({ segmentCount }) => segmentCount],
  ['copylagbytes', 'Bytes of closed segments that are not copied yet', ({ work }) => work.pendingBytes],
  ['copylagsegments', 'Closed segments that are not copied yet', ({ work }) => work.pendingSegments],
];

function* tierMetrics(
  tier: TieredStorage,
  counts: TierCounts,
  replicas: ReplicaManager,
): Iterable<MetricFamily> {
  for (const [key, help] of Object.entries(COUNTERS))
    yield counter({ name: PREFIX + key.toLowerCase(), help }, counts[key as keyof TierCounts]);
  const led = [...replicas.partitions()].flatMap(({ isLeader, log, topic }) => {
    const status = isLeader ? log?.tiering.remote?.status : undefined;
    return status === undefined ? [] : [{ topic, status }];
  });
  const byTopic = [...groupBy(led, ({ topic }) => topic)];
  for (const [name, help, read] of GAUGES) {
    yield gauges(
      { name: PREFIX + name, help: `${help}, of the partitions that this broker leads.` },
      byTopic.map(([topic, all]) => ({
        labels: { topic },
        value: all.reduce((sum, { status }) => sum + read(status), 0),
      })),
    );
  }
  yield gauge(
    { name: 'odradek_tier_cache_bytes', help: 'Memory of the downloads in the cache of tiered storage.' },
    tier.cachedBytes,
  );
}
