import type { FirstBatch } from './transaction_guards.ts';

/** Refusals in one generation. The last two generations are kept. */
const MAX_REFUSALS = 20_000;
/** Batches that were in flight behind a refused one have arrived after this time. */
const REMEMBER_MS = 60_000;
const SEQUENCE_MASK = 0x7fffffff;

interface Refusal {
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly atMs: number;
}

/**
 * The first refused batch of each new producer. A partition accepts any sequence number from a producer that it does not
 * know. If room became free between two batches in flight, the second would be written, and the first never.
 */
export class RefusedBatches {
  #newer = new Map<string, Refusal>();
  #older = new Map<string, Refusal>();

  add(log: string, { baseSequence, producerEpoch, producerId }: FirstBatch, atMs: number): void {
    if (this.#newer.size >= MAX_REFUSALS) {
      this.#older = this.#newer;
      this.#newer = new Map();
    }
    this.#newer.set(`${producerId} ${log}`, { producerEpoch, baseSequence, atMs });
  }

  /** Whether the producer has to send an earlier batch again before this one. */
  hasEarlier(log: string, { baseSequence, producerEpoch, producerId }: FirstBatch, nowMs: number): boolean {
    const key = `${producerId} ${log}`;
    const refusal = this.#newer.get(key) ?? this.#older.get(key);
    if (refusal?.producerEpoch !== producerEpoch || nowMs - refusal.atMs > REMEMBER_MS) return false;
    const distance = (baseSequence - refusal.baseSequence) & SEQUENCE_MASK;
    return distance > 0 && distance < SEQUENCE_MASK / 2;
  }

  delete(log: string, { producerId }: FirstBatch): void {
    for (const generation of [this.#newer, this.#older]) generation.delete(`${producerId} ${log}`);
  }
}
