import { keepLatest } from './keep_latest.ts';

/** Writes that brokers acknowledge before consumers can read them. */
export class UnsettledWrites {
  /** Transactional ids whose markers may be missing, with the number of their last EndTxn. */
  readonly transactions = new Map<string, number>();
  /** The offset of the last batch with acks=1, by partition key. */
  readonly offsets = new Map<string, bigint>();
  #ends = 0;

  ended(transactionalId: string): void {
    keepLatest(this.transactions, transactionalId, this.#ends++);
  }

  appended(key: string, offset: bigint): void {
    keepLatest(this.offsets, key, offset);
  }

  clear(): void {
    this.transactions.clear();
    this.offsets.clear();
  }
}
