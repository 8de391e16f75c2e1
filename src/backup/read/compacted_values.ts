import { withRecords } from '../../log/compaction/batch_cleaning.ts';
import { KeyOffsets } from '../../log/compaction/key_offsets.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { readControlRecord } from '../../records/control_records.ts';
import { eachRecord, readRecords } from '../../records/read_records.ts';
import type { RecordBatch } from '../../records/record_batch.ts';

/** Room for 6 million keys. */
const MAX_TABLE_BYTES = 192 * 1024 ** 2;
/** The keys of transactions that wait for their markers. */
const MAX_OPEN_KEYS = 1_000_000;

interface Keyed {
  readonly key: Uint8Array;
  readonly offset: Offset;
}

/**
 * The values that compaction had removed from a log at a restore point. Its chain was copied before that, and still has
 * them. A first pass notes the latest committed offset of each key below the cleaned offset, and a second one drops the
 * earlier records.
 */
export class CompactedValues {
  readonly #cleanedOffset: bigint;
  readonly #latest: KeyOffsets;
  /** By producer. */
  readonly #open = new Map<bigint, Keyed[]>();
  #openCount = 0;
  #isFull = false;

  /** @param secret keeps producers from choosing keys with the same hash */
  constructor(cleanedOffset: bigint, secret: Uint8Array) {
    this.#cleanedOffset = cleanedOffset;
    this.#latest = new KeyOffsets({ base: asOffset(0n), maxBytes: MAX_TABLE_BYTES, secret });
  }

  /** Whether there were too many keys, so that some values stay. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Notes the chain's next batch. @returns whether later ones matter */
  note(batch: RecordBatch): boolean | Failure {
    const isCleaned = batch.baseOffset < this.#cleanedOffset;
    const failure = batch.isControl ? this.#noteMarker(batch) : isCleaned ? this.#noteKeys(batch) : undefined;
    return failure ?? (!this.#isFull && (isCleaned || this.#open.size > 0));
  }

  #noteKeys(batch: RecordBatch): Failure | undefined {
    const open = batch.isTransactional ? (this.#open.get(batch.producerId) ?? []) : undefined;
    if (open !== undefined) this.#open.set(batch.producerId, open);
    return eachRecord(batch, MAX_RECORD_BYTES, ({ key, offset }) => {
      if (key === null || offset >= this.#cleanedOffset) return;
      if (open === undefined) this.#set({ key, offset });
      else if (++this.#openCount > MAX_OPEN_KEYS) this.#isFull = true;
      else open.push({ key: Uint8Array.from(key), offset });
    });
  }

  #noteMarker(batch: RecordBatch): Failure | undefined {
    const open = this.#open.get(batch.producerId);
    if (open === undefined) return undefined;
    this.#open.delete(batch.producerId);
    this.#openCount -= open.length;
    const records = readRecords(batch, MAX_RECORD_BYTES);
    const marker = failed(records) ? records : records[0] && readControlRecord(records[0]);
    if (failed(marker)) return marker;
    if (marker?.type === 'COMMIT') for (const each of open) this.#set(each);
    return undefined;
  }

  #set({ key, offset }: Keyed): void {
    if (this.#latest.isFull) this.#isFull = true;
    else if ((this.#latest.get(key) ?? -1n) < offset) this.#latest.set(key, offset);
  }

  /** The batch without the removed values; undefined if nothing is left. */
  without(batch: RecordBatch): RecordBatch | undefined | Failure {
    if (batch.isControl || batch.baseOffset >= this.#cleanedOffset) return batch;
    const records = readRecords(batch, MAX_RECORD_BYTES);
    if (failed(records)) return records;
    const kept = records.filter(
      ({ key, offset }) => key === null || (this.#latest.get(key) ?? -1n) <= offset,
    );
    if (kept.length === records.length) return batch;
    return kept.length === 0 ? undefined : withRecords(batch, kept);
  }
}
