import type { Cut } from '../../messages/trash/trash_calls.ts';
import { TrashEntryValue, type TrashPartition } from '../../messages/trash/trash_entry.ts';
import { MAX_STRING_BYTES } from '../../model/limits.ts';
import { decodeChecked, encodeChecked } from '../../records/checked_message.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { STORAGE_KEYS, StoredSetting } from '../../settings/storage.ts';
import type { Properties } from '../../settings/values.ts';
import { type MetadataRecord, metadataRecord } from '../metadata_record.ts';

/*
 * The catalog of the trash. It says what can be restored; the brokers have the files (`log/trash/`), and erase those
 * that no entry needs.
 *
 * An entry is stored in a hidden setting of brokers that can't exist, with ids below -1: no node applies such settings,
 * and no client can change them. Each entry has a slot of several ids, since it may be longer than one setting.
 */

/**
 *     kept → restoring       a restore begins: brokers check their copies, and hold them even if a disk fills
 *     restoring → kept       the restore was refused or abandoned
 *     restoring → restored   the new topic is created in the same batch; brokers and coordinators follow the entry
 */
export interface TrashEntry extends TrashEntryValue {
  readonly slot: number;
  readonly kind:
    | 'topic'
    /** Offsets that DeleteRecords or a lowered retention has cut. */
    | 'records'
    /** A mark with the former retention of a topic, in `configs`. */
    | 'lowered'
    /** A mark that tells brokers, also those that return later, to erase the logs of a deleted topic. */
    | 'purged';
  readonly state: 'kept' | 'restoring' | 'restored';
}

const PART = new StoredSetting<string>(STORAGE_KEYS.trashEntry, {
  encode: text => text,
  decode: text => text,
});
/** Enough for a topic with 10,000 partitions, also after its restore. */
const PARTS_PER_SLOT = 32;
/** Kafka reads the ids of brokers as 32-bit integers. */
const LAST_SLOT = 2 ** 31 / PARTS_PER_SLOT - 1;
const NO_ENTRIES: readonly TrashEntry[] = [];

const ownerOf = (slot: number, part: number): string => String(-(slot * PARTS_PER_SLOT + part));

interface Stored {
  readonly entry: TrashEntry;
  readonly sizeBytes: number;
}

export class TrashImage {
  readonly #bySlot = new Map<number, Stored>();
  readonly #byId = new Map<string, TrashEntry>();
  /** Oldest first. The lists are immutable. */
  readonly #byTopicId = new Map<string, readonly TrashEntry[]>();
  /** The entries that are restoring or restored. */
  readonly #byTargetId = new Map<string, TrashEntry>();
  #lastSlot = 0;
  /** Undefined after a change. */
  #sorted: readonly TrashEntry[] | undefined;

  /** All entries, oldest first. The list is replaced when an entry changes. */
  get entries(): readonly TrashEntry[] {
    this.#sorted ??= [...this.#byId.values()].sort(byAge);
    return this.#sorted;
  }

  get hasRestores(): boolean {
    return this.#byTargetId.size > 0;
  }

  byId(id: string): TrashEntry | undefined {
    return this.#byId.get(id);
  }

  /** The space that an entry takes in the metadata. */
  sizeBytesOf({ slot }: Pick<TrashEntry, 'slot'>): number {
    return this.#bySlot.get(slot)?.sizeBytes ?? 0;
  }

  ofTopic(topicId: string): readonly TrashEntry[] {
    return this.#byTopicId.get(topicId) ?? NO_ENTRIES;
  }

  find(kind: TrashEntry['kind'], topicId: string): TrashEntry | undefined {
    return this.ofTopic(topicId).findLast(entry => entry.kind === kind);
  }

  /** Whether the catalog knows of the topic's deletion, and so decides what becomes of its logs. */
  hasDeletionOf(topicId: string): boolean {
    return this.ofTopic(topicId).some(({ kind }) => kind === 'topic' || kind === 'purged');
  }

  /** The entry from which a topic was restored. */
  originOf(topicId: string): TrashEntry | undefined {
    const entry = this.#byTargetId.get(topicId);
    return entry?.state === 'restored' ? entry : undefined;
  }

  /** All ids that the logs of a topic have had, oldest first: each restore gives them a new one. */
  lineageOf(topicId: string): string[] {
    const ids = [topicId];
    for (let at = this.originOf(topicId); at?.kind === 'topic'; at = this.originOf(at.topicId))
      ids.unshift(at.topicId);
    for (let at = this.find('topic', topicId); at?.state === 'restored'; at = this.find('topic', at.targetId))
      ids.push(at.targetId);
    return ids;
  }

