import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import type { TopicChange } from '../../metadata/image/metadata_delta.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import { trashAnswerIn, trashRequest } from '../../peers/trash_call.ts';
import { ClusterTrash, TRASH_CALL_MS } from '../../trash/cluster_trash.ts';
import { TrashKeeper } from '../../trash/trash_keeper.ts';
import type { TrashParts } from '../../trash/trash_parts.ts';
import type { Feature } from './feature.ts';

/** The trash, from which deleted topics and records are restored. Its calls arrive with DeleteTopics. */
export const TRASH: Feature<'trash', 'groups'> = {
  apis: [],
  start(
    { incarnationId, node, ports },
    { channel, cluster, directories, groups, metadata, replicas, toBrokers },
  ) {
    // Its calls take seconds, and would hold up other requests on a shared connection.
    const peers = new PeerClient(toBrokers);
    let isStopped = false;
    const parts: TrashParts = {
      nodeId: node.current.nodeId,
      incarnationId,
      clock: ports.clock,
      settings: () => node.current,
      image: () => metadata.image,
      ...directories.trash,
      replicas,
      askController: async call =>
        trashAnswerIn(await channel.send(DeleteTopics, trashRequest(call), TRASH_CALL_MS)),
      askBroker: async (id, call) => {
        const endpoint = cluster.endpoint(id);
        if (endpoint === undefined)
          return new Failure(Errors.BROKER_NOT_AVAILABLE, `Broker ${id} has no listener`);
        return trashAnswerIn(
          await peers.send(endpoint, DeleteTopics, trashRequest(call), { timeoutMs: TRASH_CALL_MS }),
        );
      },
      caughtUp: () => channel.caughtUp(),
      isStopped: () => isStopped,
    };
    const trash = new ClusterTrash(parts);
    const keeper = new TrashKeeper(parts, trash.cuts);
    parts.logs.policy = keeper;
    directories.space.addReclaimer(async directory => parts.logs.giveWay(directory));
    metadata.subscribe('broker', {
      metadataChanged: (delta, { configs }) => {
        if (delta.brokers.has(parts.nodeId) || [...delta.configs].length > 0) keeper.reviewSoon();
        const isRestore = ({ created, id }: TopicChange) =>
          created && configs.trash.originOf(id) !== undefined;
        if ([...delta.topics.values()].some(isRestore)) groups.topicsRestored();
      },
    });
    const stop = () => {
      isStopped = true;
      keeper.stop();
      peers.close();
    };
    return { services: { trash }, stop };
  },
};
