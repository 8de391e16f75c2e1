import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import type { Offset, Uuid } from '../../model/ids.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { type OffsetKey, offsetRecord, offsetTombstone } from '../group_records.ts';
import type { GroupTopics } from '../group_topics.ts';
import type { OffsetStore } from './offset_store.ts';
import type { StoredOffset } from './stored_offset.ts';

/*
 * The committed offsets of a topic in the trash are parked under a name that no topic can have, and move to the restored
 * topic from there. Older releases take them for offsets of a deleted topic, and remove them.
 */

const PARKED_PREFIX = 'trash:';

export const isParked = (topic: string): boolean => topic.startsWith(PARKED_PREFIX);

/** The place of a deleted topic's offsets. */
export interface OffsetFate {
  readonly isRestored: boolean;
  /** The id of the restored topic, or of the one in the trash. */
  readonly topicId: Uuid;
  /** The name under which the topic is restored or being restored; else empty. */
  readonly target: string;
  /** The end of a partition that was restored without its last records. */
  readonly limit: Offset | undefined;
}

export interface DeletedTopics {
  hasRestores(): boolean;
  /** The id of the last deleted topic with this name. */
  idOf(name: string): string | undefined;
  /** Undefined unless the topic is in the trash, or was restored from it. */
  fateOf(topicId: string, partition: number): OffsetFate | undefined;
}

/** Moves the offsets of deleted topics into the trash and out of it. */
export class TrashedOffsets {
  readonly #store: OffsetStore;
  readonly #topics: () => GroupTopics;
  readonly #deleted: DeletedTopics | undefined;

  constructor(store: OffsetStore, topics: () => GroupTopics, deleted: DeletedTopics | undefined) {
    this.#store = store;
    this.#topics = topics;
    this.#deleted = deleted;
  }

  #fateOf({ topic, partition }: OffsetKey, { topicId }: StoredOffset): OffsetFate | undefined {
    // Offsets with an expiry of their own are stored without the id of their topic.
    const id = isParked(topic) ? topic.slice(PARKED_PREFIX.length) : topicId;
    const known = id === ZERO_UUID ? this.#deleted?.idOf(topic) : id;
    return known === undefined ? undefined : this.#deleted?.fateOf(known, partition);
  }

  /**
   * The records for offsets whose topic is gone. An offset is written to its new place before it is deleted at the old one.
   * @returns also whether any of the offsets still exists after them
   */
  dispose(keys: Iterable<OffsetKey>): { readonly records: CoordinatorRecord[]; readonly keepsAny: boolean } {
    const moved = new Map<string, CoordinatorRecord>();
    const removed = new Map<string, CoordinatorRecord>();
    const add = (records: typeof moved, record: CoordinatorRecord) =>
      records.set(record.key.toString('latin1'), record);
    let keepsAny = false;
    for (const key of keys) {
      const stored = this.#store.get(key);
      const fate = stored && this.#fateOf(key, stored);
      if (stored !== undefined && fate !== undefined) {
        keepsAny = true;
        const { isRestored, limit, target, topicId } = fate;
        const place = { ...key, topic: isRestored ? target : PARKED_PREFIX + topicId };
        if (!isRestored && place.topic === key.topic) continue;
        const lowered =
          limit !== undefined && stored.offset > limit ? { offset: limit, leaderEpoch: -1 } : {};
        // A commit to the restored topic is newer.
        if (!this.#isOfPresentTopic(place))
          add(moved, offsetRecord(place, { ...stored, ...lowered, topicId }));
      }
      add(removed, offsetTombstone(key));
    }
    for (const key of moved.keys()) removed.delete(key);
    return { records: [...moved.values(), ...removed.values()], keepsAny };
  }

  /** Whether an offset is known to belong to the topic that has its name now. */
  #isOfPresentTopic(key: OffsetKey): boolean {
    const stored = this.#store.get(key);
    return stored !== undefined && stored.topicId === this.#topics().byName(key.topic)?.id;
  }

  /**
   * Whether offsets of a group are about to move to one of these topics. A consumer that found none would skip or repeat
   * records.
   * @param topics null for all
   */
  areOnTheirWay(group: string, topics: readonly { readonly name: string }[] | null): boolean {
    if (this.#deleted?.hasRestores() !== true) return false;
    for (const [topic, partitions] of this.#store.ofGroup(group)) {
      for (const [partition, stored] of partitions) {
        if (stored.topicId === ZERO_UUID && !isParked(topic)) continue;
        const fate = this.#fateOf({ group, topic, partition }, stored);
        if (fate === undefined || fate.target === '') continue;
        if (topics === null ? fate.isRestored : topics.some(({ name }) => name === fate.target)) return true;
        break;
      }
    }
    return false;
  }
}
