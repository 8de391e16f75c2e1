import {
  asLeaderEpoch,
  asOffset,
  type LeaderEpoch,
  type Offset,
  offsetAfter,
  UNKNOWN_LEADER_EPOCH,
  UNKNOWN_OFFSET,
} from '../model/ids.ts';
import type { CheckpointFormat } from './files/checkpoint_file.ts';

/** An epoch and the offset of its first record. */
export interface EpochEntry {
  readonly leaderEpoch: LeaderEpoch;
  readonly startOffset: Offset;
}

/** The end of an epoch. Both fields are -1 if it is unknown. */
export interface EpochEnd {
  readonly leaderEpoch: LeaderEpoch;
  readonly endOffset: Offset;
}

/** The format of `leader-epoch-checkpoint`: a line has an epoch and its start offset. */
export const LEADER_EPOCH_FORMAT: CheckpointFormat<EpochEntry> = {
  version: 0,
  encode: entry => `${entry.leaderEpoch} ${entry.startOffset}`,
  decode: line => {
    const match = /^(\d{1,10}) (\d{1,19})$/.exec(line);
    if (match === null) return undefined;
    return { leaderEpoch: asLeaderEpoch(Number(match[1])), startOffset: asOffset(BigInt(match[2]!)) };
  },
};

/**
 * The leader epochs of a log, with the offsets where they start (KIP-101, KIP-279). Both rise from entry to entry. If
 * the log starts in the middle of an epoch, the first entry has the log start offset.
 */
export class LeaderEpochs {
  readonly #entries: EpochEntry[] = [];
  #version = 0;

  constructor(entries: readonly EpochEntry[] = []) {
    for (const entry of entries) this.assign(entry.leaderEpoch, entry.startOffset);
  }

  get entries(): readonly EpochEntry[] {
    return this.#entries;
  }

  /** Number of changes so far. If it is the same as when the epochs were stored, they need not be stored again. */
  get version(): number {
    return this.#version;
  }

  /** The newest epoch, with or without records. */
  get latest(): EpochEntry | undefined {
    return this.#entries.at(-1);
  }

  /**
   * Notes that `leaderEpoch` starts at `startOffset`. For the epoch that is already the newest, only a lower start
   * offset counts. Entries that contradict the new one are removed.
   * @returns whether anything changed
   */
  assign(leaderEpoch: LeaderEpoch, startOffset: Offset): boolean {
    if (leaderEpoch < 0 || startOffset < 0n) return false;
    const latest = this.latest;
    if (latest?.leaderEpoch === leaderEpoch && latest.startOffset <= startOffset) return false;
    while (this.#entries.length > 0) {
      const last = this.#entries.at(-1)!;
      if (last.leaderEpoch < leaderEpoch && last.startOffset < startOffset) break;
      this.#entries.pop();
    }
    this.#entries.push({ leaderEpoch, startOffset });
    this.#version++;
    return true;
  }

  /**
   * Finds the end of `leaderEpoch`, or else of the largest epoch below it. An epoch ends where the next one starts, and
   * the newest one ends at the end of the log. If `leaderEpoch` is below the oldest known epoch, the result is
   * `leaderEpoch` with the start offset of the oldest one. The result is unknown for -1, and for epochs above the
   * newest.
   */
  endOffsetFor(leaderEpoch: LeaderEpoch, logEndOffset: Offset): EpochEnd {
    if (leaderEpoch >= 0 && this.latest?.leaderEpoch === leaderEpoch) {
      return { leaderEpoch, endOffset: logEndOffset };
    }
    const next = this.#entries.findIndex(entry => entry.leaderEpoch > leaderEpoch);
    if (leaderEpoch < 0 || next < 0) {
      return { leaderEpoch: UNKNOWN_LEADER_EPOCH, endOffset: UNKNOWN_OFFSET };
    }
    const found = next === 0 ? leaderEpoch : this.#entries[next - 1]!.leaderEpoch;
    return { leaderEpoch: found, endOffset: this.#entries[next]!.startOffset };
  }

  /** The epoch that wrote `offset`; undefined before the first known epoch. */
  epochAt(offset: Offset): LeaderEpoch | undefined {
    return this.#entries.findLast(entry => entry.startOffset <= offset)?.leaderEpoch;
  }

  /** Removes the epochs that start at `endOffset` or later. */
  truncateFromEnd(endOffset: Offset): void {
    while (this.#entries.length > 0 && this.latest!.startOffset >= endOffset) {
      this.#entries.pop();
      this.#version++;
    }
  }

  /** Removes the epochs that end at `startOffset` or before. The epoch that contains `startOffset` now starts there. */
  truncateFromStart(startOffset: Offset): void {
    const containing = this.#entries.findLastIndex(entry => entry.startOffset <= startOffset);
    if (containing < 0) return;
    const { leaderEpoch, startOffset: before } = this.#entries[containing]!;
    if (containing === 0 && before === startOffset) return;
    this.#entries.splice(0, containing + 1, { leaderEpoch, startOffset });
    this.#version++;
  }

  clear(): void {
    if (this.#entries.length === 0) return;
    this.#entries.length = 0;
    this.#version++;
  }
}

/** The known epoch of a batch. It may begin below the log start, where no epochs are kept. */
export function epochOfBatch(
  epochs: Pick<LeaderEpochs, 'epochAt'>,
  offset: Offset,
  endOffset: Offset,
): LeaderEpoch | undefined {
  return epochs.epochAt(offset) ?? epochs.epochAt(offsetAfter(endOffset, -1));
}

/**
 * Whether the known epochs give a batch another epoch than its header, which no checksum covers. False if they don't know
 * its offsets.
 */
export function contradictsEpoch(
  epochs: Pick<LeaderEpochs, 'epochAt'>,
  leaderEpoch: number,
  offset: Offset,
  endOffset: Offset,
): boolean {
  return (epochOfBatch(epochs, offset, endOffset) ?? leaderEpoch) !== leaderEpoch;
}
