import { isUuid } from '../model/uuid.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import { TOPIC_STORAGE_KEYS } from '../settings/storage.ts';
import { TOPIC_SETTINGS } from '../settings/tables.ts';
import type { Properties } from '../settings/values.ts';
import type { MetadataImage } from './image/metadata_image.ts';
import { canUndelete, configsOf, type TrashEntry } from './image/trash_image.ts';

export function isTiered(configs: Properties): boolean {
  return TOPIC_SETTINGS['remote.storage.enable'].parse(configs.get('remote.storage.enable') ?? '') === true;
}

/** Describes a topic that needs tiered storage: "topic orders is tiered". */
export function findTieredTopic({ configs }: MetadataImage): string | undefined {
  const type = ConfigResourceType.TOPIC;
  for (const name of configs.namesOf(type))
    if (isTiered(configs.of({ type, name }))) return `topic ${name} is tiered`;
  const deleted = configs.trash.entries.find(
    entry => entry.kind === 'topic' && canUndelete(entry) && isTiered(configsOf(entry)),
  );
  return deleted && `topic ${deleted.topic} in the trash is tiered`;
}

/** The ids that a topic had before it was undeleted. Its older remote segments belong to them. */
export function formerIdsOf(configs: Properties): string[] {
  return configs.get(TOPIC_STORAGE_KEYS.formerIds)?.split(',').filter(isUuid) ?? [];
}

/** Adapts the settings of a topic that is undeleted. Undeleted records are a copy, with a tier of their own. */
export function inheritTier(configs: Map<string, string>, { kind, topicId }: TrashEntry): void {
  if (kind !== 'topic') configs.delete(TOPIC_STORAGE_KEYS.formerIds);
  else if (isTiered(configs))
    configs.set(TOPIC_STORAGE_KEYS.formerIds, [...formerIdsOf(configs), topicId].join(','));
}

/** The ids whose remote segments a topic or the trash may need. */
export function topicIdsInUse({ configs, topics }: MetadataImage): { has(id: string): boolean } {
  const type = ConfigResourceType.TOPIC;
  const former = new Set([
    ...[...configs.namesOf(type)].flatMap(name => formerIdsOf(configs.of({ type, name }))),
    ...configs.trash.entries
      .filter(canUndelete)
      .flatMap(entry => [entry.topicId, ...formerIdsOf(configsOf(entry))]),
  ]);
  return { has: id => former.has(id) || (isUuid(id) && topics.byId(id) !== undefined) };
}
