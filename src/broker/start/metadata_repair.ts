import type { Failure } from '../../model/failure.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import { repairMetadata } from '../../raft/repair/repair_metadata.ts';
import { metadataLogDirectory } from '../../raft/replication/partition_metadata_log.ts';
import { ServedListeners } from '../connections/served_listeners.ts';
import { repairDispatcher } from '../requests/repair_dispatcher.ts';
import type { NodeNetwork } from './network.ts';
import type { StartContext } from './start_context.ts';
import type { NodeStorage } from './storage.ts';

/** Checks the metadata on the disk, and repairs it. Meanwhile only the repairs of other nodes are served. */
export async function checkMetadata(
  { handlers, loggers, node, ports }: StartContext,
  { controllerPeers, directories, listeners }: NodeNetwork & NodeStorage,
  isStopped: () => boolean,
): Promise<Failure | undefined> {
  const { advertisedControllerListeners, nodeId, quorumBootstrapServers, quorumVoters } = node.current;
  const isOther = ({ host, port }: Endpoint) =>
    !advertisedControllerListeners.some(own => own.host === host && own.port === port);
  let served: ServedListeners | undefined;
  const failure = await repairMetadata({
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
    offer: async copy => {
      const settings = node.current;
      const dispatcher = repairDispatcher(copy, handlers, settings);
      served = new ServedListeners({ listeners, dispatcher, logger: loggers.of('broker') });
      listeners.serve('controller');
      // A listener that can't be opened is reported by the next stage of the start.
      await served.become({
        ...settings,
        listeners: settings.listeners.filter(({ name }) => settings.controllerListenerNames.includes(name)),
      });
    },
  });
  for (const { name } of served?.all ?? []) await listeners.close(name);
  listeners.hold('controller');
  return failure;
}
