import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';

/**
 * Whether records are acknowledged before they are on disks. After a power failure there may be no replica with all
 * of them.
 */
export function isCached(topic: string, { configs }: MetadataImage): boolean {
  return configs.of({ type: ConfigResourceType.TOPIC, name: topic }).get('write.caching') === 'true';
}

export function allowsUncleanElections(topic: string, { configs }: MetadataImage): boolean {
  return (
    configs.of({ type: ConfigResourceType.TOPIC, name: topic }).get('unclean.leader.election.enable') ===
    'true'
  );
}
