import { asOffset, type Offset } from '../../model/ids.ts';
import { crc32c } from '../../records/crc32c.ts';
import { BATCH_OVERHEAD_BYTES, CRC_START, RecordBatch } from '../../records/record_batch.ts';
import type { LogFile } from '../files/open_files.ts';
import { baseOffsetAt, batchSizeAt, isPlausibleHeaderAt, lastOffsetAt } from './batch_headers.ts';

/** Bytes per read. The next read runs while a chunk is scanned. */
const CHUNK_BYTES = 4 * 1024 * 1024;
/**
 * A batch that spans several chunks is assembled in memory up to this size. Of a larger batch only the header is kept.
 */
const MAX_JOINED_BYTES = 16 * 1024 * 1024;
/** Bytes per read when only headers are needed, and batches are small. */
const HEADER_CHUNK_BYTES = 16 * 1024;
/** From this size on, only the header of a batch is read. */
const LARGE_BATCH_BYTES = 4 * 1024;
/** Enough for a header, and for a whole batch with a control record. */
const ONE_HEADER_BYTES = 512;

export interface ScannedBatch {
  /** The batch, or only its header if the batch is larger than {@link MAX_JOINED_BYTES}. Valid only during the call. */
  readonly batch: RecordBatch;
  /** Where the batch starts in the file. */
  readonly position: number;
  readonly sizeBytes: number;
}

interface ScanRange {
  readonly from: number;
  readonly to: number;
  /** No batch may start below this offset. */
  readonly minOffset: Offset;
  /**
   * Every batch must end below this offset. Checksums don't cover offsets, so the scan checks them against this range.
   */
  readonly endOffset: Offset;
}

export interface ScanResult {
  /** Position after the last valid batch. */
  readonly endPosition: number;
  /** Offset after the last valid batch; {@link ScanRange.minOffset} if there is none. */
  readonly nextOffset: Offset;
  /** Why the scan stopped before the end of its range. */
  readonly problem: string | undefined;
}

interface ScanOptions {
  /** Whether to verify checksums. */
  readonly verify: boolean;
  /** Called after each read with the number of bytes read. */
  readonly progress?: (bytes: number) => void;
}

/**
 * Scans the batches of a file. Stops at the first bytes that are not a valid batch: a wrong length, format or checksum,
 * offsets that do not rise, or an incomplete batch at the end.
 * @throws {DiskError}
 */
export async function scanBatches(
  file: LogFile,
  range: ScanRange,
  options: ScanOptions,
  visit: (scanned: ScannedBatch) => void,
): Promise<ScanResult> {
  let position = file.walkStart(range.from);
  const holes = new Set(file.holes.map(hole => hole.position));
  const scanner = new BatchScanner(
    { ...range, from: position },
    at => options.verify && !holes.has(at),
    visit,
  );
  const readAhead = (): Promise<Buffer> | undefined => {
    if (position >= range.to) return undefined;
    const length = Math.min(CHUNK_BYTES, range.to - position);
    position += length;
    return file.read(position - length, length);
  };
  let reading = readAhead();
  while (reading !== undefined) {
    const chunk = await reading;
    reading = readAhead();
    scanner.feed(chunk);
    options.progress?.(chunk.length);
    if (scanner.problem !== undefined || chunk.length === 0) break;
  }
  // The read-ahead must not outlive the scan.
  await reading;
  return scanner.finish();
}

/** Finds the batches in a file whose bytes arrive in chunks of any size. */
class BatchScanner {
  readonly #range: ScanRange;
  /** Whether to verify the checksum of the batch at a position. */
  readonly #verify: (position: number) => boolean;
  readonly #visit: (scanned: ScannedBatch) => void;
  #position: number;
  #nextOffset: Offset;
  problem: string | undefined;
  /** The batch that continues in the next chunk: its bytes so far, or only its header if the batch is too large. */
  #partial: Buffer[] = [];
  #partialBytes = 0;
  /** Size of that batch, once its header is complete. */
  #partialSize: number | undefined;
  /** Checksum of that batch's bytes so far, if they are not kept. */
  #partialCrc: number | undefined;

  constructor(
    range: ScanRange,
    verify: (position: number) => boolean,
    visit: (scanned: ScannedBatch) => void,
  ) {
    this.#range = range;
    this.#verify = verify;
    this.#visit = visit;
    this.#position = range.from;
    this.#nextOffset = range.minOffset;
  }

  feed(chunk: Buffer): void {
    let at = 0;
    while (at < chunk.length && this.problem === undefined) {
      if (this.#partialBytes > 0) {
        at += this.#continuePartial(chunk, at);
        continue;
      }
      const rest = chunk.length - at;
      if (rest < BATCH_OVERHEAD_BYTES) {
        this.#addToPartial(chunk.subarray(at));
        return;
      }
      this.problem = this.#problemOf(chunk, at);
      if (this.problem !== undefined) return;
      const sizeBytes = batchSizeAt(chunk, at);
      if (sizeBytes > rest) {
        this.#startPartial(chunk.subarray(at), sizeBytes);
        return;
      }
      this.#visitBatch(chunk.subarray(at, at + sizeBytes), sizeBytes);
      at += sizeBytes;
    }
  }

