/*
 * The one comparison of a partition's logs, for every choice of the log that counts. The latest leader epoch and the
 * greatest length are not enough: a leader that has lost its log has the latest epoch again after one append. So committed
 * records come first.
 */

import type { LeaderEpoch, Offset } from '../model/ids.ts';
import type { EpochEntry } from './leader_epochs.ts';

/** The facts about a log that the comparison needs. Kafka and older releases tell only where it ends. */
export interface LogSummary {
  readonly endOffset: bigint;
  /** The epoch of the last record; -1 without one. */
  readonly leaderEpoch: number;
  /** The replica knows that its records below this offset are committed. */
  readonly highWatermark?: bigint | undefined;
  /** The log's last leader epochs, in rising order. */
  readonly epochs?: readonly { readonly leaderEpoch: number; readonly startOffset: bigint }[] | undefined;
}

/** A summary has this many leader epochs. Logs that differ only before them count as equal there. */
export const MAX_SUMMARIZED_EPOCHS = 16;

interface SummarizedLog {
  readonly endOffset: Offset;
  readonly highWatermark: Offset;
  readonly lastRecordEpoch: LeaderEpoch | undefined;
  readonly leaderEpochs: readonly EpochEntry[];
}

export function summaryOf({ endOffset, highWatermark, lastRecordEpoch, leaderEpochs }: SummarizedLog) {
  const epochs = leaderEpochs.slice(-MAX_SUMMARIZED_EPOCHS);
  return { endOffset, leaderEpoch: lastRecordEpoch ?? -1, highWatermark, epochs } satisfies LogSummary;
}

function epochAt({ epochs }: LogSummary, offset: bigint): number | undefined {
  return epochs?.findLast(({ startOffset }) => startOffset <= offset)?.leaderEpoch;
}

/** Whether a log has all records that another one knows to be committed. */
export function covers(log: LogSummary, other: LogSummary): boolean {
  const { highWatermark = 0n } = other;
  const [own, committed] = [epochAt(log, highWatermark - 1n), epochAt(other, highWatermark - 1n)];
  return (
    log.endOffset >= highWatermark && (own === undefined || committed === undefined || own === committed)
  );
}

/**
 * The rank of a log among those of its partition, for {@link compareRanks}. A log with the committed records of all comes
 * first. If there is none, the histories have forked, and the latest committed record decides. Then follow the epoch of
 * the last record, and the length.
 */
export function rankOf(log: LogSummary, all: readonly LogSummary[]): (number | bigint)[] {
  const covered = all.filter(other => covers(log, other));
  const [latest = [-1, 0n]] = covered
    .map(({ highWatermark = 0n, ...rest }) => [epochAt(rest, highWatermark - 1n) ?? -1, highWatermark])
    .sort(compareRanks);
  return [Number(covered.length === all.length), ...latest, log.leaderEpoch, log.endOffset];
}

/** Sorts the higher rank first. Earlier numbers count more. */
export function compareRanks(one: readonly (number | bigint)[], other: readonly (number | bigint)[]): number {
  const at = one.findIndex((value, position) => value !== other[position]);
  if (at < 0) return 0;
  return one[at]! > other[at]! ? -1 : 1;
}

/** The items with the best log first. Equal ones keep their order. */
export function bestLogFirst<Item>(items: readonly Item[], logOf: (item: Item) => LogSummary): Item[] {
  const logs = items.map(logOf);
  return items
    .map((item, at) => ({ item, rank: rankOf(logs[at]!, logs) }))
    .sort((one, other) => compareRanks(one.rank, other.rank))
    .map(({ item }) => item);
}
