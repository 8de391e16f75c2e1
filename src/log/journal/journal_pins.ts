import type { Clock, Timer } from '../../model/ports.ts';

/** A log syncs its segment this long after its oldest frame at the latest. */
const MAX_AGE_MS = 30_000;
/** The shares of a file that the journal writes after a frame until its log is due, and until it can't wait any more. */
const DUE_SHARE = 0.5;
const URGENT_SHARE = 0.75;
/** Logs that are due together sync within this time. A burst would delay commits, and look like a slow disk. */
const SPREAD_MS = 4_000;
const MAX_PAUSE_MS = 50;
const MAX_RUNNING_SYNCS = 8;

/** The frames of a log since the start of its last sync. The journal keeps them until the pin is released. */
export interface Pin {
  /** The commit with the first of them. */
  readonly sequence: number;
  readonly progress: number;
  readonly sinceMs: number;
  readonly log: { askForSync(): void };
}

/** Has the logs sync their segments, oldest frames first, so that the journal can use its files again. */
export class JournalPins {
  readonly #clock: Clock;
  /** Oldest first. */
  readonly #pins = new Set<Pin>();
  readonly #asked = new Set<Pin>();
  /** The bytes that the journal has written, in units of a full file. */
  #progress = 0;
  #nextMs = -Infinity;
  #timer: Timer | undefined;
  #timerMs = Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The oldest commit that a log still needs. */
  get firstSequence(): number | undefined {
    return this.#pins.values().next().value?.sequence;
  }

  add(log: Pin['log'], sequence: number): Pin {
    const pin = { sequence, progress: this.#progress, sinceMs: this.#clock.monotonicMs(), log };
    this.#pins.add(pin);
    return pin;
  }

  release(pin: Pin): void {
    this.#pins.delete(pin);
    if (this.#asked.delete(pin)) this.#review();
    if (this.#pins.size === 0) this.stop();
  }

  /** To be called for each commit, with the share of a file that it takes. */
  advance(share: number): void {
    this.#progress += share;
    this.#review();
  }

  #review(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const pin of this.#pins) {
      if (this.#asked.size >= MAX_RUNNING_SYNCS) return;
      if (this.#asked.has(pin)) continue;
      const share = this.#progress - pin.progress;
      const dueMs = Math.max(this.#nextMs, share > DUE_SHARE ? -Infinity : pin.sinceMs + MAX_AGE_MS);
      if (share <= URGENT_SHARE && nowMs < dueMs) {
        this.#reviewAt(dueMs, nowMs);
        return;
      }
      this.#nextMs = nowMs + Math.min(MAX_PAUSE_MS, SPREAD_MS / this.#pins.size);
      this.#asked.add(pin);
      pin.log.askForSync();
    }
  }

  #reviewAt(dueMs: number, nowMs: number): void {
    if (this.#timerMs <= dueMs) return;
    this.stop();
    this.#timerMs = dueMs;
    this.#timer = this.#clock.startTimer(Math.ceil(dueMs - nowMs), () => {
      this.stop();
      this.#review();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    [this.#timer, this.#timerMs] = [undefined, Infinity];
  }
}
