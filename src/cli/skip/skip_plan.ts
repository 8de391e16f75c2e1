import type { ConsumedRecord } from '../../client/consumer/consumer.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';

/*
 * The decisions of `group skip`. The user names offsets, never a distance, so a repeated command skips nothing more.
 */

/** Includes both ends. */
export interface OffsetRange {
  readonly first: bigint;
  readonly last: bigint;
}

export interface SkippedRecord extends ConsumedRecord {
  /** Whether its transaction was aborted. Only consumers with read_uncommitted get it then. */
  readonly isAborted: boolean;
}

export interface SkipPlan {
  readonly groupId: string;
  readonly target: TopicPartition;
  /** The group's offset when the records were read. */
  readonly committed: Offset;
  readonly logStart: Offset;
  readonly range: OffsetRange;
  /** All records that the log has from `committed` to the end of `range`, in order. */
  readonly records: readonly SkippedRecord[];
}

export function formatRange({ first, last }: OffsetRange): string {
  return first === last ? String(first) : `${first}-${last}`;
}

interface LogEnds {
  readonly highWatermark: Offset;
  readonly lastStableOffset: Offset;
}

/** Refuses offsets whose records are not written yet, or may still be aborted. */
export function checkSettled(target: TopicPartition, offset: bigint, ends: LogEnds): Failure | undefined {
  if (offset < ends.lastStableOffset) return undefined;
  const name = partitionKey(target);
  if (offset >= ends.highWatermark) {
    const text = `${name} has no record at offset ${offset}: its log ends before ${ends.highWatermark}`;
    return new Failure(Errors.OFFSET_OUT_OF_RANGE, text);
  }
  return new Failure(
    Errors.CONCURRENT_TRANSACTIONS,
    `A transaction is open in ${name} from offset ${ends.lastStableOffset} on, so offset ${offset} can't be skipped yet. Try again when it has ended: "odradek transaction list" shows it`,
  );
}

/**
 * Refuses a range that would take unnamed records with it. Aborted ones need not be named, but are copied too.
 * @param next the offset of the group's next record that is not aborted
 */
export function checkStart(
  { groupId, range, target }: Pick<SkipPlan, 'groupId' | 'range' | 'target'>,
  next: Offset | undefined,
): Failure | undefined {
  if (next === undefined || next >= range.first) return undefined;
  return new Failure(
    Errors.INVALID_REQUEST,
    `The group "${groupId}" continues ${partitionKey(target)} at offset ${next}, so it would also miss the records before ${range.first}. Let it commit them first, or copy and skip them too with --offset ${next}-${range.last}`,
  );
}

/** Refuses a range without a record. @param next as in {@link checkStart} */
export function checkFound({ logStart, range, records, target }: SkipPlan, next: Offset | undefined) {
  if (records.some(({ offset }) => offset >= range.first)) return undefined;
  const why =
    range.last < logStart
      ? `its log starts at ${logStart}`
      : 'it was removed by compaction, or is a transaction marker';
  const advice = next === undefined ? 'No record follows' : `--offset ${next} names the group's next record`;
  const text = `${partitionKey(target)} has no record at offset ${formatRange(range)}: ${why}. ${advice}`;
  return new Failure(Errors.INVALID_REQUEST, text);
}

/**
 * The records of a plan that the group has yet to pass, now that its offset is `committed`.
 * @returns a failure if the group went back, since it would then miss records that the plan lacks
 */
export function recordsLeft(plan: SkipPlan, committed: Offset): readonly SkippedRecord[] | Failure {
  if (committed >= plan.committed) return plan.records.filter(({ offset }) => offset >= committed);
  return new Failure(
    Errors.INVALID_REQUEST,
    `The group "${plan.groupId}" went back from offset ${plan.committed} to ${committed} in ${partitionKey(plan.target)}, so nothing was skipped. Run the command without --offset to see its next record`,
  );
}
