import { asNodeId } from '../../src/model/ids.ts';
import type { ClusterAlertView } from '../../src/monitor/alerts/rules/cluster_rules.ts';
import type { ClusterView } from '../../src/monitor/image_state.ts';
import { ImageBuilder } from './image_builder.ts';

/** The cluster, as the leader of the quorum knows it; only the metadata is the test's own. */
export function clusterView(
  build: (image: ImageBuilder) => unknown,
  more: Partial<ClusterView> = {},
): ClusterView {
  const builder = new ImageBuilder();
  build(builder);
  return {
    image: builder.image,
    leaderId: asNodeId(1),
    defaultMinIsr: 1,
    voters: [],
    offlineDirectories: [],
    isOpenToAll: false,
    ...more,
  };
}

const none = { first: [], more: 0 };

/** A cluster in which nothing happened lately and no consumer group has a problem. */
export const WITHOUT_EVENTS: Omit<ClusterAlertView, 'cluster' | 'judgement' | 'voters'> = {
  uncleanElections: [],
  healingObstacle: undefined,
  isrChanges: [],
  controllerChanges: [],
  misses: [],
  groups: { stop: none, stall: none, rewind: none, warn: none, unread: none, rebalancing: none },
};
