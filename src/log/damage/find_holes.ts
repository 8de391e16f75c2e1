import { asLeaderEpoch, type LeaderEpoch, type Offset } from '../../model/ids.ts';
import { crc32c } from '../../records/crc32c.ts';
import {
  BATCH_OVERHEAD_BYTES,
  CRC_START,
  CURRENT_MAGIC,
  MAGIC_POSITION,
  RecordBatch,
} from '../../records/record_batch.ts';
import type { Hole } from '../files/holes.ts';
import { epochOfBatch } from '../leader_epochs.ts';
import { baseOffsetAt, batchSizeAt, isPlausibleHeaderAt } from '../segments/batch_headers.ts';

/** Bytes per read. */
const WINDOW_BYTES = 256 * 1024;
/** In a segment with more damaged places, the last hole reaches to the end of the file. */
const MAX_HOLES = 1_000;

/** A segment's file, and what is known about it from elsewhere. */
interface InspectedFile {
  /** Reads the bytes as they are stored. */
  read(position: number, length: number): Promise<Buffer>;
  readonly sizeBytes: number;
  readonly baseOffset: Offset;
  /** The records below this offset were written completely. Invalid bytes after them are a torn write. */
  readonly writtenOffset: Offset;
  /** All batches end below this offset. */
  readonly limitOffset: Offset;
  /** Compaction leaves gaps between batches. If they are `unusual`, none is at {@link writtenOffset}. */
  readonly gaps: 'never' | 'unusual' | 'usual';
  epochAt(offset: Offset): LeaderEpoch | undefined;
}

/** A batch whose checksum is right. */
export interface CheckedBatch {
  readonly position: number;
  readonly endPosition: number;
  readonly offset: Offset;
  readonly endOffset: Offset;
  readonly leaderEpoch: LeaderEpoch;
}

/**
 * Finds the damaged places of a segment, and the next intact batch after each. Checksums cover neither the offset nor the
 * leader epoch of a batch, so these are compared with those of its neighbours and with the known epochs.
 * @param visit called for each intact batch
 * @throws {DiskError}
 */
export function findHoles(file: InspectedFile, visit?: (batch: CheckedBatch) => void): Promise<Hole[]> {
  return new HoleSearch(file).run(visit);
}

class HoleSearch {
  readonly #file: InspectedFile;
  #window: Buffer = Buffer.alloc(0);
  #windowStart = 0;
  #previous: CheckedBatch | undefined;
  #position = 0;
  #offset: Offset;

  constructor(file: InspectedFile) {
    this.#file = file;
    this.#offset = file.baseOffset;
  }

