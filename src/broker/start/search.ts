import { markSuperseded } from '../../disaster_recovery/marks.ts';
import type { LogDirectories } from '../../log/directories/log_directories.ts';
import { DISASTER_RECOVERY_STATE } from '../../metadata/disaster_recovery_state.ts';
import type { MetadataPublisher } from '../../metadata/metadata_publisher.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import type { KraftNode } from '../../raft/kraft_node.ts';
import { ClusterSearch } from '../controllers/cluster_search.ts';
import type { NodeNetwork } from './network.ts';
import type { StartContext } from './start_context.ts';

interface SearchParts extends Pick<NodeNetwork, 'toControllers'> {
  readonly directories: LogDirectories;
  readonly metadata: MetadataPublisher;
  readonly quorum: KraftNode;
}

export function startSearch(
  { fatal, incarnationId, loggers, node, ports, shutdown }: StartContext,
  { directories, metadata, quorum, toControllers }: SearchParts,
): ClusterSearch {
  const { nodeId, quorumBootstrapServers, quorumVoters } = node.current;
  const peers = new PeerClient(toControllers);
  const search = new ClusterSearch({
    quorum,
    incarnationId,
    peers,
    configured: [...quorumBootstrapServers, ...quorumVoters].filter(({ port }) => port > 0),
    formerIds: () => DISASTER_RECOVERY_STATE.read(metadata.image.configs).formerIds,
    clock: ports.clock,
    logger: loggers.of('raft'),
    superseded: ({ clusterId }, address) => {
      const what = `The cluster ${quorum.clusterId} was recovered without node ${nodeId}, and continues as ${clusterId} at ${address}`;
      const stop = (text: string) => fatal(new Failure(Errors.INCONSISTENT_CLUSTER_ID, text));
      if (directories.identity.clusterId === undefined)
        return stop(`${what}. Stop its old nodes, and start this one again`);
      const text =
        `${what}. This node's data is from before the recovery, and may have records that the cluster lacks. To add the ` +
        'node, start it with empty log directories, or keep its logs with "odradek cluster recover --join"';
      void markSuperseded(ports.disk, directories.metadataDirectory, text).then(() => stop(text));
    },
  });
  shutdown.at('begin', () => search.stop());
  shutdown.at('close connections', () => peers.close());
  return search;
}
