import type { TrashEntryValue, TrashPartition } from '../../messages/trash/trash_entry.ts';
import { ZERO_UUID } from '../../model/uuid.ts';

/*
 * An entry of records lists all of its partitions in one row, and an application may trim thousands of them one by one.
 * So the latest changes of a large entry go to a second, small row: its supplement. When that has grown, the entry is
 * written whole again. With n partitions a change then writes about √n of them.
 *
 * A supplement is a valid entry by itself, with the offsets that its base lacks. Releases that don't know supplements
 * show it as one more item. So does this one, once such a release has undeleted or removed the base.
 */

/** A row with fewer partitions is about as cheap to write whole. */
const MIN_BASE_PARTITIONS = 32;

type Range = Pick<TrashPartition, 'rangeStart' | 'rangeEnd'>;

/** The smallest range that contains both. */
export function joinRanges(one: Range, other: Range): Range {
  return {
    rangeStart: one.rangeStart < other.rangeStart ? one.rangeStart : other.rangeStart,
    rangeEnd: one.rangeEnd > other.rangeEnd ? one.rangeEnd : other.rangeEnd,
  };
}

const isOpen = ({ kind, state }: TrashEntryValue): boolean => kind === 'records' && state === 'kept';

/** Whether two rows form one entry. */
export function isSupplementOf(base: TrashEntryValue, row: TrashEntryValue): boolean {
  return row.supplementOf === base.id && base.supplementOf === ZERO_UUID && isOpen(base) && isOpen(row);
}

/** The entry that two rows form. */
export function joinRows<Row extends TrashEntryValue>(base: Row, supplement: Row): Row {
  const partitions = new Map(base.partitions.map(each => [each.index, each]));
  for (const added of supplement.partitions)
    partitions.set(added.index, { ...added, ...joinRanges(partitions.get(added.index) ?? added, added) });
  const { changedMs, configs, leaderEpoch, partitionCount } = supplement;
  const sorted = [...partitions.values()].sort((one, other) => one.index - other.index);
  return { ...base, changedMs, configs, leaderEpoch, partitionCount, partitions: sorted };
}

/**
 * The partitions of the supplement with which a row forms an entry that has grown from it.
 * @returns undefined if the entry should be written whole
 */
export function partitionsToAdd(base: TrashEntryValue, entry: TrashEntryValue): TrashPartition[] | undefined {
  if (!isOpen(base) || base.supplementOf !== ZERO_UUID || base.partitions.length < MIN_BASE_PARTITIONS)
    return undefined;
  const known = new Map(base.partitions.map(each => [each.index, each]));
  const added = entry.partitions.flatMap(partition => {
    const before = known.get(partition.index);
    if (before?.rangeStart !== partition.rangeStart) return [partition];
    return before.rangeEnd === partition.rangeEnd ? [] : [{ ...partition, rangeStart: before.rangeEnd }];
  });
  return added.length > 0 && added.length ** 2 <= 2 * base.partitions.length ? added : undefined;
}
