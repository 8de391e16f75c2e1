import { MAX_ALERTS_OF_RULE, MAX_WATCHED_GROUP_PARTITIONS } from '../../../model/limits.ts';
import { Pacer } from '../../../model/pacer.ts';
import type { Clock } from '../../../model/ports.ts';
import type { ClusterOffsets } from '../../cluster_offsets.ts';
import { FirstOfMany } from '../../first_of_many.ts';
import type { JudgedGroups, JudgedPartition } from '../rules/cluster_rules.ts';
import { type Commit, judgePartition, type PartitionVerdict, WINDOW_COMMITS } from './burrow.ts';
import { findGroupStates } from './group_states.ts';
import type { NextRecord } from './record_search.ts';
import { type GroupPartition, keyOf, type StandstillOptions, Standstills } from './standstills.ts';

/** A group that has committed within this time is read. */
const LATELY_MS = 600_000;

interface Window extends GroupPartition {
  /** The last commits, the oldest first. */
  readonly commits: Commit[];
}

/** The last commits of every group in each partition. */
export class CommitWindows {
  readonly #windows = new Map<string, Window>();
  readonly #standstills = new Standstills();
  readonly #nextRecord: NextRecord;
  readonly #options: StandstillOptions;

  constructor(nextRecord: NextRecord, options: StandstillOptions) {
    this.#options = options;
    this.#nextRecord = nextRecord;
  }

  get size(): number {
    return this.#windows.size;
  }

  add(of: GroupPartition, commit: Commit): void {
    const key = keyOf(of);
    let window = this.#windows.get(key);
    if (window === undefined) {
      if (this.#windows.size >= MAX_WATCHED_GROUP_PARTITIONS) return;
      window = { ...of, commits: [] };
      this.#windows.set(key, window);
    }
    window.commits.push(commit);
    if (window.commits.length > WINDOW_COMMITS) window.commits.shift();
  }

  /** The offsets of the last commits, the oldest first. Leaves out the negative ones by which kafkajs resets itself. */
  offsetsOf(of: GroupPartition): bigint[] {
    return this.#windows.get(keyOf(of))?.commits.flatMap(({ offset }) => (offset < 0n ? [] : [offset])) ?? [];
  }

  /** For an offset that was deleted or has expired. */
  remove(of: GroupPartition): void {
    this.#windows.delete(keyOf(of));
  }

  clear(): void {
    this.#windows.clear();
    this.#standstills.clear();
  }

  /**
   * Judges all partitions whose end is known, and the states of all groups, with rests for the event loop.
   * @param allowedLag in records: a group within it is not reported as lagging
   */
  async judge(offsets: ClusterOffsets, allowedLag: bigint, clock: Clock): Promise<JudgedGroups> {
    const pacer = new Pacer(clock);
    const some = () => new FirstOfMany<JudgedPartition>(MAX_ALERTS_OF_RULE);
    const judged = { stop: some(), stall: some(), rewind: some(), warn: some() };
    const nowMs = clock.nowMs();
    /** Groups that commit without members, as programs do which choose their partitions themselves; and stopped ones. */
    const read = new Set<string>();
    const stuck = new Set<string>();
    for (const { group, topic, partition, commits } of this.#windows.values()) {
      if (pacer.step()) await pacer.rest();
      if (commits.at(-1)!.atMs > nowMs - LATELY_MS) read.add(group);
      const end = offsets.lastKnown(topic, partition)?.end;
      if (end === undefined) continue;
      const last = commits.at(-1)!.offset;
      const lag = end > last ? end - last : 0n;
      const limits = { lag, allowedLag, nowMs };
      if (verdictOf(commits, limits) === 'ok') continue;
      const next = this.#nextRecord(topic, partition, last);
      clearEmptyLags(commits, next);
      const verdict = next >= end ? 'ok' : verdictOf(commits, limits);
      if (verdict === 'ok') continue;
      if (verdict === 'stop') read.add(group);
      if (verdict === 'stop' || verdict === 'stall') stuck.add(keyOf({ group, topic, partition }));
      // The last commit of a window may belong to an aborted transaction.
      const committed = offsets.groups.get(group)?.offsets.get(topic)?.get(partition) ?? last;
      const offset = this.#nextRecord(topic, partition, committed);
      judged[verdict].add({ group, topic, partition, lag, offset });
    }
    const standstills = await this.#standstills.find(offsets, {
      ...this.#options,
      nowMs: clock.monotonicMs(),
      nextRecord: this.#nextRecord,
      pacer,
    });
    for (const { group, isInherited, lag, offset: committed, partition, topic } of standstills) {
      if (pacer.step()) await pacer.rest();
      const key = keyOf({ group, topic, partition });
      // A new controller compares old commits with the present end, so all of them look behind.
      if (stuck.has(key) || (!isInherited && isAlwaysBehind(this.#windows.get(key)?.commits ?? []))) continue;
      const offset = this.#nextRecord(topic, partition, committed);
      if (offset >= committed + lag) continue;
      read.add(group);
      judged.stop.add({ group, topic, partition, lag, offset });
    }
    const states = await findGroupStates(offsets, {
      isRead: group => read.has(group),
      nextRecord: this.#nextRecord,
      pacer,
    });
    return { ...judged, ...states };
  }
}

/** The allowed lag excuses a group that falls behind, but not one that has stopped. */
function verdictOf(
  commits: readonly Commit[],
  { allowedLag, lag, nowMs }: { readonly allowedLag: bigint; readonly lag: bigint; readonly nowMs: number },
): PartitionVerdict {
  const evidence = { commits, currentLag: lag, nowMs };
  const verdict = judgePartition(evidence, 0n);
  return verdict === 'warn' && judgePartition(evidence, allowedLag) !== 'warn' ? 'ok' : verdict;
}

/** Notes that the group had caught up at those commits of its last offset whose lag held no record. */
function clearEmptyLags(commits: Commit[], nextRecord: bigint): void {
  const last = commits.at(-1)!.offset;
  for (const [index, { atMs, lag, offset }] of commits.entries()) {
    if (offset === last && lag !== undefined && offset + lag <= nextRecord)
      commits[index] = { offset, atMs, lag: 0n };
  }
}

/** Whether the commits show a consumer that is always behind, as one that writes in large batches is. */
function isAlwaysBehind(commits: readonly Commit[]): boolean {
  return commits.length === WINDOW_COMMITS && commits.every(({ lag }) => lag !== 0n);
}
