import type { Appended } from '../log/log_types.ts';
import { type ErrorCode, Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { RecordBatch } from '../records/record_batch.ts';

/** A producer has at most five batches of a partition in flight. */
const MAX_BATCHES_BEHIND = 4;
/** Further producers get the answer that Kafka gives. */
const MAX_PRODUCERS = 1_000;
const TEMPORARY: ReadonlySet<ErrorCode> = new Set([
  Errors.NOT_LEADER_OR_FOLLOWER,
  Errors.NOT_ENOUGH_REPLICAS,
  Errors.KAFKA_STORAGE_ERROR,
]);

/**
 * The producers whose last batch a partition refused for a temporary reason. If that reason ends, their batches in
 * flight find a gap in the sequence. These get a retriable error instead of OUT_OF_ORDER_SEQUENCE_NUMBER, after which
 * librdkafka would start a new epoch and write its unacknowledged batches of all partitions a second time.
 */
export class TemporaryRefusals {
  /** By producer id, the number of batches that may still be in flight. The oldest refusal comes first. */
  #behind: Map<bigint, number> | undefined;

  /** The answer for the producer, given the result of an append. */
  answer(batch: RecordBatch, result: Appended | Failure): Appended | Failure {
    if (!failed(result)) {
      if (this.#behind?.delete(batch.producerId) && this.#behind.size === 0) this.#behind = undefined;
      return result;
    }
    const { producerId } = batch;
    if (producerId >= 0n && TEMPORARY.has(result.code)) {
      this.#behind ??= new Map();
      this.#behind.set(producerId, MAX_BATCHES_BEHIND);
      if (this.#behind.size > MAX_PRODUCERS) this.#behind.delete(this.#behind.keys().next().value!);
    }
    const left = this.#behind?.get(producerId) ?? 0;
    if (result.code !== Errors.OUT_OF_ORDER_SEQUENCE_NUMBER || left === 0) return result;
    this.#behind!.set(producerId, left - 1);
    return new Failure(
      Errors.NOT_ENOUGH_REPLICAS,
      `An earlier batch of producer ${producerId} was refused, so this one was not written. Send both again`,
    );
  }
}
