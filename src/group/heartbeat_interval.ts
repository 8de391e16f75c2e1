/** The number of heartbeats a second up to which members get shorter intervals than the configured one. */
const HEARTBEATS_A_SECOND = 500;
const SHORTEST_MS = 500;
const SHORTEST_IN_REBALANCE_MS = 200;

interface GroupPace {
  /** The configured interval. */
  readonly longestMs: number;
  /** Members of all groups that this broker coordinates. */
  readonly memberCount: number;
  /** Whether members of the group still have to give up partitions or wait for some. */
  readonly isRebalancing: boolean;
}

/**
 * The time until the member's next heartbeat. Members learn only from responses that partitions are free for them, so
 * the interval is short while this broker has few members, and shortest during a rebalance.
 */
export function heartbeatIntervalMs({ isRebalancing, longestMs, memberCount }: GroupPace): number {
  const shortestMs = isRebalancing ? SHORTEST_IN_REBALANCE_MS : SHORTEST_MS;
  const affordableMs = Math.ceil((memberCount * 1000) / HEARTBEATS_A_SECOND);
  return Math.min(longestMs, Math.max(shortestMs, affordableMs));
}
