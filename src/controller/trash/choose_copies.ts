import { compareRanks, rankOf } from '../../log/log_comparison.ts';
import type { CopyReport } from '../../messages/trash/trash_calls.ts';
import type { TrashPartition } from '../../messages/trash/trash_entry.ts';
import type { NodeId } from '../../model/ids.ts';

/** A copy of a partition that an active broker has checked and holds. */
export interface HeldCopy extends CopyReport {
  readonly brokerId: NodeId;
}

export interface Choice {
  /** The best copy and those with the same records. Only these are in sync at first, so no other can lead. */
  readonly best: readonly HeldCopy[];
  /** The reason why the best copy may lack records; empty if it is complete. */
  readonly problem: string;
}

const NO_COPY: Choice = { best: [], problem: 'no copy is left' };

/**
 * Chooses among the logs of a deleted partition: the best one has all committed records of every other. So it
 * is complete if any replica that was in sync still has all that it had.
 */
export function chooseLog({ inSync }: TrashPartition, copies: readonly HeldCopy[]): Choice {
  const best = bestOf(copies, copy => [...rankOf(copy, copies), Number(copy.isWhole), copy.openTransactions]);
  if (best.length === 0) return NO_COPY;
  const { endOffset, startOffset } = best[0]!;
  if (copies.some(({ highWatermark }) => highWatermark > endOffset)) {
    return { best, problem: `records from offset ${endOffset} on are missing` };
  }
  const isComplete = copies.some(copy => copy.isWhole && inSync.includes(copy.brokerId));
  return {
    best,
    problem: isComplete
      ? ''
      : `no intact in-sync copy is left, so records ${startOffset > 0n ? `before offset ${startOffset} and ` : ''}from offset ${endOffset} on may be missing`,
  };
}

/** Chooses among the logs that brokers have assembled from a deleted range. All of its records were committed. */
export function chooseRange({ rangeStart, rangeEnd }: TrashPartition, copies: readonly HeldCopy[]): Choice {
  const best = bestOf(copies, copy => [
    Number(copy.isWhole),
    copy.endOffset - copy.startOffset,
    -copy.openTransactions,
    copy.startOffset,
    // No checksum covers the epoch of a batch, and a copy with a flipped one would look like another history.
    -copy.leaderEpoch,
  ]);
  if (best.length === 0) return NO_COPY;
  const { isWhole, startOffset, endOffset } = best[0]!;
  if (isWhole) return { best, problem: '' };
  const offsets = `of the offsets ${rangeStart} to ${rangeEnd - 1n}`;
  return {
    best,
    problem:
      startOffset <= rangeStart && endOffset >= rangeEnd
        ? `some records ${offsets} are missing`
        : `${offsets}, only ${startOffset} to ${endOffset - 1n} are left`,
  };
}

/** The copies with the highest rank. Earlier numbers of a rank count more. */
function bestOf(
  copies: readonly HeldCopy[],
  rank: (copy: HeldCopy) => readonly (number | bigint)[],
): HeldCopy[] {
  const [highest = []] = copies.map(rank).sort(compareRanks);
  return copies.filter(copy => compareRanks(rank(copy), highest) === 0);
}
