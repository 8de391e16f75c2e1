import type { LogServices } from '../../log/log_types.ts';
import type { Failure } from '../../model/failure.ts';
import { failed } from '../../model/failure.ts';
import type { Clock, Disk, Logger, Random } from '../../model/ports.ts';
import type { PeerSender } from '../../peers/peer_sender.ts';
import type { KraftNodeOptions } from '../../raft/kraft_node.ts';
import type { QuorumIdentity } from '../../raft/quorum_identity.ts';
import type { QuorumSettings } from '../../raft/quorum_settings.ts';
import type { MetadataLogOwner } from '../../raft/replication/partition_metadata_log.ts';
import { metadataLogDirectory, PartitionMetadataLog } from '../../raft/replication/partition_metadata_log.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';

interface QuorumParts {
  readonly settings: BrokerSettings;
  readonly identity: QuorumIdentity;
  /** The metadata log directory. */
  readonly directory: string;
  readonly logServices: LogServices;
  readonly ports: {
    readonly clock: Clock;
    readonly random: Random;
    readonly disk: Disk;
    readonly logger: Logger;
  };
  readonly peers: PeerSender;
  readonly fetchPeers: PeerSender;
  /** The actual ports of the open listeners, by name: the setting may be port 0. */
  readonly listenerPorts: ReadonlyMap<string, number>;
  readonly isOwn: KraftNodeOptions['isOwn'];
  readonly missingData: Failure | undefined;
  readonly mayReplaceVoter: () => boolean;
  readonly owner: MetadataLogOwner;
  readonly fatal: (failure: Failure) => void;
}

/** Opens the metadata log, and derives the options of the quorum's part of this node from the settings. */
export async function quorumOptions(parts: QuorumParts): Promise<KraftNodeOptions | Failure> {
  const { settings, directory, logServices, ports, peers, fetchPeers, listenerPorts } = parts;
  const log = await PartitionMetadataLog.open(logServices, {
    directory,
    settings: { segmentBytes: settings.metadataLogSegmentBytes, segmentMs: settings.metadataLogSegmentMs },
    owner: parts.owner,
  });
  if (failed(log)) return log;
  const ownPort = (name: string, port: number) => (port === 0 ? (listenerPorts.get(name) ?? 0) : port);
  const [listenerName] = settings.controllerListenerNames;
  return {
    identity: parts.identity,
    missingData: parts.missingData,
    mayReplaceVoter: parts.mayReplaceVoter,
    isController: settings.roles.includes('controller'),
    staticVoters: settings.quorumVoters.map(({ nodeId, host, port }) => ({
      id: nodeId,
      endpoint: { host, port: ownPort(listenerName!, port) },
    })),
    bootstrapServers: settings.quorumBootstrapServers,
    isOwn: parts.isOwn,
    listenerName: listenerName!,
    endpoints: settings.advertisedControllerListeners.map(({ name, host, port }) => ({
      name,
      host,
      port: ownPort(name, port),
    })),
    settings: quorumSettings(settings),
    log,
    directory: metadataLogDirectory(directory),
    ports: { ...ports, peers, fetchPeers },
    fatal: parts.fatal,
    fileDamaged: (path, problem) => parts.owner.fileDamaged?.(path, problem),
  };
}

function quorumSettings(settings: BrokerSettings): QuorumSettings {
  return {
    electionTimeoutMs: settings.controllerQuorumElectionTimeoutMs,
    electionBackoffMaxMs: settings.controllerQuorumElectionBackoffMaxMs,
    fetchTimeoutMs: settings.controllerQuorumFetchTimeoutMs,
    requestTimeoutMs: settings.controllerQuorumRequestTimeoutMs,
    retryBackoffMs: settings.controllerQuorumRetryBackoffMs,
    autoJoin: settings.controllerQuorumAutoJoinEnable,
    fetchMaxBytes: settings.controllerQuorumFetchMaxBytes,
    snapshotFetchMaxBytes: settings.controllerQuorumFetchSnapshotMaxBytes,
    retention: { maxBytes: settings.metadataMaxRetentionBytes, maxAgeMs: settings.metadataMaxRetentionMs },
  };
}
