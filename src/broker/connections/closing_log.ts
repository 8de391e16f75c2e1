import { MAX_CLOSING_LINES } from '../../model/limits.ts';
import type { Clock, LogFields, Logger, Timer } from '../../model/ports.ts';

const PERIOD_MS = 60_000;

/** The reason for closing a connection, and its origin. */
interface Closing {
  readonly reason: string;
  readonly listener: string;
  readonly host: string;
}

/**
 * Logs the connections that this node closes. A client may connect again thousands of times, so each reason is logged
 * once a minute for an address, and the other connections are counted.
 */
export class ClosingLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The closings that were logged in this period. */
  readonly #logged = new Set<string>();
  #leftOut = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  closed(closing: Closing, fields: LogFields): void {
    const key = `${closing.listener} ${closing.host} ${closing.reason}`;
    if (this.#logged.has(key) || this.#logged.size >= MAX_CLOSING_LINES) {
      this.#leftOut++;
      return;
    }
    this.#timer ??= this.#clock.startTimer(PERIOD_MS, () => this.stop());
    this.#logged.add(key);
    this.#logger.warn('Connection closed by this node', { ...closing, ...fields });
  }

  /** Ends the period and logs the number of connections that were left out. */
  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#leftOut > 0) {
      this.#logger.warn('More connections closed by this node for such reasons', {
        connections: this.#leftOut,
      });
    }
    this.#logged.clear();
    this.#leftOut = 0;
  }
}
