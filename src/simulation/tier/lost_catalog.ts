import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { isTiered } from '../../metadata/tiered_topics.ts';
import { REMOTE_METADATA_TOPIC } from '../../model/topic_name.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';

/** Whether a topic is tiered, and none of these nodes can lead some partition of the tier's catalog. */
export function lacksCatalog(image: MetadataImage, topic: string, nodeIds: readonly number[]): boolean {
  const partitions = image.topics.byName(REMOTE_METADATA_TOPIC)?.partitions ?? [];
  return (
    isTiered(image.configs.of({ type: ConfigResourceType.TOPIC, name: topic })) &&
    partitions.some(({ elr, isr }) => ![...isr, ...elr].some(id => nodeIds.includes(id)))
  );
}
