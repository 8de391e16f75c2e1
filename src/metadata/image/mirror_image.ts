import { MirroredTopicValue, MirrorProgress, MirrorValue } from '../../messages/mirror/mirror_entries.ts';
import type { Message, MessageInput, MessageOf } from '../../protocol/schema.ts';
import { STORAGE_KEYS } from '../../settings/storage.ts';
import type { MetadataRecord } from '../metadata_record.ts';
import { type ReadSetting, StoredTable, type TableKey } from './stored_table.ts';

/* The mirrors of the cluster and their topics. No client can read a stored table, so the source's secrets never leave the nodes. */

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

/** A table whose rows have unique names. */
class NamedRows<M extends Message, Value extends MessageOf<M> & MessageInput<M> & { readonly name: string }> {
  readonly #table: StoredTable<M, Value>;
  #slots = new Map<string, number>();

  constructor(key: TableKey, message: M) {
    this.#table = new StoredTable(key, message);
  }

  get size(): number {
    return this.#table.size;
  }

  all(): Value[] {
    return this.#table.all();
  }

  get(name: string): Value | undefined {
    return this.#table.get(this.#slots.get(name) ?? 0);
  }

  /** A decision may add one new name only. @returns undefined if the value is too large */
  recordsToStore(value: Value): MetadataRecord[] | undefined {
    const slot = this.#slots.get(value.name) ?? this.#table.freeSlots().next().value;
    return this.#table.recordsToStore(slot, value);
  }

  recordsToRemove(name: string): MetadataRecord[] {
    const slot = this.#slots.get(name);
    return slot === undefined ? [] : this.#table.recordsToRemove(slot);
  }

  settingChanged(brokerId: string, read: ReadSetting): void {
    const change = this.#table.reload(brokerId, read);
    if (change === undefined) return;
    if (change.before !== undefined) this.#slots.delete(change.before.name);
    const value = this.#table.get(change.slot);
    if (value !== undefined) this.#slots.set(value.name, change.slot);
  }

  copyFrom(other: NamedRows<M, Value>): void {
    this.#table.copyFrom(other.#table);
    this.#slots = new Map(other.#slots);
  }
}

/** The mirrors. One that is too large for the table which 0.2.0 reads is in a second one. */
class Definitions {
  readonly small = new NamedRows<typeof MirrorValue, Mirror>(STORAGE_KEYS.mirrorDefinition, MirrorValue);
  readonly large = new NamedRows<typeof MirrorValue, Mirror>(STORAGE_KEYS.mirrorLargeDefinition, MirrorValue);

  get size(): number {
    return this.small.size + this.large.size;
  }

  all(): Mirror[] {
    return [...this.small.all(), ...this.large.all()];
  }

  get(name: string): Mirror | undefined {
    return this.small.get(name) ?? this.large.get(name);
  }

  /** @returns undefined if the mirror is too large for both tables */
  recordsToStore(mirror: Mirror): MetadataRecord[] | undefined {
    return (
      this.small.recordsToStore(mirror)?.concat(this.large.recordsToRemove(mirror.name)) ??
      this.large.recordsToStore(mirror)?.concat(this.small.recordsToRemove(mirror.name))
    );
  }

  recordsToRemove(name: string): MetadataRecord[] {
    return [...this.small.recordsToRemove(name), ...this.large.recordsToRemove(name)];
  }
}

export class MirrorImage {
  readonly definitions = new Definitions();
  readonly progress = new NamedRows<typeof MirrorProgress, MirrorProgress>(
    STORAGE_KEYS.mirrorProgress,
    MirrorProgress,
  );
  /** An entry outlives its topic: compare the topic id. */
  readonly topics = new NamedRows<typeof MirroredTopicValue, MirroredTopic>(
    STORAGE_KEYS.mirrorTopic,
    MirroredTopicValue,
  );

  topicsOf(mirror: string): MirroredTopic[] {
    return this.topics.all().filter(topic => topic.mirror === mirror);
  }

  copyFrom(other: MirrorImage): void {
    this.definitions.small.copyFrom(other.definitions.small);
    this.definitions.large.copyFrom(other.definitions.large);
    this.progress.copyFrom(other.progress);
    this.topics.copyFrom(other.topics);
  }
}
