import { coordinatorKindOf } from '../../coordinator/coordinator_kinds.ts';
import { ScrubFile } from '../../log/damage/scrub_file.ts';
import { AlterPartition } from '../../messages/56_alter_partition.ts';
import { impairmentsIn } from '../../metadata/impairments.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import { ReplicaManager } from '../../replica/replica_manager.ts';
import { ReplicaScrub } from '../../replica/replica_scrub.ts';
import { NO_BROKER_EPOCH } from '../membership/broker_membership.ts';
import { DirectoryReports } from '../membership/directory_reports.ts';
import { NeighbourWatch } from '../membership/neighbour_watch.ts';
import { SessionLease } from '../membership/session_lease.ts';
import { MetadataCluster } from '../metadata_cluster.ts';
import type { NodeMetadata } from './metadata.ts';
import type { NodeNetwork } from './network.ts';
import type { StartContext } from './start_context.ts';
import type { NodeStorage } from './storage.ts';

/** The partitions of a broker, and the other brokers that replicate them. */
export interface NodeReplication {
  readonly cluster: MetadataCluster;
  readonly lease: SessionLease;
  readonly replicas: ReplicaManager;
  readonly reports: DirectoryReports;
  readonly scrub: ReplicaScrub;
  readonly neighbours: NeighbourWatch;
}

/** After this time an unanswered AlterPartition request is sent again. */
const ALTER_PARTITION_TIMEOUT_MS = 5_000;

export function makeReplication(
  { late, loggers, node, ports, shutdown }: StartContext,
  { channel, directories, diskWatch, metadata, quorum, toBrokers }: NodeNetwork & NodeStorage & NodeMetadata,
): NodeReplication {
  const { batchThread, clock } = ports;
  const { nodeId } = node.current;
  const settings = () => node.current;
  const listenerName = () => node.current.interBrokerListenerName;
  const brokerEpoch = () => late.broker.ifSet?.membership.brokerEpoch ?? NO_BROKER_EPOCH;
  const coordinatorOf = (topic: string) => {
    const kind = coordinatorKindOf(topic);
    return kind && late.opened.value.services[kind.service];
  };
  const cluster = new MetadataCluster({
    cluster: () => metadata.image.cluster,
    impairments: () => impairmentsIn(metadata.image),
    listenerName,
  });
  const reports = new DirectoryReports({
    nodeId,
    brokerEpoch,
    image: () => metadata.image,
    directoryIdOf: log => directories.directoryIdOf(log),
    controller: channel,
    clock,
    logger: loggers.of('broker'),
  });
  const lease = new SessionLease({
    settings,
    clock,
    runningMs: diskWatch.runningMs,
    silentMs: () => late.broker.ifSet?.membership.silentMs ?? 0,
    caughtUp: () => channel.caughtUp(),
    quorum,
    hasOtherVoters: () => quorum.status.voters.voters.length > 1,
    leadsQuorum: () => late.controller.ifSet?.controller.isActive === true,
  });
  const replicas = new ReplicaManager({
    nodeId,
    logs: directories,
    clock,
    newPeers: buffers => new PeerClient({ ...toBrokers, buffers, clientId: `broker-${nodeId}-fetcher` }),
    logger: loggers.of('replica'),
    batchThread,
    settings,
    cluster,
    brokerEpoch,
    isControllerSilent: () => lease.isExpired(),
    sessionTimeoutMs: () => lease.timeoutMs(),
    alterPartition: request => channel.send(AlterPartition, request, ALTER_PARTITION_TIMEOUT_MS),
    disputed: () => late.broker.ifSet?.membership.sendHeartbeat(),
    opened: partition => {
      reports.opened(partition);
      scrub.repair.watch(partition);
    },
    leadershipChanged: ({ index, isLeader, leaderEpoch, topic }) => {
      if (isLeader) coordinatorOf(topic)?.lead(index, leaderEpoch);
      else coordinatorOf(topic)?.resign(index);
    },
    leaderIsolated: ({ index, topic }) => coordinatorOf(topic)?.isolated(index),
  });
  // On a shared connection, a repair could wait behind a request that waits for this replica.
  const repairPeers = new PeerClient(toBrokers);
  shutdown.at('close connections', () => repairPeers.close());
  const scrub = new ReplicaScrub({
    nodeId,
    partitions: () => replicas.partitions(),
    file: new ScrubFile(ports.disk, directories.metadataDirectory),
    leaderDamaged: () => late.broker.ifSet?.membership.sendHeartbeat(),
    cluster,
    peers: repairPeers,
    clock,
    logger: loggers.of('replica'),
    settings,
  });
  const neighbours = new NeighbourWatch({
    ...toBrokers,
    nodeId,
    listenerName,
  });
  shutdown.at('fail waiting requests', () => replicas.close());
  shutdown.at('stop tasks', () => {
    reports.stop();
    scrub.stop();
    neighbours.close();
  });
  return { cluster, lease, replicas, reports, scrub, neighbours };
}
