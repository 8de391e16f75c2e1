import { type ConfigEntry, describeConfigs } from '../../client/admin/configs.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { EffectiveSettings } from '../../metadata/effective_settings.ts';
import { Errors } from '../../model/error_codes.ts';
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

/** The settings by which a compacted or tiered copy removes records itself. Other copies follow the source's log start. */
export const REMOVING_SETTINGS = [
  'cleanup.policy',
  'delete.retention.ms',
  'min.compaction.lag.ms',
  'retention.bytes',
  'retention.ms',
];

const TOPICS_PER_REQUEST = 200;

/** Kafka before 3.6 has only this limit for timestamps. Until 4.0 it applies where the two newer ones are not set. */
const TIMESTAMP_DIFFERENCE = 'message.timestamp.difference.max.ms';
const TIMESTAMP_LIMITS = ['message.timestamp.before.max.ms', 'message.timestamp.after.max.ms'];
const NO_LIMIT = String(2n ** 63n - 1n);

/** Whether the source will never tell a topic's settings, as it is now. */
export const isWithheld = ({ code }: Failure): boolean =>
  code === Errors.TOPIC_AUTHORIZATION_FAILED || code === Errors.UNSUPPORTED_VERSION;

/** Replaces the settings of earlier versions of Kafka with their successors. */
function translated(entries: readonly ConfigEntry[]): ConfigEntry[] {
  const old = entries.find(({ name }) => name === TIMESTAMP_DIFFERENCE);
  if (old === undefined) return [...entries];
  const limits = TIMESTAMP_LIMITS.map(name => {
    const own = entries.find(each => each.name === name);
    return own !== undefined && own.value !== NO_LIMIT ? own : { ...old, name };
  });
  return [...entries.filter(each => each !== old && !TIMESTAMP_LIMITS.includes(each.name)), ...limits];
}

/** The defaults of the settings that a source describes only while they are set. */
function unsetIn(entries: readonly ConfigEntry[], keys: readonly string[] | undefined): ConfigEntry[] {
  return Object.values<Setting>(TOPIC_SETTINGS)
    .filter(({ hidden, name }) => hidden && !LOCAL_SETTING.test(name) && (keys?.includes(name) ?? true))
    .filter(({ name }) => !entries.some(entry => entry.name === name))
    .map(({ defaultText, name, type }) => ({
      name,
      type,
      value: defaultText,
      source: 'default',
      isReadOnly: false,
      isSensitive: false,
      documentation: null,
      synonyms: [],
    }));
}

export async function readTopicConfigs(
  source: ClusterClient,
  topics: readonly string[],
  keys?: readonly string[],
): Promise<Map<string, ConfigEntry[] | Failure> | Failure> {
  const configs = new Map<string, ConfigEntry[] | Failure>();
  for (const names of chunksOf(topics, TOPICS_PER_REQUEST)) {
    const described = await describeConfigs(
      source,
      names.map(name => ({ type: 'topic', name })),
      { withSynonyms: false, ...(keys !== undefined && { keys }) },
    );
    if (failed(described) && !isWithheld(described)) return described;
    for (const [index, name] of names.entries()) {
      const entries = failed(described) ? described : described[index]!;
      if (failed(entries)) configs.set(name, entries);
      else configs.set(name, [...translated(entries), ...unsetIn(entries, keys)]);
    }
  }
  return configs;
}

function isSupported({ name, value }: ConfigEntry): boolean {
  return value !== null && entryOf<Setting>(TOPIC_SETTINGS, name)?.parse(value) !== undefined;
}

/** The topic's own settings that Odradek lacks, as `name=value`. */
export function omittedConfigs(entries: readonly ConfigEntry[]): string[] {
  return entries
    .filter(each => each.source === 'topic' && !LOCAL_SETTING.test(each.name) && !isSupported(each))
    .map(({ name, value }) => `${name}=${value}`);
}

/** The settings that a new copy will have with other values: `name is 1 at the source, and 2 here`. */
export function differingConfigs(entries: readonly ConfigEntry[], here: EffectiveSettings): string[] {
  const copied = new Set(configChanges(entries, { here, own: new Map() }).map(({ name }) => name));
  return entries
    .filter(entry => !copied.has(entry.name) && (isSupported(entry) || entry.source === 'topic'))
    .filter(
      ({ name, value }) =>
        entryOf<Setting>(TOPIC_SETTINGS, name) !== undefined && !here.isDefault(name, value ?? ''),
    )
    .map(({ name, value }) => {
      const own = here.defaults.get(name) ?? entryOf<Setting>(TOPIC_SETTINGS, name)!.defaultText;
      return `${name} is ${value || 'empty'} at the source, and ${own || 'empty'} here`;
    });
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
