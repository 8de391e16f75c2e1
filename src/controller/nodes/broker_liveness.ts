import type { BrokerRegistration } from '../../metadata/image/broker_registration.ts';
import type { BrokerEpoch, NodeId, Offset } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';

interface Session {
  readonly epoch: BrokerEpoch;
  lastContactMs: number;
  /** Heartbeats that wait for slow disks of the quorum. The broker sends no other meanwhile, so it can't expire. */
  unanswered: number;
  /** Whether this controller has received a request from the broker. */
  isHeard: boolean;
  /** Whether the connection that its heartbeats came through has closed since the last one. */
  isDisconnected: boolean;
  /** How far the broker has read the metadata log; undefined before its first heartbeat to this controller. */
  metadataOffset: Offset | undefined;
  /**
   * The metadata offset up to which the new leaders of its partitions are named; undefined unless the broker shuts
   * down.
   */
  shutdownOffset: Offset | undefined;
}

/**
 * The heartbeat sessions of all brokers. Only the active controller has them, in memory. A new controller gives every
 * unfenced broker a full session timeout to send its first heartbeat.
 */
export class BrokerLiveness {
  readonly #clock: Clock;
  readonly #sessionTimeoutMs: number;
  readonly #sessions = new Map<NodeId, Session>();

  constructor(clock: Clock, sessionTimeoutMs: number) {
    this.#clock = clock;
    this.#sessionTimeoutMs = sessionTimeoutMs;
  }

  /** Begins the session of a broker that registers. */
  begin(brokerId: NodeId, epoch: BrokerEpoch): void {
    this.#begin(brokerId, epoch, true);
  }

  /** Begins the session of a broker that was registered under another controller. */
  inherit({ id, epoch }: BrokerRegistration): void {
    this.#begin(id, epoch, false);
  }

  #begin(brokerId: NodeId, epoch: BrokerEpoch, isHeard: boolean): void {
    this.#sessions.set(brokerId, {
      epoch,
      lastContactMs: this.#clock.monotonicMs(),
      unanswered: 0,
      isHeard,
      isDisconnected: false,
      metadataOffset: undefined,
      shutdownOffset: undefined,
    });
  }

  heartbeat({ id, epoch }: BrokerRegistration, metadataOffset: Offset): void {
    const session = this.#sessions.get(id);
    if (session === undefined || session.epoch !== epoch) this.begin(id, epoch);
    const current = this.#sessions.get(id)!;
    current.lastContactMs = this.#clock.monotonicMs();
    current.isHeard = true;
    current.isDisconnected = false;
    current.metadataOffset = metadataOffset;
  }

  /** Notes a heartbeat whose response waits for a commit. @returns the function to call when it is answered */
  hold(id: NodeId, epoch: bigint): () => void {
    const session = this.#sessions.get(id);
    if (session?.epoch !== epoch) return () => {};
    session.unanswered++;
    return () => {
      session.unanswered--;
      session.lastContactMs = this.#clock.monotonicMs();
    };
  }

  /** Shortens the session to `leftMs`, unless a heartbeat arrives before. */
  shortenSession(id: NodeId, leftMs: number): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    const latestMs = this.#clock.monotonicMs() - this.#sessionTimeoutMs + leftMs;
    session.lastContactMs = Math.min(session.lastContactMs, latestMs);
  }

  /** The connection that the broker's heartbeats came through has closed: its process may have ended. */
  disconnected(id: NodeId, epoch: BrokerEpoch): void {
    const session = this.#sessions.get(id);
    if (session?.epoch === epoch) session.isDisconnected = true;
  }

  /** Whether the session is alive and its heartbeat connection open. */
  isConnected(broker: BrokerRegistration): boolean {
    return this.isAlive(broker) && this.#sessions.get(broker.id)?.isDisconnected === false;
  }

  end(brokerId: NodeId): void {
    this.#sessions.delete(brokerId);
  }

  /** Whether the session of this registration is alive. */
  isAlive({ id, epoch }: BrokerRegistration): boolean {
    const session = this.#sessions.get(id);
    return session !== undefined && session.epoch === epoch && !this.#isExpired(session);
  }

  /**
   * Whether there is no recent sign of life: no heartbeat for half a session timeout, or none at all to this
   * controller.
   */
  isSilent({ id, epoch }: BrokerRegistration): boolean {
    const session = this.#sessions.get(id);
    if (session === undefined || session.epoch !== epoch || !session.isHeard) return true;
    return this.#clock.monotonicMs() - session.lastContactMs > this.#sessionTimeoutMs / 2;
  }

  /** The brokers whose sessions have expired. */
  expired(): NodeId[] {
    return [...this.#sessions].filter(([, session]) => this.#isExpired(session)).map(([id]) => id);
  }

  /** The time until the next session expires, unless its broker sends a heartbeat; Infinity without sessions. */
  untilExpiryMs(): number {
    let firstContactMs = Infinity;
    for (const { lastContactMs, unanswered } of this.#sessions.values()) {
      if (unanswered === 0 && lastContactMs < firstContactMs) firstContactMs = lastContactMs;
    }
    return firstContactMs + this.#sessionTimeoutMs - this.#clock.monotonicMs();
  }

  /** Extends all sessions by a pause of this process, during which heartbeats arrived but were not read. */
  extendSessions(pauseMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    for (const session of this.#sessions.values()) {
      session.lastContactMs = Math.min(nowMs, session.lastContactMs + pauseMs);
    }
  }

  /**
   * Notes the metadata offset up to which the new leaders of the broker's partitions are named. Only the first call
   * counts.
   */
  beginShutdown({ id }: BrokerRegistration, offset: Offset): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) session.shutdownOffset ??= offset;
  }

  /** The offset from {@link beginShutdown}; undefined unless the broker is shutting down under this controller. */
  shutdownOffset({ id, epoch }: BrokerRegistration): Offset | undefined {
    const session = this.#sessions.get(id);
    return session?.epoch === epoch ? session.shutdownOffset : undefined;
  }

  /** Whether all of these brokers have read the metadata log up to and including `offset`. */
  haveRead(brokers: Iterable<BrokerRegistration>, offset: Offset): boolean {
    for (const { id } of brokers) {
      const read = this.#sessions.get(id)?.metadataOffset;
      if (read === undefined || read < offset) return false;
    }
    return true;
  }

  #isExpired(session: Session): boolean {
    if (session.unanswered > 0) return false;
    return this.#clock.monotonicMs() - session.lastContactMs > this.#sessionTimeoutMs;
  }
}
