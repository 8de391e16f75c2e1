import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { DeliveryState, isFinished } from '../delivery_state.ts';
import { lengthOf, type Range, RecordRuns, type Run } from './record_runs.ts';

/** The settings of a group that concern its records, as they are now. */
export interface DeliveryRules {
  /** `share.delivery.count.limit` */
  readonly maxDeliveries: number;
  /** `share.partition.max.record.locks` */
  readonly maxLocks: number;
  /** `share.record.lock.duration.ms` */
  readonly lockMs: number;
  /** Whether records that are given up go to a dead letter queue. */
  readonly hasDeadLetters: boolean;
}

/** Consecutive records with their state, as the share coordinator stores them. */
export interface StoredBatch {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

export interface StoredTable {
  readonly startOffset: bigint;
  readonly stateBatches: readonly StoredBatch[];
}

/** A change for the share coordinator: the new start, and the records whose state has changed. */
export interface TableWrite extends StoredTable {
  /** The number of records after the start that the group is done with. */
  readonly deliveryCompleteCount: number;
}

/** A record batch that was read from the log. */
export interface ReadBatch {
  readonly first: bigint;
  readonly last: bigint;
  /** Whether no member may get its records: it is a control batch, or its transaction was aborted. */
  readonly isHidden: boolean;
  /** Set if compaction has removed records from the batch. Reads the offsets of those that are left, in order. */
  readonly remaining?: (() => readonly Range[]) | undefined;
}

export interface AcquireRequest {
  readonly memberId: string;
  /** The offset from which the batches were read. */
  readonly from: bigint;
  readonly batches: readonly ReadBatch[];
  readonly maxRecords: number;
  /** Whether a batch is divided to keep to `maxRecords`. If not, the last batch is acquired whole. */
  readonly isExact: boolean;
  readonly nowMs: number;
}

/** Consecutive records that a member has acquired. */
export interface AcquiredRange {
  readonly first: bigint;
  readonly last: bigint;
  /** The number of deliveries, with this one. */
  readonly deliveryCount: number;
}

export const AcknowledgeType = { GAP: 0, ACCEPT: 1, RELEASE: 2, REJECT: 3, RENEW: 4 } as const;
export type AcknowledgeType = (typeof AcknowledgeType)[keyof typeof AcknowledgeType];

/** A member's decision about consecutive records. */
export interface Acknowledgement {
  readonly first: bigint;
  readonly last: bigint;
  readonly type: AcknowledgeType;
}

const NEW: Omit<Run, 'first' | 'last'> = {
  state: DeliveryState.AVAILABLE,
  deliveryCount: 0,
  memberId: '',
  lockEndsMs: 0,
  decided: undefined,
  isWriting: false,
  isStored: true,
};

const FREE = { memberId: '', lockEndsMs: 0, decided: undefined, isWriting: false } as const;

/**
 * The records of one partition that a share group has in flight: those from the first record that is not finished to
 * the last one that was ever acquired.
 *
 *     available → acquired                 acquire()
 *     acquired → available                 released, the lock has ended, or the member is gone
 *     acquired → acknowledged, archived    the member has decided, and the decision is stored
 *     acquired → archived                  the last delivery has ended without a decision
 *     available → archived                 there is no such record, or it was deleted
 *
 * Instead of archived, records with a dead letter queue become archiving first. What a member decides takes effect when
 * it is stored: {@link beginWrite} returns what to store, and {@link endWrite} takes the result. Other changes take
 * effect at once and are stored afterwards. Acquisitions are not stored: after a change of the leader, records that
 * were acquired are available with the count they had before.
 */
export class ShareTable {
  readonly #runs = new RecordRuns();
  /** The group is done with all records before this one. */
  #startOffset: bigint;
  /** The first record that was never acquired. */
  #endOffset: bigint;
  /** No record before this one is available. */
  #availableFrom: bigint;
  #logStartOffset = 0n;
  /** The number of records whose locks have ended. */
  expiredCount = 0;
  /** The number of records that were given up because none of their deliveries succeeded. */
  exhaustedCount = 0;
  /** The records whose stored state is another one, or that have a decision. */
  #unsaved: Range[] = [];
  /** The same, for those that were archived because no member can have them. They wait for another reason to write. */
  #skipped: Range[] = [];
  /** The records in the write that is under way. */
  #writing: readonly Range[] = [];
  /** Whether the stored state is unknown, because a write has failed. The next write has all records. */
  #mustWriteAll = false;

