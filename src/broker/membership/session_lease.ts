import type { Clock } from '../../model/ports.ts';
import { WAIT_TICK_MS } from '../../model/waits.ts';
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
}

/** Voters may have waited for the rest of their fetch timeout already when the leader hangs. */
const FETCH_TIMEOUT_LEFT = 0.75;

/**
 * Tells whether this broker may have been replaced without its knowledge. That takes a session timeout, unless the node
 * hangs while it is the active controller: the next one gives this broker a single heartbeat interval. Heartbeats prove
 * nothing after such a pause, because the node's own outdated controller may answer them.
 */
export class SessionLease {
  readonly #options: SessionLeaseOptions;
  /** The sum of all pauses, and the role of the node, at the last review. */
  #pausedMs: number;
  #ledQuorum = false;
  #doubtEndMs = Number.NEGATIVE_INFINITY;

  constructor(options: SessionLeaseOptions) {
    this.#options = options;
    this.#pausedMs = options.clock.monotonicMs() - options.runningMs();
  }

  /** To be called at each heartbeat at least. @returns whether the node hung as the controller a moment ago */
  review(): boolean {
    const { clock, hasOtherVoters, leadsQuorum, runningMs, settings } = this.#options;
    const nowMs = clock.monotonicMs();
    const pausedMs = nowMs - runningMs();
    const pauseMs = pausedMs - this.#pausedMs;
    if (
      this.#ledQuorum &&
      pauseMs >= Math.max(WAIT_TICK_MS, this.#replacementMs - WAIT_TICK_MS) &&
      hasOtherVoters()
    )
      this.#doubtEndMs = nowMs + settings().brokerSessionTimeoutMs;
    this.#pausedMs = pausedMs;
    this.#ledQuorum = leadsQuorum();
    return nowMs < this.#doubtEndMs;
  }

  isExpired(): boolean {
    return this.review() || this.#options.silentMs() > this.#options.settings().brokerSessionTimeoutMs;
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
