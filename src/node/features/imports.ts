import { SERVED_IMPORT_CALLS } from '../../handlers/imports/import_calls.ts';
import { TopicImports } from '../../imports/topic_imports.ts';
import { failed } from '../../model/failure.ts';
import { IMPORT_CALLS } from '../../peers/calls/import_calls.ts';
import { NodeCalls } from '../../peers/calls/node_calls.ts';
import { IMPORT_STATUS_KEY } from '../../settings/import_status.ts';
import type { Feature } from './feature.ts';

/** Topics that are restored or mirrored from another cluster. */
export const IMPORTS: Feature<'imports', 'producerIds'> = {
  apis: [],
  calls: SERVED_IMPORT_CALLS,
  start({ loggers, node, ports }, { channel, cluster, metadata, producerIds, toBrokers }) {
    const calls = new NodeCalls(IMPORT_CALLS, { channel, cluster, toBrokers });
    const imports = new TopicImports({
      nodeId: node.current.nodeId,
      clock: ports.clock,
      logger: loggers.of('replica'),
      image: () => metadata.image,
      askController: async call => {
        const answer = await calls.askController(call);
        if (!failed(answer)) await channel.caughtUp();
        return answer;
      },
      askBroker: calls.askBroker,
    });
    metadata.subscribe('broker', {
      metadataChanged: delta => {
        for (const { resource, before, after } of delta.configs) {
          if (before.get(IMPORT_STATUS_KEY) === after.get(IMPORT_STATUS_KEY)) continue;
          producerIds.dropBlock();
          imports.statusChanged(resource.name);
        }
      },
    });
    const stop = () => {
      imports.stop();
      calls.close();
    };
    return { services: { imports }, stop };
  },
};
