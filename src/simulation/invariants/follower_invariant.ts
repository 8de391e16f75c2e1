import type { EpochEntry } from '../../log/leader_epochs.ts';
import { failed } from '../../model/failure.ts';
import type { Partition } from '../../replica/partition.ts';
import type { Ledger } from './ledger.ts';

/**
 * Consumers may read a follower up to its high watermark, so only committed records are below it. It rises no further
 * than that of a leader, and the record before it has the epoch of the committed one. Since logs match, so have all
 * earlier records.
 */
export class FollowerInvariant {
  readonly #fail: (text: string) => void;
  /** Each replica at its last check. */
  readonly #seen = new WeakMap<Partition, { highWatermark: bigint; isReadable: boolean }>();
  /** The highest high watermark of any leader, also if an unclean election has given those records up. */
  readonly #leaderEnds = new WeakMap<Ledger, bigint>();

  constructor(fail: (text: string) => void) {
    this.#fail = fail;
  }

  /** Runs after each event that has changed the replica. */
  check(nodeName: string, partition: Partition, ledger: Ledger): void {
    const { highWatermark, leaderEpochs, logStartOffset } = partition.log!;
    const before = this.#seen.get(partition);
    const isReadable = !failed(partition.readableLog());
    this.#seen.set(partition, { highWatermark, isReadable });
    const leaderEnd = maximum(this.#leaderEnds.get(ledger) ?? 0n, ledger.committedEnd);
    this.#leaderEnds.set(ledger, partition.isLeader ? maximum(leaderEnd, highWatermark) : leaderEnd);
    if (partition.isLeader || highWatermark <= logStartOffset) return;
    const shown = `${nodeName} follows ${partition.name} with the high watermark ${highWatermark}`;
    // A log that is undeleted, or kept after a disaster, begins with a high watermark from before its ledger.
    if (before !== undefined && highWatermark > maximum(before.highWatermark, leaderEnd))
      this.#fail(`${shown}; no leader had more than ${leaderEnd}`);
    const hasRisen = before !== undefined && highWatermark > before.highWatermark;
    if (!hasRisen && !(isReadable && before?.isReadable !== true)) return;
    if (highWatermark > ledger.committedEnd || !hasExactEpochs(partition, ledger)) return;
    const own = epochBefore(leaderEpochs, highWatermark);
    const committed = epochBefore(ledger.epochs, highWatermark);
    if (committed !== undefined && own !== committed)
      this.#fail(`${shown} after a record of epoch ${own}; the committed one has epoch ${committed}`);
  }
}

/**
 * Whether the replica's epochs can be compared with the ledger's. A follower can't know the epoch of an offset in a gap
 * or with a flipped bit, and it has the old records until it learns of an unclean election.
 */
function hasExactEpochs({ config, leaderEpoch }: Partition, { damaged, firstEpoch }: Ledger): boolean {
  const isImported = (config.importStatus ?? config.lastImportedEpoch) !== undefined;
  return !config.cleanupPolicy.compact && !isImported && damaged.size === 0 && leaderEpoch >= firstEpoch;
}

function epochBefore(epochs: readonly EpochEntry[], offset: bigint): number | undefined {
  return epochs.findLast(({ startOffset }) => startOffset < offset)?.leaderEpoch;
}

const maximum = (left: bigint, right: bigint) => (left > right ? left : right);
