import { findIncapableNode } from '../../metadata/capabilities.ts';
import { EffectiveSettings } from '../../metadata/effective_settings.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { findTieredTopic, isTiered } from '../../metadata/tiered_topics.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { isInternalTopic, REMOTE_METADATA_TOPIC } from '../../model/topic_name.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { type TopicSettings, topicSettings } from '../../settings/topic_settings.ts';
import type { Properties } from '../../settings/values.ts';
import type { ControllerContext } from '../controller_context.ts';

/** Checks the new settings of a topic against its present ones and the cluster. */
export function checkTierChange(
  context: ControllerContext,
  name: string,
  after: Properties,
): Failure | undefined {
  const problem = tierProblem(context, name, after);
  return problem === undefined ? undefined : new Failure(Errors.INVALID_CONFIG, problem);
}

function tierProblem(
  { image, node, settings }: ControllerContext,
  name: string,
  after: Properties,
): string | undefined {
  const configsOf = (topic: string) => image.configs.of({ type: ConfigResourceType.TOPIC, name: topic });
  const catalogProblem = (configs: Properties) => {
    const deletes = ({ cleanupPolicy, retentionBytes, retentionMs }: TopicSettings) =>
      cleanupPolicy.compact || retentionBytes >= 0 || retentionMs >= 0;
    if (!EffectiveSettings.in({ image, node }).atAnyBroker(configs, deletes)) return undefined;
    return `${REMOTE_METADATA_TOPIC} lists all remote segments, so it needs retention.ms=-1, retention.bytes=-1 and no compaction`;
  };
  const isCatalog = name === REMOTE_METADATA_TOPIC;
  if (isTiered(after) && (isCatalog || isInternalTopic(name)))
    return `${name} is an internal topic, and can't be tiered`;
  if (isCatalog) return findTieredTopic(image) && catalogProblem(after);
  if (isTiered(after) === isTiered(configsOf(name))) return undefined;
  if (isTiered(after)) {
    const ofCatalog =
      image.topics.byName(REMOTE_METADATA_TOPIC) && catalogProblem(configsOf(REMOTE_METADATA_TOPIC));
    return ofCatalog ?? findIncapableNode(image.cluster, 'tiered.storage', { voterIds: [] });
  }
  if (topicSettings(settings, after).remoteLogDeleteOnDisable) return undefined;
  return 'Turning remote.storage.enable off deletes the remote records, so it needs remote.log.delete.on.disable=true. To keep them, set remote.log.copy.disable=true instead.';
}

/** Refuses a change after which the remote segments could not be found. @param action "delete", "add partitions to" */
export function protectCatalog(image: MetadataImage, name: string, action: string): Failure | undefined {
  const use = name === REMOTE_METADATA_TOPIC ? findTieredTopic(image) : undefined;
  return use === undefined
    ? undefined
    : new Failure(
        Errors.POLICY_VIOLATION,
        `Cannot ${action} ${name}: it lists all remote segments, and ${use}`,
      );
}
