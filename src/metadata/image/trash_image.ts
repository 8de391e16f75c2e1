import type { DeletedRange } from '../../messages/trash/trash_calls.ts';
import { TrashEntryValue, type TrashPartition } from '../../messages/trash/trash_entry.ts';
import { assert } from '../../model/assert.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { STORAGE_KEYS } from '../../settings/storage.ts';
import type { Properties } from '../../settings/values.ts';
import type { MetadataRecord } from '../metadata_record.ts';
import { type ReadSetting, StoredTable } from './stored_table.ts';
import { isSupplementOf, joinRows, partitionsToAdd } from './trash_supplements.ts';

/*
 * The catalog of the trash. It says what can be undeleted; the brokers have the files (`log/trash/`), and erase those
 * that no entry needs. An entry is a row of a stored table, and may have a supplement in a second one.
 */

/**
 *     kept → restoring       an undelete begins: brokers check their copies, and hold them even if a disk fills
 *     restoring → kept       the undelete was refused or abandoned
 *     restoring → restored   the new topic is created in the same batch; brokers and coordinators follow the entry
 */
export interface TrashEntry extends TrashEntryValue {
  readonly slot: number;
  readonly kind:
    | 'topic'
    /** Ranges that DeleteRecords or a lowered retention has deleted. */
    | 'records'
    /** A notice with the former retention of a topic, in `configs`. */
    | 'lowered'
    /** A notice that tells brokers, also those that return later, to erase the logs of a deleted topic. */
    | 'purged';
  /** Stored, so the states of an undelete keep the word of the command `topic restore`. */
  readonly state: 'kept' | 'restoring' | 'restored';
}

const NO_ENTRIES: readonly TrashEntry[] = [];

