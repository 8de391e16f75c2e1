const NO_SESSION = 0;
const INITIAL_EPOCH = 0;
const MAX_EPOCH = 0x7fffffff;

/**
 * The id and epoch of a client's fetch session (KIP-227). The broker remembers the position of each partition, so a request
 * lists only partitions whose position has changed.
 *
 *     none → open      the broker returned a session for a request with all partitions
 *     open → none      an error occurred: the next request lists all partitions again, and ends the session
 */
export class FetchSessionIds {
  #id = NO_SESSION;
  #epoch = INITIAL_EPOCH;

  get sessionId(): number {
    return this.#id;
  }

  /** The epoch of the next request. */
  get sessionEpoch(): number {
    return this.#epoch;
  }

  get isOpen(): boolean {
    return this.#epoch !== INITIAL_EPOCH;
  }

  /** The broker answered. If it returned no session, the next request lists all partitions again. */
  answered(sessionId: number): void {
    if (sessionId === NO_SESSION || (this.isOpen && sessionId !== this.#id)) {
      this.#id = NO_SESSION;
      this.#epoch = INITIAL_EPOCH;
      return;
    }
    this.#id = sessionId;
    this.#epoch = this.#epoch === MAX_EPOCH ? 1 : this.#epoch + 1;
  }

  /** The request failed. It is unknown which positions the broker has. */
  failed(): void {
    this.#epoch = INITIAL_EPOCH;
  }
}