  /** @param logEndOffset states of records from there on are left out: an unclean election has lost these records */
  constructor({ startOffset, stateBatches }: StoredTable, logEndOffset: bigint) {
    this.#startOffset = smaller(startOffset, logEndOffset);
    this.#endOffset = this.#startOffset;
    this.#availableFrom = this.#startOffset;
    const inOrder = [...stateBatches].sort((a, b) => Number(a.firstOffset - b.firstOffset));
    for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of inOrder) {
      const first = larger(firstOffset, this.#endOffset);
      const last = smaller(lastOffset, logEndOffset - 1n);
      if (last < first) continue;
      if (first > this.#endOffset) this.#append(first - 1n, NEW);
      this.#append(last, { ...NEW, state: deliveryState as DeliveryState, deliveryCount });
    }
    this.#advance();
  }

  get startOffset(): bigint {
    return this.#startOffset;
  }

  get endOffset(): bigint {
    return this.#endOffset;
  }

  /** The number of records in flight that the group is not done with. */
  get openCount(): number {
    return this.#runs.openCount;
  }

  /** The records in flight, in order. */
  get runs(): readonly Run[] {
    return this.#runs.all;
  }

  /** The offset from which to read records for a member; undefined while too many are in flight. */
  nextOffset(rules: DeliveryRules): bigint | undefined {
    for (;;) {
      const run = this.#firstAvailable();
      if (run === undefined) break;
      if (run.deliveryCount < rules.maxDeliveries) return this.#availableFrom;
      // The limit was lowered.
      const state = givenUp(rules);
      this.#runs.change([run], () => ({ state, isStored: false }));
      this.#unsaved.push(run);
    }
    this.#advance();
    return this.#runs.openCount < rules.maxLocks ? this.#endOffset : undefined;
  }

  #firstAvailable(): Run | undefined {
    const runs = this.#runs.all;
    for (let at = this.#runs.positionOf(this.#availableFrom); at < runs.length; at++) {
      const run = runs[at]!;
      if (run.state !== DeliveryState.AVAILABLE) continue;
      this.#availableFrom = larger(run.first, this.#availableFrom);
      return run;
    }
    this.#availableFrom = this.#endOffset;
    return undefined;
  }

