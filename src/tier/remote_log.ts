import { decodeCheckpoint } from '../log/files/checkpoint_file.ts';
import type { AbortedTransaction } from '../log/indexes/transaction_index.ts';
import { LEADER_EPOCH_FORMAT } from '../log/leader_epochs.ts';
import type { LogRead } from '../log/log_types.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import { applyToProducers } from '../log/producers/batch_effects.ts';
import { isForeign } from '../log/producers/imported_producers.ts';
import type { ProducerEntry } from '../log/producers/producer_entry.ts';
import { decodeProducerSnapshot } from '../log/producers/producer_snapshot.ts';
import { ProducerState } from '../log/producers/producer_state.ts';
import type { ReadBounds } from '../log/segments/tail_cache.ts';
import type {
  LocalStart,
  Remote,
  RemoteFile,
  RemotePart,
  RemoteStart,
  RemoteStatus,
} from '../log/tiering/remote_part.ts';
import { type FoundTimestamp, searchBatch } from '../log/timestamp_lookup.ts';
import { formerIdsOf } from '../metadata/tiered_topics.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asOffset, maxOffset, minOffset, type Offset } from '../model/ids.ts';
import { MAX_TIMER_MS } from '../model/limits.ts';
import { withTimeout } from '../model/tasks/deadline.ts';
import { splitBatches } from '../records/split_batches.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import type { Catalog } from './catalog/catalog.ts';
import type { CatalogShard } from './catalog/catalog_shard.ts';
import { type Extent, Extents } from './catalog/extents.ts';
import { type PartitionSegments, type RemoteSegment, SegmentState } from './catalog/remote_segments.ts';
import type { Downloads } from './objects/downloads.ts';
import { BLOCK_BYTES } from './objects/manifest.ts';
import { SegmentReader } from './objects/segment_reader.ts';
import { need, run, type Steps } from './steps.ts';
import { type TierParts, unavailable } from './tier_parts.ts';

/** A failed read counts as a problem for this long. */
const READ_PROBLEM_MS = 45_000;
/** The memory of an aborted transaction. */
const ABORT_BYTES = 128;

export interface ReadParts {
  readonly parts: TierParts;
  readonly catalog: Catalog;
  readonly downloads: Downloads;
}

/** The remote part of one replica's log: finds its segments, and reads them. */
export class RemoteLog implements RemotePart {
  readonly #shared: ReadParts;
  readonly #log: PartitionLog;
  #extents: { readonly key: string; readonly value: Extents } | undefined;
  #failedRead: { readonly message: string; readonly atMs: number } | undefined;
  work: RemoteStatus['work'] = { pendingBytes: 0, pendingSegments: 0, problem: undefined };

  constructor(shared: ReadParts, log: PartitionLog) {
    this.#shared = shared;
    this.#log = log;
  }

  /** A topic that was undeleted also has the segments of its former ids. */
  get #topicIds(): string[] {
    const { topic: name, topicId } = this.#log;
    return [
      ...formerIdsOf(this.#shared.parts.image().configs.of({ type: ConfigResourceType.TOPIC, name })),
      topicId!,
    ];
  }

