import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import type { Offset, Uuid } from '../../model/ids.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { type OffsetKey, offsetRecord, offsetTombstone } from '../group_records.ts';
import type { GroupTopics } from '../group_topics.ts';
import type { OffsetStore } from './offset_store.ts';
import { isOfOtherTopic, type StoredOffset } from './stored_offset.ts';

/*
 * The committed offsets of a topic in the trash are parked under a name that no topic can have, and move to the
 * undeleted topic from there. Older releases take them for offsets of a deleted topic, and remove them.
 *
 * A sweep moves them in steps. Until it reaches an offset, that offset is "gone": clients don't see it, and it is moved
 * out of the way before anything is written under its key.
 */

const PARKED_PREFIX = 'trash:';

const isParked = (topic: string): boolean => topic.startsWith(PARKED_PREFIX);

/** Identifies an offset within its group. */
const nameOf = ({ partition, topic }: OffsetKey): string => `${partition} ${topic}`;

/** The place of a deleted topic's offsets. */
export interface OffsetFate {
  readonly isUndeleted: boolean;
  /** The id of the undeleted topic, or of the one in the trash. */
  readonly topicId: Uuid;
  /** The name under which the topic is undeleted or being undeleted; else empty. */
  readonly target: string;
  /** The end of a partition that was undeleted without its last records. */
  readonly limit: Offset | undefined;
}

export interface DeletedTopics {
  hasUndeletes(): boolean;
  /** The id of the last deleted topic with this name. */
  idOf(name: string): string | undefined;
  /** Undefined unless the topic is in the trash, or was undeleted. */
  fateOf(topicId: string, partition: number): OffsetFate | undefined;
}

/** The deletion of a topic, by which offsets without a topic id are told from those of a new topic with its name. */
interface Deletion {
  /** Offsets in records up to this one are older than the deletion. */
  readonly recordOffset: bigint;
  /** The id in the trash. */
  readonly topicId: string | undefined;
}

/** Moves the offsets of deleted topics into the trash and out of it. */
export class TrashedOffsets {
  readonly #store: OffsetStore;
  readonly #topics: () => GroupTopics;
  readonly #deleted: DeletedTopics | undefined;
  /** The deletions that no sweep has finished, by name, oldest first. Not stored. */
  readonly #deletions = new Map<string, readonly Deletion[]>();

  constructor(store: OffsetStore, topics: () => GroupTopics, deleted: DeletedTopics | undefined) {
    this.#store = store;
    this.#topics = topics;
    this.#deleted = deleted;
  }

  topicsDeleted(names: readonly string[]): void {
    const recordOffset = this.#store.lastWithoutTopicId;
    if (recordOffset === undefined) return;
    for (const name of names) {
      const deletion = { recordOffset, topicId: this.#deleted?.idOf(name) };
      this.#deletions.set(name, [...(this.#deletions.get(name) ?? []), deletion]);
    }
  }

  /** To be called when a sweep begins. @returns the function to call when it has succeeded */
  sweepBegins(): () => void {
    const covered = new Map(this.#deletions);
    return () => {
      for (const [name, { length }] of covered) {
        const later = this.#deletions.get(name)!.slice(length);
        if (later.length > 0) this.#deletions.set(name, later);
        else this.#deletions.delete(name);
      }
    };
  }

  #deletionOf(topic: string, { recordOffset, topicId }: StoredOffset): Deletion | undefined {
    if (topicId !== ZERO_UUID) return undefined;
    return this.#deletions.get(topic)?.find(deletion => recordOffset <= deletion.recordOffset);
  }

  /** Whether the offset's topic was deleted, even if there is a new one with its name. */
  isGone(topic: string, stored: StoredOffset): boolean {
    const present = this.#topics().byName(topic)?.id;
    return (
      present === undefined ||
      isOfOtherTopic(stored, present) ||
      this.#deletionOf(topic, stored) !== undefined
    );
  }

  /** Whether the committed offset or a pending one under the key {@link isGone}. */
  holdsGone(key: OffsetKey): boolean {
    const stored = this.#store.get(key);
    return (stored !== undefined && this.isGone(key.topic, stored)) || this.#isPendingGone(key);
  }

  #isPendingGone(key: OffsetKey): boolean {
    return this.#store.isPending(key, stored => this.isGone(key.topic, stored));
  }

  #fateOf({ topic, partition }: OffsetKey, stored: StoredOffset): OffsetFate | undefined {
    // Offsets with an expiry of their own are stored without the id of their topic.
    const id = isParked(topic) ? topic.slice(PARKED_PREFIX.length) : stored.topicId;
    const deletion = this.#deletionOf(topic, stored);
    const known = id !== ZERO_UUID ? id : deletion ? deletion.topicId : this.#deleted?.idOf(topic);
    return known === undefined ? undefined : this.#deleted?.fateOf(known, partition);
  }

  /**
   * The records for a group's offsets whose topic is gone. An offset is written to its new place before it is deleted at the old one.
   * @returns also whether any of the offsets still exists after them
   */
  dispose(keys: Iterable<OffsetKey>): { readonly records: CoordinatorRecord[]; readonly keepsAny: boolean } {
    const records: CoordinatorRecord[] = [];
    const seen = new Set<string>();
    const written = new Set<string>();
    let keepsAny = false;
    const visit = (key: OffsetKey): void => {
      if (seen.has(nameOf(key))) return;
      seen.add(nameOf(key));
      const move = this.#moveOf(key);
      keepsAny ||= move !== undefined;
      if (move?.place.topic === key.topic) {
        if (isParked(key.topic)) return;
        // Only a tombstone removes pending offsets.
        if (this.#isPendingGone(key)) records.push(offsetTombstone(key));
        records.push(offsetRecord(key, move.stored));
        return;
      }
      if (move !== undefined) {
        const { place, stored } = move;
        if (this.holdsGone(place)) visit(place);
        // A commit to the undeleted topic is newer.
        if (!this.#isOfPresentTopic(place)) {
          records.push(offsetRecord(place, stored));
          written.add(nameOf(place));
        }
      }
      // Two undeleted topics may have swapped their names.
      if (!written.has(nameOf(key))) records.push(offsetTombstone(key));
    };
    for (const key of keys) visit(key);
    return { records, keepsAny };
  }

  /** The key and the value that a committed offset should have; undefined if it should be deleted. */
  #moveOf(key: OffsetKey): { readonly place: OffsetKey; readonly stored: StoredOffset } | undefined {
    const stored = this.#store.get(key);
    if (stored === undefined) return undefined;
    if (!this.isGone(key.topic, stored)) return { place: key, stored };
    const fate = this.#fateOf(key, stored);
    if (fate === undefined) return undefined;
    const { isUndeleted, limit, target, topicId } = fate;
    const lowered = limit !== undefined && stored.offset > limit ? { offset: limit, leaderEpoch: -1 } : {};
    const place = { ...key, topic: isUndeleted ? target : PARKED_PREFIX + topicId };
    return { place, stored: { ...stored, ...lowered, topicId } };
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
    if (this.#deleted?.hasUndeletes() !== true) return false;
    for (const [topic, partitions] of this.#store.ofGroup(group)) {
      for (const [partition, stored] of partitions) {
        if (stored.topicId === ZERO_UUID && !this.isGone(topic, stored)) continue;
        const fate = this.#fateOf({ group, topic, partition }, stored);
        if (fate === undefined || fate.target === '') continue;
        if (topics === null ? fate.isUndeleted : topics.some(({ name }) => name === fate.target)) return true;
        break;
      }
    }
    return false;
  }
}
