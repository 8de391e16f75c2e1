import type { FirstBatch } from '../log/producers/transaction_guards.ts';

/** Refusals in one generation. The last two generations are kept. */
export const MAX_REFUSALS = 20_000;
/** A refused batch keeps all later ones out for this time. Afterwards each of them is refused once more at most. */
export const HOLD_MS = 60_000;
const SEQUENCE_MASK = 0x7fffffff;

interface RefusedBatch {
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly atMs: number;
}

/** A batch's place relative to the refused batch of its producer. `ahead` also means that none was refused. */
type Turn = 'ahead' | 'repeated' | 'behind';

/**
 * The earliest batch of each producer and partition that a broker has refused, and that the producer will send again.
 *
 *     none → refused      a batch is refused for a temporary reason
 *     refused → refused   the same or an earlier batch is refused, one of a newer epoch, or any after HOLD_MS
 *     refused → none      that batch gets a final answer, a later one is written, or its generation is dropped
 */
export class RefusedBatches {
  /** By producer id and partition. A key is in at most one generation. */
  #newer = new Map<string, RefusedBatch>();
  #older = new Map<string, RefusedBatch>();
  /** The time of the last refusal in {@link #older}. */
  #olderMs = -Infinity;
  #forgottenMs = -Infinity;

  /** All refusals after this time are known. */
  get forgottenMs(): number {
    return this.#forgottenMs;
  }

  turnOf(partition: string, batch: FirstBatch): Turn {
    const refused = this.#get(keyOf(partition, batch));
    if (refused?.producerEpoch !== batch.producerEpoch) return 'ahead';
    if (refused.baseSequence === batch.baseSequence) return 'repeated';
    return precedes(refused, batch) ? 'behind' : 'ahead';
  }

  add(partition: string, batch: FirstBatch, atMs: number): void {
    const { baseSequence, producerEpoch } = batch;
    this.#set(keyOf(partition, batch), { producerEpoch, baseSequence, atMs }, atMs);
  }

  /** To be called when a batch was written, or the refused one has failed for good. */
  settled(partition: string, batch: FirstBatch): void {
    if (this.#newer.size + this.#older.size === 0) return;
    const key = keyOf(partition, batch);
    const refused = this.#get(key);
    if (refused === undefined || batch.producerEpoch < refused.producerEpoch) return;
    if (batch.producerEpoch > refused.producerEpoch || !precedes(batch, refused)) this.#delete(key);
  }

  /** Moves the refusal of a batch's producer to another name of the same partition. */
  rename(
    { from, to }: { readonly from: string; readonly to: string },
    batch: FirstBatch,
    nowMs: number,
  ): void {
    const refused = this.#get(keyOf(from, batch));
    if (refused === undefined) return;
    this.#delete(keyOf(from, batch));
    this.#set(keyOf(to, batch), refused, nowMs);
  }

  #set(key: string, batch: RefusedBatch, nowMs: number): void {
    const before = this.#get(key);
    if (before !== undefined && nowMs - before.atMs <= HOLD_MS) {
      if (before.producerEpoch > batch.producerEpoch) return;
      if (before.producerEpoch === batch.producerEpoch && precedes(before, batch)) return;
    }
    this.#older.delete(key);
    this.#newer.set(key, batch);
    if (this.#newer.size < MAX_REFUSALS) return;
    if (this.#older.size > 0) this.#forgottenMs = this.#olderMs;
    this.#older = this.#newer;
    this.#olderMs = nowMs;
    this.#newer = new Map();
  }

  #get(key: string): RefusedBatch | undefined {
    return this.#newer.get(key) ?? this.#older.get(key);
  }

  #delete(key: string): void {
    if (!this.#newer.delete(key)) this.#older.delete(key);
  }
}

const keyOf = (partition: string, { producerId }: FirstBatch) => `${producerId} ${partition}`;

/** Sequence numbers start over after the largest, so the nearer half of the circle counts as later. */
function precedes(
  left: { readonly baseSequence: number },
  right: { readonly baseSequence: number },
): boolean {
  const distance = (right.baseSequence - left.baseSequence) & SEQUENCE_MASK;
  return distance > 0 && distance < SEQUENCE_MASK / 2;
}
