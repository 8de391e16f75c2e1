import type { ShareSnapshotValue } from '../../messages/share/00_share_snapshot.ts';

/** Records of a share partition that were delivered equally often and are in the same state. Both ends are included. */
export type StateBatch = ShareSnapshotValue['stateBatches'][number];

/** The start offset of a share partition that the group's settings still have to decide. */
export const NO_START_OFFSET = -1n;

/**
 * Merges batches as Kafka does. Where they overlap, the higher delivery count wins, then the higher state. Therefore the
 * order of writes does not matter, and a write may be repeated.
 * @param current in the order of their offsets, without overlaps
 * @param changes in any order, and may overlap
 * @returns batches in the order of their offsets, without overlaps and without records before `startOffset`
 */
export function mergeBatches(
  current: readonly StateBatch[],
  changes: readonly StateBatch[],
  startOffset: bigint,
): readonly StateBatch[] {
  const merged = changes.length === 0 ? current : mergeOrdered(current, ordered(changes));
  return dropBefore(merged, startOffset);
}

/** Merges halves, so that many overlapping batches take little more time than others. */
function ordered(batches: readonly StateBatch[]): readonly StateBatch[] {
  if (batches.length <= 1) return batches;
  const middle = batches.length >> 1;
  return mergeOrdered(ordered(batches.slice(0, middle)), ordered(batches.slice(middle)));
}

function mergeOrdered(left: readonly StateBatch[], right: readonly StateBatch[]): readonly StateBatch[] {
  const merged: StateBatch[] = [];
  let leftAt = 0;
  let rightAt = 0;
  let one = left[0];
  let other = right[0];
  while (one !== undefined && other !== undefined) {
    if (one.lastOffset < other.firstOffset) {
      add(merged, one);
      one = left[++leftAt];
    } else if (other.lastOffset < one.firstOffset) {
      add(merged, other);
      other = right[++rightAt];
    } else if (one.firstOffset < other.firstOffset) {
      add(merged, { ...one, lastOffset: other.firstOffset - 1n });
      one = { ...one, firstOffset: other.firstOffset };
    } else if (other.firstOffset < one.firstOffset) {
      add(merged, { ...other, lastOffset: one.firstOffset - 1n });
      other = { ...other, firstOffset: one.firstOffset };
    } else {
      const lastOffset = one.lastOffset < other.lastOffset ? one.lastOffset : other.lastOffset;
      add(merged, { ...(isAhead(one, other) ? one : other), lastOffset });
      one = one.lastOffset > lastOffset ? { ...one, firstOffset: lastOffset + 1n } : left[++leftAt];
      other = other.lastOffset > lastOffset ? { ...other, firstOffset: lastOffset + 1n } : right[++rightAt];
    }
  }
  for (; one !== undefined; one = left[++leftAt]) add(merged, one);
  for (; other !== undefined; other = right[++rightAt]) add(merged, other);
  return merged;
}

function isAhead(one: StateBatch, other: StateBatch): boolean {
  return one.deliveryCount === other.deliveryCount
    ? one.deliveryState > other.deliveryState
    : one.deliveryCount > other.deliveryCount;
}

/** Adds a batch at the end. It extends the last one if it follows that directly and is equal but for the offsets. */
function add(batches: StateBatch[], batch: StateBatch): void {
  const last = batches.at(-1);
  const isContinued =
    last !== undefined &&
    last.lastOffset + 1n === batch.firstOffset &&
    last.deliveryCount === batch.deliveryCount &&
    last.deliveryState === batch.deliveryState;
  if (isContinued) batches[batches.length - 1] = { ...last, lastOffset: batch.lastOffset };
  else batches.push(batch);
}

function dropBefore(batches: readonly StateBatch[], startOffset: bigint): readonly StateBatch[] {
  const kept = batches.findIndex(({ lastOffset }) => lastOffset >= startOffset);
  if (kept === -1) return [];
  const first = batches[kept]!;
  if (first.firstOffset >= startOffset) return kept === 0 ? batches : batches.slice(kept);
  return [{ ...first, firstOffset: startOffset }, ...batches.slice(kept + 1)];
}
