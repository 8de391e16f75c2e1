import { failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { segmentBatches } from '../compaction/segment_batches.ts';
import { SegmentWriter } from '../compaction/segment_writer.ts';
import { FileState } from '../files/file_names.ts';
import type { AbortedTransaction } from '../indexes/transaction_index.ts';
import type { LogCore } from '../log_core.ts';
import { endMarkerOf } from '../producers/batch_effects.ts';
import { Segment } from '../segments/segment.ts';

/** The parts of a log that {@link AdoptedCopy} needs. */
type AdoptingLog = Pick<LogCore, 'config' | 'environment' | 'options' | 'segments' | 'services'>;

export const COPY_BYTES = 1024 * 1024;

/** The start of a compacted log as another replica has it. Its aborted batches have no records. */
export interface Adoption {
  /** The log has no hole, and has expired nothing, from this offset on. */
  readonly endOffset: Offset;
  readonly batches: AsyncIterable<RecordBatch | 'interrupted'>;
  /** The other replica has expired tombstones or markers below this offset. */
  readonly expiredEnd: Offset;
}

/** The segments that replace the first ones of a log: one for each, and more where the other replica has compacted less. */
export class AdoptedCopy {
  readonly segments: Segment[] = [];
  readonly #core: AdoptingLog;
  readonly #old: readonly Segment[];
  /** The number of old segments that have a copy. */
  #reached = 0;
  #writer: SegmentWriter | undefined;
  #sizeBytes = 0;
  /** The aborted transactions of the last reached segment, by the offsets of their markers. */
  #aborted = new Map<Offset, AbortedTransaction>();

  constructor(core: AdoptingLog, old: readonly Segment[]) {
    this.#core = core;
    this.#old = old;
  }

  /** @returns `damaged` if the last segment has damage besides its known holes @throws {DiskError} */
  async write(adoption: Adoption): Promise<'written' | 'interrupted' | 'no room' | 'damaged'> {
    const { config, options, segments } = this.#core;
    const endOffset = segments.after(this.#old.at(-1)!)?.baseOffset;
    if (endOffset === undefined) return 'interrupted';
    let roomBytes = 0;
    for await (const batch of this.#batches(adoption)) {
      if (typeof batch === 'string') return batch;
      if (batch.sizeBytes > roomBytes) {
        roomBytes = Math.max(batch.sizeBytes, Math.min(COPY_BYTES, config.segmentBytes));
        if (options.owner.makeRoom?.(roomBytes) === false) return 'no room';
      }
      roomBytes -= batch.sizeBytes;
      this.#reach(batch.baseOffset);
      // A batch has to lie within one segment.
      if (this.#reached === 0 || batch.nextOffset > (this.#old[this.#reached]?.baseOffset ?? endOffset))
        return 'interrupted';
      this.#add(batch);
    }
    this.#reach(endOffset);
    this.#end(endOffset);
    return 'written';
  }

  /** Batches below the log start are left out: the other replica may have expired their tombstones and markers. */
  async *#batches({ batches, endOffset }: Adoption): AsyncIterable<RecordBatch | 'interrupted' | 'damaged'> {
    const last = this.#old.at(-1)!;
    yield* batches;
    const from = last.file.holes.findLast(hole => hole.endOffset <= endOffset)?.endPosition ?? 0;
    for await (const own of segmentBatches(last, COPY_BYTES, { from, to: last.sizeBytes })) {
      if (failed(own)) return yield 'damaged';
      yield* own.filter(({ baseOffset }) => baseOffset >= endOffset);
    }
  }

  /** Starts the copies of the old segments that begin at or below an offset. */
  #reach(offset: Offset): void {
    for (
      let old = this.#old[this.#reached];
      old && old.baseOffset <= offset;
      old = this.#old[++this.#reached]
    ) {
      this.#start(old.baseOffset);
      this.#aborted = new Map(old.transactionIndex().transactions.map(each => [each.lastOffset, each]));
    }
  }

  #add(batch: RecordBatch): void {
    if (this.#sizeBytes > 0 && this.#sizeBytes + batch.sizeBytes > this.#core.config.segmentBytes)
      this.#start(batch.baseOffset);
    this.#writer!.add(batch);
    this.#sizeBytes += batch.sizeBytes;
    // An entry without its marker would hide the producer's next transaction.
    const aborted = batch.isControl ? this.#aborted.get(batch.baseOffset) : undefined;
    if (aborted !== undefined && endMarkerOf(batch)?.type === 'ABORT') this.#writer!.keepAborted(aborted);
  }

  #start(baseOffset: Offset): void {
    const { environment, services } = this.#core;
    this.#end(baseOffset);
    const options = { createdMs: services.clock.nowMs(), state: FileState.cleaned };
    this.#writer = new SegmentWriter(Segment.create(environment, baseOffset, options), COPY_BYTES);
    this.#sizeBytes = 0;
    this.segments.push(this.#writer.segment);
  }

  #end(endOffset: Offset): void {
    if (this.#writer === undefined) return;
    this.#writer.flush();
    this.#writer.segment.endOffset = endOffset;
  }
}
