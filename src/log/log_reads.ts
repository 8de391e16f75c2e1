import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { Offset } from '../model/ids.ts';
import { minOffset, offsetAfter } from '../model/ids.ts';
import { Pacer } from '../model/pacer.ts';
import { intactBatches } from '../records/intact_batches.ts';
import { endsBefore, withoutEmptyBatches } from './empty_batches.ts';
import { closeGapsIn, openGapsIn } from './files/holes.ts';
import { isMissingFile } from './files/open_files.ts';
import type { AbortedTransaction } from './indexes/transaction_index.ts';
import type { LogCore } from './log_core.ts';
import { findCachedRange, readSegments } from './log_reader.ts';
import type { LogRead } from './log_types.ts';
import { emptyRead, withMore } from './log_types.ts';
import { baseOffsetAt } from './segments/batch_headers.ts';
import type { BatchChunks, ReadBounds } from './segments/tail_cache.ts';
import type { Found, SplitLog } from './tiering/both_parts.ts';
import { abortedTransactions, offsetForTimestamp, readRemote } from './tiering/both_parts.ts';
import type { Lookup } from './timestamp_lookup.ts';
import { findMaxTimestamp, findTimestamp } from './timestamp_lookup.ts';

/** One step of the search for a batch with records: about 1,000 batches without any. */
const SEARCH_BYTES = 64 * 1024;

/** The parts of a log that {@link LogReads} needs. It changes none of the offsets. */
type ReadLog = SplitLog &
  Pick<
    LogCore,
    | 'damage'
    | 'endOffset'
    | 'exclusively'
    | 'fail'
    | 'failure'
    | 'isTruncating'
    | 'logStartOffset'
    | 'segments'
    | 'services'
    | 'tail'
    | 'truncationCount'
  >;

/** The reads and lookups of a log. A read starts again if its segments change under it. */
export class LogReads {
  /** The log's state. It is replaced when the log moves to another log directory. */
  readonly #current: () => ReadLog;

  constructor(current: () => ReadLog) {
    this.#current = current;
  }

  /** See {@link PartitionLog.read}. */
  read(startOffset: Offset, bounds: ReadBounds): LogRead | Failure | Promise<LogRead | Failure> {
    const read = this.#read(startOffset, bounds);
    const complete = (found: LogRead | Failure) => {
      if (failed(found) || found.chunks.length === 0) return found;
      this.#closeStoredGaps(found.chunks[0]!);
      if (bounds.needsRecords !== true) return found;
      const chunks = withoutEmptyBatches(found.chunks);
      if (endsBefore(chunks, startOffset)) return this.#pastEmptyBatches(found, bounds);
      if (chunks === found.chunks) return found;
      const joined = Buffer.concat(chunks);
      return { ...found, chunks: [joined], sizeBytes: joined.length, isReusable: false };
    };
    return read instanceof Promise ? read.then(complete) : complete(read);
  }

