import { type CapableNode, hasCapability, levelOf, OWN_RELEASE } from '../../metadata/capabilities.ts';
import type { BrokerRegistration } from '../../metadata/image/broker_registration.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { releaseFromRecord, releaseToRecord } from '../../metadata/image/node_release.ts';
import { findTieredTopic } from '../../metadata/tiered_topics.ts';
import { importOf } from '../../metadata/topic_import.ts';
import { type Capability, Level, titleOf } from '../../model/capability.ts';
import { TRANSACTION_STATE_TOPIC } from '../../model/topic_name.ts';
import type { VoterReleases } from '../../raft/voters/older_voters.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';

/*
 * A broker without a capability stays fenced while the metadata uses it. For example, brokers of the first release accept
 * transactional batches, but never write the markers that end transactions. Before its first use, a feature checks the
 * brokers in service with `findIncapableNode`. An older controller would unfence such a broker, so the quorum avoids it as
 * its leader (`raft/voters/older_voters.ts`).
 */

interface Requirement {
  readonly capability: Capability;
  /** Describes a use: "topic orders is tiered". Reads the settings of all topics. */
  readonly findUse: (image: MetadataImage) => string | undefined;
}

/**
 * Whether the cluster may have transactions. The first release let clients create a topic with the name of the
 * transaction topic. Such a topic is not compacted, and no coordinator uses it.
 */
export function hasTransactions({ configs, topics }: MetadataImage): boolean {
  if (topics.byName(TRANSACTION_STATE_TOPIC) === undefined) return false;
  const topic = { type: ConfigResourceType.TOPIC, name: TRANSACTION_STATE_TOPIC };
  return configs.of(topic).get('cleanup.policy')?.includes('compact') === true;
}

/** The capabilities that every broker in service needs once the metadata uses them. */
const REQUIREMENTS: readonly Requirement[] = [
  {
    capability: 'transactions',
    findUse: image => (hasTransactions(image) ? `the cluster has ${TRANSACTION_STATE_TOPIC}` : undefined),
  },
  { capability: 'tiered.storage', findUse: findTieredTopic },
  { capability: 'imports', findUse: findImport },
  { capability: 'imports', findUse: findActiveMirror },
];

/** A mirror without topics may get one at any time. */
function findActiveMirror({ configs }: MetadataImage): string | undefined {
  const mirror = configs.mirrors.definitions.all().find(({ state }) => state !== 'switched');
  return mirror && `the cluster has the mirror ${mirror.name}`;
}

function findImport({ configs }: MetadataImage): string | undefined {
  const topic = [...configs.namesOf(ConfigResourceType.TOPIC)].find(
    name => importOf(configs, name) !== undefined,
  );
  return topic && `topic ${topic} is being restored or mirrored`;
}

/** The first requirement that a node misses: the text after "Node 3 runs". */
function findLack(
  image: MetadataImage,
  node: CapableNode,
  requirements: readonly Requirement[],
): string | undefined {
  for (const { capability, findUse } of requirements) {
    const use = hasCapability(node, capability) ? undefined : findUse(image);
    if (use !== undefined) return `an older release without ${titleOf(capability)}, but ${use}`;
  }
  return undefined;
}

/** Why a broker may not be in service, and how to fix it: the text after "Broker 3 runs". */
export function releaseProblem(image: MetadataImage, broker: CapableNode): string | undefined {
  const lack = findLack(image, broker, REQUIREMENTS);
  return (
    lack &&
    `${lack}: it stays fenced until you upgrade it to the release of the other brokers, or to a later one`
  );
}

/** Transactions are in use in most clusters, whose elections stay as they are. */
const LEADER_REQUIREMENTS = REQUIREMENTS.filter(({ capability }) => capability !== 'transactions');

/** An older leader drops the releases from all registrations, so candidates repeat theirs in their vote requests. */
export function voterReleases(image: () => MetadataImage): VoterReleases {
  return {
    announced: () =>
      LEADER_REQUIREMENTS.some(({ findUse }) => findUse(image()) !== undefined)
        ? releaseToRecord(OWN_RELEASE)
        : undefined,
    whyTooOld: (id, announced) => {
      const controller = image().cluster.controllers.get(id);
      if (controller === undefined || levelOf(controller) === Level.kafka) return undefined;
      const release = (announced && releaseFromRecord(announced)) ?? controller.release;
      return findLack(image(), { ...controller, release }, LEADER_REQUIREMENTS);
    },
  };
}

/** The {@link releaseProblem} of a broker that is fenced. One in service may only have lost its list of capabilities. */
export function whyTooOld(image: MetadataImage, broker: BrokerRegistration): string | undefined {
  return broker.fenced ? releaseProblem(image, broker) : undefined;
}