  /**
   * Gives records to a member. Offsets without a record are archived: compaction has left them out, or no member may
   * see them.
   */
  acquire(request: AcquireRequest, rules: DeliveryRules): AcquiredRange[] {
    const { batches, from, isExact, maxRecords, memberId, nowMs } = request;
    const acquired: AcquiredRange[] = [];
    let left = maxRecords;
    let next = larger(from, this.#startOffset);
    reading: for (const batch of batches) {
      if (left <= 0) break;
      if (batch.last < next) continue;
      for (const part of batch.isHidden ? [] : (batch.remaining?.() ?? [batch])) {
        if (part.last < next) continue;
        const first = larger(part.first, next);
        this.#skipGap(next, first - 1n);
        next = part.last + 1n;
        const most = isExact ? left : Number.POSITIVE_INFINITY;
        const found = this.#find({ first, last: part.last, most, isAlone: acquired.length === 0 }, rules);
        this.#take(found.ranges, { memberId, lockEndsMs: nowMs + rules.lockMs });
        for (const range of found.ranges) left -= lengthOf(range);
        acquired.push(...found.ranges);
        if (found.isOver || (isExact && left <= 0)) break reading;
      }
      this.#skipGap(next, batch.last);
      next = batch.last + 1n;
    }
    // Otherwise the next acknowledgement stores this too.
    if (acquired.length === 0 && this.#advance()) this.#storeSkipped();
    return acquired;
  }

  /**
   * Finds the records of a batch that a member can get.
   *
   * From half of the allowed deliveries on, fewer records are delivered at once, and on the last try one alone. So one
   * record that makes its consumers fail does not use up the deliveries of its neighbours.
   */
  #find(
    batch: {
      readonly first: bigint;
      readonly last: bigint;
      readonly most: number;
      readonly isAlone: boolean;
    },
    { maxDeliveries, maxLocks }: DeliveryRules,
  ): { readonly ranges: readonly AcquiredRange[]; readonly isOver: boolean } {
    const ranges: AcquiredRange[] = [];
    let left = batch.most;
    const runs = this.#runs.all;
    for (let at = this.#runs.positionOf(batch.first); at < runs.length && left > 0; at++) {
      const run = runs[at]!;
      if (run.first > batch.last) break;
      if (run.state !== DeliveryState.AVAILABLE || run.deliveryCount >= maxDeliveries) continue;
      const first = larger(run.first, batch.first);
      const length = lengthOf({ first, last: smaller(run.last, batch.last) });
      const together = maxTogether(run.deliveryCount, length, maxDeliveries);
      if (together !== undefined && (!batch.isAlone || ranges.length > 0)) return { ranges, isOver: true };
      const taken = Math.min(together ?? length, left);
      ranges.push({ first, last: first + BigInt(taken - 1), deliveryCount: run.deliveryCount + 1 });
      left -= taken;
      if (together !== undefined) return { ranges, isOver: true };
    }
    const first = larger(batch.first, this.#endOffset);
    if (first > batch.last || left <= 0) return { ranges, isOver: false };
    const length = lengthOf({ first, last: batch.last });
    const taken = Math.min(length, left, maxLocks - this.#runs.openCount);
    if (taken > 0) ranges.push({ first, last: first + BigInt(taken - 1), deliveryCount: 1 });
    return { ranges, isOver: taken < length };
  }

  #take(
    ranges: readonly AcquiredRange[],
    owner: { readonly memberId: string; readonly lockEndsMs: number },
  ): void {
    const acquired = { ...owner, state: DeliveryState.ACQUIRED };
    const known = ranges.filter(({ first }) => first < this.#endOffset);
    this.#runs.change(known, (_run, { deliveryCount }) => ({ ...acquired, deliveryCount }));
    for (const { deliveryCount, last } of ranges.slice(known.length)) {
      this.#append(last, { ...NEW, ...acquired, deliveryCount });
    }
  }

  /** Archives offsets without a record, unless an earlier read of the same batch has done so. */
  #skipGap(first: bigint, last: bigint): void {
    if (first > last) return;
    const run = this.#runs.all[this.#runs.positionOf(first)];
    if (run === undefined || run.last < last || !isFinished(run.state)) this.#skip(first, last);
  }

  /** Archives the records that are available from `first` to `last`, and those that were never acquired. */
  #skip(first: bigint, last: bigint): void {
    const end = this.#endOffset;
    const archived = { state: DeliveryState.ARCHIVED, isStored: false } as const;
    if (first < end) {
      this.#runs.change([{ first, last: smaller(last, end - 1n) }], run =>
        run.state === DeliveryState.AVAILABLE ? archived : {},
      );
    }
    this.#skipped.push({ first, last });
    if (last >= end) this.#append(last, { ...NEW, ...archived });
  }

  #append(last: bigint, run: Omit<Run, 'first' | 'last'>): void {
    this.#runs.append({ ...run, first: this.#endOffset, last });
    this.#endOffset = last + 1n;
  }

