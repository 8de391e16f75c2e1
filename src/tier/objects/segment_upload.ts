import { encodeCheckpoint } from '../../log/files/checkpoint_file.ts';
import { SegmentIndexes } from '../../log/indexes/segment_indexes.ts';
import type { AbortedTransaction } from '../../log/indexes/transaction_index.ts';
import { LEADER_EPOCH_FORMAT } from '../../log/leader_epochs.ts';
import type { PartitionLog } from '../../log/partition_log.ts';
import type { LocalStart } from '../../log/tiering/remote_part.ts';
import { assert } from '../../model/assert.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { maxOffset, type Offset } from '../../model/ids.ts';
import type { ByteRange } from '../../model/object_store.ts';
import { crc32c } from '../../records/crc32c.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { RemoteSegment } from '../catalog/remote_segments.ts';
import { type TierParts, unavailable } from '../tier_parts.ts';
import { BLOCK_BYTES, encodeManifest, INDEX_NAMES, objectKey, type Suffix } from './manifest.ts';

const INDEX_INTERVAL_BYTES = 16 * 1024;

/** Everything of an upload but the batches. A second attempt writes the same bytes, since the first may still arrive. */
export interface UploadPlan {
  readonly log: PartitionLog;
  readonly segment: RemoteSegment;
  readonly stateAtEnd: LocalStart;
  readonly aborts: readonly AbortedTransaction[];
  /** Whether the log still has the same bytes, and this broker leads it. */
  readonly isCurrent: () => boolean;
  /** Resolves when so many bytes may be sent. */
  readonly turn: (bytes: number) => Promise<void>;
}

/** One attempt to write the objects of a segment. It checks each batch, and builds the indexes from them. */
export class SegmentUpload {
  readonly #parts: TierParts;
  readonly #plan: UploadPlan;
  readonly #indexes: SegmentIndexes;
  readonly #blockCrcs: number[] = [];
  #sizeBytes = 0;
  #isInspected = false;

  constructor(parts: TierParts, plan: UploadPlan) {
    this.#parts = parts;
    this.#plan = plan;
    this.#indexes = SegmentIndexes.empty(plan.segment.startOffset);
  }

  /** @returns the checksum of the manifest, once the store has shown that it has the objects */
  async run(): Promise<number | Failure> {
    const { aborts, segment, stateAtEnd } = this.#plan;
    const failure = await this.#parts.store.upload(this.#key('log'), this.#chunks());
    if (failure !== undefined) return failure;
    const { offsets, times, transactions } = this.#indexes;
    this.#indexes.complete();
    for (const abort of aborts) transactions.append(abort);
    const indexes = {
      offset: offsets.content(),
      timestamp: times.content(),
      producerSnapshot: stateAtEnd.producerSnapshot,
      leaderEpoch: Buffer.from(encodeCheckpoint(LEADER_EPOCH_FORMAT, stateAtEnd.epochs)),
      transaction: transactions.content(),
    };
    const joined = Buffer.concat(INDEX_NAMES.map(name => indexes[name]));
    const checksums = { indexes: crc32c(joined), blocks: this.#blockCrcs };
    assert(
      this.#blockCrcs.length === Math.ceil(this.#sizeBytes / BLOCK_BYTES),
      'a block of a segment has no checksum',
    );
    const manifest = encodeManifest(segment, { checksums, indexes, sizeBytes: this.#sizeBytes });
    const lastBlock = {
      position: Math.max(0, this.#blockCrcs.length - 1) * BLOCK_BYTES,
      length: BLOCK_BYTES,
    };
    const failures = await Promise.all([
      this.#confirm('log', this.#blockCrcs.at(-1) ?? 0, lastBlock),
      this.#put('indexes', joined),
      this.#put('rsm-manifest', manifest),
    ]);
    return failures.find(failed) ?? crc32c(manifest);
  }

  async #put(suffix: Suffix, bytes: Buffer): Promise<Failure | undefined> {
    return (await this.#parts.store.put(this.#key(suffix), bytes)) ?? this.#confirm(suffix, crc32c(bytes));
  }

  async #confirm(suffix: Suffix, crc: number, range?: ByteRange): Promise<Failure | undefined> {
    const { store } = this.#parts;
    const bytes = await store.get(this.#key(suffix), range);
    if (failed(bytes)) return bytes;
    return crc32c(bytes) === crc
      ? undefined
      : unavailable(`${store.url} returns other bytes for ${this.#key(suffix)} than it was sent`);
  }

  async *#chunks(): AsyncIterable<Buffer | Failure> {
    const { isCurrent, log, segment, turn } = this.#plan;
    for (let offset = segment.startOffset; offset < segment.endOffset; ) {
      const read = await log.read(offset, {
        maxBytes: BLOCK_BYTES,
        upTo: segment.endOffset,
        minOneBatch: true,
      });
      if (failed(read)) return yield read;
      // The log may use the memory again before the store has sent it.
      const bytes = Buffer.concat(read.chunks);
      const batches = await this.#check(bytes, offset);
      if (failed(batches)) return yield batches;
      if (!isCurrent()) return yield unavailable('The log or its leader has changed during the upload');
      if (batches.length === 0) return;
      this.#note(bytes, batches);
      await turn(bytes.length);
      yield bytes;
      offset = read.nextOffset;
    }
  }

  /** Damage must not reach the tier, since the intact replicas would then delete their copies. */
  async #check(bytes: Buffer, offset: Offset): Promise<readonly RecordBatch[] | Failure> {
    const { log } = this.#plan;
    const batches = intactBatches([bytes]);
    const isPlain =
      !failed(batches) &&
      batches.length > 0 &&
      batches.every(
        ({ baseOffset, partitionLeaderEpoch }, at) =>
          baseOffset === (batches[at - 1]?.nextOffset ?? offset) &&
          partitionLeaderEpoch === log.leaderEpochAt(maxOffset(baseOffset, offset)),
      );
    if (isPlain || this.#isInspected) return batches;
    this.#isInspected = true;
    return (await log.tiering.inspect(offset)) ?? batches;
  }

  #note(bytes: Buffer, batches: readonly RecordBatch[]): void {
    let position = this.#sizeBytes;
    for (const { lastOffset, maxTimestamp, sizeBytes } of batches) {
      this.#indexes.add({ lastOffset, maxTimestamp, position, sizeBytes }, INDEX_INTERVAL_BYTES);
      position += sizeBytes;
    }
    for (let rest = bytes; rest.length > 0; ) {
      const block = Math.floor(this.#sizeBytes / BLOCK_BYTES);
      const part = rest.subarray(0, (block + 1) * BLOCK_BYTES - this.#sizeBytes);
      this.#blockCrcs[block] = crc32c(part, this.#blockCrcs[block] ?? 0);
      this.#sizeBytes += part.length;
      rest = rest.subarray(part.length);
    }
  }

  #key(suffix: Suffix): string {
    return objectKey(this.#parts.settings().rsmConfigKeyPrefix, this.#plan.segment, suffix);
  }
}
