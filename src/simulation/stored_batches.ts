import { crc32c } from '../records/crc32c.ts';
import type { SimulatedDisk } from './simulated_disk.ts';
import { logFilesOf } from './simulated_log_files.ts';
import type { SimulatedStore } from './store/simulated_store.ts';

export interface StoredBatch {
  readonly baseOffset: bigint;
  readonly lastOffset: bigint;
  readonly recordCount: number;
  readonly sizeBytes: number;
  readonly leaderEpoch: number;
  /** The largest timestamp of its records. */
  readonly latestMs: number;
  /** When its tombstones or its marker may expire, if a compaction has set that. */
  readonly deleteHorizonMs: number | undefined;
  /** Computed from the bytes as they are. */
  readonly crc: number;
  /** Whether the batch has this checksum in it. */
  readonly isIntact: boolean;
}

/** The positions of fields in a batch, written down here again because this checks the code that has them. */
const LENGTH_AT = 8;
const RECORD_COUNT_AT = 57;
const EPOCH_AT = 12;
const CRC_AT = 17;
const CHECKED_FROM = 21;
const ATTRIBUTES_AT = 21;
const HAS_DELETE_HORIZON = 0x40;
const LAST_OFFSET_DELTA_AT = 23;
const BASE_TIMESTAMP_AT = 27;
const MAX_TIMESTAMP_AT = 35;
const HEADER_BYTES = 61;
const OVERHEAD_BYTES = 12;

/** The batches in the log files of a directory, in order, read directly from the disk. */
export function batchesOf(disk: SimulatedDisk, directory: string): StoredBatch[] {
  return logFilesOf(disk, directory).flatMap(file => [...batchesIn(file.read(0, file.sizeBytes))]);
}

/** By the bytes of an object, which never change. */
const parsedObjects = new WeakMap<Buffer, readonly StoredBatch[]>();

/** The batches of each remote segment of a log, read directly from the store. */
export function remoteSegmentsOf(
  { objects }: SimulatedStore,
  log: { readonly topic: string; readonly topicId: string | undefined; readonly partition: number },
): (readonly StoredBatch[])[] {
  const folder = `/${log.topic}-${log.topicId}/${log.partition}/`;
  return [...objects].flatMap(([url, { bytes }]) => {
    if (!url.endsWith('.log') || !url.includes(folder)) return [];
    if (!parsedObjects.has(bytes)) parsedObjects.set(bytes, [...batchesIn(bytes)]);
    return [parsedObjects.get(bytes)!];
  });
}

/**
 * Returns what is wrong with the log in a directory. It must have complete batches with valid checksums only, with
 * consecutive offsets.
 * @param mayHaveGaps whether offsets may be missing, as in a compacted log
 */
export function findDamage(
  disk: SimulatedDisk,
  directory: string,
  { mayHaveGaps }: { readonly mayHaveGaps: boolean },
): string | undefined {
  let nextOffset: bigint | undefined;
  for (const file of logFilesOf(disk, directory)) {
    let sizeBytes = 0;
    for (const batch of batchesIn(file.read(0, file.sizeBytes))) {
      const { baseOffset, lastOffset, isIntact } = batch;
      if (!isIntact) return `the batch at offset ${baseOffset} fails its checksum`;
      const follows =
        nextOffset === undefined || (mayHaveGaps ? baseOffset >= nextOffset : baseOffset === nextOffset);
      if (!follows)
        return `a batch begins at offset ${baseOffset}, but the one before it ends at ${nextOffset}`;
      nextOffset = lastOffset + 1n;
      sizeBytes += batch.sizeBytes;
    }
    if (sizeBytes < file.sizeBytes) {
      return `${file.sizeBytes - sizeBytes} bytes after the batches up to offset ${nextOffset ?? 0n} are not a batch`;
    }
  }
  return undefined;
}

export function* batchesIn(bytes: Buffer): Iterable<StoredBatch> {
  for (let at = 0; at + HEADER_BYTES <= bytes.length; ) {
    const end = at + OVERHEAD_BYTES + bytes.readInt32BE(at + LENGTH_AT);
    if (end > bytes.length || end < at + HEADER_BYTES) return;
    const crc = crc32c(bytes.subarray(at + CHECKED_FROM, end));
    const baseOffset = bytes.readBigInt64BE(at);
    const hasHorizon = (bytes.readInt16BE(at + ATTRIBUTES_AT) & HAS_DELETE_HORIZON) !== 0;
    yield {
      baseOffset,
      lastOffset: baseOffset + BigInt(bytes.readInt32BE(at + LAST_OFFSET_DELTA_AT)),
      recordCount: bytes.readInt32BE(at + RECORD_COUNT_AT),
      sizeBytes: end - at,
      leaderEpoch: bytes.readInt32BE(at + EPOCH_AT),
      latestMs: Number(bytes.readBigInt64BE(at + MAX_TIMESTAMP_AT)),
      deleteHorizonMs: hasHorizon ? Number(bytes.readBigInt64BE(at + BASE_TIMESTAMP_AT)) : undefined,
      crc,
      isIntact: crc === bytes.readUInt32BE(at + CRC_AT),
    };
    at = end;
  }
}
