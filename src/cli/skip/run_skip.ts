import type { ClusterClient } from '../../client/cluster_client.ts';
import { commitOffsets } from '../../client/group/group_offsets.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { Deadline } from '../../model/tasks/deadline.ts';
import { wait } from '../../model/wait.ts';
import { HintedFailure } from '../error_hints.ts';
import type { Copy } from './dead_letter_topic.ts';
import { readStanding } from './group_standing.ts';
import { recordsLeft, type SkipPlan, type SkippedRecord } from './skip_plan.ts';

/*
 * Every step begins with a fresh look at the group:
 *
 *     past the records              → done, without a commit
 *     before the offset of the plan → refused
 *     members, or a transaction     → wait, until the time is over
 *     no copies yet                 → copy
 *     else                          → commit; if a member has joined since the look, wait again with the copies
 */

/** Short, because a consumer in a crash loop is gone only for a moment. */
const POLL_MS = 100;

interface SkipSteps {
  readonly waitMs: number;
  /** Resolves when the copies are acknowledged. */
  copy(records: readonly SkippedRecord[]): Promise<ReadonlyMap<Offset, Copy> | Failure>;
  onWait(reason: Failure): void;
}

export interface SkipOutcome {
  /** The group's offset just before the commit; or now, if it has passed the records by itself. */
  readonly committed: Offset;
  /** Empty if the group has passed the records by itself. */
  readonly skipped: readonly SkippedRecord[];
  readonly copies: ReadonlyMap<Offset, Copy>;
}

/** Copies the records of a plan, and then moves the group behind them. */
export async function runSkip(
  client: ClusterClient,
  plan: SkipPlan,
  { copy, onWait, waitMs }: SkipSteps,
): Promise<SkipOutcome | Failure> {
  const { clock } = client.ports;
  const deadline = new Deadline(clock, waitMs);
  let copies: ReadonlyMap<Offset, Copy> = new Map();
  for (;;) {
    const standing = await readStanding(client, plan);
    if (failed(standing)) return standing;
    const { committed } = standing;
    const skipped = recordsLeft(plan, committed);
    if (failed(skipped)) return skipped;
    if (skipped.length === 0) return { committed, skipped, copies };
    if (standing.blocker === undefined && !skipped.every(({ offset }) => copies.has(offset))) {
      const written = await copy(skipped);
      if (failed(written)) return written;
      copies = written;
      continue;
    }
    const blocker = standing.blocker ?? (await commit(client, plan));
    if (blocker === undefined) return { committed, skipped, copies };
    if (blocker !== standing.blocker && blocker.code !== Errors.NON_EMPTY_GROUP) return blocker;
    if (deadline.isOver) return gaveUp(blocker, waitMs);
    onWait(blocker);
    await wait(clock, POLL_MS);
  }
}

/** Commits once: by the time of a retry, a consumer may have committed a later offset. */
async function commit(client: ClusterClient, { groupId, range, target }: SkipPlan) {
  const offsets = [{ ...target, offset: asOffset(range.last + 1n) }];
  const result = await commitOffsets(client, { groupId }, offsets, { isWanted: () => false });
  const failure = failed(result) ? result : result.get(partitionKey(target));
  if (failure === undefined) return undefined;
  if (failure.code === Errors.UNKNOWN_MEMBER_ID || failure.code === Errors.REBALANCE_IN_PROGRESS)
    return new Failure(Errors.NON_EMPTY_GROUP, `A member has just joined the group "${groupId}"`);
  return new Failure(
    failure.code,
    `The records are copied, but the new offset is not confirmed. The same command can be repeated, and skips no other record. ${failure.message}`,
  );
}

function gaveUp({ code, message }: Failure, waitMs: number): Failure {
  const text = `Nothing was skipped${waitMs === 0 ? '' : ` within ${waitMs / 1000} s`}. ${message}`;
  const hint =
    waitMs === 0
      ? '--wait 5m waits until the group is free; stop the consumers that stay in it'
      : 'stop all consumers of the group, and repeat the command; a killed one stays a member until its session times out';
  return new HintedFailure(new Failure(code, text), hint);
}
