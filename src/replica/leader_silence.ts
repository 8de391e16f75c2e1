import { STALL_MS, WAIT_TICK_MS } from '../model/stalls.ts';

/** After an outage of the network, TCP may wait as long again before it repeats a packet. A new connection is faster. */
const FIRST_RECONNECT_MS = 5_000;

/** The time for which a fetcher has got no byte of an answer that is due. It stands still while the process does. */
export class LeaderSilence {
  #silentMs = 0;
  /** Doubles with each new connection, so that a leader which is only slow gets to answer. */
  #reconnectAtMs = FIRST_RECONNECT_MS;
  #receivedBytes = 0;

  get isLong(): boolean {
    return this.#silentMs >= STALL_MS;
  }

  end(): void {
    this.#silentMs = 0;
    this.#reconnectAtMs = FIRST_RECONNECT_MS;
  }

  /**
   * To be called every {@link WAIT_TICK_MS} while an answer is due.
   * @param receivedBytes all bytes of responses so far, also those of an incomplete one
   * @returns whether to try another connection
   */
  tick(receivedBytes: number): boolean {
    this.#silentMs = receivedBytes === this.#receivedBytes ? this.#silentMs + WAIT_TICK_MS : 0;
    this.#receivedBytes = receivedBytes;
    if (this.#silentMs < this.#reconnectAtMs) return false;
    this.#reconnectAtMs *= 2;
    return true;
  }
}
