import type { Clock, Timer } from '../../model/ports.ts';
import type { Segment } from './segment.ts';

/** Removes the files of deleted segments after a delay, so that reads that are under way can finish. */
export class SegmentDeletion {
  readonly #clock: Clock;
  readonly #failed: (error: unknown) => void;
  /** Undefined while it is empty, to save memory. */
  #waiting: Map<Segment, Timer> | undefined;

  /** @param failed called with an error that is thrown while files are removed */
  constructor(clock: Clock, failed: (error: unknown) => void) {
    this.#clock = clock;
    this.#failed = failed;
  }

  /** The files must have their `.deleted` names. */
  schedule(segment: Segment, delayMs: number): void {
    this.#waiting ??= new Map();
    this.#waiting.set(
      segment,
      this.#clock.startTimer(delayMs, () => this.#remove(segment)),
    );
  }

  #remove(segment: Segment): void {
    this.#waiting?.delete(segment);
    try {
      segment.remove();
    } catch (error) {
      this.#failed(error);
    }
  }

  /** Removes all files now, because the log is being closed or the disk is nearly full. */
  finish(): void {
    for (const [segment, timer] of this.#waiting ?? []) {
      timer.cancel();
      this.#remove(segment);
    }
  }

  /** Leaves the files to the next start, because the disk has failed. */
  cancel(): void {
    for (const [segment, timer] of this.#waiting ?? []) {
      timer.cancel();
      segment.close();
    }
    this.#waiting = undefined;
  }
}
