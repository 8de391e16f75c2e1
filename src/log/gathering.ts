import type { Clock, Cpu, Timer } from '../model/ports.ts';

/** The longest wait for more records. */
export const GATHER_MS = 40;

/** Producers that send single records seldom send so much at once. */
const STREAM_BYTES = 8 * 1024;
/** With more at once, a sync or a request saves little. */
const MAX_TARGET_BYTES = 4 * 1024 * 1024;
/** The target takes 19 waits to grow by as much as one wait without any more records takes away. */
const GROWTH = 1 + 1 / 64;
/** The target grows by this much more after a wait in which records came until the end of its time. */
const STREAM_GROWTH = 1 / 4;
const SHRINKAGE = 0.75;

/**
 * Lets a broker's leaders wait for more records while CPUs are scarce, before they sync their logs and pass the records
 * to their followers. So fewer syncs, fetches and responses are needed. All logs wait together, because a request has
 * records for many, and its response needs all of them.
 *
 * A wait ends with a target of bytes. Producers send only so much before they need an acknowledgement, and to wait for
 * more would hold them up. So the target grows while it is reached, and falls when the time is over first. The target
 * falls most if no records came for long, because producers that can send make short pauses, too. The target grows most
 * if records came for long: such producers lose little by a wait in vain, and fill their next batches meanwhile.
 */
export class Gathering {
  readonly #clock: Clock;
  readonly #cpu: Cpu;
  #targetBytes = STREAM_BYTES;
  /** Resolves at the end of the present wait; undefined while there is none. */
  #over: Promise<void> | undefined;
  #resolve = (): void => {};
  #timer: Timer | undefined;
  /** The bytes that were appended during the present wait, and the times of the first and the last ones. */
  #bytes = 0;
  #beganMs = 0;
  #appendedMs = 0;

  constructor(clock: Clock, cpu: Cpu) {
    this.#clock = clock;
    this.#cpu = cpu;
  }

  /** Counts an append. @returns a promise that its records should wait for; undefined if they should not wait */
  appended(bytes: number): Promise<void> | undefined {
    if (bytes < STREAM_BYTES || !this.#cpu.isScarce()) return undefined;
    const over = this.#over ?? this.#begin();
    this.#bytes += bytes;
    this.#appendedMs = this.#clock.monotonicMs();
    if (this.#bytes >= this.#targetBytes) this.#resolve();
    return over;
  }

  #begin(): Promise<void> {
    this.#beganMs = this.#clock.monotonicMs();
    const enough = new Promise<void>(resolve => {
      this.#resolve = resolve;
    });
    this.#timer = this.#clock.startTimer(GATHER_MS, this.#resolve);
    // The wait ends after the present turn, so that it includes the other records of the same request.
    this.#over = enough.then(() => this.#end());
    return this.#over;
  }

  #end(): void {
    this.#timer?.cancel();
    const factor =
      this.#bytes >= this.#targetBytes
        ? GROWTH + STREAM_GROWTH * weightOf(this.#appendedMs - this.#beganMs)
        : SHRINKAGE ** weightOf(this.#clock.monotonicMs() - this.#appendedMs);
    this.#targetBytes = Math.min(MAX_TARGET_BYTES, factor * this.#targetBytes);
    this.#bytes = 0;
    this.#over = undefined;
  }
}

/** How much a time counts: 1 for a whole wait, and almost 0 for a short part of one. */
function weightOf(timeMs: number): number {
  return Math.min(1, timeMs / GATHER_MS) ** 2;
}
