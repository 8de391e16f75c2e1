import type { ProducerId } from '../../model/ids.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { OffsetKey } from '../group_records.ts';
import type { StoredOffset } from './stored_offset.ts';

/** By partition. */
type TopicOffsets = ReadonlyMap<number, StoredOffset>;
/** By topic, then partition. */
export type GroupOffsets = ReadonlyMap<string, TopicOffsets>;

/** Offsets by group, topic and partition. No map in it is empty. */
class OffsetTable {
  readonly groups = new Map<string, Map<string, Map<number, StoredOffset>>>();
  size = 0;

  get({ group, topic, partition }: OffsetKey): StoredOffset | undefined {
    return this.groups.get(group)?.get(topic)?.get(partition);
  }

  set({ group, topic, partition }: OffsetKey, stored: StoredOffset): void {
    let topics = this.groups.get(group);
    if (topics === undefined) {
      topics = new Map();
      this.groups.set(group, topics);
    }
    let partitions = topics.get(topic);
    if (partitions === undefined) {
      partitions = new Map();
      topics.set(topic, partitions);
    }
    if (!partitions.has(partition)) this.size++;
    partitions.set(partition, stored);
  }

  delete({ group, topic, partition }: OffsetKey): void {
    const topics = this.groups.get(group);
    const partitions = topics?.get(topic);
    if (topics === undefined || partitions === undefined || !partitions.delete(partition)) return;
    this.size--;
    if (partitions.size === 0) topics.delete(topic);
    if (topics.size === 0) this.groups.delete(group);
  }

  *all(): Iterable<[OffsetKey, StoredOffset]> {
    for (const [group, topics] of this.groups) {
      for (const [topic, partitions] of topics) {
        for (const [partition, stored] of partitions) yield [{ group, topic, partition }, stored];
      }
    }
  }
}

const NO_OFFSETS: GroupOffsets = new Map();

/** The offsets of all groups in a partition: committed ones, and pending ones of open transactions. */
export class OffsetStore {
  readonly #committed = new OffsetTable();
  /** By the producer of the transaction. A table is empty if all of its offsets were deleted. */
  readonly #pending = new Map<ProducerId, OffsetTable>();
  /** The producers of {@link #pending} by group. No set is empty. */
  readonly #openTransactions = new Map<string, Set<ProducerId>>();
  #lastWithoutTopicId: bigint | undefined;

  /** The `recordOffset` of the last offset that was stored without a topic id. */
  get lastWithoutTopicId(): bigint | undefined {
    return this.#lastWithoutTopicId;
  }

  /** Number of committed offsets. */
  get size(): number {
    return this.#committed.size;
  }

  get(key: OffsetKey): StoredOffset | undefined {
    return this.#committed.get(key);
  }

  ofGroup(group: string): GroupOffsets {
    return this.#committed.groups.get(group) ?? NO_OFFSETS;
  }

  /** Number of committed offsets of a group. Counting stops above `limit`. */
  countOf(group: string, limit = Infinity): number {
    let count = 0;
    for (const { size } of this.ofGroup(group).values()) {
      count += size;
      if (count > limit) break;
    }
    return count;
  }

  set(key: OffsetKey, stored: StoredOffset): void {
    if (stored.topicId === ZERO_UUID) this.#lastWithoutTopicId = stored.recordOffset;
    this.#committed.set(key, stored);
  }

  /** Stores an offset that takes effect when the producer's transaction is committed. */
  setPending(producerId: ProducerId, key: OffsetKey, stored: StoredOffset): void {
    let table = this.#pending.get(producerId);
    if (table === undefined) {
      table = new OffsetTable();
      this.#pending.set(producerId, table);
    }
    if (stored.topicId === ZERO_UUID) this.#lastWithoutTopicId = stored.recordOffset;
    table.set(key, stored);
    let producers = this.#openTransactions.get(key.group);
    if (producers === undefined) {
      producers = new Set();
      this.#openTransactions.set(key.group, producers);
    }
    producers.add(producerId);
  }

  /** Deletes the committed offset and the pending ones. */
  delete(key: OffsetKey): void {
    this.#committed.delete(key);
    for (const table of this.#pendingTables(key.group)) table.delete(key);
  }

  endTransaction(producerId: ProducerId, committed: boolean): void {
    const table = this.#pending.get(producerId);
    this.#pending.delete(producerId);
    for (const [group, producers] of table === undefined ? [] : this.#openTransactions) {
      producers.delete(producerId);
      if (producers.size === 0) this.#openTransactions.delete(group);
    }
    if (table === undefined || !committed) return;
    for (const [key, stored] of table.all()) {
      const present = this.#committed.get(key);
      if (present === undefined || stored.recordOffset > present.recordOffset)
        this.#committed.set(key, stored);
    }
  }

  *#pendingTables(group: string): Iterable<OffsetTable> {
    for (const producerId of this.#openTransactions.get(group) ?? []) yield this.#pending.get(producerId)!;
  }

  /** Whether an open transaction may change the offset, to a value that passes the test. */
  isPending(key: OffsetKey, passes: (stored: StoredOffset) => boolean = () => true): boolean {
    if (!this.hasPending(key.group)) return false;
    for (const table of this.#pendingTables(key.group)) {
      const stored = table.get(key);
      if (stored !== undefined && passes(stored)) return true;
    }
    return false;
  }

  /** Whether an open transaction has committed offsets of the group, even if they were deleted since. */
  hasPending(group: string): boolean {
    return this.#openTransactions.has(group);
  }

  /** The keys of all committed and pending offsets of a group. A key may occur several times. */
  *keysOf(group: string): IterableIterator<OffsetKey> {
    for (const { groups } of [this.#committed, ...this.#pendingTables(group)]) {
      for (const [topic, partitions] of groups.get(group) ?? []) {
        for (const partition of partitions.keys()) yield { group, topic, partition };
      }
    }
  }
}
