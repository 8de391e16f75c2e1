import { MAX_STRING_BYTES } from '../model/limits.ts';
import { type ConfigResource, ConfigResourceType } from './config_resource.ts';
import { splitList } from './setting.ts';
import type { BROKER_SETTINGS } from './tables.ts';
import type { Properties } from './values.ts';

/*
 * Odradek's own state in the metadata is stored in hidden broker settings, because Kafka and older releases keep
 * settings that they don't know, but stop at unknown records. Keys and encodings must stay readable after a rollback.
 *
 * To store something new, declare a setting with `hidden` and `ours` in tables/, and add its key here. For one small
 * value, create a `StoredSetting` where its type is known. The active controller writes one with `storedRecord`; other
 * nodes and commands send the encoded value with IncrementalAlterConfigs. Values that grow with the cluster are rows of
 * a `StoredTable` (`metadata/image/stored_table.ts`). New values are versioned messages (`encodeChecked`).
 */

export const STORAGE_KEYS = {
  alertSilences: 'alerts.silences',
  alertState: 'alerts.state',
  brokerShares: 'self.healing.shares',
  impairments: 'broker.impairments',
  mirrorDefinition: 'mirror.definition',
  mirrorLargeDefinition: 'mirror.large.definition',
  mirrorProgress: 'mirror.progress',
  mirrorTopic: 'mirror.topic',
  recoveryState: 'recovery.state',
  schemaIds: 'schema.registry.ids',
  securityHistory: 'security.history',
  throttlesBefore: 'replication.throttled.before',
  topicDefaults: 'topic.defaults.by.size',
  trashEntry: 'trash.entry',
} as const satisfies Record<string, keyof typeof BROKER_SETTINGS>;

/** The hidden settings of topics. The first two are in no table, so clients can't set them. */
export const TOPIC_STORAGE_KEYS = {
  importState: 'import.state',
  formerIds: 'tier.former.ids',
  formerMinIsr: 'recovery.min.insync.replicas',
  wantedReplicas: 'recovery.replicas',
} as const;

export type StorageKey = (typeof STORAGE_KEYS)[keyof typeof STORAGE_KEYS];

/** The owner of values that belong to no single node. Other owners are node ids. */
export const WHOLE_CLUSTER = '';

interface Encoding<Value> {
  encode(value: Value): string;
  /** @param text empty if nothing is stored. Any text is possible, since administrators can change most settings. */
  decode(text: string): Value;
}

/** The dynamic settings in the metadata. */
interface Configs {
  of(resource: ConfigResource): Properties;
}

/** A typed value in a hidden setting. */
export class StoredSetting<Value> {
  readonly key: StorageKey;
  readonly #encoding: Encoding<Value>;
  /** Decoding can take milliseconds. An owner's settings are immutable, and replaced at each change. */
  readonly #decoded = new WeakMap<Properties, Value>();

  constructor(key: StorageKey, encoding: Encoding<Value>) {
    this.key = key;
    this.#encoding = encoding;
  }

  read(configs: Configs, owner = WHOLE_CLUSTER): Value {
    const settings = settingsOf(configs, owner);
    if (!this.#decoded.has(settings)) this.#decoded.set(settings, this.decode(settings.get(this.key)));
    return this.#decoded.get(settings) as Value;
  }

  /** The encoded value; empty if nothing is stored. */
  text(configs: Configs, owner = WHOLE_CLUSTER): string {
    return settingsOf(configs, owner).get(this.key) ?? '';
  }

  decode(text: string | null | undefined): Value {
    return this.#encoding.decode(text ?? '');
  }

  /** @returns undefined if the value is too long for a setting */
  encode(value: Value): string | undefined {
    const text = this.#encoding.encode(value);
    return Buffer.byteLength(text) <= MAX_STRING_BYTES ? text : undefined;
  }
}

const settingsOf = (configs: Configs, name: string): Properties =>
  configs.of({ type: ConfigResourceType.BROKER, name });

/** A list of markers. Those of later releases are read too, so that a writer can keep them. */
export function storedMarkers<Marker extends string>(key: StorageKey): StoredSetting<readonly Marker[]> {
  return new StoredSetting<readonly Marker[]>(key, {
    encode: markers => markers.join(','),
    decode: text => splitList(text) as Marker[],
  });
}

/** Whether a setting holds state of this cluster, which means nothing in another. */
export function isClusterState(name: string): boolean {
  return isStorage(name) || Object.values<string>(TOPIC_STORAGE_KEYS).includes(name);
}

/**
 * Whether nodes use a broker setting as storage, such as the state of alerts. Such settings are long and nobody's
 * choice, so they are described only to clients that ask for them by name.
 */
export function isStorage(name: string): boolean {
  return name === TOPIC_STORAGE_KEYS.formerIds || Object.values<string>(STORAGE_KEYS).includes(name);
}
