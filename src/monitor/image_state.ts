import type { BrokerParts } from '../broker/broker_parts.ts';
import { whyTooOld } from '../controller/nodes/older_brokers.ts';
import { BROKER_SHARES } from '../metadata/broker_shares.ts';
import { hasUncordonedDirectory, isActive } from '../metadata/image/broker_registration.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import type { PartitionRegistration } from '../metadata/image/partition_registration.ts';
import type { NodeId } from '../model/ids.ts';
import type { Clock } from '../model/ports.ts';
import { CLUSTER_METADATA_TOPIC } from '../model/topic_name.ts';
import { formatHostPort, isLoopback } from '../settings/address.ts';
import { minInsyncReplicas } from './cluster_tally.ts';
import type { ClusterState, TopicState, VoterState } from './judge_cluster.ts';

/** The state of the cluster, as one node knows it. */
export interface ClusterView
  extends Pick<ClusterState, 'brokersWithOfflineDirectories' | 'silentIds' | 'voterIds'> {
  readonly image: MetadataImage;
  /** The quorum's leader. */
  readonly leaderId: NodeId | undefined;
  /** `min.insync.replicas` of topics that don't set it. */
  readonly defaultMinIsr: number;
  /** Undefined unless this node leads the quorum. */
  readonly voters: readonly VoterState[] | undefined;
  /** Log directories of this node that failed. */
  readonly offlineDirectories: readonly string[];
  /** Whether clients that do not log in may do everything. */
  readonly isOpenToAll: boolean;
}

/** The metadata image, with what only this node knows, as the judgement takes it. */
export function imageState(view: ClusterView): ClusterState<PartitionRegistration> {
  const {
    brokersWithOfflineDirectories = [],
    image,
    leaderId,
    offlineDirectories,
    silentIds = [],
    voterIds = [],
    voters,
  } = view;
  return {
    brokersWithOfflineDirectories,
    silentIds,
    voterIds,
    hasActiveController: leaderId !== undefined,
    brokers: Array.from(image.cluster.brokers.values(), broker => ({
      id: broker.id,
      machine: broker.machine,
      rack: broker.rack,
      isFenced: broker.fenced,
      takesReplicas:
        hasUncordonedDirectory(broker) &&
        isActive(broker) &&
        BROKER_SHARES.read(image.configs).get(broker.id) !== 'drained',
      whyTooOld: whyTooOld(image, broker),
    })),
    voters,
    offlineLogDirectories: offlineDirectories,
    openListeners: view.isOpenToAll ? plainListeners(image) : [],
    topics: topicStates(view),
  };
}

const PLAINTEXT = 0;

/** The plain listeners of brokers that other machines can reach. */
function plainListeners({ cluster }: MetadataImage): string[] {
  return [...cluster.brokers.values()].flatMap(({ id, listeners }) =>
    listeners
      .filter(({ host, securityProtocol }) => securityProtocol === PLAINTEXT && !isLoopback(host))
      .map(({ name, ...place }) => `${name} of broker ${id} at ${formatHostPort(place)}`),
  );
}

function* topicStates({ defaultMinIsr, image }: ClusterView): Iterable<TopicState<PartitionRegistration>> {
  for (const { name, partitions } of image.topics.all())
    yield { name, partitions, minInsyncReplicas: minInsyncReplicas(image, name, defaultMinIsr) };
}

const DESCRIBE_VERSION = 2;

/** How far the voters are behind this node; undefined unless it leads the quorum. */
export function quorumVoters(
  { quorum }: Pick<BrokerParts, 'quorum'>,
  clock: Clock,
): VoterState[] | undefined {
  const request = { topics: [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }] };
  const context = { version: DESCRIBE_VERSION, listenerName: '' };
  const partition = quorum.handleDescribeQuorum(request, context).topics[0]?.partitions[0];
  if (partition === undefined || partition.errorCode !== 0) return undefined;
  const nowMs = clock.nowMs();
  return partition.currentVoters.map(({ replicaId, lastCaughtUpTimestamp = -1n }) => ({
    id: replicaId,
    // -1: the voter has never caught up with this leader.
    behindMs: lastCaughtUpTimestamp < 0n ? Number.POSITIVE_INFINITY : nowMs - Number(lastCaughtUpTimestamp),
  }));
}
