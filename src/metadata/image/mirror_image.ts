import { MirroredTopicValue, MirrorValue } from '../../messages/mirror/mirror_entries.ts';
import { decodeChecked, encodeChecked } from '../../records/checked_message.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { STORAGE_KEYS, StoredSetting } from '../../settings/storage.ts';
import { type MetadataRecord, metadataRecord } from '../metadata_record.ts';

/*
 * The mirrors of the cluster and their topics. Each is stored in a hidden setting of a broker that can't exist, with a
 * negative id. So no client can describe or change it, and the source's secrets never leave the nodes.
 */

/**
 *     running ↔ paused            by the operator
 *     running, paused → switched  the last topics were promoted or failed over; the secrets are dropped
 */
export interface Mirror extends MirrorValue {
  readonly state: 'running' | 'paused' | 'switched';
}

/**
 *     (new) → mirroring                   the topic is created, and refuses writes
 *     (existing) → reversing              the topic refuses writes, but may have records that the new source lacks
 *     reversing → mirroring               it has none; else it goes to the trash, and is created again
 *     mirroring → promoted, failed-over   for good, also if the topic is deleted later
 */
export interface MirroredTopic extends MirroredTopicValue {
  readonly state: 'reversing' | 'mirroring' | 'promoted' | 'failed-over';
}

export const isSwitched = ({ state }: { readonly state: string }): boolean =>
  state === 'promoted' || state === 'failed-over';

/** The owner of a mirror's imported topics. */
export const importOwner = (mirror: string): string => `mirror:${mirror}`;

const MIRROR = new StoredSetting<Mirror | undefined>(STORAGE_KEYS.mirrorDefinition, {
  encode: mirror => encodeChecked(MirrorValue, mirror!),
  decode: text => decodeChecked(MirrorValue, text) as Mirror | undefined,
});
const TOPIC = new StoredSetting<MirroredTopic | undefined>(STORAGE_KEYS.mirrorTopic, {
  encode: topic => encodeChecked(MirroredTopicValue, topic!),
  decode: text => decodeChecked(MirroredTopicValue, text) as MirroredTopic | undefined,
});

/** Far from the ids with which the trash begins. Sharing one does no harm. */
const FIRST_OWNER = -(2 ** 30);

type Configs = Parameters<typeof MIRROR.read>[0];

/** Values with unique names, each under a broker id of its own. */
class NamedEntries<Value extends { readonly name: string }> {
  readonly #setting: StoredSetting<Value | undefined>;
  #byOwner = new Map<number, Value>();
  #owners = new Map<string, number>();
  #lowestOwner = FIRST_OWNER;

  constructor(setting: StoredSetting<Value | undefined>) {
    this.#setting = setting;
  }

  get size(): number {
    return this.#byOwner.size;
  }

  all(): Value[] {
    return [...this.#byOwner.values()];
  }

  get(name: string): Value | undefined {
    return this.#byOwner.get(this.#owners.get(name) ?? 0);
  }

  /** A decision may add one new name only. @returns undefined if the value is too large */
  recordToStore(value: Value): MetadataRecord | undefined {
    const text = this.#setting.encode(value);
    return text === undefined ? undefined : this.#record(value.name, text);
  }

  recordToRemove(name: string): MetadataRecord {
    return this.#record(name, null);
  }

  #record(name: string, value: string | null): MetadataRecord {
    const resourceName = String(this.#owners.get(name) ?? this.#lowestOwner - 1);
    return metadataRecord('ConfigRecord', 0, {
      resourceType: ConfigResourceType.BROKER,
      resourceName,
      name: this.#setting.key,
      value,
    });
  }

  settingsChanged(owner: number, configs: Configs): void {
    const before = this.#byOwner.get(owner);
    if (before !== undefined) this.#owners.delete(before.name);
    const value = this.#setting.read(configs, String(owner));
    if (value === undefined) return void this.#byOwner.delete(owner);
    this.#byOwner.set(owner, value);
    this.#owners.set(value.name, owner);
    this.#lowestOwner = Math.min(this.#lowestOwner, owner);
  }

  copyFrom(other: NamedEntries<Value>): void {
    this.#byOwner = new Map(other.#byOwner);
    this.#owners = new Map(other.#owners);
    this.#lowestOwner = other.#lowestOwner;
  }
}

export class MirrorImage {
  readonly definitions = new NamedEntries(MIRROR);
  /** An entry outlives its topic: compare the topic id. */
  readonly topics = new NamedEntries(TOPIC);

  topicsOf(mirror: string): MirroredTopic[] {
    return this.topics.all().filter(topic => topic.mirror === mirror);
  }

  /** Called when the settings of a broker have changed. */
  settingsChanged(owner: string, configs: Configs): void {
    if (!(Number(owner) < FIRST_OWNER)) return;
    this.definitions.settingsChanged(Number(owner), configs);
    this.topics.settingsChanged(Number(owner), configs);
  }

  copyFrom(other: MirrorImage): void {
    this.definitions.copyFrom(other.definitions);
    this.topics.copyFrom(other.topics);
  }
}
