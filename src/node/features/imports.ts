import { TopicImports } from '../../imports/topic_imports.ts';
import { CreateTopics } from '../../messages/19_create_topics.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { importAnswerIn, importRequest } from '../../peers/import_call.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import { IMPORT_MARK_KEY } from '../../settings/import_mark.ts';
import type { Feature } from './feature.ts';

const CALL_MS = 10_000;

/** Topics that are restored or mirrored from another cluster. Their calls arrive with CreateTopics. */
export const IMPORTS: Feature<'imports', 'producerIds'> = {
  apis: [],
  start({ loggers, node, ports }, { channel, cluster, metadata, producerIds, toBrokers }) {
    // Its calls wait for replicas, and would hold up other requests on a shared connection.
    const peers = new PeerClient(toBrokers);
    const imports = new TopicImports({
      nodeId: node.current.nodeId,
      clock: ports.clock,
      logger: loggers.of('replica'),
      image: () => metadata.image,
      askController: async call => {
        const answer = importAnswerIn(await channel.send(CreateTopics, importRequest(call), CALL_MS));
        if (!failed(answer)) await channel.caughtUp();
        return answer;
      },
      askBroker: async (id, call) => {
        const endpoint = cluster.endpoint(id);
        if (endpoint === undefined)
          return new Failure(Errors.LEADER_NOT_AVAILABLE, 'A partition has no leader');
        return importAnswerIn(
          await peers.send(endpoint, CreateTopics, importRequest(call), { timeoutMs: CALL_MS }),
        );
      },
    });
    metadata.subscribe('broker', {
      metadataChanged: delta => {
        for (const { resource, before, after } of delta.configs) {
          if (before.get(IMPORT_MARK_KEY) === after.get(IMPORT_MARK_KEY)) continue;
          producerIds.dropBlock();
          imports.markChanged(resource.name);
        }
      },
    });
    const stop = () => {
      imports.stop();
      peers.close();
    };
    return { services: { imports }, stop };
  },
};
