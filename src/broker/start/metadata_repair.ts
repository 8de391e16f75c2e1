import type { Failure } from '../../model/failure.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import { metadataLogDirectory } from '../../raft/partition_metadata_log.ts';
import { repairMetadata } from '../../raft/repair/repair_metadata.ts';
import type { NodeNetwork } from './network.ts';
import type { StartContext } from './start_context.ts';
import type { NodeStorage } from './storage.ts';

/** Checks the metadata on the disk, and repairs it. The ports are still closed, so that no other node waits for this one. */
export function checkMetadata(
  { loggers, node, ports }: StartContext,
  { controllerPeers, directories }: NodeNetwork & NodeStorage,
  isStopped: () => boolean,
): Promise<Failure | undefined> {
  const { advertisedControllerListeners, nodeId, quorumBootstrapServers, quorumVoters } = node.current;
  const isOther = ({ host, port }: Endpoint) =>
    !advertisedControllerListeners.some(own => own.host === host && own.port === port);
  return repairMetadata({
    disk: ports.disk,
    clock: ports.clock,
    logger: loggers.of('raft'),
    peers: controllerPeers,
    directory: metadataLogDirectory(directories.metadataDirectory),
    nodeId,
    clusterId: directories.identity.clusterId,
    configured: [
      ...quorumVoters.filter(voter => voter.nodeId !== nodeId),
      ...quorumBootstrapServers.filter(isOther),
    ],
    isStopped,
  });
}
