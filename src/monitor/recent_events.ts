import { MAX_RECENT_EVENTS } from '../model/limits.ts';
import type { Clock } from '../model/ports.ts';

/** The time for which elections count as recent. */
export const EVENT_WINDOW_MS = 600_000;
/** The time for which changes of in-sync replicas count as recent. */
export const CHURN_WINDOW_MS = 60_000;

interface RecentEvent {
  /** Monotonic. */
  readonly atMs: number;
  readonly subject: string;
}

/** Remembers the events of a kind for a while, up to {@link MAX_RECENT_EVENTS}. */
export class RecentEvents {
  readonly #clock: Clock;
  readonly #windowMs: number;
  /** The oldest first. */
  #events: RecentEvent[] = [];

  constructor(clock: Clock, windowMs: number) {
    this.#clock = clock;
    this.#windowMs = windowMs;
  }

  add(subject: string): void {
    const atMs = this.#clock.monotonicMs();
    // The second window makes it rare that the list is copied.
    if (atMs - (this.#events[0]?.atMs ?? atMs) > 2 * this.#windowMs) this.#events = this.#recent();
    this.#events.push({ atMs, subject });
    if (this.#events.length > MAX_RECENT_EVENTS) this.#events = this.#events.slice(-MAX_RECENT_EVENTS / 2);
  }

  /** The subjects of the events in the window, the oldest first. */
  subjects(): readonly string[] {
    return this.#recent().map(({ subject }) => subject);
  }

  #recent(): RecentEvent[] {
    const sinceMs = this.#clock.monotonicMs() - this.#windowMs;
    return this.#events.filter(({ atMs }) => atMs > sinceMs);
  }
}
