import type { Clock, Timer } from '../../model/ports.ts';

/**
 * - `trusted`: things are deleted and expire by this clock. In all other states nothing does.
 * - `unconfirmed`: the node has started, and nothing speaks for or against its clock yet.
 * - `jumped`: the wall clock moved against the monotonic clock, or is earlier than before the start.
 * - `disputed`: other nodes have another time.
 */
type ClockState = 'trusted' | 'unconfirmed' | 'jumped' | 'disputed';

/** The time of another node. */
export interface ClockReading {
  /** Its wall clock minus this node's monotonic clock. */
  readonly baseMs: number;
  /** Half the round trip of the request. */
  readonly errorMs: number;
}

interface ClockSettings {
  readonly clockMaxSkewMs: number;
  readonly clockDoubtMs: number;
}

/** A node without peers can't tell a longer downtime from a clock that is ahead. */
const MAX_PLAUSIBLE_DOWNTIME_MS = 3_600_000;

/**
 * The clock of a node: the machine's, checked against the monotonic clock at every reading, and against other nodes.
 *
 *     any → trusted           a majority of the nodes agrees; without peers, after `clock.doubt.ms`; or the clock is
 *                             back at the time that the node expects
 *     unconfirmed → trusted   also without peers, after a short downtime
 *     trusted → jumped        unless the machine slept for that time
 *     any → disputed          a majority agrees on another time
 *     unconfirmed → disputed  also if there is no majority and a node disagrees
 *
 * A timestamp from the past makes an offset or a tombstone expire early, even after the clock is fixed. So in doubt
 * {@link nowMs} is the expected time: the majority's, or the one from before the jump. If no peer can confirm that,
 * it is the later of the expected time and the machine's.
 *
 * A base is a wall-clock time minus the monotonic time. It stays the same while a clock runs evenly.
 */
export class GuardedClock implements Clock {
  readonly #machine: Clock;
  readonly #settings: { readonly current: ClockSettings };
  #state: ClockState = 'unconfirmed';
  /** The machine's base at the last reading. */
  #baseMs: number;
  /** The base that is probably right. Undefined while the clock is trusted, and if nothing is known. */
  #expectedBaseMs: number | undefined;
  /** The base of the last trusted time before the start or, without one, of the time before the first step. */
  #earliestBaseMs: number | undefined;
  /** The uptime minus the monotonic time at the last step. It grows when the machine sleeps. */
  #sleptMs: number;
  /** Whether the last process ended with evidence against the clock. */
  #wasSuspect = false;
  #hasPeers = false;
  /** The monotonic time from which `clock.doubt.ms` counts. */
  #aloneSinceMs: number;
  #stepCount = 0;

  constructor(machine: Clock, settings: { readonly current: ClockSettings }) {
    this.#machine = machine;
    this.#settings = settings;
    this.#aloneSinceMs = machine.monotonicMs();
    this.#baseMs = machine.nowMs() - this.#aloneSinceMs;
    this.#sleptMs = this.#readSleptMs();
  }

  monotonicMs(): number {
    return this.#machine.monotonicMs();
  }

  startTimer(delayMs: number, callback: () => void): Timer {
    return this.#machine.startTimer(delayMs, callback);
  }

  afterTurn(callback: () => void): void {
    this.#machine.afterTurn(callback);
  }

  machineNowMs(): number {
    return this.#machine.nowMs();
  }

