import type { Clock, Logger } from '../../model/ports.ts';

export interface DamagedFile {
  readonly path: string;
  readonly problem: string;
  /** Whether acknowledged records may be gone with it, although no log shows which. */
  readonly mayHideLoss?: boolean;
}

/** Files are reported for this long, also when they are repaired: their disk needs a look. */
const DAMAGED_FILE_REPORT_MS = 60 * 60_000;

/** The files of a log directory that were found missing, short or changed. The first one stands for the others. */
export class DamagedFiles {
  readonly #clock: Clock;
  readonly #logger: Logger;
  #first: DamagedFile | undefined;
  #count = 0;
  #lastMs = 0;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  add(path: string, problem: string, { mayHideLoss = false } = {}): void {
    this.#logger.error('Found a damaged file', { path, problem });
    if (this.recent === undefined) {
      this.#first = { path, problem };
      this.#count = 0;
    }
    if (mayHideLoss) this.#first = { path, problem, mayHideLoss };
    this.#count++;
    this.#lastMs = this.#clock.monotonicMs();
  }

  /** Undefined if no file was found lately. */
  get recent(): (DamagedFile & { readonly count: number }) | undefined {
    const isRecent = this.#clock.monotonicMs() - this.#lastMs < DAMAGED_FILE_REPORT_MS;
    return this.#first && isRecent ? { ...this.#first, count: this.#count } : undefined;
  }
}