  /** The entries that list some of these offsets. */
  overlapping({ topicId, index, cutStart, cutEnd }: Cut): TrashEntry[] {
    return this.lineageOf(topicId)
      .flatMap(id => this.ofTopic(id))
      .filter(entry => {
        const listed = entry.kind === 'records' ? partitionOf(entry, index) : undefined;
        return listed !== undefined && listed.cutStart < cutEnd && cutStart < listed.cutEnd;
      });
  }

  /** A cut without the offsets at its start that entries list already; undefined if none is left. */
  unlisted(cut: Cut): Cut | undefined {
    let { cutStart } = cut;
    while (cutStart < cut.cutEnd) {
      const [entry] = this.overlapping({ ...cut, cutStart, cutEnd: cutStart + 1n });
      if (entry === undefined) return { ...cut, cutStart };
      cutStart = partitionOf(entry, cut.index)!.cutEnd;
    }
    return undefined;
  }

  /** The slots for new entries. */
  *freeSlots(): Generator<number, never> {
    for (let slot = this.#lastSlot; ; ) {
      slot = (slot % LAST_SLOT) + 1;
      if (!this.#bySlot.has(slot)) yield slot;
    }
  }

  /** The records that add or replace an entry, for one batch. @returns undefined if the entry is too large */
  recordsToStore(entry: TrashEntry): MetadataRecord[] | undefined {
    const text = encodeChecked(TrashEntryValue, entry);
    return text.length > PARTS_PER_SLOT * MAX_STRING_BYTES ? undefined : this.#recordsOf(entry.slot, text);
  }

  recordsToRemove({ slot }: TrashEntry): MetadataRecord[] {
    return this.#recordsOf(slot, '');
  }

  #recordsOf(slot: number, text: string): MetadataRecord[] {
    const length = Math.ceil(Math.max(text.length, this.sizeBytesOf({ slot })) / MAX_STRING_BYTES);
    return Array.from({ length }, (_, part) =>
      metadataRecord('ConfigRecord', 0, {
        resourceType: ConfigResourceType.BROKER,
        resourceName: ownerOf(slot, part),
        name: PART.key,
        value: text.slice(part * MAX_STRING_BYTES, (part + 1) * MAX_STRING_BYTES) || null,
      }),
    );
  }

  /** Called when the settings of a broker have changed. An entry is missing while only some of its parts are new. */
  settingsChanged(owner: string, configs: Parameters<typeof PART.text>[0]): void {
    const slot = Math.floor(-Number(owner) / PARTS_PER_SLOT);
    if (!(slot >= 1)) return;
    this.#remove(slot);
    let text = '';
    for (let part = 0; part < PARTS_PER_SLOT && text.length === part * MAX_STRING_BYTES; part++) {
      text += PART.text(configs, ownerOf(slot, part));
    }
    const value = decodeChecked(TrashEntryValue, text);
    if (value !== undefined) this.#add({ entry: { slot, ...value } as TrashEntry, sizeBytes: text.length });
  }

  copyFrom(other: TrashImage): void {
    for (const stored of other.#bySlot.values()) this.#add(stored);
  }

  #add(stored: Stored): void {
    const { entry } = stored;
    this.#bySlot.set(entry.slot, stored);
    this.#byId.set(entry.id, entry);
    this.#byTopicId.set(entry.topicId, [...this.ofTopic(entry.topicId), entry].sort(byAge));
    if (entry.state !== 'kept') this.#byTargetId.set(entry.targetId, entry);
    this.#lastSlot = Math.max(this.#lastSlot, entry.slot);
    this.#sorted = undefined;
  }

  #remove(slot: number): void {
    const entry = this.#bySlot.get(slot)?.entry;
    if (entry === undefined) return;
    this.#bySlot.delete(slot);
    this.#byId.delete(entry.id);
    this.#byTargetId.delete(entry.targetId);
    const others = this.ofTopic(entry.topicId).filter(each => each !== entry);
    if (others.length > 0) this.#byTopicId.set(entry.topicId, others);
    else this.#byTopicId.delete(entry.topicId);
    this.#sorted = undefined;
  }
}

const byAge = (one: TrashEntry, other: TrashEntry): number =>
  Number(one.sequence - other.sequence) || one.slot - other.slot;

/** Whether users see the entry in the trash. */
export function isRestorable({ kind, state }: TrashEntry): boolean {
  return (kind === 'topic' || kind === 'records') && state !== 'restored';
}

export function configsOf({ configs }: TrashEntry): Properties {
  return new Map(configs.map(({ name, value }) => [name, value]));
}

/** Searches the partitions of an entry, which are sorted by index. */
export function partitionOf({ partitions }: TrashEntry, index: number): TrashPartition | undefined {
  let [low, high] = [0, partitions.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (partitions[middle]!.index < index) low = middle + 1;
    else high = middle;
  }
  return partitions[low]?.index === index ? partitions[low] : undefined;
}