  nowMs(): number {
    const machineMs = this.#read();
    if (this.#state === 'trusted') return machineMs;
    const expectedMs = machineMs - this.#aheadMs;
    const isReliable = this.#hasPeers && this.#expectedBaseMs !== undefined;
    return isReliable ? expectedMs : Math.max(machineMs, expectedMs);
  }

  trustedNowMs(): number | undefined {
    const machineMs = this.#read();
    return this.#state === 'trusted' ? machineMs : undefined;
  }

  get state(): ClockState {
    this.#read();
    return this.#state;
  }

  /** Whether there is evidence against the clock. */
  get isSuspect(): boolean {
    const { state } = this;
    return state === 'jumped' || state === 'disputed';
  }

  /** The time by which the machine's clock is ahead of the expected time; negative if behind, undefined if unknown. */
  get aheadMs(): number | undefined {
    const isKnown = this.state === 'trusted' || this.#expectedBaseMs !== undefined || this.#aheadMs < 0;
    return isKnown ? this.#aheadMs : undefined;
  }

  get #aheadMs(): number {
    return Math.round(this.#baseMs - (this.#expectedBaseMs ?? this.#earliestBaseMs ?? this.#baseMs));
  }

  /** Rises with each jump and each sleep. Readings of other nodes from before are outdated. */
  get stepCount(): number {
    this.#read();
    return this.#stepCount;
  }

  /** Notes the last time that an earlier process trusted. To be called before the first comparison. */
  startedAfter(trustedMs: number, wasSuspect = false): void {
    this.#wasSuspect = wasSuspect;
    this.#earliestBaseMs = trustedMs - this.monotonicMs();
  }

  /**
   * Judges the clock by the times of other nodes.
   * @param silentCount the number of nodes that count for the majority, but did not answer
   * @returns whether a majority agrees on another time
   */
  compare(readings: readonly ClockReading[], silentCount: number): boolean {
    this.#read();
    this.#hasPeers = readings.length + silentCount > 0;
    if (!this.#hasPeers) {
      this.#judgeAlone();
      return false;
    }
    this.#aloneSinceMs = this.monotonicMs();
    const own = { baseMs: this.#baseMs, errorMs: 0 };
    const all = [own, ...readings];
    const agreeing = (one: ClockReading) =>
      all.filter(other => this.#isSmall(one.baseMs - other.baseMs, one.errorMs + other.errorMs)).length;
    const winner = all.find(one => 2 * agreeing(one) > all.length + silentCount);
    if (winner === own) this.#trust();
    else if (winner !== undefined) {
      this.#state = 'disputed';
      this.#expectedBaseMs = winner.baseMs;
    } else if (this.#state === 'unconfirmed' && agreeing(own) < all.length) this.#state = 'disputed';
    return winner !== undefined && winner !== own;
  }

  #judgeAlone(): void {
    if (this.monotonicMs() - this.#aloneSinceMs >= this.#settings.current.clockDoubtMs) this.#trust();
    if (this.#state === 'trusted' || this.#expectedBaseMs !== undefined) return;
    const downtimeMs = this.#aheadMs;
    if (downtimeMs < 0 && !this.#isSmall(downtimeMs)) this.#state = 'jumped';
    else if (downtimeMs <= MAX_PLAUSIBLE_DOWNTIME_MS) this.#trust();
    else if (this.#wasSuspect) this.#state = 'jumped';
  }

  /** Reads the machine's wall clock, and notices a step before anybody can act on it. */
  #read(): number {
    const machineMs = this.#machine.nowMs();
    const beforeMs = this.#baseMs;
    this.#baseMs = machineMs - this.#machine.monotonicMs();
    if (!this.#isSmall(this.#baseMs - beforeMs)) this.#stepped(beforeMs);
    return machineMs;
  }

  #stepped(beforeMs: number): void {
    const sleptMs = this.#readSleptMs();
    // Earlier sleeps may have been too short to count as steps.
    const sleepMs = Math.max(0, Math.min(sleptMs - this.#sleptMs, this.#baseMs - beforeMs));
    this.#sleptMs = sleptMs;
    this.#stepCount++;
    if (this.#state === 'trusted') {
      this.#state = 'jumped';
      this.#expectedBaseMs = beforeMs;
    } else this.#earliestBaseMs ??= beforeMs;
    if (!this.#isSmall(this.#baseMs - beforeMs - sleepMs)) this.#aloneSinceMs = this.monotonicMs();
    if (this.#expectedBaseMs === undefined) return;
    this.#expectedBaseMs += sleepMs;
    if (this.#isSmall(this.#baseMs - this.#expectedBaseMs)) this.#trust();
  }

  #readSleptMs(): number {
    const uptimeMs = this.#machine.uptimeMs?.();
    return uptimeMs === undefined ? 0 : uptimeMs - this.monotonicMs();
  }

  #isSmall(differenceMs: number, errorMs = 0): boolean {
    return Math.abs(differenceMs) <= this.#settings.current.clockMaxSkewMs + errorMs;
  }

  #trust(): void {
    this.#state = 'trusted';
    this.#expectedBaseMs = undefined;
    this.#earliestBaseMs = undefined;
  }
}
