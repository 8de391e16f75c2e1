import { MAX_WATCHED_GROUP_PARTITIONS } from '../../model/limits.ts';
import type { Pacer } from '../../model/pacer.ts';
import type { ClusterOffsets } from '../cluster_offsets.ts';

export interface GroupPartition {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
}

export const keyOf = ({ group, topic, partition }: GroupPartition): string =>
  `${group}\0${topic}\0${partition}`;

/** A partition in which a group is behind. Times are monotonic. */
interface Standstill extends GroupPartition {
  readonly offset: bigint;
  readonly lag: bigint;
  /** The time since which the group has been behind at this offset. */
  readonly sinceMs: number;
  /** The last time at which it had members. */
  readonly attendedMs: number;
}

/** Consumers that crash and restart leave their group empty for a while. */
const ABSENCE_MS = 120_000;
/** A new controller has learned the offsets of all groups and partitions within this time. */
const TAKEOVER_MS = 60_000;

interface Round {
  readonly nowMs: number;
  readonly limitMs: number;
  /** Whether the group has committed in the partition in the time of which this controller has read the commits. */
  readonly hasCommits: (of: GroupPartition) => boolean;
  readonly pacer: Pacer;
}

/** Finds groups with members whose offset does not move although they are behind. This needs no history of commits. */
export class Standstills {
  #known: ReadonlyMap<string, Standstill> = new Map();
  #firstRoundMs: number | undefined;

  clear(): void {
    this.#known = new Map();
    this.#firstRoundMs = undefined;
  }

  async find(offsets: ClusterOffsets, { hasCommits, limitMs, nowMs, pacer }: Round): Promise<Standstill[]> {
    const known = this.#known;
    this.#firstRoundMs ??= nowMs;
    const isNew = nowMs - this.#firstRoundMs < TAKEOVER_MS;
    const next = new Map<string, Standstill>();
    for (const view of offsets.groups.values()) {
      if (view.type === 'share') continue;
      for (const { lag = 0n, offset, partition, topic } of offsets.lagOf(view, { acceptsStale: true })) {
        if (pacer.step()) await pacer.rest();
        if (lag === 0n || next.size === MAX_WATCHED_GROUP_PARTITIONS) continue;
        const of = { group: view.id, topic, partition };
        const before = known.get(keyOf(of));
        // A new controller must not resolve the alert of its predecessor.
        const startMs = isNew && before === undefined && !hasCommits(of) ? Number.NEGATIVE_INFINITY : nowMs;
        const sinceMs = before?.offset === offset ? before.sinceMs : startMs;
        const attendedMs = view.members > 0 ? nowMs : (before?.attendedMs ?? Number.NEGATIVE_INFINITY);
        next.set(keyOf(of), { group: view.id, topic, partition, offset, lag, sinceMs, attendedMs });
      }
    }
    if (this.#known === known) this.#known = next;
    return [...next.values()].filter(
      ({ attendedMs, sinceMs }) => nowMs - sinceMs >= limitMs && nowMs - attendedMs < ABSENCE_MS,
    );
  }
}
