import { MAX_RESOLVED_ALERTS } from '../../../model/limits.ts';
import type { Alert } from '../alert.ts';

/** Remembers resolved alerts after the alert engine has dropped them. */
export class ResolvedAlerts<A extends Alert> {
  /** By fingerprint and start, so that an alert that resolves again is another entry; the oldest first. */
  readonly #found = new Map<string, A>();

  /** The latest first. */
  get alerts(): readonly A[] {
    return [...this.#found.values()].reverse();
  }

  /** Adds the resolved ones of the current alerts. */
  note(alerts: readonly A[]): void {
    for (const alert of alerts) {
      if (alert.state !== 'resolved') continue;
      const key = `${alert.fingerprint} ${alert.sinceMs}`;
      if (!this.#found.has(key)) this.#found.set(key, alert);
    }
    for (const key of this.#found.keys()) {
      if (this.#found.size <= MAX_RESOLVED_ALERTS) return;
      this.#found.delete(key);
    }
  }
}
