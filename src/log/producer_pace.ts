import { NO_PRODUCER_ID } from '../model/ids.ts';
import type { RecordBatch } from '../records/record_batch.ts';

/**
 * Java's producer wakes its sending thread for each record while full batches wait. With smaller records than these, that
 * costs more CPU time than longer waits save.
 */
const MIN_RECORD_BYTES = 256;
/** Timestamps are rounded down to this. */
const TIMESTAMP_STEP_MS = 1;

export type ProducedBatch = Pick<RecordBatch, 'maxTimestamp' | 'producerId' | 'recordCount' | 'sizeBytes'>;

/**
 * Finds out from timestamps whether a producer stood still during a pause between its batches. A producer sends nothing
 * while all its requests wait for acknowledgements, but its program may go on and fill the next batches. Only timestamps of
 * one producer are compared, so a wrong clock does not look like work.
 */
export class ProducerPace {
  /** The producer of the last batch, unless its records are small, and its newest timestamp. */
  #producerId = NO_PRODUCER_ID;
  #newestMs = -Infinity;
  /** The last producer before the last pause, and the end of the pause by its clock. */
  #pausedId = NO_PRODUCER_ID;
  #pauseEndMs = 0;
  #idleMs = 0;

  /** The newest timestamp of the last batch's producer; -Infinity if it has no id, or small records. */
  get newestMs(): number {
    return this.#newestMs;
  }

  /** The part of the last pause after the last record that is known to have been made in it. */
  get idleMs(): number {
    return this.#idleMs;
  }

  /** Whether the batch is of the producer that {@link newestMs} tells of. */
  follows({ producerId }: ProducedBatch): boolean {
    return producerId === this.#producerId && producerId !== NO_PRODUCER_ID;
  }

  appended(batch: ProducedBatch): void {
    const hasSmallRecords = batch.sizeBytes < MIN_RECORD_BYTES * batch.recordCount;
    const producerId = hasSmallRecords ? NO_PRODUCER_ID : batch.producerId;
    if (producerId !== this.#producerId) this.#newestMs = -Infinity;
    this.#producerId = producerId;
    if (producerId === NO_PRODUCER_ID) return;
    const madeMs = Number(batch.maxTimestamp);
    this.#newestMs = Math.max(this.#newestMs, madeMs);
    const leftMs = this.#pauseEndMs - madeMs;
    if (producerId === this.#pausedId && leftMs > TIMESTAMP_STEP_MS)
      this.#idleMs = Math.min(this.#idleMs, leftMs);
  }

  /** Notes that no batch came for so long after the last one. */
  paused(pauseMs: number): void {
    this.#pausedId = this.#producerId;
    this.#pauseEndMs = this.#newestMs + pauseMs;
    this.#idleMs = pauseMs;
  }
}
