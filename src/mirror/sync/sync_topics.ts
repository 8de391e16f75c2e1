import type { ClusterClient } from '../../client/cluster_client.ts';
import { EffectiveSettings } from '../../metadata/effective_settings.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { isSwitched, type Mirror } from '../../metadata/image/mirror_image.ts';
import { isMirrored } from '../../metadata/mirror_rules.ts';
import { listed } from '../../model/counted.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { mapLimited } from '../../model/tasks/in_chunks.ts';
import { SCHEMAS_TOPIC } from '../../model/topic_name.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { basedOn, type MirrorParts } from '../mirror_parts.ts';
import { topicMatcherOf } from '../name_pattern.ts';
import { gatherTopics } from '../reports.ts';
import { isOtherTopic, type SourceTopic } from '../source/source_client.ts';
import { SettingsTurns } from './settings_turns.ts';
import { KEEP_REGISTRY, SchemaSync, takesMergedSchemas } from './sync_schemas.ts';
import {
  configChanges,
  isWithheld,
  KEEP_EVERYTHING,
  REMOVING_SETTINGS,
  readTopicConfigs,
} from './topic_configs.ts';

/** One look at the source, and the version of the mirror that was known before it. */
export interface SyncRound {
  readonly parts: MirrorParts;
  readonly mirror: Mirror;
  readonly source: ClusterClient;
  readonly sourceTopics: ReadonlyMap<string, SourceTopic>;
}

/** Sorts the source's topics into those that the mirror follows, and those whose names are taken in this cluster. */
export function chooseTopics(
  image: MetadataImage,
  { mirror, sourceTopics }: SyncRound,
): { followed: SourceTopic[]; taken: string[]; mergesSchemas: boolean } {
  const matches = topicMatcherOf(mirror);
  const followed: SourceTopic[] = [];
  const taken: string[] = [];
  for (const topic of sourceTopics.values()) {
    const entry = image.configs.mirrors.topics.get(topic.name);
    if (entry?.mirror === mirror.name && isSwitched(entry)) continue;
    if (entry?.mirror === mirror.name && isMirrored(image, entry)) {
      if (entry.state === 'mirroring' && !isOtherTopic(entry.sourceTopicId, topic.topicId))
        followed.push(topic);
    } else if (matches(topic.name)) {
      if (image.topics.byName(topic.name) === undefined) followed.push(topic);
      else taken.push(topic.name);
    }
  }
  const others = taken.filter(name => name !== SCHEMAS_TOPIC || !takesMergedSchemas(image, mirror));
  return { followed, taken: others, mergesSchemas: others.length < taken.length };
}

/** The warnings about topics whose names are taken. */
export function takenTexts(topics: readonly string[]): string[] {
  const others = topics.filter(name => name !== SCHEMAS_TOPIC);
  const texts: string[] = [];
  if (others.length > 0)
    texts.push(
      `Not mirrored, because this cluster has other topics with these names: ${listed(others, 10)}. Delete them here, or add them to the pattern of --exclude.`,
    );
  if (others.length < topics.length)
    texts.push(
      `${SCHEMAS_TOPIC} is not mirrored, because it belongs to another registry here, in which the ids in mirrored records may mean other schemas. Don't delete it while records need its schemas: ${KEEP_REGISTRY}.`,
    );
  return texts;
}

export const unreadConfigsText = (topics: readonly string[]): string =>
  `The settings of ${listed(topics, 10)} are not copied: the source does not tell them, or its user needs DescribeConfigs on the topics. New copies are not compacted, and have no retention of their own.`;

/**
 * Creates the source's new topics and partitions here, and copies changed settings.
 * @param memory of earlier rounds; without it, the settings of all topics and all schemas are read
 * @returns the failures, which a later round may overcome, and the warnings, which need an operator
 */
