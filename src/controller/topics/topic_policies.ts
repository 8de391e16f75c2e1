import type { TopicImage } from '../../metadata/image/topics_image.ts';
import type { NodeId } from '../../model/ids.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { TOPIC_SETTINGS } from '../../settings/tables.ts';
import type { MetadataView } from '../metadata_view.ts';

export const MIN_ISR_CONFIG = 'min.insync.replicas';
export const UNCLEAN_ELECTION_CONFIG = 'unclean.leader.election.enable';

/** The settings of a topic that affect leader elections. */
export interface TopicPolicies {
  /** `min.insync.replicas`, at most the number of replicas. */
  readonly minIsr: number;
  readonly configuredMinIsr: number;
  readonly uncleanElection: boolean;
}

/**
 * The effective policies of a topic. The order: the topic's setting, this node's, that of all brokers, the
 * configuration file, the default.
 */
export function topicPolicies(context: MetadataView, topic: TopicImage): TopicPolicies {
  const { settings } = context;
  const minIsrText = setAtRunTime(context, topic.name, MIN_ISR_CONFIG);
  const uncleanText = setAtRunTime(context, topic.name, UNCLEAN_ELECTION_CONFIG);
  const minIsr = TOPIC_SETTINGS[MIN_ISR_CONFIG].parse(minIsrText ?? '') ?? settings.minInsyncReplicas;
  const uncleanElection =
    TOPIC_SETTINGS[UNCLEAN_ELECTION_CONFIG].parse(uncleanText ?? '') ?? settings.uncleanLeaderElectionEnable;
  return {
    minIsr: Math.min(minIsr, topic.partitions[0]?.replicas.length ?? minIsr),
    configuredMinIsr: minIsr,
    uncleanElection,
  };
}

function setAtRunTime({ image, nodeId }: MetadataView, topicName: string, name: string): string | undefined {
  const { TOPIC, BROKER } = ConfigResourceType;
  const { configs } = image;
  return (
    configs.of({ type: TOPIC, name: topicName }).get(name) ??
    configs.of({ type: BROKER, name: nodeName(nodeId) }).get(name) ??
    configs.of({ type: BROKER, name: '' }).get(name)
  );
}

/** The name of a node's resource in the dynamic settings. */
const nodeName = (id: NodeId): string => String(id);
