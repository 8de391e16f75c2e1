import type { Clock } from '../model/ports.ts';
import { RecentHistogram } from '../model/recent_histogram.ts';
import { type Acknowledgement, AcknowledgeType } from './partitions/share_table.ts';

/** The fetches of one group. */
interface ShareFetchTimes {
  /** Time until a fetch acquired records, in milliseconds. */
  readonly acquireTimes: RecentHistogram;
  /** The part of its partitions of which a fetch acquired records, in percent. */
  readonly ratios: RecentHistogram;
}

/** Counts for metrics of what members of share groups get and say. */
export class ShareStatistics {
  readonly #clock: Clock;
  /** Records by what members said of them. Gaps are no records. */
  readonly acknowledged = { Accept: 0, Release: 0, Reject: 0, Renew: 0 };
  /** Time to load share partitions, in milliseconds. */
  readonly loadTimes: RecentHistogram;
  /** By group, for those that have members here. */
  readonly #groups = new Map<string, ShareFetchTimes>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.loadTimes = new RecentHistogram(clock.monotonicMs());
  }

  get groups(): ReadonlyMap<string, ShareFetchTimes> {
    return this.#groups;
  }

  /** @param startedMs monotonic */
  loaded(startedMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    this.loadTimes.record(nowMs - startedMs, nowMs);
  }

  acknowledge(acknowledgements: readonly Acknowledgement[]): void {
    for (const { first, last, type } of acknowledgements) {
      const name = NAMES[type];
      if (name !== undefined) this.acknowledged[name] += Number(last - first) + 1;
    }
  }

  /** Counts a fetch that acquired records of some of its partitions. */
  fetched(
    groupId: string,
    { startedMs, ratio }: { readonly startedMs: number; readonly ratio: number },
  ): void {
    const nowMs = this.#clock.monotonicMs();
    let times = this.#groups.get(groupId);
    if (times === undefined) {
      times = { acquireTimes: new RecentHistogram(nowMs), ratios: new RecentHistogram(nowMs) };
      this.#groups.set(groupId, times);
    }
    times.acquireTimes.record(nowMs - startedMs, nowMs);
    times.ratios.record(100 * ratio, nowMs);
  }

  /** Forgets a group that has no members here any more. */
  forget(groupId: string): void {
    this.#groups.delete(groupId);
  }
}

/** Kafka's values of the label for the type. */
const NAMES: Readonly<Record<AcknowledgeType, keyof ShareStatistics['acknowledged'] | undefined>> = {
  [AcknowledgeType.GAP]: undefined,
  [AcknowledgeType.ACCEPT]: 'Accept',
  [AcknowledgeType.RELEASE]: 'Release',
  [AcknowledgeType.REJECT]: 'Reject',
  [AcknowledgeType.RENEW]: 'Renew',
};
