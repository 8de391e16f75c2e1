import { TransactionIndex } from '../../log/indexes/transaction_index.ts';
import { emptyRead, type LogRead } from '../../log/log_types.ts';
import { batchSizeAt, isPlausibleHeaderAt, lastOffsetAt } from '../../log/segments/batch_headers.ts';
import type { ReadBounds } from '../../log/segments/tail_cache.ts';
import type { Remote } from '../../log/tiering/remote_part.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { MAX_FETCHED_BYTES } from '../../model/limits.ts';
import { decompress } from '../../records/compression/compression.ts';
import { crc32c } from '../../records/crc32c.ts';
import { BATCH_OVERHEAD_BYTES, CompressionType, RecordBatch } from '../../records/record_batch.ts';
import { countWhile } from '../catalog/extents.ts';
import type { RemoteSegment } from '../catalog/remote_segments.ts';
import { need, type Steps } from '../steps.ts';
import { type TierParts, unavailable } from '../tier_parts.ts';
import { type Downloads, unshared } from './downloads.ts';
import {
  BLOCK_BYTES,
  decodeManifest,
  INDEX_NAMES,
  type Indexes,
  type Manifest,
  objectKey,
  type Suffix,
} from './manifest.ts';

/** The most bytes of one read, unless its first batch is larger. */
const MAX_READ_BYTES = 4 * BLOCK_BYTES;
const READ_AHEAD_BYTES = 4 * BLOCK_BYTES;
const OFFSET_ENTRY_BYTES = 8;
const TIME_ENTRY_BYTES = 12;

interface Head {
  readonly manifest: Manifest;
  readonly indexes: Indexes;
  readonly aborts: TransactionIndex;
}

/**
 * Reads the objects of one segment, and checks every download. The catalog has the checksum of our manifests, and they
 * have those of all other bytes. Kafka's segments have only the checksums of their batches, so their manifests and indexes
 * are downloaded twice and compared.
 */
export class SegmentReader {
  readonly #parts: TierParts;
  readonly #downloads: Downloads;
  readonly #segment: RemoteSegment;

  constructor(parts: TierParts, downloads: Downloads, segment: RemoteSegment) {
    this.#parts = parts;
    this.#downloads = downloads;
    this.#segment = segment;
  }

