import { CAPABILITY_TITLES, type Capability, titleOf } from '../model/capability.ts';
import type { NodeId } from '../model/ids.ts';
import { VERSION } from '../model/version.ts';
import { configuredDefaults } from '../settings/broker_defaults.ts';
import type { DynamicSettings } from '../settings/dynamic_settings.ts';
import { METADATA_VERSION_FEATURE } from './features.ts';
import type { BrokerRegistration } from './image/broker_registration.ts';
import type { ClusterImage } from './image/cluster_image.ts';
import type { NodeRelease } from './image/node_release.ts';

/*
 * Capabilities are things that not every release can do. A feature asks `findIncapableNode` before the cluster begins
 * to use it. Unlike Kafka's feature levels, capabilities are never finalized, so a rollback stays possible: the older
 * process registers without the capability, and the answer changes back.
 *
 * A node lists its capabilities in its registration (`node_releases.ts`). The list is missing for Kafka, for older
 * releases, and for a while after an older controller has dropped it. Then the answer follows from the node's supported
 * feature levels, which every controller and snapshot keeps.
 */

export type CapableNode = Pick<BrokerRegistration, 'features' | 'release'> & {
  readonly lacksTransactions?: boolean;
};

/** The capabilities that a node without a list may have. It lacks the others, which Kafka lacks too. */
const IMPLIED: Partial<Record<Capability, (node: CapableNode) => boolean>> = {
  transactions: node => !isFirstRelease(node),
  'share.groups': node => !isFirstRelease(node) && highestLevel(node, 'share.version') >= 1,
  'case.sensitive.disks': () => true,
  'tiered.storage': isKafka,
};

/** The version and capabilities that this node registers. */
export const OWN_RELEASE: NodeRelease = { version: VERSION, capabilities: Object.keys(CAPABILITY_TITLES) };

/** The release that this broker registers: one capability depends on its disks. */
export function brokerRelease(
  node: DynamicSettings,
  { ignoresCase }: { readonly ignoresCase: boolean },
): NodeRelease {
  const lacking: Capability = 'case.sensitive.disks';
  return {
    version: VERSION,
    capabilities: OWN_RELEASE.capabilities.filter(name => !ignoresCase || name !== lacking),
    topicDefaults: Array.from(configuredDefaults(node), ([name, value]) => ({ name, value })),
  };
}

/** The nodes that need a capability: the brokers in service, or all brokers and voters, also those that are down. */
type Scope = 'unfenced brokers' | { readonly voterIds: readonly NodeId[] };

/**
 * Checks that all nodes have a capability.
 * @returns a sentence that names the first node without it; undefined if all have it
 */
export function findIncapableNode(
  { brokers, controllers, votingControllers }: ClusterImage,
  capability: Capability,
  scope: Scope,
): string | undefined {
  const title = titleOf(capability);
  const tooOld = (node: string) => `${node} runs a release without ${title}: upgrade it first`;
  for (const broker of brokers.values()) {
    if (scope === 'unfenced brokers' && broker.fenced) continue;
    if (!hasCapability(broker, capability)) return tooOld(`Broker ${broker.id}`);
  }
  if (scope === 'unfenced brokers') return undefined;
  for (const controller of votingControllers) {
    if (!hasCapability(controller, capability)) return tooOld(`Controller ${controller.id}`);
  }
  const missing = scope.voterIds.find(id => !controllers.has(id));
  if (missing === undefined) return undefined;
  return `Controller ${missing} has not registered, and may not support ${title}: start it first`;
}

/** Whether a replica that objects to its leader's log gets a decision. Every node has a part in that. */
export function hearsObjections(cluster: ClusterImage): boolean {
  return findIncapableNode(cluster, 'objections', { voterIds: [] }) === undefined;
}

/** Whether the broker tells the controller where its logs end, when it is asked. */
export function reportsLogEnds(broker: CapableNode | undefined): boolean {
  return broker !== undefined && !isKafka(broker) && !isFirstRelease(broker);
}

/** The features that the cluster does without because of this node. */
export function featuresHeldBack(node: CapableNode): string[] {
  const needEveryNode = [
    'demotion',
    'objections',
    'trash',
    'backup',
    'imports',
    'tiered.storage',
    'schema.registry',
  ] as const;
  return needEveryNode.filter(capability => !hasCapability(node, capability)).map(titleOf);
}

export function hasCapability(node: CapableNode, capability: Capability): boolean {
  return node.release?.capabilities.includes(capability) ?? IMPLIED[capability]?.(node) ?? false;
}

/** The highest metadata.version of Odradek's first release: 4.4-IV2. */
const FIRST_RELEASE_METADATA_VERSION = 33;

/** The version in a {@link kafkaRelease}. */
const KAFKA = 'Kafka';

/**
 * Only Kafka before 4.4 has so low a metadata.version. A later one counts as the second release, which has the same feature
 * levels, unless the controller has given it a {@link kafkaRelease}.
 */
export function isKafka(node: CapableNode): boolean {
  return (
    node.release?.version === KAFKA ||
    highestLevel(node, METADATA_VERSION_FEATURE) < FIRST_RELEASE_METADATA_VERSION
  );
}

/**
 * The release that stands for a broker whose requests have none of Odradek's fields.
 * @returns null if its feature levels tell what it runs
 */
export function kafkaRelease({ features }: Pick<CapableNode, 'features'>): NodeRelease | null {
  const unnamed = { features, release: null };
  if (isKafka(unnamed) || isFirstRelease(unnamed)) return null;
  const named = { features, release: { version: KAFKA, capabilities: [] } };
  const capabilities = Object.entries(IMPLIED).flatMap(([name, has]) => (has(named) ? [name] : []));
  return { version: KAFKA, capabilities };
}

/**
 * The first release claims feature levels that it does not implement. Their combination identifies it: Kafka and later
 * releases with that metadata.version support share.version 2.
 */
function isFirstRelease(node: CapableNode): boolean {
  if (node.lacksTransactions === true) return true;
  return (
    highestLevel(node, METADATA_VERSION_FEATURE) === FIRST_RELEASE_METADATA_VERSION &&
    highestLevel(node, 'share.version') === 1
  );
}

function highestLevel({ features }: CapableNode, feature: string): number {
  return features.get(feature)?.highest ?? 0;
}
