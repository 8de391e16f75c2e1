import { failed } from '../../model/failure.ts';
import { decompress } from '../../records/compression/compression.ts';
import { CompressionType } from '../../records/record_batch.ts';
import type { RemoteSegment } from '../catalog/remote_segments.ts';

/*
 * The three objects of a segment, in the layout of Aiven's plugin for Kafka: the batches, the indexes in a row, and a
 * manifest in JSON. Our checksums are in the one part of the manifest that the plugin does not parse.
 */

export const SUFFIXES = ['log', 'indexes', 'rsm-manifest'] as const;
export type Suffix = (typeof SUFFIXES)[number];
export const INDEX_NAMES = ['offset', 'timestamp', 'producerSnapshot', 'leaderEpoch', 'transaction'] as const;
export type Indexes<Part = Buffer> = Readonly<Record<(typeof INDEX_NAMES)[number], Part>>;

/** The unit of checksums and downloads. It is part of the format. */
export const BLOCK_BYTES = 1024 * 1024;
/** The unit in which the plugin downloads our objects. */
const CHUNK_BYTES = 4 * BLOCK_BYTES;
/** The largest compressed chunk of the plugin that is read. */
const MAX_CHUNK_BYTES = 64 * BLOCK_BYTES;

interface Checksums {
  readonly indexes: number;
  readonly blocks: readonly number[];
}

export interface Manifest {
  /** The size of the batches. */
  readonly sizeBytes: number;
  readonly blockBytes: number;
  /** The borders of the blocks in the object, if the plugin has compressed them. */
  readonly compressedAt: readonly number[] | undefined;
  readonly indexes: Indexes<{ readonly position: number; readonly size: number } | null>;
  /** Undefined from the plugin. */
  readonly checksums: Checksums | undefined;
}

export function objectKey(prefix: string, { id, owner, startOffset }: RemoteSegment, suffix: Suffix): string {
  return `${prefix}${owner.name}-${owner.id}/${owner.partition}/${String(startOffset).padStart(20, '0')}-${id}.${suffix}`;
}

export function encodeManifest(
  segment: RemoteSegment,
  {
    checksums,
    indexes,
    sizeBytes,
  }: { readonly checksums: Checksums; readonly indexes: Indexes; readonly sizeBytes: number },
): Buffer {
  const { id, owner } = segment;
  let end = 0;
  const places = INDEX_NAMES.map(name => {
    const size = indexes[name].length;
    end += size;
    return [name, name === 'transaction' && size === 0 ? null : { position: end - size, size }];
  });
  const topicPartition = { topic: owner.name, partition: owner.partition };
  return Buffer.from(
    JSON.stringify({
      version: '1',
      chunkIndex: {
        type: 'fixed',
        originalChunkSize: CHUNK_BYTES,
        originalFileSize: sizeBytes,
        transformedChunkSize: CHUNK_BYTES,
        finalTransformedChunkSize: ((sizeBytes - 1) % CHUNK_BYTES) + 1,
      },
      segmentIndexes: Object.fromEntries(places),
      compression: false,
      remoteLogSegmentMetadata: {
        remoteLogSegmentId: { topicIdPartition: { topicId: owner.id, topicPartition }, id },
        startOffset: Number(segment.startOffset),
        endOffset: Number(segment.endOffset - 1n),
        maxTimestampMs: segment.latestMs,
        segmentLeaderEpochs: Object.fromEntries(
          segment.epochs.map(each => [each.leaderEpoch, Number(each.startOffset)]),
        ),
        crc32c: checksums,
      },
    }),
  );
}

const isSize = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

/** @returns what is wrong if the manifest can't be used */
export function decodeManifest(bytes: Buffer): Manifest | string {
  try {
    const {
      chunkIndex,
      compression,
      encryption,
      remoteLogSegmentMetadata,
      segmentIndexes: indexes,
      version,
    } = JSON.parse(bytes.toString());
    if (version !== '1') return 'its version is not 1';
    if (encryption !== undefined && encryption !== null)
      return 'the plugin has encrypted the segment, which is not supported';
    const sizeBytes = chunkIndex.originalFileSize;
    const blockBytes = compression === true ? chunkIndex.originalChunkSize : BLOCK_BYTES;
    const checksums = remoteLogSegmentMetadata?.crc32c;
    const places = INDEX_NAMES.flatMap(name =>
      indexes[name] === null ? [] : [indexes[name].position, indexes[name].size],
    );
    if (![sizeBytes, blockBytes - 1, ...places].every(isSize)) return 'it has an invalid size';
    if (blockBytes > MAX_CHUNK_BYTES) return `its compressed chunks are larger than ${MAX_CHUNK_BYTES} bytes`;
    const count = Math.ceil(sizeBytes / blockBytes);
    if (checksums !== undefined && checksums.blocks.length !== count) return 'it lacks checksums';
    const compressedAt = compression === true ? chunkBorders(chunkIndex.transformedChunks, count) : undefined;
    return { sizeBytes, blockBytes, compressedAt, indexes, checksums };
  } catch (error) {
    return `it is not a manifest: ${(error as Error).message}`;
  }
}

/** The sizes are in base64 and zstd: their count, a base, a width, all but the last above the base, and the last. */
function chunkBorders(text: string, count: number): number[] {
  const bytes = decompress(CompressionType.zstd, Buffer.from(text, 'base64'), BLOCK_BYTES);
  if (failed(bytes) || bytes.readInt32BE(0) !== count) throw new RangeError('it has a wrong list of chunks');
  const borders = [0];
  for (let at = 0; at < count; at++) {
    const size =
      at === count - 1
        ? bytes.readUInt32BE(bytes.length - 4)
        : bytes.readUInt32BE(4) + bytes.readUIntBE(9 + at * bytes[8]!, bytes[8]!);
    if (size === 0 || size > 2 * MAX_CHUNK_BYTES) throw new RangeError(`it has a chunk of ${size} bytes`);
    borders.push(borders[at]! + size);
  }
  return borders;
}
