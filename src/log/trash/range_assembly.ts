import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, maxOffset, type Offset, type ProducerId } from '../../model/ids.ts';
import type { DiskFile } from '../../model/ports.ts';
import { crc32c } from '../../records/crc32c.ts';
import { BATCH_OVERHEAD_BYTES, CRC_START, RecordBatch } from '../../records/record_batch.ts';
import { splitBatches } from '../../records/split_batches.ts';
import { isFiller } from '../files/holes.ts';
import type { PartitionLog } from '../partition_log.ts';
import { endMarkerOf } from '../producers/batch_effects.ts';
import { baseOffsetAt, batchSizeAt, isPlausibleHeaderAt } from '../segments/batch_headers.ts';
import type { RemoteFile } from '../tiering/remote_part.ts';
import { endTransactions, openDetachedLog, openTransactionsOf, type TrashServices } from './detached_log.ts';
import type { BatchFile } from './trash_folder.ts';

const CHUNK_BYTES = 1024 * 1024;

interface RangeSource {
  readonly index: number;
  readonly rangeStart: bigint;
  readonly rangeEnd: bigint;
  /** The partition's files as they are now: retention moves them during the assembly. @throws {DiskError} */
  readonly files: () => readonly (BatchFile | RemoteFile)[];
  /** Asked before each read. @returns the reason to give up */
  readonly obstacle: () => Failure | undefined;
}

interface Assembled {
  readonly startOffset: Offset;
  readonly endOffset: Offset;
  /** Whether the log has all records of the range. */
  readonly isWhole: boolean;
}

/**
 * Copies the batches of a deleted range into a new log. They are copied because a segment may also have live records,
 * or those of another range. The copy ends at the first gap, in which the marker of an aborted transaction might be.
 * Transactions that are open at the end of the range get the outcome that later batches tell.
 */
export class RangeAssembly {
  readonly #services: TrashServices;
  readonly #path: string;
  readonly #source: RangeSource;
  #log: PartitionLog | undefined;
  /** All batches below this offset were read. */
  #nextOffset = asOffset(0n);
  #last: RecordBatch | undefined;
  /** Whether this replica had lost some of the records before they were deleted. */
  #hasFiller = false;
  /** The transactions whose markers are wanted; undefined until the end of the range. */
  #undecided: Set<ProducerId> | undefined;
  readonly #outcomes = new Map<ProducerId, 'COMMIT' | 'ABORT'>();
  #failure: Failure | undefined;

  constructor(services: TrashServices, path: string, source: RangeSource) {
    this.#services = services;
    this.#path = path;
    this.#source = source;
  }

