import { type Failure, failed } from '../../model/failure.ts';
import { ControllerHost } from '../controllers/controller_host.ts';
import type { CoreParts } from './services.ts';
import type { StartContext } from './start_context.ts';

/** Opens the controller of a node that has the role. */
export async function openController(
  { fatal, incarnationId, loggers, node, ports, shutdown }: StartContext,
  { channel, controllerRivals, directories, metadata, peers, quorum, served }: CoreParts,
  clusterId: string,
): Promise<ControllerHost | Failure> {
  const host = await ControllerHost.open({
    ports: { ...ports, logger: loggers.of('controller') },
    clusterId,
    incarnationId,
    node,
    quorum,
    metadata,
    metadataDirectory: directories.metadataDirectory,
    listeners: served.endpointsOf(node.current.advertisedControllerListeners),
    channel,
    peers,
    rivals: controllerRivals,
    fatal,
  });
  if (!failed(host)) shutdown.at('hand over', () => host.stop());
  return host;
}
