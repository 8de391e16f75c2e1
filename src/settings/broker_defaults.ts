import { resolveBrokerSettings } from './broker_settings.ts';
import { ConfigSource, describeTopic } from './describe_configs.ts';
import { DynamicSettings } from './dynamic_settings.ts';
import { TOPIC_DEFAULTS } from './synonyms.ts';
import { TOPIC_SETTINGS } from './tables.ts';
import type { Properties } from './values.ts';

/* The defaults that a broker gives to topics, as texts under the names of topic settings. */

type Name = keyof typeof TOPIC_DEFAULTS;

/** Those of a broker without settings. */
export const BUILT_IN_DEFAULTS: Properties = new Map(
  (Object.keys(TOPIC_DEFAULTS) as Name[]).flatMap(name => {
    const text: string | null = TOPIC_SETTINGS[name].defaultText;
    return text === null ? [] : [[name, text] as const];
  }),
);

/** The defaults of a node that somebody has set, in normal form. */
function chosenDefaults(node: DynamicSettings): Properties {
  return new Map(
    describeTopic(node, new Map()).flatMap(({ configSource, name, value }) => {
      const text = value === null ? undefined : normalText(name, value);
      const isBuiltIn = configSource === ConfigSource.DEFAULT && text === BUILT_IN_DEFAULTS.get(name);
      return text === undefined || isBuiltIn ? [] : [[name, text] as const];
    }),
  );
}

const CONFIGURED = new WeakMap<DynamicSettings, Properties>();

/** The defaults that a node has got at its start. Unlike those set at run time, no other node can see them by itself. */
export function configuredDefaults(node: DynamicSettings): Properties {
  if (!CONFIGURED.has(node)) CONFIGURED.set(node, chosenDefaults(node.atStart()));
  return CONFIGURED.get(node)!;
}

type Entries = readonly (readonly [name: string, text: string])[];

/** The sources of a broker's defaults. Those set at run time have the names of broker settings. */
export interface DefaultSources {
  readonly configured: Entries;
  readonly cluster: Entries;
  readonly broker: Entries;
}

/** The broker settings that are defaults of topics. */
export function defaultsAmong(settings: Properties): Entries {
  return Object.values(TOPIC_DEFAULTS).flatMap(name =>
    settings.has(name) ? [[name, settings.get(name)!] as const] : [],
  );
}

/**
 * The chosen defaults of another broker. They are resolved as that broker resolves them: it reads some values in its own
 * way, and ignores those set at run time that conflict with its configuration.
 */
export function defaultsFrom({ broker, cluster, configured }: DefaultSources): Properties {
  const known = configured.filter(([name, text]) => normalText(name, text) !== undefined);
  const properties = new Map(known.map(([name, text]) => [TOPIC_DEFAULTS[name as Name], text]));
  const hostname = 'localhost';
  const node = new DynamicSettings({
    ...resolveBrokerSettings(properties, hostname),
    hostname,
    problems: [],
    warnings: [],
  });
  node.replace({ broker: new Map(broker), cluster: new Map(cluster) });
  return chosenDefaults(node);
}

/** A text in the one form that equal values share; undefined if the topic setting does not allow it. */
export function normalText(name: string, text: string): string | undefined {
  const value = BUILT_IN_DEFAULTS.has(name) ? TOPIC_SETTINGS[name as Name].parse(text) : undefined;
  if (value === undefined) return undefined;
  if (Array.isArray(value)) return value.toSorted().join(',');
  // A long may have more digits than a number keeps.
  return typeof value === 'number' && !Number.isSafeInteger(value) ? text.trim() : String(value);
}

type Choice = (one: string, other: string) => string;

const higher: Choice = (one, other) => (Number(other) > Number(one) ? other : one);
const noLimitOrHigher: Choice = (one, other) =>
  [one, other].find(text => Number(text) < 0) ?? higher(one, other);
const off: Choice = (one, other) => (one === 'false' ? one : other);

/** The choice of the value with which a topic takes and keeps more records. */
const KEEPS_MORE: Partial<Record<Name, Choice>> = {
  'cleanup.policy': (one, other) =>
    one
      .split(',')
      .filter(policy => other.split(',').includes(policy))
      .join(','),
  'retention.ms': noLimitOrHigher,
  'retention.bytes': noLimitOrHigher,
  'delete.retention.ms': higher,
  'min.compaction.lag.ms': higher,
  'max.compaction.lag.ms': higher,
  'max.message.bytes': higher,
  'message.timestamp.before.max.ms': higher,
  'message.timestamp.after.max.ms': higher,
  'min.insync.replicas': higher,
  'unclean.leader.election.enable': off,
  'write.caching': off,
};

/** Chooses between two normal texts of a default. It is the first if the setting has no part in what a topic keeps. */
export function keepingMore(name: string, one: string, other: string): string {
  return KEEPS_MORE[name as Name]?.(one, other) ?? one;
}
