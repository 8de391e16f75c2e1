import { SERVED_TRASH_CALLS } from '../../handlers/trash/trash_calls.ts';
import type { TopicChange } from '../../metadata/image/metadata_delta.ts';
import { NodeCalls } from '../../peers/calls/node_calls.ts';
import { TRASH_CALLS } from '../../peers/calls/trash_calls.ts';
import { ClusterTrash } from '../../trash/cluster_trash.ts';
import { TrashKeeper } from '../../trash/trash_keeper.ts';
import type { TrashParts } from '../../trash/trash_parts.ts';
import type { Feature } from './feature.ts';

/** The trash, from which deleted topics and records are undeleted. */
export const TRASH: Feature<'trash', 'groups'> = {
  apis: [],
  calls: SERVED_TRASH_CALLS,
  start(
    { incarnationId, node, ports },
    { channel, cluster, directories, groups, metadata, replicas, toBrokers },
  ) {
    const calls = new NodeCalls(TRASH_CALLS, { channel, cluster, toBrokers });
    let isStopped = false;
    const parts: TrashParts = {
      nodeId: node.current.nodeId,
      incarnationId,
      clock: ports.clock,
      settings: () => node.current,
      image: () => metadata.image,
      ...directories.trash,
      replicas,
      askController: calls.askController,
      askBroker: calls.askBroker,
      caughtUp: () => channel.caughtUp(),
      isStopped: () => isStopped,
    };
    const trash = new ClusterTrash(parts);
    const keeper = new TrashKeeper(parts, trash.ranges);
    parts.logs.policy = keeper;
    directories.space.addReclaimer(async directory => parts.logs.giveWay(directory));
    metadata.subscribe('broker', {
      metadataChanged: (delta, { configs }) => {
        if (delta.brokers.has(parts.nodeId) || [...delta.configs].length > 0) keeper.reviewSoon();
        const isUndelete = ({ created, id }: TopicChange) =>
          created && configs.trash.originOf(id) !== undefined;
        if ([...delta.topics.values()].some(isUndelete)) groups.topicsUndeleted();
      },
    });
    const stop = () => {
      isStopped = true;
      keeper.stop();
      calls.close();
    };
    return { services: { trash }, stop };
  },
};