  #shardOf(id: string): CatalogShard | Failure {
    return this.#shared.catalog.shardOf({ id, partition: this.#log.partition });
  }

  /** Reads the news of the catalog. */
  async refresh(): Promise<Failure | undefined> {
    const shards = this.#topicIds.map(id => this.#shardOf(id));
    return (await Promise.all(shards.map(shard => (failed(shard) ? shard : shard.refresh())))).find(failed);
  }

  /** The entries of the catalog; none until all are loaded. */
  get listed(): PartitionSegments[] {
    const found: PartitionSegments[] = [];
    for (const id of this.#topicIds) {
      const shard = this.#shardOf(id);
      if (failed(shard) || !shard.isLoaded) return [];
      const segments = shard.segments.of({ id, partition: this.#log.partition });
      if (segments !== undefined) found.push(segments);
    }
    return found;
  }

  get segments(): RemoteSegment[] {
    return this.listed.flatMap(({ byId }) => [...byId.values()]);
  }

  get copied(): RemoteSegment[] {
    return this.segments.filter(({ state }) => state === SegmentState.copied);
  }

  get extents(): Extents {
    const { latestLeaderEpoch, leaderEpochs, truncationCount } = this.#log;
    const key = [truncationCount, latestLeaderEpoch, ...this.listed.map(({ version }) => version)].join();
    if (this.#extents?.key !== key) this.#extents = { key, value: new Extents(this.copied, leaderEpochs) };
    return this.#extents.value;
  }

  get status(): RemoteStatus {
    const { all, sizeBytes } = this.extents;
    const isRecent =
      this.#shared.parts.clock.monotonicMs() - (this.#failedRead?.atMs ?? -Infinity) < READ_PROBLEM_MS;
    return {
      sizeBytes,
      segmentCount: all.length,
      work: this.work,
      readProblem: isRecent ? this.#failedRead!.message : undefined,
    };
  }

  get fetchWaitMs(): number {
    return this.#shared.parts.settings().remoteFetchMaxWaitMs;
  }

  get servesFollowers(): boolean {
    const last = this.extents.at(asOffset(this.#log.localLogStartOffset - 1n));
    return last !== undefined && last.endOffset < last.segment.endOffset;
  }

  #run<T>(steps: Steps<T | Failure>): Remote<T> {
    const { truncationCount } = this.#log;
    const end = (result: T | Failure) => {
      if (this.#log.truncationCount !== truncationCount)
        return unavailable('The log was truncated during the read');
      if (failed(result) && result.code === Errors.REPLICA_NOT_AVAILABLE)
        this.#failedRead = { message: result.message, atMs: this.#shared.parts.clock.monotonicMs() };
      return result;
    };
    const result = run<T>(steps);
    return result instanceof Promise ? result.then(end) : end(result);
  }

  #readerOf(segment: RemoteSegment): SegmentReader {
    return new SegmentReader(this.#shared.parts, this.#shared.downloads, segment);
  }

  /** A gap is never skipped: only an operator may give records up. */
  *#extentAt(offset: Offset): Steps<Extent> {
    const known = this.extents.at(offset);
    if (known !== undefined) return known;
    yield* need(this.refresh());
    const { localLogStartOffset, logStartOffset, partition, topic } = this.#log;
    const [next] = this.extents.from(offset);
    if (next !== undefined && next.startOffset <= offset) return next;
    const text = `Tiered storage has no segment of ${topic}-${partition} from offset ${offset} to below ${next?.startOffset ?? localLogStartOffset}`;
    return yield* need<Extent>(
      offset < logStartOffset ? new Failure(Errors.OFFSET_OUT_OF_RANGE, text) : unavailable(text),
    );
  }

  read(startOffset: Offset, bounds: ReadBounds): Remote<LogRead> {
    return this.#run(this.#read(startOffset, bounds));
  }

  *#read(offset: Offset, bounds: ReadBounds): Steps<LogRead | Failure> {
    const { endOffset, segment } = yield* this.#extentAt(offset);
    const read = yield* this.#readerOf(segment).read(offset, {
      ...bounds,
      upTo: minOffset(bounds.upTo, endOffset),
    });
    if (failed(read)) return read;
    if (read.hasMore) return { ...read, hasMore: read.nextOffset < bounds.upTo };
    // A log that was once compacted may have only a gap up to the end of the segment.
    return endOffset < bounds.upTo
      ? yield* need(this.#log.read(endOffset, { ...bounds, maxRangeBytes: 0 }))
      : read;
  }

  abortedTransactions(startOffset: Offset, endOffset: Offset): Remote<readonly AbortedTransaction[]> {
    return this.#run(this.#aborted(startOffset, endOffset));
  }

  *#aborted(startOffset: Offset, endOffset: Offset): Steps<readonly AbortedTransaction[] | Failure> {
    const extent = yield* this.#extentAt(startOffset);
    if (endOffset > extent.endOffset) return yield* this.#abortsFrom(startOffset, endOffset);
    const inside = yield* this.#abortsIn(extent, startOffset, endOffset);
    // The markers of a transaction that crosses the end may be far away, so they are looked for once.
    const { lastStableOffset, truncationCount } = this.#log;
    const key = `${extent.segment.id}:aborts:${this.#log.topicId}:${truncationCount}:${minOffset(extent.endOffset, lastStableOffset)}`;
    const later = yield* need(
      this.#shared.downloads.cached(key, async () => {
        const value = await run<readonly AbortedTransaction[]>(this.#abortsAfter(extent));
        return failed(value) ? value : { value, sizeBytes: value.length * ABORT_BYTES };
      }),
    );
    return [...inside, ...later.filter(({ firstOffset }) => firstOffset < endOffset)];
  }

  *#abortsAfter(extent: Extent): Steps<readonly AbortedTransaction[]> {
    const { endOffset } = extent;
    return (yield* this.#isSettled(extent, endOffset)) ? [] : yield* this.#abortsFrom(endOffset, endOffset);
  }

  /** The aborted transactions that began below `endOffset`, with markers from `markersFrom` on. */
  *#abortsFrom(markersFrom: Offset, endOffset: Offset): Steps<readonly AbortedTransaction[]> {
    let found: readonly AbortedTransaction[] = [];
    for (let offset = markersFrom; ; ) {
      const isLocal = () => offset >= this.#log.localLogStartOffset;
      const wasLacking = this.#log.tiering.lacksProducers;
      const local = isLocal() ? yield* need(this.#log.reads.localAborts(offset, endOffset)) : undefined;
      if (local !== undefined && (wasLacking || this.#log.tiering.lacksProducers))
        yield unavailable('The producer snapshot at the local log start is lost, and is being rebuilt');
      if (local !== undefined && isLocal()) return found.concat(local);
      const extent = yield* this.#extentAt(offset);
      found = found.concat(yield* this.#abortsIn(extent, offset, endOffset));
      if (yield* this.#isSettled(extent, endOffset)) return found;
      offset = extent.endOffset;
    }
  }

  *#abortsIn(extent: Extent, markersFrom: Offset, endOffset: Offset): Steps<AbortedTransaction[]> {
    const found: AbortedTransaction[] = [];
    if (extent.segment.hasAborts)
      (yield* need(this.#readerOf(extent.segment).head())).aborts.collect(markersFrom, endOffset, found);
    return found.filter(({ lastOffset }) => lastOffset < extent.endOffset);
  }

  /** Whether all transactions that began below `offset` are known to have ended by the end of the extent. */
  *#isSettled({ endOffset, segment }: Extent, offset: Offset): Steps<boolean> {
    if (endOffset < offset || endOffset < segment.endOffset) return false;
    const producers = decodeProducerSnapshot(
      (yield* need(this.#readerOf(segment).head())).indexes.producerSnapshot,
    );
    return (
      typeof producers !== 'string' &&
      producers.every(({ transactionFirstOffset = offset }) => transactionFirstOffset >= offset)
    );
  }

  async offsetForTimestamp(
    timestamp: bigint,
    endOffset: Offset,
    requestedMs?: number,
  ): Promise<FoundTimestamp | undefined | Failure> {
    const { clock, settings } = this.#shared.parts;
    const timeoutMs = Math.min(requestedMs ?? settings().remoteListOffsetsRequestTimeoutMs, MAX_TIMER_MS);
    const finding = async () => ({ found: await this.#run(this.#find(timestamp, endOffset)) });
    const result = await withTimeout(clock, timeoutMs, finding());
    if (result === undefined)
      return new Failure(Errors.REQUEST_TIMED_OUT, `Tiered storage did not answer within ${timeoutMs} ms`);
    return failed(result.found) && result.found.code === Errors.OFFSET_OUT_OF_RANGE
      ? unavailable(result.found.message)
      : result.found;
  }

  *#find(timestamp: bigint, endOffset: Offset): Steps<FoundTimestamp | undefined | Failure> {
    const start = this.#log.logStartOffset;
    const covered = this.extents.endFrom(start);
    if (covered < endOffset) yield* need(this.refresh());
    let offset = start;
    for (const { segment, startOffset, endOffset: upTo } of this.extents.from(start)) {
      if (offset >= endOffset || startOffset > offset) break;
      const found =
        segment.latestMs < timestamp
          ? undefined
          : yield* this.#findIn({ segment, startOffset: offset, endOffset: upTo }, timestamp);
      if (found !== undefined) return found;
      offset = upTo;
    }
    return offset >= endOffset
      ? undefined
      : unavailable(`Tiered storage has no segment with offset ${offset}`);
  }

  *#findIn(
    { endOffset: upTo, segment, startOffset }: Extent,
    timestamp: bigint,
  ): Steps<FoundTimestamp | undefined | Failure> {
    const reader = this.#readerOf(segment);
    for (let offset = maxOffset(startOffset, yield* reader.offsetBefore(timestamp)); ; ) {
      const read = yield* need<LogRead>(
        yield* reader.read(offset, { maxBytes: BLOCK_BYTES, upTo, minOneBatch: true }),
      );
      if (read.sizeBytes === 0) return undefined;
      for (const batch of splitBatches(read.chunks[0]!).batches) {
        if (batch.maxTimestamp < timestamp) continue;
        const found = searchBatch(
          batch,
          record => record.timestamp >= timestamp && record.offset >= startOffset,
        );
        if (found !== undefined) return found;
      }
      offset = read.nextOffset;
    }
  }

  async tieredEnd(): Promise<Offset | Failure> {
    const failure = this.#shared.catalog.topic && (await this.refresh());
    return failure ?? this.extents.endFrom(this.#log.localLogStartOffset);
  }

  async startsFrom(offset: Offset): Promise<readonly RemoteStart[] | Failure> {
    return (
      (await this.refresh()) ??
      this.copied
        .filter(({ endOffset, startOffset }) => startOffset <= offset && offset <= endOffset)
        .sort((one, other) => Number(one.endOffset - other.endOffset))
        .map(segment => ({
          offset: segment.endOffset,
          leaderEpoch: segment.epochs.at(-1)!.leaderEpoch,
          load: () => this.#run(this.#stateAfter(segment)),
        }))
    );
  }

  *#stateAfter(segment: RemoteSegment): Steps<LocalStart | Failure> {
    const reader = this.#readerOf(segment);
    const { leaderEpoch, producerSnapshot } = (yield* need(reader.head())).indexes;
    const epochs = decodeCheckpoint(LEADER_EPOCH_FORMAT, leaderEpoch.toString(), '');
    if (failed(epochs) || typeof decodeProducerSnapshot(producerSnapshot) === 'string')
      return reader.invalid('indexes', 'its leader epochs or its producer snapshot are damaged');
    const offset = segment.endOffset;
    return { offset, producerSnapshot, epochs: epochs.filter(({ startOffset }) => startOffset < offset) };
  }

  /** The producer state at a remote offset or at the local log start, from the last remote snapshot and the batches after it. */
  async producersAt(upTo: Offset): Promise<ProducerState | Failure> {
    const { config, logStartOffset } = this.#log;
    const last = this.extents
      .from(logStartOffset)
      .findLast(({ endOffset, segment }) => endOffset <= upTo && endOffset === segment.endOffset);
    const start = last && (await this.#run(this.#stateAfter(last.segment)));
    if (failed(start)) return start;
    const state = new ProducerState(start?.offset ?? logStartOffset);
    if (start !== undefined) state.load(decodeProducerSnapshot(start.producerSnapshot) as ProducerEntry[]);
    if (isForeign(start?.epochs.at(-1)?.leaderEpoch, config)) state.forgetIdle();
    while (state.endOffset < upTo) {
      const read = await this.read(state.endOffset, { maxBytes: BLOCK_BYTES, upTo, minOneBatch: true });
      if (failed(read)) return read;
      for (const batch of splitBatches(Buffer.concat(read.chunks)).batches)
        applyToProducers(batch, state, config, () => {});
      if (read.sizeBytes === 0) state.endOffset = upTo;
    }
    return state;
  }

  get files(): readonly RemoteFile[] {
    return this.extents.all.map(({ endOffset, segment, startOffset }) => ({
      baseOffset: startOffset,
      endOffset,
      sizeBytes: segment.sizeBytes,
      read: offset =>
        this.#run(
          this.#readerOf(segment).read(offset, { maxBytes: BLOCK_BYTES, upTo: endOffset, minOneBatch: true }),
        ),
    }));
  }
}
