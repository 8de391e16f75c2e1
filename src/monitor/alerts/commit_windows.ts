import { MAX_ALERTS_OF_RULE, MAX_WATCHED_GROUP_PARTITIONS } from '../../model/limits.ts';
import { Pacer } from '../../model/pacer.ts';
import type { Clock } from '../../model/ports.ts';
import type { ClusterOffsets } from '../cluster_offsets.ts';
import { FirstOfMany } from '../first_of_many.ts';
import { type Commit, judgePartition, WINDOW_COMMITS } from './burrow.ts';
import type { JudgedGroups, JudgedPartition } from './cluster_rules.ts';
import { findGroupStates } from './group_states.ts';

/** A group that has committed within this time is read. */
const LATELY_MS = 600_000;

interface Window {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  /** The last commits, the oldest first. */
  readonly commits: Commit[];
}

/** The last commits of every group in each partition. */
export class CommitWindows {
  readonly #windows = new Map<string, Window>();

  get size(): number {
    return this.#windows.size;
  }

  add(of: Omit<Window, 'commits'>, commit: Commit): void {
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

  /** For an offset that was deleted or has expired. */
  remove(of: Omit<Window, 'commits'>): void {
    this.#windows.delete(keyOf(of));
  }

  clear(): void {
    this.#windows.clear();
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
    for (const { group, topic, partition, commits } of this.#windows.values()) {
      if (pacer.step()) await pacer.rest();
      if (commits.at(-1)!.atMs > nowMs - LATELY_MS) read.add(group);
      const end = offsets.of(topic, partition)?.end;
      if (end === undefined) continue;
      const last = commits.at(-1)!.offset;
      const lag = end > last ? end - last : 0n;
      const evidence = { commits, currentLag: lag, nowMs };
      const verdict = judgePartition(evidence, 0n);
      if (verdict === 'ok') continue;
      if (verdict === 'stop') read.add(group);
      if (verdict === 'warn' && judgePartition(evidence, allowedLag) !== 'warn') continue;
      judged[verdict].add({ group, topic, partition, lag });
    }
    return { ...judged, ...(await findGroupStates(offsets, group => read.has(group), pacer)) };
  }
}

function keyOf({ group, topic, partition }: Omit<Window, 'commits'>): string {
  return `${group}\0${topic}\0${partition}`;
}
