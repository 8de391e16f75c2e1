import type { NodeId } from '../model/ids.ts';
import { isOutlier, MIN_REMAINING_REPLICAS, type OpenWait, verdictOf, WaitGauge } from '../model/stalls.ts';
import type { Partition } from './partition.ts';

interface Follower {
  readonly gauge: WaitGauge;
  wait: OpenWait | undefined;
  /** Fetches that this broker has not answered yet. Their time is not the follower's fault. */
  openFetches: number;
  /** The other followers of the partitions that last waited for this one. */
  peers: ReadonlySet<NodeId>;
}

/**
 * Finds followers with slow links. It measures the time for which a commit waits for a follower that sends no fetch at
 * all. Lag would be a worse sign: under full load, a healthy follower can be seconds behind. Demoted followers are measured
 * as if commits waited for them, since they may have to replace the next slow one.
 */
export class FollowerWaits {
  /** Has brokers with replicas only, so the number of brokers bounds it. */
  readonly #followers = new Map<NodeId, Follower>();
  readonly #led: Iterable<Partition>;

  /** @param led the partitions that this broker leads, at any time */
  constructor(led: Iterable<Partition>) {
    this.#led = led;
  }

  /** Notes a follower's fetch. @returns the function to call when it is answered */
  fetching(id: NodeId): (() => void) | undefined {
    const follower = this.#followers.get(id);
    if (follower === undefined) return undefined;
    follower.gauge.end(follower.wait ?? follower.gauge.begin());
    follower.wait = undefined;
    follower.openFetches++;
    return () => follower.openFetches--;
  }

  tick(nowMs: () => number): void {
    const awaited = this.#awaited();
    for (const [id, peers] of awaited) {
      const follower = this.#followers.get(id) ?? {
        gauge: new WaitGauge(nowMs),
        wait: undefined,
        openFetches: 0,
        peers,
      };
      this.#followers.set(id, follower);
      follower.peers = peers;
      if (follower.openFetches === 0) follower.wait ??= follower.gauge.begin();
    }
    for (const [id, follower] of this.#followers) {
      if (follower.wait !== undefined && !awaited.has(id)) {
        follower.gauge.end(follower.wait);
        follower.wait = undefined;
      }
      follower.gauge.tick();
    }
  }

  /** The followers that commits wait for, each with the other followers of those partitions. */
  #awaited(): ReadonlyMap<NodeId, ReadonlySet<NodeId>> {
    const awaited = new Map<NodeId, Set<NodeId>>();
    for (const partition of this.#led) {
      if (!partition.asLeader.awaitsCommit) continue;
      const followers = partition.leadership!.possibleInSync(partition.config.minInsyncReplicas);
      if (followers.length < MIN_REMAINING_REPLICAS) continue;
      for (const { id, endOffset } of followers) {
        // The follower of a new partition may still be creating its log.
        if (endOffset >= partition.log!.endOffset || (endOffset < 0n && partition.leaderEpoch === 0))
          continue;
        const peers = awaited.get(id) ?? new Set();
        awaited.set(id, peers);
        for (const other of followers) peers.add(other.id);
        peers.delete(id);
      }
    }
    return awaited;
  }

  /** The followers that are stalled or slow, while the other followers of the same partitions are far faster. */
  get slowFollowers(): NodeId[] {
    const recentMs = (id: NodeId) => this.#followers.get(id)?.gauge.waits.recentMs ?? 0;
    return [...this.#followers].flatMap(([id, { gauge, peers }]) => {
      const { waits } = gauge;
      return verdictOf(waits) !== undefined && isOutlier(waits, [...peers].map(recentMs)) ? id : [];
    });
  }
}
