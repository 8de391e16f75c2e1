import { asOffset, maxOffset, type Offset } from '../../model/ids.ts';
import { type Clock, type Disk, DiskError, type Timer } from '../../model/ports.ts';
import { writeLastChange } from './last_change.ts';
import type { LogDirectory } from './log_directory.ts';

/** Delay of the first mark after a quiet time. */
const FIRST_MARK_MS = 100;
/** Interval between the marks of a directory while records keep coming. */
const MARK_INTERVAL_MS = 1000;

interface ChangeMarksOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  /** How far this node has read the metadata log. */
  readonly metadataOffset: () => Offset;
  /** Called when a newer mark of a directory is on its disk. */
  readonly marked: () => void;
}

/**
 * Writes the `.last-change` marks of log directories. It starts after the broker's registration, which has to report
 * the marks as they were found.
 *
 *     idle → (records become durable) → due → writing → (nothing changed meanwhile) → idle
 *                                                     → (more records became durable) → due
 */
export class ChangeMarks {
  readonly #options: ChangeMarksOptions;
  readonly #timers = new Map<LogDirectory, Timer>();
  readonly #writing = new Map<LogDirectory, Promise<void>>();
  #isStarted = false;
  /** Directories that changed while their mark was being written, or before {@link start}. */
  readonly #changedSince = new Set<LogDirectory>();
  readonly #markedMs = new Map<LogDirectory, number>();
  #isStopped = false;

  constructor(options: ChangeMarksOptions) {
    this.#options = options;
  }

  /** To be called when the controller knows the marks as they were found. */
  start(): void {
    this.#isStarted = true;
    for (const directory of this.#changedSince) {
      this.#changedSince.delete(directory);
      this.changed(directory);
    }
  }

  /** To be called when records became durable in the directory. */
  changed(directory: LogDirectory): void {
    if (this.#isStopped || this.#timers.has(directory)) return;
    if (!this.#isStarted || this.#writing.has(directory)) {
      this.#changedSince.add(directory);
      return;
    }
    const { clock } = this.#options;
    const sinceMs = clock.monotonicMs() - (this.#markedMs.get(directory) ?? -MARK_INTERVAL_MS);
    const delayMs = Math.max(FIRST_MARK_MS, MARK_INTERVAL_MS - sinceMs);
    const timer = clock.startTimer(delayMs, () => {
      this.#timers.delete(directory);
      this.#writing.set(directory, this.#mark(directory));
    });
    this.#timers.set(directory, timer);
  }

  async #mark(directory: LogDirectory): Promise<void> {
    const { disk, clock, metadataOffset, marked } = this.#options;
    const offset = maxOffset(asOffset(directory.lastChange + 1n), metadataOffset());
    await directory.attempt(async () => {
      try {
        await writeLastChange(disk, directory.path, offset);
        directory.lastChange = offset;
      } catch (error) {
        // Some file systems need free space even to overwrite. The controller keeps the previous mark.
        if (!(error instanceof DiskError && error.code === 'ENOSPC')) throw error;
      }
    });
    this.#markedMs.set(directory, clock.monotonicMs());
    this.#writing.delete(directory);
    if (this.#isStopped) return;
    if (directory.lastChange === offset) marked();
    if (this.#changedSince.delete(directory)) this.changed(directory);
  }

  /** Resolves when no mark is being written. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const timer of this.#timers.values()) timer.cancel();
    await Promise.all(this.#writing.values());
  }
}