  /** @returns undefined if nothing of the range is left @throws {DiskError} */
  async run(): Promise<Assembled | Failure | undefined> {
    const { rangeStart, rangeEnd, files } = this.#source;
    const first = files().reduce(
      (least, file) => (file.endOffset > rangeStart && file.baseOffset < least ? file.baseOffset : least),
      rangeEnd,
    );
    if (first === rangeEnd) return undefined;
    const startOffset = maxOffset(asOffset(first), asOffset(rangeStart));
    this.#nextOffset = startOffset;
    try {
      while (!this.#isDone && (await this.#readNextFile()));
      const isWhole = startOffset === rangeStart && this.#nextOffset >= rangeEnd && !this.#hasFiller;
      if (this.#failure !== undefined || (this.#log === undefined && !isWhole)) return this.#failure;
      // Compaction may have left no batch in the range.
      const log = this.#log ?? (await this.#create(startOffset));
      if (failed(log)) return log;
      const endOffset = this.#writeMarkers(log) ?? (await log.close());
      return failed(endOffset) ? endOffset : { startOffset, endOffset, isWhole };
    } finally {
      await this.#log?.discard();
    }
  }

  get #isDone(): boolean {
    if (this.#failure !== undefined) return true;
    if (this.#nextOffset < this.#source.rangeEnd) return false;
    this.#undecided ??= new Set(this.#log && openTransactionsOf(this.#log).map(each => each.producerId));
    return this.#undecided.size === 0;
  }

  async #create(startOffset: Offset): Promise<PartitionLog | Failure> {
    const log = await openDetachedLog(this.#services, this.#path, {
      index: this.#source.index,
      startOffset,
      recoveryPoint: 0n,
    });
    if (!failed(log)) this.#log = log;
    return log;
  }

  #writeMarkers(log: PartitionLog): Failure | undefined {
    if (this.#last === undefined) return undefined;
    const { partitionLeaderEpoch: leaderEpoch, maxTimestamp: timestamp } = this.#last;
    return endTransactions(log, { leaderEpoch, timestamp, outcomeOf: id => this.#outcomes.get(id) });
  }

  /** @returns false at a gap or at damage */
  async #readNextFile(): Promise<boolean> {
    const source = this.#source
      .files()
      .find(each => each.baseOffset <= this.#nextOffset && this.#nextOffset < each.endOffset);
    if (source === undefined) return false;
    if ('read' in source) return await this.#readRemote(source);
    const file = this.#services.disk.open(source.path, 'read');
    try {
      const place = { position: 0, offset: source.baseOffset };
      while (place.position < source.sizeBytes && this.#nextOffset < source.endOffset) {
        this.#failure ??= this.#source.obstacle();
        if (this.#isDone) return true;
        const batches = await readBatches(file, source, place);
        if (batches.length === 0) return false;
        for (const batch of batches) {
          place.position += batch.sizeBytes;
          place.offset = batch.nextOffset;
          if (batch.baseOffset < source.endOffset && batch.nextOffset > this.#nextOffset)
            await this.#take(batch);
        }
      }
      this.#nextOffset = maxOffset(this.#nextOffset, source.endOffset);
      return true;
    } finally {
      file.close();
    }
  }

  async #readRemote(source: RemoteFile): Promise<boolean> {
    while (!this.#isDone && this.#nextOffset < source.endOffset) {
      const read = this.#source.obstacle() ?? (await source.read(this.#nextOffset));
      if (failed(read)) this.#failure = read;
      else if (read.sizeBytes === 0) this.#nextOffset = source.endOffset;
      else for (const batch of splitBatches(Buffer.concat(read.chunks)).batches) await this.#take(batch);
    }
    return true;
  }

  async #take(batch: RecordBatch): Promise<void> {
    this.#nextOffset = maxOffset(this.#nextOffset, batch.baseOffset);
    if (this.#isDone) return;
    this.#nextOffset = batch.nextOffset;
    if (this.#undecided !== undefined) {
      const marker =
        batch.isControl && this.#undecided.delete(batch.producerId) ? endMarkerOf(batch) : undefined;
      if (marker !== undefined) this.#outcomes.set(batch.producerId, marker.type);
      return;
    }
    // No checksum covers the epoch. One that goes back has a flipped bit, or follows one, and readers would stop at it.
    if (this.#last !== undefined && batch.partitionLeaderEpoch < this.#last.partitionLeaderEpoch)
      batch.partitionLeaderEpoch = this.#last.partitionLeaderEpoch;
    const log = this.#log ?? (await this.#create(batch.baseOffset));
    const appended = failed(log)
      ? log
      : log.appendAsFollower(batch.buffer, { leaderEpoch: batch.partitionLeaderEpoch });
    if (failed(appended)) this.#failure = appended;
    this.#last = batch;
    this.#hasFiller ||= isFiller(batch);
  }
}

/** Reads the intact batches at a position, which follow an offset: about one chunk, or one larger batch. */
async function readBatches(
  file: DiskFile,
  { sizeBytes: endPosition, endOffset }: BatchFile,
  { position, offset }: { readonly position: number; readonly offset: Offset },
): Promise<RecordBatch[]> {
  let chunk = await file.read(position, Math.min(CHUNK_BYTES, endPosition - position));
  const batches: RecordBatch[] = [];
  for (let at = 0; at + BATCH_OVERHEAD_BYTES <= chunk.length && isPlausibleHeaderAt(chunk, at); ) {
    const sizeBytes = batchSizeAt(chunk, at);
    if (at === 0 && sizeBytes > chunk.length && position + sizeBytes <= endPosition)
      chunk = await file.read(position, sizeBytes);
    if (at + sizeBytes > chunk.length) break;
    const batch = new RecordBatch(chunk.subarray(at, at + sizeBytes));
    if (batch.crc !== crc32c(batch.buffer.subarray(CRC_START))) break;
    at += sizeBytes;
    // No checksum covers the offset. Compaction leaves gaps, but batches never overlap.
    const expected = batches.at(-1)?.nextOffset ?? offset;
    if (batch.baseOffset !== expected) {
      if (batch.baseOffset < expected || batch.nextOffset > endOffset) break;
      const next =
        at + BATCH_OVERHEAD_BYTES <= chunk.length
          ? chunk.subarray(at)
          : await file.read(position + at, Math.min(BATCH_OVERHEAD_BYTES, endPosition - position - at));
      if (next.length >= BATCH_OVERHEAD_BYTES && baseOffsetAt(next, 0) < batch.nextOffset) break;
    }
    batches.push(batch);
  }
  return batches;
}
