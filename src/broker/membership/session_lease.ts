import type { Clock } from '../../model/ports.ts';
import { WAIT_TICK_MS } from '../../model/stalls.ts';
import type { KraftNode } from '../../raft/kraft_node.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';

interface SessionLeaseOptions {
  readonly clock: Clock;
  readonly settings: () => BrokerSettings;
  /** A time that stands still while the process hangs, except for up to {@link WAIT_TICK_MS} of each pause. */
  readonly runningMs: () => number;
  /** The time since the last answered heartbeat was sent. */
  readonly silentMs: () => number;
  readonly leadsQuorum: () => boolean;
  readonly hasOtherVoters: () => boolean;
  /** Waits briefly until the node has applied all metadata that is committed by now. @returns whether it has */
  readonly caughtUp: () => Promise<boolean>;
  readonly quorum: Pick<KraftNode, 'leaderContactMs' | 'majoritySilentMs'>;
}

/** Voters may have waited for the rest of their fetch timeout already when the leader hangs. */
const FETCH_TIMEOUT_LEFT = 0.75;

/**
 * Tells whether this broker may have been replaced without its knowledge. That takes a session timeout without metadata. Late
 * heartbeats alone don't count, since their answers wait for the controllers' disks. They do after a pause of the process, whose
 * first metadata may have waited in a socket. After an expiry, the lease returns only when the node has applied what it missed.
 *
 * It takes less if the node hangs or is cut off while it is the active controller: the next one gives this broker a single
 * heartbeat interval. Heartbeats prove nothing then, because the node's own outdated controller may answer them.
 */
export class SessionLease {
  readonly #options: SessionLeaseOptions;
  /** The sum of all pauses, and the role of the node, at the last review. */
  #pausedMs: number;
  #ledQuorum = false;
  #hadLeaderMs: number;
  #resumedMs = Number.NEGATIVE_INFINITY;
  #doubtEndMs = Number.NEGATIVE_INFINITY;
  /** The last time at which the lease had expired; undefined if the node has caught up since. */
  #expiredMs: number | undefined;
  #isCatchingUp = false;

  constructor(options: SessionLeaseOptions) {
    this.#options = options;
    this.#hadLeaderMs = options.clock.monotonicMs();
    this.#pausedMs = options.clock.monotonicMs() - options.runningMs();
  }

  /** To be called every {@link WAIT_TICK_MS}. @returns whether the node was a silent controller a moment ago */
  review(): boolean {
    const { clock, hasOtherVoters, leadsQuorum, quorum, runningMs, settings } = this.#options;
    const nowMs = clock.monotonicMs();
    const pausedMs = nowMs - runningMs();
    const pauseMs = pausedMs - this.#pausedMs;
    const hasHung =
      this.#ledQuorum &&
      pauseMs >= Math.max(WAIT_TICK_MS, this.#replacementMs - WAIT_TICK_MS) &&
      hasOtherVoters();
    if (hasHung || quorum.majoritySilentMs >= this.#replacementMs)
      this.#doubtEndMs = nowMs + settings().brokerSessionTimeoutMs;
    if (nowMs - this.#hadLeaderMs > settings().brokerSessionTimeoutMs) this.#expiredMs = nowMs;
    this.#hadLeaderMs = Math.max(this.#hadLeaderMs, quorum.leaderContactMs ?? 0);
    const hasLeader = nowMs - this.#hadLeaderMs <= settings().brokerSessionTimeoutMs;
    if (hasLeader && this.#expiredMs !== undefined && !this.#isCatchingUp) void this.#catchUp();
    if (pauseMs >= WAIT_TICK_MS) this.#resumedMs = nowMs;
    this.#pausedMs = pausedMs;
    this.#ledQuorum = leadsQuorum();
    return nowMs < this.#doubtEndMs;
  }

  async #catchUp(): Promise<void> {
    const expiredMs = this.#expiredMs;
    this.#isCatchingUp = true;
    const hasCaughtUp = await this.#options.caughtUp();
    this.#isCatchingUp = false;
    if (hasCaughtUp && this.#expiredMs === expiredMs) this.#expiredMs = undefined;
  }

  isExpired(): boolean {
    if (this.review() || this.#expiredMs !== undefined) return true;
    const { clock, settings, silentMs } = this.#options;
    const nowMs = clock.monotonicMs();
    const heartbeatMs = nowMs - silentMs();
    const informedMs = Math.min(this.#hadLeaderMs, heartbeatMs < this.#resumedMs ? heartbeatMs : nowMs);
    return nowMs - informedMs > settings().brokerSessionTimeoutMs;
  }

  /** A follower that has been silent for this long may have another leader. */
  timeoutMs(): number {
    return Math.min(
      this.#options.settings().brokerSessionTimeoutMs,
      this.review() ? this.#replacementMs : Infinity,
    );
  }

  get #replacementMs(): number {
    const { brokerHeartbeatIntervalMs, controllerQuorumFetchTimeoutMs } = this.#options.settings();
    return FETCH_TIMEOUT_LEFT * controllerQuorumFetchTimeoutMs + brokerHeartbeatIntervalMs;
  }
}
