import type { CoordinatorTimers } from '../../coordinator/coordinator_shard.ts';
import { type GroupResult, NO_RECORDS } from '../group_context.ts';
import type { OffsetSweep } from './offset_sweep.ts';

/** The wait after a step whose records could not be written. */
const RETRY_MS = 1_000;

interface Pass {
  readonly sweep: OffsetSweep;
  /** Called when the records of all steps were applied. */
  readonly succeeded?: () => void;
}

/**
 * Runs sweeps of one kind, one at a time. A step begins when the one before it is committed, so that a sweep does not
 * outrun the replicas. After a failed write the sweep starts over.
 */
export class SweepRunner {
  readonly #timers: CoordinatorTimers;
  readonly #key: string;
  readonly #begin: () => Pass;
  #pass: Pass | undefined;
  /** Whether another pass must follow: the running one has passed groups before it was requested. */
  #isRequested = false;
  #isWriting = false;

  constructor(timers: CoordinatorTimers, key: string, begin: () => Pass) {
    this.#timers = timers;
    this.#key = key;
    this.#begin = begin;
  }

  /** Requests a whole pass, and takes a step now if none is being written. */
  run(): GroupResult {
    this.#isRequested = true;
    return this.#step();
  }

  /** Requests a whole pass. */
  schedule(): void {
    this.#timers.schedule(this.#key, 0, () => this.#step());
    this.#isRequested = true;
  }

  #step(): GroupResult {
    if (this.#isWriting) return NO_RECORDS;
    if (this.#pass === undefined) {
      if (!this.#isRequested) return NO_RECORDS;
      this.#isRequested = false;
      this.#pass = this.#begin();
    }
    const pass = this.#pass;
    const records = pass.sweep.step();
    if (records.length === 0) {
      this.#stepEnded(pass, true);
      return NO_RECORDS;
    }
    this.#isWriting = true;
    return {
      records,
      response: undefined,
      isDivisible: true,
      completed: failure => this.#stepEnded(pass, failure === undefined),
    };
  }

  #stepEnded({ succeeded, sweep }: Pass, isWritten: boolean): void {
    this.#isWriting = false;
    if (!isWritten) this.#isRequested = true;
    else if (sweep.isDone) succeeded?.();
    if (!isWritten || sweep.isDone) this.#pass = undefined;
    if (this.#pass === undefined && !this.#isRequested) return;
    this.#timers.schedule(this.#key, isWritten ? 0 : RETRY_MS, () => this.#step());
  }
}
