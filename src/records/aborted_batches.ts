import type { RecordBatch } from './record_batch.ts';

/** An entry in the list of a Fetch response. */
export interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: bigint;
}

/** Tells which batches of a Fetch response belong to aborted transactions. */
export class AbortedBatches {
  /** The transactions that begin after the last batch, the next one last. */
  readonly #later: AbortedTransaction[];
  /** The producers whose open transaction at this point of the log is aborted later. */
  readonly #producers = new Set<bigint>();

  /** @param listed null for read_uncommitted */
  constructor(listed: readonly AbortedTransaction[] | null) {
    this.#later = (listed ?? []).toSorted((one, other) => Number(other.firstOffset - one.firstOffset));
  }

  /** To be called for every batch, in order. A marker ends its producer's transaction, and is not aborted itself. */
  isAborted(batch: RecordBatch): boolean {
    while (this.#later.length > 0 && this.#later.at(-1)!.firstOffset <= batch.lastOffset)
      this.#producers.add(this.#later.pop()!.producerId);
    if (this.#producers.size === 0) return false;
    if (batch.isControl) this.#producers.delete(batch.producerId);
    return batch.isTransactional && this.#producers.has(batch.producerId);
  }
}
