import { assert } from '../../model/assert.ts';
import type { PartitionIndex, ProducerEpoch, ProducerId } from '../../model/ids.ts';
import { type BatchOptions, buildBatch, type RecordInput } from '../../records/build_batch.ts';
import { addSequence, BATCH_OVERHEAD_BYTES } from '../../records/record_batch.ts';
import type { Delivered, DeliveryFailure, ProducerRecord } from './delivery.ts';

/** A record with the callback of its sender. */
export interface PendingRecord {
  readonly record: ProducerRecord;
  readonly timestamp: bigint;
  /** Its approximate size in a batch. */
  readonly sizeBytes: number;
  readonly settle: (outcome: Delivered | DeliveryFailure) => void;
}

/** The maximum size of the lengths, deltas and attributes of a record. */
const RECORD_OVERHEAD_BYTES = 26;
const HEADER_OVERHEAD_BYTES = 10;

/** The maximum size of a record in a batch, without compression. */
export function recordSizeBytes({ headers = [], key, value }: ProducerRecord): number {
  let sizeBytes = RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) {
    sizeBytes += HEADER_OVERHEAD_BYTES + Buffer.byteLength(header.key) + (header.value?.length ?? 0);
  }
  return sizeBytes;
}

/** By this the broker recognizes a batch that is sent again. */
interface BatchIdentity {
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
  readonly baseSequence: number;
}

/** Records for one partition that are sent together. */
export class ProducerBatch {
  readonly records: PendingRecord[] = [];
  /** The position among the batches of the partition. The parts of a split batch share its `span`. */
  readonly ordinal: number;
  readonly #span: number;
  /** The monotonic time of the first record. */
  readonly createdMs: number;
  /** Includes the header of the batch. */
  sizeBytes = BATCH_OVERHEAD_BYTES;
  /** The number of failed attempts. */
  failures = 0;
  /** The earliest time of the next attempt. */
  retryAtMs = 0;
  /** Whether any attempt may have been written. Never becomes false again. */
  mayBeWritten = false;
  /** Set when an idempotent producer first sends the batch, and the same for all retries. */
  #identity: BatchIdentity | undefined;
  #encoded: Buffer | undefined;
  #isSealed = false;

  constructor(ordinal: number, createdMs: number, span = 1) {
    this.ordinal = ordinal;
    this.createdMs = createdMs;
    this.#span = span;
  }

  get identity(): BatchIdentity | undefined {
    return this.#identity;
  }

  /** Whether the batch was sent, after which no records are added. */
  get isSealed(): boolean {
    return this.#isSealed;
  }

  add(record: PendingRecord): void {
    assert(!this.isSealed, 'a record is added to a batch that was sent');
    this.records.push(record);
    this.sizeBytes += record.sizeBytes;
  }

  /** Encodes the batch, with the same bytes for each attempt. */
  encode(identity: BatchIdentity | undefined, options: BatchOptions): Buffer {
    if (this.#encoded === undefined) {
      this.#isSealed = true;
      this.#identity ??= identity;
      const inputs = this.records.map(({ record, timestamp }): RecordInput => ({ ...record, timestamp }));
      this.#encoded = buildBatch(inputs, { ...options, ...this.#identity }).buffer;
    }
    return this.#encoded;
  }

  /** Lets the batch get a new id and sequence number. Allowed only if it has certainly not been written. */
  forgetIdentity(): void {
    assert(!this.mayBeWritten, 'a batch that may have been written gets a new sequence number');
    this.#identity = undefined;
    this.#encoded = undefined;
  }

  /** Splits the records into two batches. The sequence numbers of the second continue those of the first. */
  split(): [ProducerBatch, ProducerBatch] {
    const middle = this.records.length >> 1;
    const span = this.#span / 2;
    const first = this.#part(this.records.slice(0, middle), { ordinal: this.ordinal, span, from: 0 });
    const rest = { ordinal: this.ordinal + span, span, from: middle };
    return [first, this.#part(this.records.slice(middle), rest)];
  }

  #part(
    records: readonly PendingRecord[],
    { from, ordinal, span }: { readonly from: number; readonly ordinal: number; readonly span: number },
  ): ProducerBatch {
    const half = new ProducerBatch(ordinal, this.createdMs, span);
    for (const record of records) half.add(record);
    half.failures = this.failures;
    half.#isSealed = true;
    const identity = this.#identity;
    if (identity !== undefined) {
      half.#identity = { ...identity, baseSequence: addSequence(identity.baseSequence, from) };
    }
    return half;
  }

  deliver(partition: PartitionIndex, baseOffset: bigint, logAppendTimeMs: bigint): void {
    this.records.forEach(({ settle, timestamp }, index) => {
      settle({
        partition,
        offset: (baseOffset < 0n ? baseOffset : baseOffset + BigInt(index)) as Delivered['offset'],
        timestamp: logAppendTimeMs >= 0n ? logAppendTimeMs : timestamp,
      });
    });
  }

  fail(failure: DeliveryFailure): void {
    for (const { settle } of this.records) settle(failure);
  }
}