  /** The tier and earlier releases store open fillers as they get them. No repair would end those. */
  #closeStoredGaps(chunk: Buffer): void {
    const gaps = openGapsIn(chunk);
    if (gaps.length === 0) return;
    const place = this.#current().damage.placeFrom(gaps[0]!.offset);
    if (place === undefined || place.hole.offset >= gaps.at(-1)!.endOffset) closeGapsIn(chunk);
  }

  /**
   * Continues a read that had no records at the next batch that has some. If there is none, the result is the last batch,
   * which takes the reader to the end.
   */
  async #pastEmptyBatches(first: LogRead, bounds: ReadBounds): Promise<LogRead | Failure> {
    const pacer = new Pacer(this.#current().services.clock);
    const search = { maxBytes: SEARCH_BYTES, upTo: bounds.upTo, minOneBatch: true };
    let { hasMore, nextOffset } = first;
    while (hasMore) {
      await pacer.turn();
      const found = await this.read(nextOffset, search);
      if (failed(found)) return found;
      const [records] = withoutEmptyBatches(found.chunks);
      if (records !== undefined) return this.read(baseOffsetAt(records, 0), bounds);
      ({ hasMore, nextOffset } = found);
    }
    return this.read(offsetAfter(nextOffset, -1), { ...bounds, needsRecords: false });
  }

  #read(startOffset: Offset, bounds: ReadBounds): LogRead | Failure | Promise<LogRead | Failure> {
    const core = this.#current();
    const { damage, tail, endOffset, logStartOffset, name } = core;
    const refused = this.#refusal();
    if (refused !== undefined) return refused;
    if (startOffset < logStartOffset || startOffset > endOffset) {
      return new Failure(
        Errors.OFFSET_OUT_OF_RANGE,
        `Offset ${startOffset} is not in ${name}, which has the offsets ${logStartOffset} to ${endOffset}`,
      );
    }
    const upTo = minOffset(bounds.upTo, endOffset);
    if (startOffset >= upTo) return emptyRead(startOffset);
    const { maxBytes, minOneBatch, maxRangeBytes, isUrgent, isTrusting } = bounds;
    const bounded = { maxBytes, upTo, minOneBatch, maxRangeBytes, isUrgent, isTrusting };
    if (startOffset < core.localLogStartOffset) return readRemote(core, startOffset, bounded);
    const cached = tail.read(startOffset, bounded);
    if (cached !== undefined) return withMore(cached, bounded);
    const place = damage.placeFrom(startOffset);
    if (place !== undefined && place.hole.offset <= startOffset) {
      const filler = damage.readAt(place, startOffset, bounded);
      return failed(filler) ? filler : withMore(filler, bounded);
    }
    if (isTrusting !== true || place !== undefined || damage.isUnchecked(startOffset))
      return this.#readFromDisk(startOffset, verifying(bounded));
    return this.#readCachedRange(startOffset, bounded) ?? this.#readFromDisk(startOffset, bounded);
  }

  /** Like {@link read}, but also below the log start offset, as long as the segments exist. */
  async readDeleted(startOffset: Offset, bounds: ReadBounds): Promise<LogRead | Failure> {
    const { logStartOffset, segments } = this.#current();
    const isKept = () => startOffset >= segments.first.baseOffset && this.#refusal() === undefined;
    if (startOffset >= logStartOffset || !isKept()) return this.read(startOffset, bounds);
    const found = await this.#stable(() => readSegments(segments, startOffset, bounds));
    if (found === 'changed' || !isKept()) return this.read(startOffset, bounds);
    // Nothing repairs deleted records, so damaged ones count as gone.
    if (failed(found) ? found.code === Errors.CORRUPT_MESSAGE : failed(intactBatches(found.chunks)))
      return this.read(startOffset, bounds);
    return failed(found) ? found : withMore(found, bounds);
  }

  #readCachedRange(startOffset: Offset, bounds: ReadBounds): LogRead | Failure | undefined {
    const core = this.#current();
    try {
      const found = findCachedRange(core.segments, startOffset, bounds);
      return found && withMore(found, bounds);
    } catch (error) {
      return core.fail(error);
    }
  }

  async #readFromDisk(startOffset: Offset, bounds: ReadBounds): Promise<LogRead | Failure> {
    const { damage, segments } = this.#current();
    let found: BatchChunks | Failure | undefined;
    const { foundCount } = damage;
    const upTo = minOffset(bounds.upTo, damage.placeFrom(startOffset)?.hole.offset ?? bounds.upTo);
    const intact = upTo === bounds.upTo ? bounds : { ...bounds, upTo };
    const result = await this.#stable(async () => {
      found = await readSegments(segments, startOffset, intact);
      const isTrusted = bounds.isTrusting === true && !failed(found);
      const checked = isTrusted ? found : await damage.check(startOffset, found, intact);
      return damage.foundCount === foundCount ? checked : 'changed';
    });
    if (result === 'changed') {
      if (found !== undefined && !failed(found)) found.range?.release();
      return this.read(startOffset, bounds);
    }
    if (failed(result)) return result;
    // A compacted log may have only a gap between the offset and a damaged place.
    const isAtDamage = result.sizeBytes === 0 && bounds.minOneBatch && upTo < bounds.upTo;
    return isAtDamage ? this.read(upTo, bounds) : withMore(result, bounds);
  }

  #refusal(): Failure | undefined {
    const { failure, isTruncating, name } = this.#current();
    if (failure !== undefined || !isTruncating) return failure;
    return new Failure(
      Errors.REPLICA_NOT_AVAILABLE,
      `${name} is being truncated to follow its leader: try again`,
    );
  }

  /** Runs a task that reads segments. Returns `changed` if they were truncated, replaced or deleted meanwhile. */
  async #stable<T>(task: () => Promise<T>): Promise<T | Failure | 'changed'> {
    const core = this.#current();
    const { truncationCount } = core;
    const { removalCount } = core.segments;
    const isTruncated = () => core !== this.#current() || core.truncationCount !== truncationCount;
    try {
      const result = await task();
      return isTruncated() ? 'changed' : result;
    } catch (error) {
      if (!isMissingFile(error)) return core.fail(error);
      const hasChanged = () => isTruncated() || core.segments.removalCount !== removalCount;
      // A running replacement may have deleted the files of segments that are still in the list.
      if (!hasChanged()) await core.exclusively(async () => {});
      return hasChanged() ? 'changed' : core.fail(error);
    }
  }

  /**
   * Finds the first record whose timestamp is `timestamp` or later; undefined if there is none.
   * @returns INVALID_RECORD, CORRUPT_MESSAGE or MESSAGE_TOO_LARGE if a batch can't be read; KAFKA_STORAGE_ERROR
   */
  async offsetForTimestamp(timestamp: bigint, tierTimeoutMs?: number): Promise<Found> {
    const findLocal = () => this.#find(lookup => findTimestamp(this.#current().segments, timestamp, lookup));
    return offsetForTimestamp(this.#current(), timestamp, findLocal, tierTimeoutMs);
  }

  /**
   * Finds the first record with the largest timestamp (KIP-734); undefined if no record has one. Fails as
   * {@link offsetForTimestamp} does.
   */
  async maxTimestamp(): Promise<Found> {
    return this.#find(lookup => findMaxTimestamp(this.#current().segments, lookup));
  }

  /**
   * The aborted transactions with records from `startOffset` to below `endOffset`, in the order of their markers.
   * Consumers with `read_committed` skip their records.
   */
  async abortedTransactions(
    startOffset: Offset,
    endOffset: Offset,
  ): Promise<readonly AbortedTransaction[] | Failure> {
    return abortedTransactions(this.#current(), startOffset, endOffset, () =>
      this.localAborts(startOffset, endOffset),
    );
  }

  /** The {@link abortedTransactions} whose markers are in local segments. */
  localAborts(startOffset: Offset, endOffset: Offset): Promise<readonly AbortedTransaction[] | Failure> {
    return this.#find(async ({ pacer }) => {
      const { damage, segments } = this.#current();
      const { transactionsRefusal } = damage;
      if (transactionsRefusal !== undefined) return transactionsRefusal;
      const found: AbortedTransaction[] = [];
      for (const segment of segments.withAbortsFrom(startOffset)) {
        if (segment.transactionIndex().collect(startOffset, endOffset, found)) break;
        if (pacer.step()) await pacer.rest();
      }
      return found;
    });
  }

  async #find<T>(find: (lookup: Lookup) => Promise<T | Failure>): Promise<T | Failure> {
    for (;;) {
      const refused = this.#refusal();
      if (refused !== undefined) return refused;
      const { damage, localLogStartOffset: startOffset, endOffset, services } = this.#current();
      const found = await this.#stable(() =>
        find({
          startOffset,
          endOffset,
          pacer: new Pacer(services.clock),
          read: (offset, bounds) => this.readDeleted(offset, bounds),
          refusalBelow: offset => damage.refusalBelow(offset),
        }),
      );
      const hasMoved = failed(found) && this.#current().localLogStartOffset !== startOffset;
      if (found !== 'changed' && !hasMoved) return found;
    }
  }
}

/** The bounds of a read whose batches pass through memory, to be verified. */
function verifying({ maxBytes, upTo, minOneBatch, isUrgent }: ReadBounds): ReadBounds {
  return { maxBytes, upTo, minOneBatch, maxRangeBytes: 0, isUrgent, isTrusting: false };
}
