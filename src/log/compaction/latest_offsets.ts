import type { Failure } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { eachRecord } from '../../records/read_records.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { CleanedTransactions } from './cleaned_transactions.ts';
import type { KeyOffsets } from './key_offsets.ts';

interface LatestOffsetsOptions {
  readonly keys: KeyOffsets;
  readonly transactions: CleanedTransactions;
  /** The log was compacted up to this offset before. */
  readonly firstDirty: Offset;
  /** The log must not be compacted from this offset on. */
  readonly end: Offset;
  readonly nowMs: number;
}

/**
 * The first pass of a compaction. It notes the latest committed offset of each key in the dirty part, until the key
 * table is full. In the clean part it notes the tombstones that are due. A tombstone expires only if it is noted, so
 * the same compaction removes all older values of its key, whatever earlier compactions have done.
 */
export class LatestOffsets {
  readonly #options: LatestOffsetsOptions;
  /** The first record whose key had no room. */
  #fullAt: Offset | undefined;

  constructor(options: LatestOffsetsOptions) {
    this.#options = options;
  }

  get isFull(): boolean {
    return this.#fullAt !== undefined;
  }

  /** The end of the noted records after the pass. It is above the first dirty offset, and may be inside a batch. */
  get end(): Offset {
    return this.#fullAt ?? this.#options.end;
  }

  /** The latest noted offset of a key. */
  of(key: Uint8Array): Offset | undefined {
    return this.#options.keys.get(key);
  }

  /** Notes the keys of the log's next batch. @returns the failures of {@link eachRecord} */
  note(batch: RecordBatch): Failure | undefined {
    const { keys, transactions, firstDirty, nowMs } = this.#options;
    if (batch.isControl || transactions.isAborted(batch)) return undefined;
    const isDue = isPastHorizon(batch, nowMs);
    if (batch.nextOffset <= firstDirty && !isDue) return undefined;
    return eachRecord(batch, MAX_RECORD_BYTES, ({ key, value, offset }) => {
      if (key === null) return true;
      if (offset < firstDirty) {
        // Half of the table is left to the dirty part, so that each compaction makes progress.
        if (isDue && value === null && keys.size < keys.capacity / 2) keys.set(key, offset);
      } else if (keys.isFull) {
        this.#fullAt = offset;
      } else {
        keys.set(key, offset);
      }
      return !this.isFull;
    });
  }
}

/** Whether `delete.retention.ms` is over for the tombstones or the marker of a batch. */
export function isPastHorizon(batch: RecordBatch, nowMs: number): boolean {
  return batch.hasDeleteHorizon && BigInt(nowMs) >= batch.baseTimestamp;
}
