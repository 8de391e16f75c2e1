import type { MetadataDelta } from '../../metadata/image/metadata_delta.ts';
import type { Failure } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import { MetadataApplier } from '../metadata_applier.ts';
import type { FeatureHooks } from './feature_hooks.ts';
import type { CoreParts } from './services.ts';
import type { StartContext } from './start_context.ts';

/** Joins the quorum and applies the metadata from now on. @returns a failure if another process is this voter */
export async function followMetadata(
  { incarnationId, late, loggers, node, ports }: StartContext,
  { channel, controllerRivals, listeners, metadata, neighbours, quorum, replicas }: CoreParts,
  features: readonly FeatureHooks[],
): Promise<Failure | undefined> {
  const { nodeId, roles } = node.current;
  const applier = new MetadataApplier({
    nodeId,
    incarnationId,
    node,
    replicas,
    clock: ports.clock,
    logger: loggers.of('broker'),
    topicsDeleted: topics => {
      for (const feature of features) feature.topicsDeleted?.(topics);
    },
    topicsChanged: () => {
      for (const feature of features) feature.topicsChanged?.();
    },
  });
  metadata.subscribe('broker', applier);
  if (roles.includes('broker')) metadata.subscribe('broker', neighbours);
  metadata.subscribe('waiters', {
    metadataChanged: delta => {
      channel.metadataChanged();
      if (isFencedBy(delta, nodeId)) late.broker.ifSet?.membership.sendHeartbeat();
    },
    leaderChanged: () => {
      channel.leaderChanged();
      late.broker.ifSet?.membership.sendHeartbeat();
    },
  });
  // From here on the node can tell others, and itself, which process answers.
  listeners.serve('controller');
  const { voterEndpoint } = quorum;
  const rival = voterEndpoint === undefined ? undefined : await controllerRivals.rivalAt(voterEndpoint);
  if (rival !== undefined) return rival;
  metadata.start();
  quorum.start();
  return undefined;
}

function isFencedBy({ brokers }: MetadataDelta, nodeId: NodeId): boolean {
  const change = brokers.get(nodeId);
  return change?.after?.fenced === true && change.before?.fenced !== true;
}
