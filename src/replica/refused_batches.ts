import type { FirstBatch } from '../log/producers/transaction_guards.ts';
import type { Clock } from '../model/ports.ts';

/** Refusals in one generation. The last two generations are kept. */
export const MAX_REFUSALS = 20_000;
/** The longest time for which a batch is in flight behind a refused batch: librdkafka's default timeout of a request. */
export const IN_FLIGHT_MS = 60_000;
const SEQUENCE_MASK = 0x7fffffff;

/** The refused batches of one attempt of a producer, by their first sequence numbers. */
interface Attempt {
  readonly producerEpoch: number;
  readonly first: number;
  readonly last: number;
  /** The time of the last refusal. */
  readonly atMs: number;
}

/**
 * The latest attempt of each producer and partition that a broker has refused for a temporary reason.
 *
 * A producer sends its open batches in order, and begins each attempt with the earliest. So a batch that follows all refused
 * batches is in flight behind them. Any other batch begins the next attempt: if that lacks the first refused batch, the
 * producer has given the batch up, and nothing waits for it.
 *
 *     none → refused      a batch is refused
 *     refused → refused   a batch behind is refused, or the first batch of the next attempt
 *     refused → none      a batch of the attempt or a later batch is written, the first batch fails for good, or its generation is dropped
 */
export class RefusedBatches {
  readonly #clock: Clock;
  readonly #producerIdExpirationMs: () => number;
  /** By producer id and partition. A key is in at most one generation. */
  #newer = new Map<string, Attempt>();
  #older = new Map<string, Attempt>();
  /** The time of the last refusal in {@link #older}. */
  #olderMs = -Infinity;
  #forgottenMs = -Infinity;

  constructor(clock: Clock, producerIdExpirationMs: () => number) {
    this.#clock = clock;
    this.#producerIdExpirationMs = producerIdExpirationMs;
  }

  /** All refusals after this time are known. */
  get forgottenMs(): number {
    return this.#forgottenMs;
  }

  isBehind(partition: string, batch: FirstBatch): boolean {
    return continues(batch, this.#recent(keyOf(partition, batch)));
  }

  /** Whether the batch is among those of the latest refused attempt, however long ago that was. */
  has(partition: string, { baseSequence, producerEpoch, producerId }: FirstBatch): boolean {
    const attempt = this.#get(keyOf(partition, { producerId }));
    if (attempt?.producerEpoch !== producerEpoch) return false;
    return !precedes(baseSequence, attempt.first) && !precedes(attempt.last, baseSequence);
  }

  add(partition: string, batch: FirstBatch): void {
    const { baseSequence, producerEpoch } = batch;
    const key = keyOf(partition, batch);
    const attempt = this.#recent(key);
    if (attempt !== undefined && producerEpoch < attempt.producerEpoch) return;
    const first = continues(batch, attempt) ? attempt!.first : baseSequence;
    this.#set(key, { producerEpoch, first, last: baseSequence, atMs: this.#clock.monotonicMs() });
  }

  /** To be called when a batch was written, or recognized as a duplicate. */
  written(partition: string, batch: FirstBatch): void {
    if (this.#newer.size + this.#older.size === 0) return;
    const key = keyOf(partition, batch);
    const attempt = this.#get(key);
    if (attempt === undefined || batch.producerEpoch < attempt.producerEpoch) return;
    if (batch.producerEpoch > attempt.producerEpoch || !precedes(batch.baseSequence, attempt.first))
      this.#delete(key);
  }

  /** To be called when a batch has failed for good. */
  failed(partition: string, batch: FirstBatch): void {
    const key = keyOf(partition, batch);
    const attempt = this.#get(key);
    if (attempt?.producerEpoch === batch.producerEpoch && attempt.first === batch.baseSequence)
      this.#delete(key);
  }

  /** Moves the refusal of a batch's producer to another name of the same partition. */
  rename({ from, to }: { readonly from: string; readonly to: string }, batch: FirstBatch): void {
    const attempt = this.#get(keyOf(from, batch));
    if (attempt === undefined) return;
    this.#delete(keyOf(from, batch));
    this.#set(keyOf(to, batch), attempt);
  }

  #set(key: string, attempt: Attempt): void {
    this.#older.delete(key);
    this.#newer.set(key, attempt);
    if (this.#newer.size < MAX_REFUSALS) return;
    if (this.#older.size > 0) this.#forgottenMs = this.#olderMs;
    this.#older = this.#newer;
    this.#olderMs = this.#clock.monotonicMs();
    this.#newer = new Map();
  }

  /** Another leader may have written the refused batch. Once the log can have forgotten that, the refusal proves nothing. */
  #recent(key: string): Attempt | undefined {
    const attempt = this.#get(key);
    if (attempt === undefined) return undefined;
    const lastsMs = Math.min(IN_FLIGHT_MS, this.#producerIdExpirationMs());
    return this.#clock.monotonicMs() - attempt.atMs <= lastsMs ? attempt : undefined;
  }

  #get(key: string): Attempt | undefined {
    return this.#newer.get(key) ?? this.#older.get(key);
  }

  #delete(key: string): void {
    if (!this.#newer.delete(key)) this.#older.delete(key);
  }
}

const keyOf = (partition: string, { producerId }: Pick<FirstBatch, 'producerId'>) =>
  `${producerId} ${partition}`;

const continues = (batch: FirstBatch, attempt: Attempt | undefined): boolean =>
  attempt?.producerEpoch === batch.producerEpoch && precedes(attempt.last, batch.baseSequence);

/** Sequence numbers start over after the largest, so the nearer half of the circle counts as later. */
function precedes(left: number, right: number): boolean {
  const distance = (right - left) & SEQUENCE_MASK;
  return distance > 0 && distance < SEQUENCE_MASK / 2;
}
