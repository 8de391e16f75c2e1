import { type ConfigResource, ConfigResourceType } from '../../settings/config_resource.ts';
import { STORAGE_KEYS } from '../../settings/storage.ts';
import type { Properties } from '../../settings/values.ts';
import { type MetadataRecord, type MetadataRecordValue, metadataRecord } from '../metadata_record.ts';
import type { MetadataDelta } from './metadata_delta.ts';
import { MirrorImage } from './mirror_image.ts';
import type { ReadSetting, TableKey } from './stored_table.ts';
import { TrashImage } from './trash_image.ts';

const NO_CONFIGS: Properties = new Map();

/** The dynamic settings of topics, brokers and other resources. */
export class ConfigsImage {
  /** Settings by resource type and name. A resource without settings has no entry. The inner maps are immutable. */
  readonly #resources = new Map<number, Map<string, Properties>>();
  readonly trash = new TrashImage();
  readonly mirrors = new MirrorImage();
  /** The readers of the tables that are stored as settings. */
  readonly #tables: Readonly<
    Record<TableKey, { settingChanged(brokerId: string, read: ReadSetting): void }>
  > = {
    [STORAGE_KEYS.trashEntry]: this.trash,
    [STORAGE_KEYS.mirrorDefinition]: this.mirrors.definitions.small,
    [STORAGE_KEYS.mirrorLargeDefinition]: this.mirrors.definitions.large,
    [STORAGE_KEYS.mirrorProgress]: this.mirrors.progress,
    [STORAGE_KEYS.mirrorTopic]: this.mirrors.topics,
  };

  /** The resource's own settings, without defaults. */
  of({ type, name }: ConfigResource): Properties {
    return this.#resources.get(type)?.get(name) ?? NO_CONFIGS;
  }

  /** The names of all resources of the type that have settings. */
  namesOf(type: number): Iterable<string> {
    return this.#resources.get(type)?.keys() ?? [];
  }

  *resources(): Iterable<ConfigResource> {
    for (const [type, byName] of this.#resources) {
      for (const name of byName.keys()) yield { type, name };
    }
  }

  clone(): ConfigsImage {
    const clone = new ConfigsImage();
    for (const [type, byName] of this.#resources) clone.#resources.set(type, new Map(byName));
    clone.trash.copyFrom(this.trash);
    clone.mirrors.copyFrom(this.mirrors);
    return clone;
  }

  change(record: MetadataRecordValue<'ConfigRecord'>, delta: MetadataDelta | undefined): void {
    const resource = { type: record.resourceType, name: record.resourceName };
    const before = this.of(resource);
    const after = new Map(before);
    if (record.value === null) after.delete(record.name);
    else after.set(record.name, record.value);
    this.#set(resource, before, after, delta);
    if (resource.type !== ConfigResourceType.BROKER || !Object.hasOwn(this.#tables, record.name)) return;
    const read = (name: string) => this.of({ type: resource.type, name }).get(record.name) ?? '';
    this.#tables[record.name as TableKey].settingChanged(resource.name, read);
  }

  /** Removes the settings of a deleted topic. */
  removeTopic(name: string, delta: MetadataDelta | undefined): void {
    const resource = { type: ConfigResourceType.TOPIC, name };
    const before = this.of(resource);
    if (before.size > 0) this.#set(resource, before, NO_CONFIGS, delta);
  }

  *records(): Iterable<MetadataRecord> {
    for (const [resourceType, byName] of this.#resources) {
      for (const [resourceName, configs] of byName) {
        for (const [name, value] of configs) {
          yield metadataRecord('ConfigRecord', 0, { resourceType, resourceName, name, value });
        }
      }
    }
  }

  #set(
    resource: ConfigResource,
    before: Properties,
    after: Properties,
    delta: MetadataDelta | undefined,
  ): void {
    delta?.configsChanged(resource, before, after);
    const byName = this.#resources.get(resource.type) ?? new Map<string, Properties>();
    if (after.size > 0) byName.set(resource.name, after);
    else byName.delete(resource.name);
    if (byName.size > 0) this.#resources.set(resource.type, byName);
    else this.#resources.delete(resource.type);
  }
}
