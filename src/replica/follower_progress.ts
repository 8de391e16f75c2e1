import {
  type BrokerEpoch,
  maxOffset,
  minOffset,
  type NodeId,
  type Offset,
  UNKNOWN_OFFSET,
} from '../model/ids.ts';

/** The state of a follower's log, as its fetch reports it. */
export interface FollowerFetch {
  /** The end of the follower's log. */
  readonly fetchOffset: Offset;
  /**
   * Everything before this offset is on the follower's disk or, with `write.caching`, in its page cache. By default, it is
   * the fetch offset.
   */
  readonly durableOffset?: Offset;
  readonly logStartOffset: Offset;
  /** -1 from a broker that does not send it. */
  readonly brokerEpoch: BrokerEpoch;
  readonly connectionId?: string | undefined;
}

/** A follower's report, between two fetches, that its records have become durable. */
export interface FollowerSync {
  readonly durableOffset: Offset;
  readonly connectionId: string;
}

/** The bounds of the leader's log at a follower's fetch. */
interface LeaderBounds {
  readonly endOffset: Offset;
  readonly logStartOffset: Offset;
}

/**
 * A partition in a follower's fetch session. While the partition is idle, fetches skip it, and count as fetches that
 * reported the same as the last one.
 */
export interface IdleFetch {
  /** When the session last fetched, and when it did before that. */
  readonly lastFetchMs: number;
  readonly fetchBeforeMs: number;
  /** The next fetch must not skip the partition. */
  wake(): void;
}

const NEVER = Number.NEGATIVE_INFINITY;

/** The progress of one follower's log, as the leader knows it. Times are monotonic. */
export class FollowerProgress {
  readonly id: NodeId;
  #endOffset = UNKNOWN_OFFSET;
  #logStartOffset = UNKNOWN_OFFSET;
  #brokerEpoch: BrokerEpoch | undefined;
  /** The connection of the last fetch. Requests on other connections may be older than that fetch. */
  #connectionId: string | undefined;
  #lastFetchMs = NEVER;
  /** The time of the fetch before the last one. The follower sent the last one later, because it had the response. */
  #fetchBeforeMs = NEVER;
  /** When a new leadership began with this follower in sync. */
  #electedMs = NEVER;
  /** The end of the leader's log at the last fetch. */
  #leaderEndThen = UNKNOWN_OFFSET;
  /**
   * The start of the leader's log at the last fetch, and at the one before, whose response the follower has received.
   */
  #leaderStart = UNKNOWN_OFFSET;
  #receivedStart = UNKNOWN_OFFSET;
  /** When the follower last had all records of the leader. Never decreases. */
  #lastCaughtUpMs = NEVER;
  /** The follower has fetched all that the leader had at this time. That counts once the offset is durable. */
  #aheadMs = NEVER;
  #aheadOffset = UNKNOWN_OFFSET;
  /** Set while the partition is idle. The follower has everything then. */
  #idle: IdleFetch | undefined;

  constructor(id: NodeId) {
    this.id = id;
  }

  /** The end of its durable records; -1 before its first fetch from this leader. */
  get endOffset(): Offset {
    return this.#endOffset;
  }

  /** -1 before its first fetch from this leader. */
  get logStartOffset(): Offset {
    return this.#logStartOffset;
  }

  /** The broker epoch of its last fetch, -1 if it sent none; undefined before its first fetch. */
  get brokerEpoch(): BrokerEpoch | undefined {
    return this.#brokerEpoch;
  }