  /**
   * Takes what a member says of its records, in their order, all or nothing. It counts once it is stored; only renewed locks count at
   * once.
   * @returns INVALID_RECORD_STATE when the member does not have all of the records
   */
  acknowledge(
    { memberId, nowMs }: { readonly memberId: string; readonly nowMs: number },
    acknowledgements: readonly Acknowledgement[],
    rules: DeliveryRules,
  ): Failure | undefined {
    // Records before the start are finished, or were deleted.
    const current = acknowledgements
      .filter(({ last }) => last >= this.#startOffset)
      .map(each => ({ ...each, first: larger(each.first, this.#startOffset) }));
    for (const { first, last } of current) {
      const refused = this.#checkOwner(memberId, first, last);
      if (refused !== undefined) return refused;
    }
    this.#runs.change(current, (run, { type }) => {
      if (type === AcknowledgeType.RENEW) return { lockEndsMs: nowMs + rules.lockMs };
      const decided = decide(type, run, rules);
      if (type === AcknowledgeType.RELEASE) this.#countExhausted(run, decided);
      return { decided };
    });
    for (const each of current) if (each.type !== AcknowledgeType.RENEW) this.#unsaved.push(each);
    return undefined;
  }

  #checkOwner(memberId: string, first: bigint, last: bigint): Failure | undefined {
    if (last >= this.#endOffset) {
      return new Failure(
        Errors.INVALID_REQUEST,
        `Offset ${last} was not delivered yet: the last one is ${this.#endOffset - 1n}`,
      );
    }
    const runs = this.#runs.all;
    for (let at = this.#runs.positionOf(first); at < runs.length && runs[at]!.first <= last; at++) {
      const run = runs[at]!;
      const isOwner = run.state === DeliveryState.ACQUIRED && run.memberId === memberId;
      if (isOwner && run.decided === undefined) continue;
      const offset = larger(run.first, first);
      const why = isOwner
        ? 'its acknowledgement is being stored'
        : run.state === DeliveryState.ACQUIRED
          ? 'another member has it'
          : 'the member does not have it, or no longer';
      return new Failure(Errors.INVALID_RECORD_STATE, `Cannot acknowledge offset ${offset}: ${why}`);
    }
    return undefined;
  }

  /** Takes all records from a member that is gone. */
  release(memberId: string, rules: DeliveryRules): void {
    this.#free(run => run.memberId === memberId, rules);
  }

  /** Takes the records whose locks have ended from their members. @returns when the next lock ends, if there is one */
  expire(nowMs: number, rules: DeliveryRules): number | undefined {
    let nextMs = Number.POSITIVE_INFINITY;
    this.#free(run => {
      if (run.lockEndsMs > nowMs) {
        nextMs = Math.min(run.lockEndsMs, nextMs);
        return false;
      }
      this.expiredCount += lengthOf(run);
      return true;
    }, rules);
    return Number.isFinite(nextMs) ? nextMs : undefined;
  }

  #free(isFreed: (run: Run) => boolean, rules: DeliveryRules): void {
    const isChanged = this.#runs.changeAll(run => {
      if (run.state !== DeliveryState.ACQUIRED || run.decided !== undefined || !isFreed(run))
        return undefined;
      this.#availableFrom = smaller(this.#availableFrom, run.first);
      this.#unsaved.push(run);
      const state = afterDelivery(run, rules);
      this.#countExhausted(run, state);
      return { ...FREE, state, isStored: false };
    });
    if (!isChanged) return;
    this.#archiveDeleted();
    this.#advance();
  }

  #countExhausted(run: Run, next: DeliveryState): void {
    if (next !== DeliveryState.AVAILABLE) this.exhaustedCount += lengthOf(run);
  }

  /** The log no longer has the records before this offset. Members keep those that they have. */
  moveLogStart(offset: bigint): void {
    if (offset <= this.#logStartOffset) return;
    this.#logStartOffset = offset;
    if (offset <= this.#startOffset) return;
    this.#archiveDeleted();
    this.#advance();
    this.#storeSkipped();
  }

  #archiveDeleted(): void {
    if (this.#logStartOffset > this.#startOffset) this.#skip(this.#startOffset, this.#logStartOffset - 1n);
  }

  /** The first records that have to be written to the dead letter queue. It is stored that they were given up. */
  get deadLetters(): Run | undefined {
    return this.#runs.all.find(({ isStored, state }) => state === DeliveryState.ARCHIVING && isStored);
  }

  /** The dead letter queue has these records, or can't have them. */
  archive(range: Range): void {
    this.#runs.change([range], () => ({ state: DeliveryState.ARCHIVED, isStored: false }));
    this.#unsaved.push(range);
    this.#advance();
  }

  /**
   * Returns what has to be stored; undefined if nothing has changed. Call {@link endWrite} with the result before the
   * next call.
   */
  beginWrite(): TableWrite | undefined {
    if (this.#unsaved.length === 0) return undefined;
    this.#storeSkipped();
    const all = { first: this.#startOffset, last: this.#endOffset - 1n };
    this.#writing = this.#inFlight(this.#mustWriteAll ? [all] : this.#unsaved);
    this.#unsaved = [];
    this.#mustWriteAll = false;
    const batches: StoredBatch[] = [];
    this.#runs.change(this.#writing, run => {
      const stored = storedBatch(run);
      if (stored !== undefined) batches.push(stored);
      return { isStored: true, isWriting: run.decided !== undefined };
    });
    let startOffset = this.#startOffset;
    for (const { decided, last, state } of this.#runs.all) {
      if (!isFinished(decided ?? state)) break;
      startOffset = last + 1n;
    }
    return {
      startOffset,
      // Records before the new start need no state.
      stateBatches: batches.filter(({ lastOffset }) => lastOffset >= startOffset),
      deliveryCompleteCount: this.#runs.decidedCount - Number(startOffset - this.#startOffset),
    };
  }

  /** The parts of ranges that are in flight, in order and without overlaps. */
  #inFlight(ranges: readonly Range[]): Range[] {
    const ordered: Range[] = [];
    let next = this.#startOffset;
    for (const { first, last } of [...ranges].sort((a, b) => (a.first < b.first ? -1 : 1))) {
      if (last < next) continue;
      ordered.push({ first: larger(first, next), last });
      next = last + 1n;
    }
    return ordered;
  }

  /** Lets the next write have the records that were skipped, which need no write of their own. */
  #storeSkipped(): void {
    this.#unsaved.push(...this.#skipped);
    this.#skipped = [];
  }

  /** Ends a write. If it has failed, the members have their records again. */
  endWrite(isStored: boolean): void {
    this.#runs.change(this.#inFlight(this.#writing), run => {
      if (!run.isWriting) return {};
      if (!isStored) return { decided: undefined, isWriting: false };
      const state = run.decided!;
      if (state === DeliveryState.AVAILABLE) {
        this.#availableFrom = smaller(this.#availableFrom, run.first);
      }
      return { ...FREE, state, isStored: true };
    });
    if (!isStored) {
      this.#mustWriteAll = true;
      this.#unsaved.push(...this.#writing);
    }
    this.#writing = [];
    this.#archiveDeleted();
    this.#advance();
  }

  /** Moves the start over finished records. @returns whether there were any */
  #advance(): boolean {
    const offset = this.#runs.removeFinished();
    if (offset === undefined) return false;
    this.#startOffset = offset;
    this.#availableFrom = larger(this.#availableFrom, offset);
    return true;
  }
}

