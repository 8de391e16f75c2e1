import { minOffset, type Offset } from '../../model/ids.ts';
import { BATCH_OVERHEAD_BYTES, RecordBatch } from '../../records/record_batch.ts';
import { isMissingFile } from '../log_reader.ts';
import type { PartitionLog } from '../partition_log.ts';
import { isPlausibleHeaderAt } from '../segments/batch_headers.ts';
import { scanBatches } from '../segments/batch_scan.ts';
import type { Segment } from '../segments/segment.ts';

/** Bytes that are read between two waits. */
const WINDOW_BYTES = 256 * 1024;

/** A place in a segment's file where the bytes are not those that were written. */
export interface Damage {
  readonly segment: Segment;
  readonly position: number;
  /** Offset of the batch that belongs there. */
  readonly offset: Offset;
  readonly problem: string;
}

interface ScrubOptions {
  /** Called with the number of bytes read. Resolves when more may be read. */
  readonly wait: (bytes: number) => Promise<void>;
}

/**
 * Reads a log from the disk and checks its checksums, offsets and leader epochs. (Checksums do not cover offsets and
 * epochs.) Only committed records are checked, since the others may still be truncated.
 * @returns the first damage of each segment; none if the log was truncated or closed meanwhile
 * @throws {DiskError}
 */
export async function scrubLog(log: PartitionLog, options: ScrubOptions): Promise<Damage[]> {
  const { truncationCount } = log;
  const damages: Damage[] = [];
  for (const segment of log.segments) {
    if (segment.baseOffset >= log.highWatermark) break;
    const damage = await new SegmentScrub(log, segment).run(options).catch(error => {
      if (segment.isDeleted && isMissingFile(error)) return undefined;
      throw error;
    });
    if (log.failure !== undefined || log.truncationCount !== truncationCount) return [];
    if (damage !== undefined && !segment.isDeleted) damages.push(damage);
  }
  return damages;
}

class SegmentScrub {
  readonly #log: PartitionLog;
  readonly #segment: Segment;
  /** End of the records that were committed when the scrub began. */
  readonly #endOffset: Offset;
  readonly #endPosition: number;
  #position = 0;
  #nextOffset: Offset;
  /** Why the batch at {@link #position} is damaged although its checksum is right. */
  #problem: string | undefined;
  #isAtEnd = false;

  constructor(log: PartitionLog, segment: Segment) {
    this.#log = log;
    this.#segment = segment;
    this.#endPosition = segment.sizeBytes;
    this.#nextOffset = segment.baseOffset;
    this.#endOffset = minOffset(segment.isGrowing ? log.endOffset : segment.endOffset, log.highWatermark);
  }

  async run({ wait }: ScrubOptions): Promise<Damage | undefined> {
    let windowBytes = WINDOW_BYTES;
    while (this.#position < this.#endPosition && !this.#isAtEnd && !this.#segment.isDeleted) {
      const from = this.#position;
      const to = Math.min(this.#endPosition, from + windowBytes);
      const problem = await this.#scan(to);
      await wait(to - from);
      if (this.#isAtEnd || (this.#position > from && this.#problem === undefined)) {
        windowBytes = WINDOW_BYTES;
        continue;
      }
      // The batch may be larger than the part that was read.
      if (this.#problem === undefined && to < this.#endPosition) {
        windowBytes *= 4;
        continue;
      }
      return this.#damage(this.#problem ?? problem ?? 'there is no batch');
    }
    return undefined;
  }

  #damage(problem: string): Damage | undefined {
    if (this.#nextOffset >= this.#endOffset) return undefined;
    return { segment: this.#segment, position: this.#position, offset: this.#nextOffset, problem };
  }

  async #scan(to: number): Promise<string | undefined> {
    const range = {
      from: this.#position,
      to,
      minOffset: this.#nextOffset,
      endOffset: this.#segment.isGrowing ? this.#log.endOffset : this.#segment.endOffset,
    };
    const { problem } = await scanBatches(
      this.#segment.file,
      range,
      { verify: true },
      ({ batch, sizeBytes }) => {
        if (this.#problem !== undefined || this.#isAtEnd) return;
        if (this.#nextOffset >= this.#endOffset) {
          this.#isAtEnd = true;
          return;
        }
        this.#problem = this.#problemOf(batch);
        if (this.#problem !== undefined) return;
        this.#position += sizeBytes;
        this.#nextOffset = batch.nextOffset;
      },
    );
    return problem;
  }

  #problemOf({ baseOffset, partitionLeaderEpoch }: RecordBatch): string | undefined {
    // Compaction leaves gaps.
    if (baseOffset !== this.#nextOffset && !this.#log.config.cleanupPolicy.compact) {
      return `the batch has base offset ${baseOffset}; expected ${this.#nextOffset}`;
    }
    const epoch = this.#log.leaderEpochAt(baseOffset);
    if (epoch === undefined || epoch === partitionLeaderEpoch) return undefined;
    return `the batch has leader epoch ${partitionLeaderEpoch}, but was written in epoch ${epoch}`;
  }
}

/**
 * Overwrites damaged bytes with whole batches of another replica. The first batch must belong where the damage starts.
 * @returns undefined if an intact batch follows them; `not ours` if the batches do not fit into this log; else the
 *   damage that is left
 * @throws {DiskError}
 */
export async function repairDamage(
  log: PartitionLog,
  damage: Damage,
  batches: readonly RecordBatch[],
): Promise<Damage | 'not ours' | undefined> {
  const { segment } = damage;
  const { truncationCount } = log;
  let { position, offset } = damage;
  for (const batch of batches) {
    // All replicas have the same batches in the same order, until a compaction rewrites them.
    if (batch.baseOffset !== offset || position + batch.sizeBytes > segment.sizeBytes) return 'not ours';
    const isDone = await log.overwrite(segment, { position, bytes: batch.buffer, truncationCount });
    if (!isDone) return 'not ours';
    position += batch.sizeBytes;
    offset = batch.nextOffset;
    if (position >= segment.sizeBytes || (await isIntactAt(segment, position, offset))) return undefined;
  }
  return { ...damage, position, offset };
}

/** Whether an intact batch with this offset starts at `position`. */
async function isIntactAt(segment: Segment, position: number, offset: Offset): Promise<boolean> {
  const header = await segment.file.read(position, BATCH_OVERHEAD_BYTES);
  if (header.length < BATCH_OVERHEAD_BYTES || !isPlausibleHeaderAt(header, 0)) return false;
  const { sizeBytes, baseOffset } = new RecordBatch(header);
  if (baseOffset !== offset || position + sizeBytes > segment.sizeBytes) return false;
  return new RecordBatch(await segment.file.read(position, sizeBytes)).isCrcValid();
}