  /** When it last fetched from this leader. */
  get lastFetchMs(): number {
    return Math.max(this.#lastFetchMs, this.#idle?.lastFetchMs ?? NEVER);
  }

  get lastCaughtUpMs(): number {
    return Math.max(this.#lastCaughtUpMs, this.#idle?.lastFetchMs ?? NEVER);
  }

  /**
   * The last time at which the follower certainly accepted this leader. For in-sync followers the start of the
   * leadership counts. The time at which the last fetch was read proves nothing: a process that was paused may read an
   * old request from its socket. But the follower sent it after it had the response to the fetch before.
   */
  get lastHeardMs(): number {
    return Math.max(this.#fetchBeforeMs, this.#electedMs, this.#idle?.fetchBeforeMs ?? NEVER);
  }

  get isIdle(): boolean {
    return this.#idle !== undefined;
  }

  /** From now on the fetches of this session count, until {@link wake}. The follower must have everything. */
  rest(idle: IdleFetch): void {
    this.wake();
    this.#idle = idle;
  }

  /** Something changes for the follower, or it fetches otherwise. */
  wake(): void {
    const idle = this.#idle;
    if (idle === undefined) return;
    const { lastFetchMs, lastCaughtUpMs } = this;
    this.#fetchBeforeMs = Math.max(this.#fetchBeforeMs, idle.fetchBeforeMs);
    this.#lastFetchMs = lastFetchMs;
    this.#lastCaughtUpMs = lastCaughtUpMs;
    this.#idle = undefined;
    idle.wake();
  }

  /** A new leadership begins. An in-sync follower counts as caught up at this moment. */
  leaderElected(isInSync: boolean, nowMs: number): void {
    if (!isInSync) return;
    this.#lastCaughtUpMs = nowMs;
    this.#electedMs = nowMs;
  }

  /**
   * Notes a fetch. The follower is caught up if it has everything that the leader has now. It was caught up at the last
   * fetch if it has everything that the leader had then. So a follower that keeps pace with a busy leader counts as
   * caught up. In both cases, those records have to be durable first.
   */
  fetched(
    { fetchOffset, durableOffset = fetchOffset, logStartOffset, brokerEpoch, connectionId }: FollowerFetch,
    { endOffset: leaderEnd, logStartOffset: leaderStart }: LeaderBounds,
    nowMs: number,
  ): void {
    this.wake();
    this.#receivedStart = this.#leaderStart < 0n ? leaderStart : this.#leaderStart;
    this.#leaderStart = leaderStart;
    // A report that was sent after this fetch may have been noted before it.
    const mayBeOutdated = durableOffset < fetchOffset && connectionId === this.#connectionId;
    this.#setDurable(
      mayBeOutdated ? maxOffset(durableOffset, minOffset(this.#endOffset, fetchOffset)) : durableOffset,
    );
    const paceMs = fetchOffset >= this.#leaderEndThen ? this.#lastFetchMs : NEVER;
    this.#caughtUp(fetchOffset >= leaderEnd ? nowMs : paceMs, fetchOffset);
    this.#connectionId = connectionId;
    this.#logStartOffset = logStartOffset;
    this.#brokerEpoch = brokerEpoch;
    this.#leaderEndThen = leaderEnd;
    this.#fetchBeforeMs = this.#lastFetchMs;
    this.#lastFetchMs = nowMs;
  }

  /** Notes a report. @returns whether more is durable now */
  synced({ durableOffset, connectionId }: FollowerSync): boolean {
    if (connectionId !== this.#connectionId || durableOffset <= this.#endOffset) return false;
    this.#setDurable(durableOffset);
    return true;
  }

  #setDurable(offset: Offset): void {
    this.#endOffset = offset;
    if (this.#aheadMs !== NEVER) this.#caughtUp(this.#aheadMs, this.#aheadOffset);
  }

  /** The follower has fetched, up to `offset`, all that the leader had at that time. */
  #caughtUp(atMs: number, offset: Offset): void {
    if (this.#endOffset >= offset) {
      this.#lastCaughtUpMs = Math.max(this.#lastCaughtUpMs, atMs);
      this.#aheadMs = NEVER;
    } else if (this.#aheadMs === NEVER) {
      this.#aheadMs = atMs;
      this.#aheadOffset = offset;
    }
  }

  /** Whether the follower has deleted all records that the last response reported as deleted. */
  get hasDeletedRecords(): boolean {
    return this.#logStartOffset >= this.#receivedStart;
  }

  isCaughtUp(
    leaderEnd: Offset,
    { nowMs, maxLagMs }: { readonly nowMs: number; readonly maxLagMs: number },
  ): boolean {
    return this.#endOffset === leaderEnd || nowMs - this.#lastCaughtUpMs <= maxLagMs;
  }
}
