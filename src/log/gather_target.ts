/** The longest wait for more records. */
export const GATHER_MS = 40;

const FIRST_BYTES = 8 * 1024;
/** With more at once, a sync or a request saves little. */
const MAX_BYTES = 4 * 1024 * 1024;
/** The target takes 19 waits to grow by as much as one timeout takes away. */
const GROWTH = 1 + 1 / 64;
const SHRINKAGE = 0.75;

/**
 * The number of bytes that are worth waiting for, so that one request or sync carries more records. Producers send only
 * so much before they need an acknowledgement, and to wait for more would hold them up. So the target grows slowly while
 * it is reached, and falls fast when the time is over first: in the long run, one wait of 19 ends that way at most.
 */
export class GatherTarget {
  #bytes = FIRST_BYTES;

  get bytes(): number {
    return Math.ceil(this.#bytes);
  }

  /** To be called at the end of a wait, with the bytes that have arrived. */
  gathered(bytes: number): void {
    const next = bytes >= this.#bytes ? this.#bytes * GROWTH : this.#bytes * SHRINKAGE;
    this.#bytes = Math.max(1, Math.min(MAX_BYTES, next));
  }
}
