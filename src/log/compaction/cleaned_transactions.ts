import type { Offset, ProducerId } from '../../model/ids.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { AbortedTransaction } from '../indexes/transaction_index.ts';
import { endMarkerOf } from '../producers/batch_effects.ts';

/**
 * Follows the transactions during a pass over the log. Compaction drops the records of aborted transactions, and each
 * marker whose transaction has no batches left. Batches must be passed in offset order.
 */
export class CleanedTransactions {
  /** Aborted transactions that the pass has not reached yet, the one with the lowest first offset last. */
  readonly #ahead: AbortedTransaction[];
  /** The last aborted transaction of each producer that the pass has reached. It may have ended since. */
  readonly #reached = new Map<ProducerId, AbortedTransaction>();
  /** Producers with transactional batches since their last marker. */
  readonly #withBatches = new Set<ProducerId>();

  /** @param aborted all aborted transactions with records in the range of the pass */
  constructor(aborted: readonly AbortedTransaction[]) {
    this.#ahead = aborted.toSorted((left, right) => (left.firstOffset > right.firstOffset ? -1 : 1));
  }

  /** The aborted transaction that a batch or a marker belongs to. */
  abortOf(batch: RecordBatch): AbortedTransaction | undefined {
    this.#advanceTo(batch.lastOffset);
    const transaction = this.#reached.get(batch.producerId);
    return transaction !== undefined && batch.baseOffset <= transaction.lastOffset ? transaction : undefined;
  }

  /** Whether the batch belongs to an aborted transaction, so that its records can go. */
  isAborted(batch: RecordBatch): boolean {
    if (!batch.isTransactional) return false;
    this.#withBatches.add(batch.producerId);
    return this.abortOf(batch) !== undefined;
  }

  /** Whether a control batch is no longer needed, because its transaction has no batches left. */
  isMarkerWithoutBatches(batch: RecordBatch): boolean {
    // An earlier compaction removed the marker.
    if (batch.recordCount === 0) return true;
    return endMarkerOf(batch) !== undefined && !this.#withBatches.delete(batch.producerId);
  }

  #advanceTo(offset: Offset): void {
    for (
      let next = this.#ahead.at(-1);
      next !== undefined && next.firstOffset <= offset;
      next = this.#ahead.at(-1)
    ) {
      this.#ahead.pop();
      this.#reached.set(next.producerId, next);
    }
  }
}
