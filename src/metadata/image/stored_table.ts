import { assert } from '../../model/assert.ts';
import { failed } from '../../model/failure.ts';
import { MAX_STRING_BYTES } from '../../model/limits.ts';
import type { Message, MessageInput, MessageOf } from '../../protocol/schema.ts';
import { unlessTooLong } from '../../protocol/string_too_long.ts';
import { decodeChecked, encodeChecked } from '../../records/checked_message.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { STORAGE_KEYS } from '../../settings/storage.ts';
import { type MetadataRecord, metadataRecord } from '../metadata_record.ts';

/*
 * Tables in the metadata. A row is a message with a checksum, in a hidden setting of brokers that can't exist, with ids
 * below -1: no node applies such settings, and no client can describe or change them. Each row has a slot of one or more
 * ids, since it may be longer than one setting. A change writes its row, and no other.
 */

interface Layout {
  /** Slot 1 begins `partsPerRow` ids below this one. Tables may share ids, since their keys differ. */
  readonly baseId: number;
  readonly partsPerRow: number;
}

/** Earlier releases read these layouts, so they must not change. */
const LAYOUTS = {
  // Enough for a topic with 10,000 partitions, also after its undelete.
  [STORAGE_KEYS.trashEntry]: { baseId: 0, partsPerRow: 32 },
  [STORAGE_KEYS.mirrorDefinition]: { baseId: -(2 ** 30), partsPerRow: 1 },
  // Enough for a copy of the JVM's cacerts, or of a system's bundle.
  [STORAGE_KEYS.mirrorLargeDefinition]: { baseId: -(2 ** 30), partsPerRow: 16 },
  [STORAGE_KEYS.mirrorProgress]: { baseId: -(2 ** 30), partsPerRow: 1 },
  [STORAGE_KEYS.mirrorTopic]: { baseId: -(2 ** 30), partsPerRow: 1 },
} as const satisfies Record<string, Layout>;

export type TableKey = keyof typeof LAYOUTS;

/** Kafka reads the ids of brokers as 32-bit integers. */
const LOWEST_ID = -(2 ** 31);

interface Row<Value> {
  readonly value: Value;
  readonly sizeBytes: number;
}

/** Reads a hidden setting of a broker; empty if it has none. */
export type ReadSetting = (brokerId: string) => string;

/** The rows of one table, by slot. Values are immutable. */
export class StoredTable<M extends Message, Value extends MessageOf<M> & MessageInput<M>> {
  readonly key: TableKey;
  readonly #message: M;
  readonly #layout: Layout;
  #rows = new Map<number, Row<Value>>();
  #lastSlot = 0;

  constructor(key: TableKey, message: M) {
    this.key = key;
    this.#message = message;
    this.#layout = LAYOUTS[key];
  }

  get size(): number {
    return this.#rows.size;
  }

  get(slot: number): Value | undefined {
    return this.#rows.get(slot)?.value;
  }

  all(): Value[] {
    return Array.from(this.#rows.values(), ({ value }) => value);
  }

  /** The space that a row takes in the metadata. */
  sizeBytesOf(slot: number): number {
    return this.#rows.get(slot)?.sizeBytes ?? 0;
  }

  /** The slots for the new rows of one decision. */
  *freeSlots(): Generator<number, never> {
    const { baseId, partsPerRow } = this.#layout;
    const highest = (baseId - LOWEST_ID) / partsPerRow - 1;
    for (let slot = this.#lastSlot; ; ) {
      slot = (slot % highest) + 1;
      if (!this.#rows.has(slot)) yield slot;
    }
  }

  /** The records that add or replace a row, for one batch. @returns undefined if the value is too large */
  recordsToStore(slot: number, value: Value): MetadataRecord[] | undefined {
    const text = unlessTooLong(() => encodeChecked(this.#message, value));
    const fits = !failed(text) && text.length <= this.#layout.partsPerRow * MAX_STRING_BYTES;
    return fits ? this.#recordsOf(slot, text) : undefined;
  }

  recordsToRemove(slot: number): MetadataRecord[] {
    return this.#recordsOf(slot, '');
  }

  #recordsOf(slot: number, text: string): MetadataRecord[] {
    assert(slot >= 1, `a row of ${this.key} has no slot`);
    const length = Math.ceil(Math.max(text.length, this.sizeBytesOf(slot)) / MAX_STRING_BYTES);
    return Array.from({ length }, (_, part) =>
      metadataRecord('ConfigRecord', 0, {
        resourceType: ConfigResourceType.BROKER,
        resourceName: this.#idOf(slot, part),
        name: this.key,
        value: text.slice(part * MAX_STRING_BYTES, (part + 1) * MAX_STRING_BYTES) || null,
      }),
    );
  }

  #idOf(slot: number, part: number): string {
    const { baseId, partsPerRow } = this.#layout;
    return String(baseId - slot * partsPerRow - part);
  }

  /**
   * Reads a row again, after this table's setting of a broker has changed. A row is missing while only some of its
   * parts are new.
   * @returns its slot and its former value; undefined if the broker has no part of a row
   */
  reload(brokerId: string, read: ReadSetting): { slot: number; before: Value | undefined } | undefined {
    const { baseId, partsPerRow } = this.#layout;
    const slot = Math.floor((baseId - Number(brokerId)) / partsPerRow);
    if (!(slot >= 1)) return undefined;
    let text = '';
    for (let part = 0; part < partsPerRow && text.length === part * MAX_STRING_BYTES; part++)
      text += read(this.#idOf(slot, part));
    const before = this.get(slot);
    const value = decodeChecked(this.#message, text) as Value | undefined;
    if (value === undefined) this.#rows.delete(slot);
    else {
      this.#rows.set(slot, { value, sizeBytes: text.length });
      this.#lastSlot = Math.max(this.#lastSlot, slot);
    }
    return { slot, before };
  }

  copyFrom(other: StoredTable<M, Value>): void {
    this.#rows = new Map(other.#rows);
    this.#lastSlot = other.#lastSlot;
  }
}