export class TrashImage {
  readonly #table = new StoredTable<typeof TrashEntryValue, TrashEntryValue>(
    STORAGE_KEYS.trashEntry,
    TrashEntryValue,
  );
  /** The slots of the rows that form an entry or may come to, by the id of their base. The lists are immutable. */
  #families = new Map<string, readonly number[]>();
  /** By the slot of an entry. */
  #supplementSlots = new Map<number, number>();
  readonly #bySlot = new Map<number, TrashEntry>();
  readonly #byId = new Map<string, TrashEntry>();
  /** Oldest first. The lists are immutable. */
  readonly #byTopicId = new Map<string, readonly TrashEntry[]>();
  /** The entries that are being undeleted, or have been. */
  readonly #byTargetId = new Map<string, TrashEntry>();
  /** Undefined after a change. */
  #sorted: readonly TrashEntry[] | undefined;

  /** All entries, oldest first. The list is replaced when an entry changes. */
  get entries(): readonly TrashEntry[] {
    this.#sorted ??= [...this.#byId.values()].sort(byAge);
    return this.#sorted;
  }

  get hasUndeletes(): boolean {
    return this.#byTargetId.size > 0;
  }

  byId(id: string): TrashEntry | undefined {
    return this.#byId.get(id);
  }

  /** The space that an entry takes in the metadata. */
  sizeBytesOf({ slot }: TrashEntry): number {
    return this.#table.sizeBytesOf(slot) + this.#table.sizeBytesOf(this.#supplementSlots.get(slot) ?? 0);
  }

  /** The id under which older releases know an entry's supplement; undefined if it has none. */
  supplementIdOf({ slot }: TrashEntry): string | undefined {
    return this.#table.get(this.#supplementSlots.get(slot) ?? 0)?.id;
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

  /** The entry from which a topic was undeleted. */
  originOf(topicId: string): TrashEntry | undefined {
    const entry = this.#byTargetId.get(topicId);
    return entry?.state === 'restored' ? entry : undefined;
  }

  /** All ids that the logs of a topic have had, oldest first: each undelete gives them a new one. */
  lineageOf(topicId: string): string[] {
    const ids = [topicId];
    for (let at = this.originOf(topicId); at?.kind === 'topic'; at = this.originOf(at.topicId))
      ids.unshift(at.topicId);
    for (let at = this.find('topic', topicId); at?.state === 'restored'; at = this.find('topic', at.targetId))
      ids.push(at.targetId);
    return ids;
  }

  /** The entries that list some of these offsets. */
  overlapping({ topicId, index, rangeStart, rangeEnd }: DeletedRange): TrashEntry[] {
    return this.lineageOf(topicId)
      .flatMap(id => this.ofTopic(id))
      .filter(entry => {
        const listed = entry.kind === 'records' ? partitionOf(entry, index) : undefined;
        return listed !== undefined && listed.rangeStart < rangeEnd && rangeStart < listed.rangeEnd;
      });
  }

  /** A deleted range without the offsets at its start that entries list already; undefined if none is left. */
  unlisted(range: DeletedRange): DeletedRange | undefined {
    let { rangeStart } = range;
    while (rangeStart < range.rangeEnd) {
      const [entry] = this.overlapping({ ...range, rangeStart, rangeEnd: rangeStart + 1n });
      if (entry === undefined) return { ...range, rangeStart };
      rangeStart = partitionOf(entry, range.index)!.rangeEnd;
    }
    return undefined;
  }

  /** The slots for the new entries of one decision. */
  freeSlots(): Generator<number, never> {
    return this.#table.freeSlots();
  }

  /** The records that add or replace an entry, for one batch. @returns undefined if the entry is too large */
  recordsToStore(entry: TrashEntry): MetadataRecord[] | undefined {
    assert(
      (this.#table.get(entry.slot) ?? entry).id === entry.id,
      'an entry of the trash would replace another',
    );
    const records = this.#table.recordsToStore(entry.slot, { ...entry, supplementOf: ZERO_UUID });
    return records && [...this.#recordsToRemoveSupplement(entry), ...records];
  }

  /**
   * The records that store an entry of records whose ranges have grown, in a supplement.
   * @param newRow makes an empty entry of the same topic, in a free slot
   * @returns undefined if the entry should be written whole
   */
  recordsToSupplement(entry: TrashEntry, newRow: () => TrashEntry): MetadataRecord[] | undefined {
    const base = this.#table.get(entry.slot);
    const partitions = base && partitionsToAdd(base, entry);
    if (partitions === undefined) return undefined;
    const known = this.#supplementSlots.get(entry.slot);
    const { createdMs, id, sequence, slot } = known === undefined ? newRow() : this.#rowAt(known);
    return this.#table.recordsToStore(slot, {
      ...entry,
      createdMs,
      id,
      sequence,
      partitions,
      supplementOf: entry.id,
    });
  }

  recordsToRemove(entry: TrashEntry): MetadataRecord[] {
    assert(
      this.#bySlot.get(entry.slot)?.id === entry.id,
      'the removal of an entry of the trash would remove another',
    );
    return [...this.#recordsToRemoveSupplement(entry), ...this.#table.recordsToRemove(entry.slot)];
  }

  #recordsToRemoveSupplement({ slot }: TrashEntry): MetadataRecord[] {
    const supplement = this.#supplementSlots.get(slot);
    return supplement === undefined ? [] : this.#table.recordsToRemove(supplement);
  }

  settingChanged(brokerId: string, read: ReadSetting): void {
    const change = this.#table.reload(brokerId, read);
    if (change === undefined) return;
    const { slot, before } = change;
    const after = this.#table.get(slot);
    if (before !== undefined) this.#regroup(familyOf(before), slots => slots.filter(each => each !== slot));
    if (after !== undefined) this.#regroup(familyOf(after), slots => [...slots, slot]);
  }

  /** Makes the entries of a family of rows again. A snapshot has the rows in any order. */
  #regroup(baseId: string, change: (slots: readonly number[]) => number[]): void {
    const former = this.#families.get(baseId) ?? [];
    for (const slot of former) this.#remove(slot);
    const slots = change(former).sort((one, other) => one - other);
    if (slots.length > 0) this.#families.set(baseId, slots);
    else this.#families.delete(baseId);
    const rows = slots.map(slot => this.#rowAt(slot));
    const base = rows.find(({ id }) => id === baseId);
    const supplement = base && rows.find(row => isSupplementOf(base, row));
    for (const row of rows) {
      if (row === supplement) this.#supplementSlots.set(base!.slot, row.slot);
      else this.#add(row === base && supplement !== undefined ? joinRows(row, supplement) : row);
    }
  }

  #rowAt(slot: number): TrashEntry {
    return { slot, ...this.#table.get(slot) } as TrashEntry;
  }

  copyFrom(other: TrashImage): void {
    this.#table.copyFrom(other.#table);
    this.#families = new Map(other.#families);
    this.#supplementSlots = new Map(other.#supplementSlots);
    for (const entry of other.#bySlot.values()) this.#add(entry);
  }

  #add(entry: TrashEntry): void {
    this.#bySlot.set(entry.slot, entry);
    this.#byId.set(entry.id, entry);
    this.#byTopicId.set(entry.topicId, [...this.ofTopic(entry.topicId), entry].sort(byAge));
    if (entry.state !== 'kept') this.#byTargetId.set(entry.targetId, entry);
    this.#sorted = undefined;
  }

  #remove(slot: number): void {
    const entry = this.#bySlot.get(slot);
    if (entry === undefined) return;
    this.#bySlot.delete(slot);
    this.#supplementSlots.delete(slot);
    this.#byId.delete(entry.id);
    this.#byTargetId.delete(entry.targetId);
    const others = this.ofTopic(entry.topicId).filter(each => each !== entry);
    if (others.length > 0) this.#byTopicId.set(entry.topicId, others);
    else this.#byTopicId.delete(entry.topicId);
    this.#sorted = undefined;
  }
}

const familyOf = ({ id, supplementOf }: TrashEntryValue): string =>
  supplementOf === ZERO_UUID ? id : supplementOf;

const byAge = (one: TrashEntry, other: TrashEntry): number =>
  Number(one.sequence - other.sequence) || one.slot - other.slot;

/** Whether users see the entry in the trash. */
export function canUndelete({ kind, state }: TrashEntry): boolean {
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
