/** The limit of each map. The oldest entries go first: their writes became readable long ago. */
const MAX_ENTRIES = 1_000;

/** Writes that brokers acknowledge before consumers can read them. */
export class UnsettledWrites {
  /** Transactional ids whose markers may be missing, with the number of their last EndTxn. */
  readonly transactions = new Map<string, number>();
  /** The offset of the last batch with acks=1, by partition key. */
  readonly offsets = new Map<string, bigint>();
  #ends = 0;

  ended(transactionalId: string): void {
    keep(this.transactions, transactionalId, this.#ends++);
  }

  appended(key: string, offset: bigint): void {
    keep(this.offsets, key, offset);
  }

  clear(): void {
    this.transactions.clear();
    this.offsets.clear();
  }
}

function keep<T>(map: Map<string, T>, key: string, value: T): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > MAX_ENTRIES) map.delete(map.keys().next().value!);
}