  head(): Remote<Head> {
    return this.#downloads.cached(this.#segment.id, async () => {
      const text = await this.#whole('rsm-manifest', this.#segment.manifestCrc);
      if (failed(text)) return text;
      const manifest = this.#decode(text);
      if (failed(manifest)) return manifest;
      const bytes = await this.#whole('indexes', manifest.checksums?.indexes ?? -1);
      if (failed(bytes)) return bytes;
      const indexes: Record<string, Buffer> = {};
      for (const name of INDEX_NAMES) {
        const { position, size } = manifest.indexes[name] ?? { position: 0, size: 0 };
        if (position + size > bytes.length) return this.invalid('indexes', 'it is too short');
        indexes[name] = bytes.subarray(position, position + size);
      }
      const aborts = TransactionIndex.parse(this.#segment.startOffset, indexes['transaction']!);
      if (typeof aborts === 'string') return this.invalid('indexes', aborts);
      return {
        value: { manifest, aborts, indexes: indexes as Indexes },
        sizeBytes: text.length + bytes.length,
      };
    });
  }

  #decode(text: Buffer): Manifest | Failure {
    const { manifestCrc, sizeBytes } = this.#segment;
    const manifest = decodeManifest(text);
    if (typeof manifest === 'string') return this.invalid('rsm-manifest', manifest);
    return manifestCrc < 0 && manifest.sizeBytes !== sizeBytes
      ? this.invalid('rsm-manifest', `it describes ${manifest.sizeBytes} bytes instead of ${sizeBytes}`)
      : manifest;
  }

  /** Checks that this broker's store has the manifest and the end of the batches now. It does not queue behind readers. */
  async confirm(): Promise<Failure | undefined> {
    const { store } = this.#parts;
    const text = await this.#whole('rsm-manifest', this.#segment.manifestCrc, store);
    const manifest = failed(text) ? text : this.#decode(text);
    if (failed(manifest)) return manifest;
    const end = manifest.compressedAt?.at(-1) ?? manifest.sizeBytes;
    if (end === 0) return undefined;
    const last = await store.get(this.#key('log'), { position: end - 1, length: 1 });
    if (failed(last)) return last;
    return last.length === 1 ? undefined : this.invalid('log', 'it is too short');
  }

  async #whole(
    suffix: Suffix,
    crc: number,
    source: Pick<Downloads, 'get'> = this.#downloads,
  ): Promise<Buffer | Failure> {
    const get = () => source.get(this.#key(suffix));
    const [bytes, again] = await Promise.all([get(), crc < 0 ? get() : undefined]);
    if (failed(bytes)) return bytes;
    if (failed(again)) return again;
    if (again !== undefined)
      return again.equals(bytes) ? bytes : this.invalid(suffix, 'two downloads differ');
    return crc32c(bytes) === crc ? bytes : this.invalid(suffix, 'its checksum is wrong');
  }

  #block({ blockBytes, checksums, compressedAt, sizeBytes }: Manifest, at: number): Remote<Buffer> {
    return this.#downloads.cached(`${this.#segment.id}:${at}`, async () => {
      const length = Math.min(blockBytes, sizeBytes - at * blockBytes);
      const position = compressedAt?.[at] ?? at * blockBytes;
      const end = compressedAt?.[at + 1] ?? position + length;
      const stored = await this.#downloads.get(this.#key('log'), { position, length: end - position });
      if (failed(stored)) return stored;
      const value = compressedAt === undefined ? stored : decompress(CompressionType.zstd, stored, length);
      if (
        failed(value) ||
        value.length !== length ||
        (checksums !== undefined && checksums.blocks[at] !== crc32c(value))
      )
        return this.invalid('log', `the bytes from ${position} to ${end} are missing or damaged`);
      return { value: unshared(value), sizeBytes: length };
    });
  }

  /** Bytes of the batches; fewer where the segment ends. */
  *#bytes(manifest: Manifest, position: number, length: number): Steps<Buffer> {
    const { blockBytes } = manifest;
    const parts: Buffer[] = [];
    for (const at of blocksOf(manifest, position, length)) {
      const loading = this.#block(manifest, at);
      for (const next of blocksOf(manifest, (at + 1) * blockBytes, READ_AHEAD_BYTES))
        if (this.#downloads.mayReadAhead) void this.#block(manifest, next);
      const from = position - at * blockBytes;
      parts.push((yield* need(loading)).subarray(Math.max(0, from), from + length));
    }
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  }

  /** Reads batches as a log does. `hasMore` is false if the segment has none from `offset` on within the bound. */
  *read(offset: Offset, { maxBytes, minOneBatch, upTo }: ReadBounds): Steps<LogRead | Failure> {
    const { indexes, manifest } = yield* need(this.head());
    const indexed = this.#positionBefore(indexes.offset, offset);
    const wantedBytes = Math.min(maxBytes, MAX_READ_BYTES);
    for (let position = indexed; position < manifest.sizeBytes; ) {
      const header = yield* this.#bytes(manifest, position, BATCH_OVERHEAD_BYTES);
      const isHeader = header.length === BATCH_OVERHEAD_BYTES && isPlausibleHeaderAt(header, 0);
      const sizeBytes = isHeader ? batchSizeAt(header, 0) : Infinity;
      // A damaged size must not load a whole segment into memory.
      if (
        position + sizeBytes > manifest.sizeBytes ||
        (manifest.checksums === undefined && sizeBytes > MAX_FETCHED_BYTES)
      )
        return this.#damaged(manifest, indexed, position + header.length);
      const isBefore = lastOffsetAt(header, 0) < offset;
      if (isBefore && manifest.checksums !== undefined) {
        position += sizeBytes;
        continue;
      }
      const bytes = yield* this.#bytes(
        manifest,
        position,
        isBefore ? sizeBytes : Math.max(sizeBytes, wantedBytes),
      );
      const batches = this.#intactBatches(bytes, manifest);
      if (batches === undefined) return this.#damaged(manifest, indexed, position + bytes.length);
      position += sizeBytes;
      if (isBefore) continue;
      const taken = batches.filter(({ lastOffset }) => lastOffset < upTo);
      if (taken.length === 0) break;
      if (sizeBytes > maxBytes && !minOneBatch) return { ...emptyRead(offset), hasMore: true };
      const end = taken.reduce((sum, batch) => sum + batch.sizeBytes, 0);
      return {
        ...emptyRead(taken.at(-1)!.nextOffset),
        chunks: [bytes.subarray(0, end)],
        sizeBytes: end,
        hasMore: true,
      };
    }
    return emptyRead(offset);
  }

  /** The whole batches in some bytes; undefined if one is damaged. */
  #intactBatches(bytes: Buffer, { checksums }: Manifest): RecordBatch[] | undefined {
    const batches: RecordBatch[] = [];
    for (let at = 0; at + BATCH_OVERHEAD_BYTES <= bytes.length; at += batchSizeAt(bytes, at)) {
      if (!isPlausibleHeaderAt(bytes, at)) return undefined;
      if (at + batchSizeAt(bytes, at) > bytes.length) break;
      const batch = new RecordBatch(bytes.subarray(at, at + batchSizeAt(bytes, at)));
      if (checksums === undefined && !this.#fits(batch, batches.at(-1))) return undefined;
      batches.push(batch);
    }
    return batches;
  }

  /** A batch's checksum covers neither its offset nor its leader epoch. */
  #fits(batch: RecordBatch, previous: RecordBatch | undefined): boolean {
    const { endOffset, epochs, startOffset } = this.#segment;
    const isInOrder =
      batch.baseOffset >= (previous?.nextOffset ?? startOffset) && batch.nextOffset <= endOffset;
    return isInOrder && batch.partitionLeaderEpoch <= epochs.at(-1)!.leaderEpoch && batch.isCrcValid();
  }

  #positionBefore(index: Buffer, offset: Offset): number {
    const relative = Number(offset - this.#segment.startOffset);
    const count = countWhile(
      Math.floor(index.length / OFFSET_ENTRY_BYTES),
      at => index.readInt32BE(at * OFFSET_ENTRY_BYTES) <= relative,
    );
    return count === 0 ? 0 : index.readUInt32BE(count * OFFSET_ENTRY_BYTES - 4);
  }

  /** An offset below which all records are older than `timestamp`. */
  *offsetBefore(timestamp: bigint): Steps<Offset> {
    const index = (yield* need(this.head())).indexes.timestamp;
    const count = countWhile(
      Math.floor(index.length / TIME_ENTRY_BYTES),
      at => index.readBigInt64BE(at * TIME_ENTRY_BYTES) < timestamp,
    );
    return asOffset(
      this.#segment.startOffset + BigInt(count === 0 ? 0 : index.readUInt32BE(count * TIME_ENTRY_BYTES - 4)),
    );
  }

  #damaged(manifest: Manifest, from: number, to: number): Failure {
    const failure = this.invalid('log', `a batch between the bytes ${from} and ${to} is damaged`);
    for (const at of blocksOf(manifest, from, to - from))
      this.#downloads.reject(`${this.#segment.id}:${at}`, failure);
    return failure;
  }

  invalid(suffix: Suffix, why: string): Failure {
    this.#parts.counts.fetchErrors++;
    return unavailable(`Cannot use ${this.#key(suffix)} in ${this.#parts.store.url}: ${why}`);
  }

  #key(suffix: Suffix): string {
    return objectKey(this.#parts.settings().rsmConfigKeyPrefix, this.#segment, suffix);
  }
}

function* blocksOf({ blockBytes, sizeBytes }: Manifest, position: number, length: number): Iterable<number> {
  const end = Math.min(position + length, sizeBytes);
  for (let at = Math.floor(position / blockBytes); at * blockBytes < end; at++) yield at;
}
