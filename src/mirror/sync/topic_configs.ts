import { type ConfigEntry, describeConfigs } from '../../client/admin/configs.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { EffectiveSettings } from '../../metadata/effective_settings.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { chunksOf } from '../../model/tasks/in_chunks.ts';
import { entryOf, type Setting } from '../../settings/setting.ts';
import { TOPIC_SETTINGS } from '../../settings/tables/topic.ts';
import type { Properties } from '../../settings/values.ts';

/** Settings about a cluster's own replicas and disks. Each cluster keeps its own. */
const LOCAL_SETTING =
  /^(min\.insync\.replicas|unclean\.leader\.election\.enable|write\.caching|preallocate|.*\.throttled\.replicas|(flush|remote|local|recovery|import|internal|tier|backup)\..*)$/;

/** Settings that decide which records a topic takes and keeps. They follow even if they are defaults of the source. */
const RECORD_SETTING =
  /^(cleanup\.policy|(delete\.)?retention\..*|m..\.compaction\.lag\.ms|max\.message\.bytes|message\.timestamp\..*|compression\.type)$/;

/** The settings of a topic whose own can't be read. It still loses what the source deletes, since log starts follow. */
export const KEEP_EVERYTHING = [
  { name: 'cleanup.policy', value: 'delete' },
  { name: 'retention.ms', value: '-1' },
  { name: 'retention.bytes', value: '-1' },
];

const TOPICS_PER_REQUEST = 200;

export async function readTopicConfigs(
  source: ClusterClient,
  topics: readonly string[],
): Promise<Map<string, ConfigEntry[] | Failure> | Failure> {
  const configs = new Map<string, ConfigEntry[] | Failure>();
  for (const names of chunksOf(topics, TOPICS_PER_REQUEST)) {
    const described = await describeConfigs(
      source,
      names.map(name => ({ type: 'topic', name })),
    );
    if (failed(described)) return described;
    for (const [index, name] of names.entries()) configs.set(name, described[index]!);
  }
  return configs;
}

function isSupported({ name, value }: ConfigEntry): boolean {
  return value !== null && entryOf<Setting>(TOPIC_SETTINGS, name)?.parse(value) !== undefined;
}

/** The topic's own settings that are not copied, as `name=value`. */
export function omittedConfigs(entries: readonly ConfigEntry[]): { local: string[]; unsupported: string[] } {
  const own = entries.filter(({ source }) => source === 'topic');
  const text = ({ name, value }: ConfigEntry) => `${name}=${value}`;
  return {
    local: own.filter(({ name }) => LOCAL_SETTING.test(name)).map(text),
    unsupported: own.filter(each => !LOCAL_SETTING.test(each.name) && !isSupported(each)).map(text),
  };
}

/** The settings to change, so that a topic behaves as at the source. */
export function configChanges(
  entries: readonly ConfigEntry[],
  { here, own }: { readonly here: EffectiveSettings; readonly own: Properties },
): { name: string; value: string }[] {
  return entries
    .filter(({ name, source, value }) => {
      if (own.has(name)) return own.get(name) !== value;
      return source === 'topic' || (RECORD_SETTING.test(name) && !here.isDefault(name, value ?? ''));
    })
    .filter(entry => !LOCAL_SETTING.test(entry.name) && isSupported(entry))
    .map(({ name, value }) => ({ name, value: value! }));
}