  async run(visit: ((batch: CheckedBatch) => void) | undefined): Promise<Hole[]> {
    const { sizeBytes, writtenOffset } = this.#file;
    const holes: Hole[] = [];
    let batch = await this.#batchAt(0);
    while (this.#position < sizeBytes) {
      let next = batch && (await this.#batchAt(batch.endPosition));
      const problem =
        batch === undefined
          ? 'the bytes are not a batch with a valid checksum'
          : (this.#offsetProblem(batch, next) ?? this.#epochProblem(batch, next));
      let passed: Hole | CheckedBatch;
      if (problem === undefined) {
        passed = batch!;
        this.#previous = passed;
        visit?.(passed);
      } else if (this.#offset >= writtenOffset) {
        break;
      } else {
        next = holes.length + 1 < MAX_HOLES ? await this.#nextIntact(batch, next) : undefined;
        holes.push(await this.#holeBefore(next, problem));
        passed = holes.at(-1)!;
      }
      this.#position = passed.endPosition;
      this.#offset = passed.endOffset;
      batch = next;
    }
    return holes;
  }

  #offsetProblem(batch: CheckedBatch, next: CheckedBatch | undefined): string | undefined {
    const { gaps, limitOffset, writtenOffset } = this.#file;
    const gap = batch.offset - this.#offset;
    if (gap === 0n && batch.endOffset <= limitOffset) return undefined;
    const endWithoutGap = batch.endOffset - gap;
    const overlaps =
      next === undefined
        ? gaps === 'unusual' && endWithoutGap === writtenOffset
        : next.offset < batch.endOffset && next.offset >= endWithoutGap;
    if (gap > 0n && gaps !== 'never' && batch.endOffset <= limitOffset && !overlaps) return undefined;
    return `the batch has base offset ${batch.offset}; expected ${this.#offset}`;
  }

  #epochProblem(batch: CheckedBatch, next: CheckedBatch | undefined): string | undefined {
    const { leaderEpoch } = batch;
    const known = epochOfBatch(this.#file, batch.offset, batch.endOffset);
    if (known === leaderEpoch) return undefined;
    if (known === undefined) {
      const lowest = this.#previous?.leaderEpoch ?? 0;
      const isAboveNext = next !== undefined && next.leaderEpoch >= lowest && leaderEpoch > next.leaderEpoch;
      const isWrong = this.#file.gaps === 'never' && (leaderEpoch < lowest || isAboveNext);
      return isWrong ? `the leader epoch ${leaderEpoch} of the batch is out of order` : undefined;
    }
    // If two batches in a row disagree in the same way, the known epochs are wrong.
    const agrees = (other: CheckedBatch | undefined) =>
      other?.leaderEpoch === leaderEpoch && (this.#file.epochAt(other.offset) ?? leaderEpoch) !== leaderEpoch;
    if (agrees(this.#previous) || agrees(next)) return undefined;
    return `the batch has leader epoch ${leaderEpoch}, but was written in epoch ${known}`;
  }

  async #holeBefore(next: CheckedBatch | undefined, problem: string): Promise<Hole> {
    const lowest = this.#previous?.leaderEpoch ?? asLeaderEpoch(0);
    const stored = (await this.#headerAt(this.#position))?.partitionLeaderEpoch ?? lowest;
    const isInOrder = stored >= lowest && stored <= (next?.leaderEpoch ?? stored);
    const endOffset = next?.offset ?? this.#file.writtenOffset;
    return {
      position: this.#position,
      endPosition: next?.position ?? this.#file.sizeBytes,
      offset: this.#offset,
      endOffset,
      leaderEpoch: epochOfBatch(this.#file, this.#offset, endOffset) ?? (isInOrder ? stored : lowest),
      problem,
    };
  }

  /** The first intact batch after the damaged one. The two arguments are defined if their checksums are right. */
  async #nextIntact(
    damaged: CheckedBatch | undefined,
    following: CheckedBatch | undefined,
  ): Promise<CheckedBatch | undefined> {
    const header = await this.#headerAt(this.#position);
    // The header goes first, because a search could find a batch inside the value of a record.
    const announced = header && (await this.#batchAt(this.#position + batchSizeAt(header.buffer, 0)));
    if (header !== undefined && announced?.offset === this.#offset + BigInt(header.lastOffsetDelta + 1))
      return announced;
    if (damaged === undefined) return this.#search(this.#position + BATCH_OVERHEAD_BYTES);
    // If two batches overlap among gaps, either one may have the wrong offset.
    const isAmbiguous =
      following !== undefined &&
      following.offset < damaged.endOffset &&
      damaged.endOffset <= this.#file.limitOffset;
    return this.#search((isAmbiguous ? following : damaged).endPosition);
  }

  async #search(from: number): Promise<CheckedBatch | undefined> {
    const { limitOffset } = this.#file;
    for (let start = from; ; ) {
      const bytes = await this.#bytesAt(start, BATCH_OVERHEAD_BYTES);
      const last = bytes.length - BATCH_OVERHEAD_BYTES;
      if (last < 0) return undefined;
      const magics = bytes.subarray(MAGIC_POSITION, MAGIC_POSITION + last + 1);
      for (let at = magics.indexOf(CURRENT_MAGIC); at >= 0; at = magics.indexOf(CURRENT_MAGIC, at + 1)) {
        const offset = baseOffsetAt(bytes, at);
        if (offset <= this.#offset || offset >= limitOffset) continue;
        const batch = await this.#batchAt(start + at);
        if (batch === undefined) continue;
        // No batch before it confirms its offset. If it overlaps the next batch, either may have the wrong offset.
        const next = await this.#batchAt(batch.endPosition);
        const overlaps = next !== undefined && next.offset > this.#offset && next.offset < batch.endOffset;
        return overlaps ? await this.#search(next.endPosition) : batch;
      }
      start += last + 1;
    }
  }

  async #batchAt(position: number): Promise<CheckedBatch | undefined> {
    const header = await this.#headerAt(position);
    if (header === undefined) return undefined;
    const endPosition = position + batchSizeAt(header.buffer, 0);
    if (endPosition > this.#file.sizeBytes) return undefined;
    let crc = 0;
    for (let at = position + CRC_START; at < endPosition; ) {
      const bytes = (await this.#bytesAt(at, 1)).subarray(0, endPosition - at);
      if (bytes.length === 0) return undefined;
      crc = crc32c(bytes, crc);
      at += bytes.length;
    }
    if (crc !== header.crc) return undefined;
    const { baseOffset: offset, nextOffset: endOffset, partitionLeaderEpoch: leaderEpoch } = header;
    return { position, endPosition, offset, endOffset, leaderEpoch };
  }

  async #headerAt(position: number): Promise<RecordBatch | undefined> {
    const bytes = await this.#bytesAt(position, BATCH_OVERHEAD_BYTES);
    const isHeader = bytes.length >= BATCH_OVERHEAD_BYTES && isPlausibleHeaderAt(bytes, 0);
    return isHeader ? new RecordBatch(bytes) : undefined;
  }

  /** Some bytes from a position on: at least `minBytes`, unless the file ends before. */
  async #bytesAt(position: number, minBytes: number): Promise<Buffer> {
    if (position < this.#windowStart || position + minBytes > this.#windowStart + this.#window.length) {
      const length = Math.min(WINDOW_BYTES, this.#file.sizeBytes - position);
      if (length <= 0) return Buffer.alloc(0);
      this.#window = await this.#file.read(position, length);
      this.#windowStart = position;
    }
    return this.#window.subarray(position - this.#windowStart);
  }
}