/** The number of records that may be delivered together after so many deliveries; undefined without a limit. */
function maxTogether(deliveryCount: number, length: number, maxDeliveries: number): number | undefined {
  const suspicious = Math.max(2, Math.ceil(maxDeliveries / 2));
  if (deliveryCount < suspicious) return undefined;
  if (deliveryCount >= maxDeliveries - 1) return 1;
  return Math.max(1, Math.floor(length / 2 ** (deliveryCount - suspicious + 1)));
}

function givenUp({ hasDeadLetters }: DeliveryRules): DeliveryState {
  return hasDeadLetters ? DeliveryState.ARCHIVING : DeliveryState.ARCHIVED;
}

/** The state of a record whose delivery has ended without a decision. */
function afterDelivery({ deliveryCount }: Run, rules: DeliveryRules): DeliveryState {
  return deliveryCount >= rules.maxDeliveries ? givenUp(rules) : DeliveryState.AVAILABLE;
}

function decide(type: AcknowledgeType, run: Run, rules: DeliveryRules): DeliveryState {
  if (type === AcknowledgeType.ACCEPT) return DeliveryState.ACKNOWLEDGED;
  if (type === AcknowledgeType.RELEASE) return afterDelivery(run, rules);
  return type === AcknowledgeType.REJECT ? givenUp(rules) : DeliveryState.ARCHIVED;
}

/** How records are stored; undefined for those that look as if they were never delivered. */
function storedBatch({ first, last, state, decided, deliveryCount }: Run): StoredBatch | undefined {
  const isAcquired = state === DeliveryState.ACQUIRED && decided === undefined;
  const deliveryState = isAcquired ? DeliveryState.AVAILABLE : (decided ?? state);
  const count = isAcquired ? deliveryCount - 1 : deliveryCount;
  if (deliveryState === DeliveryState.AVAILABLE && count === 0) return undefined;
  return { firstOffset: first, lastOffset: last, deliveryState, deliveryCount: count };
}

function smaller(left: bigint, right: bigint): bigint {
  return left < right ? left : right;
}

function larger(left: bigint, right: bigint): bigint {
  return left > right ? left : right;
}
