import { assert } from '../../model/assert.ts';
import { type DeliveryState, isFinished } from '../delivery_state.ts';

/** Consecutive records. */
export interface Range {
  readonly first: bigint;
  readonly last: bigint;
}

/** Consecutive records of which everything is the same. */
export interface Run extends Range {
  readonly state: DeliveryState;
  /** How often the records were delivered. */
  readonly deliveryCount: number;
  /** The member that has the records; empty unless they are acquired. */
  readonly memberId: string;
  /** When the records are taken from the member, in monotonic milliseconds; 0 unless they are acquired. */
  readonly lockEndsMs: number;
  /** The state that acquired records get when it is stored. Until then nobody can change them. */
  readonly decided: DeliveryState | undefined;
  /** Whether the decision is in the write that is under way. */
  readonly isWriting: boolean;
  /** Whether the stored state is that of the records, or will be after the write that is under way. */
  readonly isStored: boolean;
}

/** The parts of a run that can change. */
type RunChange = Partial<Omit<Run, 'first' | 'last'>>;

/**
 * Consecutive records, as runs: each begins where the one before it ends, and neighbours differ. So memory and steps
 * depend on how the states of records alternate, and not on the number of records.
 */
export class RecordRuns {
  #runs: Run[] = [];
  #openCount = 0;
  #decidedCount = 0;

  get all(): readonly Run[] {
    return this.#runs;
  }

  /** The number of records that the group is not done with. */
  get openCount(): number {
    return this.#openCount;
  }

  /** The number of records that it is done with, or will be when the decisions are stored. */
  get decidedCount(): number {
    return this.#decidedCount;
  }

  #count(run: Run, factor: 1 | -1): void {
    const change = factor * lengthOf(run);
    if (!isFinished(run.state)) this.#openCount += change;
    if (isFinished(run.decided ?? run.state)) this.#decidedCount += change;
  }

  /** The position of the run that has the offset, or of the next one; the number of runs if there is none. */
  positionOf(offset: bigint): number {
    let low = 0;
    let high = this.#runs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#runs[middle]!.last < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Adds records after the last ones. */
  append(run: Run): void {
    const last = this.#runs.at(-1);
    assert(last === undefined || last.last + 1n === run.first, 'runs have no gaps between them');
    this.#count(run, 1);
    add(this.#runs, run);
  }

  /** Changes the records of ranges, which must be in order, without overlaps, and there. */
  change<R extends Range>(ranges: readonly R[], changeOf: (run: Run, range: R) => RunChange): void {
    if (ranges.length === 0) return;
    const from = Math.max(0, this.positionOf(ranges[0]!.first) - 1);
    const changed: Run[] = [];
    let next = 0;
    let at = from;
    for (; at < this.#runs.length; at++) {
      const run = this.#runs[at]!;
      let { first } = run;
      while (next < ranges.length && ranges[next]!.first <= run.last) {
        const range = ranges[next]!;
        if (range.first > first) add(changed, { ...run, first, last: range.first - 1n });
        const last = range.last < run.last ? range.last : run.last;
        const before = { ...run, first: range.first > first ? range.first : first, last };
        const after = { ...before, ...changeOf(before, range) };
        this.#count(after, 1);
        this.#count(before, -1);
        add(changed, after);
        first = last + 1n;
        if (range.last > run.last) break;
        next++;
      }
      if (first <= run.last) add(changed, { ...run, first });
      // The last run is not changed, but may be joined with the one before it.
      if (next === ranges.length && run.first > ranges[next - 1]!.last) break;
    }
    this.#runs.splice(from, at + 1 - from, ...changed);
  }

  /** Changes every run for which `changeOf` returns something. @returns whether there was one */
  changeAll(changeOf: (run: Run) => RunChange | undefined): boolean {
    let isChanged = false;
    const runs: Run[] = [];
    for (const before of this.#runs) {
      const change = changeOf(before);
      isChanged ||= change !== undefined;
      const run = change === undefined ? before : { ...before, ...change };
      if (run !== before) {
        this.#count(run, 1);
        this.#count(before, -1);
      }
      add(runs, run);
    }
    if (isChanged) this.#runs = runs;
    return isChanged;
  }

  /** Removes the runs at the start that the group is done with. @returns the offset behind them, if there were any */
  removeFinished(): bigint | undefined {
    let count = 0;
    while (count < this.#runs.length && isFinished(this.#runs[count]!.state)) {
      this.#count(this.#runs[count]!, -1);
      count++;
    }
    if (count === 0) return undefined;
    const { last } = this.#runs[count - 1]!;
    this.#runs.splice(0, count);
    return last + 1n;
  }
}

/** Adds a run to a list, or to the last one of the list if the two are the same. */
function add(runs: Run[], run: Run): void {
  const last = runs.at(-1);
  if (last !== undefined && isSame(last, run)) runs[runs.length - 1] = join(last, run);
  else runs.push(run);
}

export function lengthOf({ first, last }: Range): number {
  return Number(last - first) + 1;
}

function isSame(left: Run, right: Run): boolean {
  if (left.state !== right.state || left.isStored !== right.isStored) return false;
  if (isFinished(left.state)) return true;
  return (
    left.deliveryCount === right.deliveryCount &&
    left.memberId === right.memberId &&
    left.lockEndsMs === right.lockEndsMs &&
    left.decided === right.decided &&
    left.isWriting === right.isWriting
  );
}

function join(left: Run, right: Run): Run {
  // Counts of finished records matter only in the store, where the higher one wins.
  return { ...left, last: right.last, deliveryCount: Math.max(left.deliveryCount, right.deliveryCount) };
}