export async function syncTopics(
  round: SyncRound,
  memory = { schemas: new SchemaSync(), turns: new SettingsTurns() },
): Promise<{ failures: string[]; warnings: string[] }> {
  const { mirror, parts, source } = round;
  const { schemas, turns } = memory;
  const { followed, mergesSchemas, taken } = chooseTopics(parts.image(), round);
  const unmerged = mergesSchemas ? await schemas.run(round) : undefined;
  const names = followed.map(({ name }) => name);
  const described = await readTopicConfigs(
    source,
    turns.next(names, name => parts.image().topics.byName(name) === undefined),
  );
  const stoppedBy = (failure: Failure) => ({
    failures: [unmerged, failure].filter(failed).map(({ message }) => message),
    warnings: [],
  });
  if (failed(described)) return stoppedBy(described);
  const here = EffectiveSettings.in({ image: parts.image(), node: parts.node });
  const removesRecords = (name: string) =>
    here.atAnyBroker(
      parts.image().configs.of({ type: ConfigResourceType.TOPIC, name }),
      each => each.cleanupPolicy.compact || each.remoteStorageEnable,
    );
  const urgent = await readTopicConfigs(
    source,
    names.filter(name => !described.has(name) && removesRecords(name)),
    REMOVING_SETTINGS,
  );
  if (failed(urgent)) return stoppedBy(urgent);
  let stopped: Promise<ReadonlySet<string>> | undefined;
  const results = await mapLimited(followed, async ({ highestEpoch, name, partitionCount, topicId }) => {
    const image = parts.image();
    const local = image.topics.byName(name);
    const entries = described.get(name) ?? urgent.get(name);
    if (failed(entries) && !isWithheld(entries)) return entries;
    if (!described.has(name) && local === undefined) return undefined;
    const own = image.configs.of({ type: ConfigResourceType.TOPIC, name });
    const fallback = local === undefined ? KEEP_EVERYTHING : [];
    let configs = failed(entries) ? fallback : configChanges(entries ?? [], { here, own });
    if (local !== undefined && configs.length > 0) {
      stopped ??= stoppedTopics(round);
      if ((await stopped).has(name)) configs = [];
    }
    const hasGrown =
      partitionCount > (local?.partitions.length ?? 0) ||
      highestEpoch > (image.configs.mirrors.topics.get(name)?.sourceEpoch ?? 0);
    if (!hasGrown && configs.length === 0) return undefined;
    return await parts.askController({
      operation: 'follow',
      ...basedOn(mirror),
      topic: name,
      topicId: local?.id ?? ZERO_UUID,
      sourceTopicId: topicId,
      sourceEpoch: highestEpoch,
      partitionCount,
      configs,
    });
  });
  for (const [at, name] of names.entries()) {
    if (described.has(name) && !failed(results[at]))
      turns.copied(name, { isWithheld: failed(described.get(name)) });
  }
  const unread = turns.withheld;
  await forgetDeletedTopics(round);
  return {
    failures: [unmerged, ...results].filter(failed).map(({ message }) => message),
    warnings: [...takenTexts(taken), ...(unread.length > 0 ? [unreadConfigsText(unread)] : [])],
  };
}

/** A stopped copy may be the only place with some records, so the source's settings must not remove them. */
async function stoppedTopics({ mirror, parts }: SyncRound): Promise<ReadonlySet<string>> {
  const topics = await gatherTopics(parts, mirror);
  return new Set(
    topics
      .filter(({ partitions }) => partitions.some(({ stopReason }) => stopReason !== ''))
      .map(({ name }) => name),
  );
}

/** Removes the entries of topics that neither cluster has. */
async function forgetDeletedTopics({ mirror, parts, sourceTopics }: SyncRound): Promise<void> {
  const { configs, topics } = parts.image();
  const gone = configs.mirrors
    .topicsOf(mirror.name)
    .filter(
      entry => !isSwitched(entry) && !sourceTopics.has(entry.name) && topics.byName(entry.name) === undefined,
    );
  await mapLimited(gone, ({ name, topicId }) =>
    parts.askController({ operation: 'discard', ...basedOn(mirror), topic: name, topicId }),
  );
}