  finish(): ScanResult {
    if (this.problem === undefined && this.#partialBytes > 0) {
      this.problem = `the last ${this.#partialBytes} bytes are not a whole batch`;
    }
    return { endPosition: this.#position, nextOffset: this.#nextOffset, problem: this.problem };
  }

  #problemOf(chunk: Buffer, at: number): string | undefined {
    if (!isPlausibleHeaderAt(chunk, at)) return 'there is no batch';
    if (batchSizeAt(chunk, at) > this.#range.to - this.#position) return 'the last batch is incomplete';
    const baseOffset = baseOffsetAt(chunk, at);
    if (baseOffset < this.#nextOffset) {
      return `the batch has base offset ${baseOffset}; expected ${this.#nextOffset} or later`;
    }
    if (lastOffsetAt(chunk, at) >= this.#range.endOffset) {
      return `the batch ends at offset ${lastOffsetAt(chunk, at)} but must end below ${this.#range.endOffset}`;
    }
    return undefined;
  }

  #addToPartial(piece: Buffer): void {
    if (this.#partialCrc === undefined) this.#partial.push(piece);
    else this.#partialCrc = crc32c(piece, this.#partialCrc);
    this.#partialBytes += piece.length;
  }

  /** Starts a batch that continues in the next chunk. `bytes` has its header and perhaps more. */
  #startPartial(bytes: Buffer, sizeBytes: number): void {
    this.#partialSize = sizeBytes;
    this.#partialBytes = bytes.length;
    this.#partial = [bytes];
    if (sizeBytes <= MAX_JOINED_BYTES) return;
    this.#partial = [bytes.subarray(0, BATCH_OVERHEAD_BYTES)];
    this.#partialCrc = crc32c(bytes.subarray(CRC_START));
  }

  /** Takes missing bytes of the unfinished batch from the chunk. Returns how many it took. */
  #continuePartial(chunk: Buffer, at: number): number {
    const wantedBytes = (this.#partialSize ?? BATCH_OVERHEAD_BYTES) - this.#partialBytes;
    const piece = chunk.subarray(at, at + wantedBytes);
    this.#addToPartial(piece);
    if (piece.length === wantedBytes && this.#partialSize === undefined) {
      const header = Buffer.concat(this.#partial);
      this.problem = this.#problemOf(header, 0);
      if (this.problem !== undefined) return piece.length;
      this.#startPartial(header, batchSizeAt(header, 0));
    }
    if (this.#partialBytes === this.#partialSize) this.#finishPartial(this.#partialSize);
    return piece.length;
  }

  #finishPartial(sizeBytes: number): void {
    const bytes = this.#partial.length === 1 ? this.#partial[0]! : Buffer.concat(this.#partial);
    const crc = this.#partialCrc;
    this.#partial = [];
    this.#partialBytes = 0;
    this.#partialSize = undefined;
    this.#partialCrc = undefined;
    this.#visitBatch(bytes, sizeBytes, crc);
  }

  #visitBatch(bytes: Buffer, sizeBytes: number, crc?: number): void {
    const batch = new RecordBatch(bytes);
    if (this.#verify(this.#position) && (crc === undefined ? !batch.isCrcValid() : crc !== batch.crc)) {
      this.problem = 'the batch fails its checksum';
      return;
    }
    this.#visit({ batch, position: this.#position, sizeBytes });
    this.#position += sizeBytes;
    this.#nextOffset = batch.nextOffset;
  }
}

/**
 * Scans the headers of a file's batches with small synchronous reads that skip the records: for the few batches after
 * an index entry. Stops before a batch for which `visit` returns false.
 * @throws {DiskError}
 */
export function scanHeadersNow(
  file: LogFile,
  range: ScanRange,
  visit: (chunk: Buffer, at: number, position: number) => boolean,
): ScanResult {
  let position = file.walkStart(range.from);
  let nextOffset = range.minOffset;
  let chunkBytes = HEADER_CHUNK_BYTES;
  const stop = (problem?: string): ScanResult => ({ endPosition: position, nextOffset, problem });
  while (position < range.to) {
    const chunk = file.readNow(position, Math.min(chunkBytes, range.to - position));
    if (chunk.length < BATCH_OVERHEAD_BYTES)
      return stop(`the last ${chunk.length} bytes are not a whole batch`);
    let at = 0;
    while (at + BATCH_OVERHEAD_BYTES <= chunk.length) {
      if (!isPlausibleHeaderAt(chunk, at)) return stop('there is no batch');
      const sizeBytes = batchSizeAt(chunk, at);
      if (position + sizeBytes > range.to) return stop('the last batch is incomplete');
      if (baseOffsetAt(chunk, at) < nextOffset) return stop('the offsets do not rise');
      if (lastOffsetAt(chunk, at) >= range.endOffset) return stop('an offset is outside the segment');
      if (!visit(chunk, at, position)) return stop();
      nextOffset = asOffset(lastOffsetAt(chunk, at) + 1n);
      position += sizeBytes;
      at += sizeBytes;
      chunkBytes = sizeBytes >= LARGE_BATCH_BYTES ? ONE_HEADER_BYTES : HEADER_CHUNK_BYTES;
    }
  }
  return stop();
}
