import type { Clock, Cpu, Timer } from '../model/ports.ts';
import { GATHER_MS, GatherTarget } from './gather_target.ts';

/** Producers that send single records seldom send so much at once. */
const STREAM_BYTES = 8 * 1024;

/**
 * Lets the syncs of a broker's leaders wait for more records while CPUs are scarce, so that fewer syncs and responses are
 * needed. All logs wait together, because a request has records for many, and its response needs the syncs of all.
 */
export class SyncGathering {
  readonly #clock: Clock;
  readonly #cpu: Cpu;
  readonly #target = new GatherTarget();
  /** Resolves at the end of the present wait; undefined while there is none. */
  #over: Promise<void> | undefined;
  #resolve = (): void => {};
  #timer: Timer | undefined;
  /** The bytes that were appended during the present wait. */
  #bytes = 0;

  constructor(clock: Clock, cpu: Cpu) {
    this.#clock = clock;
    this.#cpu = cpu;
  }

  /** Counts an append. @returns a promise that its sync should wait for; undefined if it should not wait */
  appended(bytes: number): Promise<void> | undefined {
    if (bytes < STREAM_BYTES || !this.#cpu.isScarce()) return undefined;
    const over = this.#over ?? this.#begin();
    this.#bytes += bytes;
    if (this.#bytes >= this.#target.bytes) this.#resolve();
    return over;
  }

  #begin(): Promise<void> {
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
    this.#target.gathered(this.#bytes);
    this.#bytes = 0;
    this.#over = undefined;
  }
}
