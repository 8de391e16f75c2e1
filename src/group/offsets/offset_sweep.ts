import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import type { Group } from '../group.ts';
import type { OffsetKey } from '../group_records.ts';
import type { OffsetOperations } from './offset_operations.ts';

/** Groups and offsets that a step checks. All shards of a broker may take a step in the same turn of the event loop. */
const CHECKED_AT_ONCE = 2_000;
/** Offsets and groups that a step deletes or moves. */
const CHANGED_AT_ONCE = 200;

interface SweepOptions {
  readonly groups: ReadonlyMap<string, Group>;
  readonly offsets: OffsetOperations;
  /** Whether expired offsets and groups are deleted as well as the offsets of deleted topics. */
  readonly expires: boolean;
  /** Further records for a group whose offsets are done. */
  readonly finish: (group: Group) => Iterable<CoordinatorRecord>;
  readonly countExpired: (count: number) => void;
}

/**
 * One pass over the offsets of a shard. A step may end inside a group. Only the position is kept between steps: each
 * decides on the state that it finds.
 */
export class OffsetSweep {
  readonly #options: SweepOptions;
  readonly #groupIds: Iterator<string>;
  #position: { readonly groupId: string; readonly keys: Iterator<OffsetKey> } | undefined;

  constructor(options: SweepOptions) {
    this.#options = options;
    this.#groupIds = options.groups.keys();
    this.#nextGroup();
  }

  get isDone(): boolean {
    return this.#position === undefined;
  }

  #nextGroup(): void {
    const { done, value: groupId } = this.#groupIds.next();
    this.#position = done === true ? undefined : { groupId, keys: this.#options.offsets.keysOf(groupId) };
  }

  step(): CoordinatorRecord[] {
    const records: CoordinatorRecord[] = [];
    for (let checked = 0; checked < CHECKED_AT_ONCE && records.length < CHANGED_AT_ONCE; checked++) {
      if (this.#position === undefined) break;
      const group = this.#options.groups.get(this.#position.groupId);
      if (group === undefined) {
        this.#nextGroup();
        continue;
      }
      const keys = take(this.#position.keys, CHANGED_AT_ONCE);
      const isLast = keys.length < CHANGED_AT_ONCE;
      const changes = this.#sweep(group, keys, isLast);
      for (const record of changes) records.push(record);
      checked += keys.length;
      if (isLast) this.#nextGroup();
      // The rest of the group must see these records applied.
      else if (changes.length > 0) break;
    }
    return records;
  }

  #sweep(group: Group, keys: readonly OffsetKey[], isLast: boolean): CoordinatorRecord[] {
    const { countExpired, expires, finish, offsets } = this.#options;
    const { records, isLeftEmpty } = offsets.sweep(group, keys, { expires });
    if (expires) countExpired(records.length);
    if (!isLast) return records;
    const isExpired = expires && isLeftEmpty && group.isEmpty && group.isDeletedWithoutOffsets;
    return [...records, ...finish(group), ...(isExpired ? group.tombstones() : [])];
  }
}

function take<Item>(items: Iterator<Item>, count: number): Item[] {
  const taken: Item[] = [];
  while (taken.length < count) {
    const next = items.next();
    if (next.done === true) break;
    taken.push(next.value);
  }
  return taken;
}
