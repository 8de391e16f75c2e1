import type { FetchedAnswer } from '../../client/consumer/fetch_request.ts';
import type { LogBounds } from '../../client/log_bounds.ts';
import { openTransactionsIn } from '../../imports/abort_open.ts';
import { importBatches } from '../../imports/import_batches.ts';
import { lastBatchOf } from '../../imports/last_batch.ts';
import { offsetsText, openGapsIn } from '../../log/files/holes.ts';
import type { PartitionLog } from '../../log/partition_log.ts';
import type { PartitionReport } from '../../messages/mirror/mirror_calls.ts';
import { importOwner, type MirroredTopic } from '../../metadata/image/mirror_image.ts';
import { FIRST_COPY } from '../../metadata/mirror_progress.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { LeaderEpoch, PartitionIndex } from '../../model/ids.ts';
import type { Clock, Logger } from '../../model/ports.ts';
import { beginsInOldFormat } from '../../records/old_formats.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { Partition } from '../../replica/partition.ts';
import type { Role } from '../../replica/role.ts';
import { continues, hasGaps, headerOf } from './continuity.ts';
import { MAX_CONVERTED_BYTES, readFetched } from './fetched_batches.ts';
import { LagClock } from './lag_clock.ts';
import { losesOnlyProcessedRecords } from './repartition_topic.ts';
import { type StopReason, stopText } from './stop_reasons.ts';

/** A partition waits for its followers and its disk while it is this far ahead of them. */
const MAX_UNCOMMITTED_BYTES = 8 * 1024 ** 2;
const MAX_PARTITION_BYTES = 4 * 1024 ** 2;
const RETRY_MS = 200;
/** The pause before a stopped partition, or one that this cluster can't write, is tried again. */
const SLOW_RETRY_MS = 2_000;
/** A source that has not answered for this time counts as disconnected. */
const SILENCE_MS = 5_000;
/** An idle source answers within this time. A longer silence counts as lag. */
const IDLE_ANSWER_MS = 1_000;
/** The shortest lag that counts as longer than delete.retention.ms. */
const MIN_RISKY_LAG_MS = 60_000;
/** A timestamp that is further ahead says nothing about the time at which its record was copied. */
const MAX_CLOCK_SKEW_MS = 60_000;
const NO_RECORDS = Buffer.alloc(0);

export type SourceAnswer = Pick<FetchedAnswer, 'errorCode' | 'highWatermark' | 'logStartOffset' | 'records'>;

interface CopyOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The last time at which the topic was level with the source; undefined if the cluster has not stored one. */
  readonly levelMs: bigint | undefined;
}

/** One partition in a fetch from the source. */
export interface FetchPosition {
  readonly copy: PartitionCopy;
  readonly fetchOffset: bigint;
  /** The end of the log when the fetch was sent. */
  readonly endOffset: bigint;
  readonly sourceEpoch: number;
  readonly maxBytes: number;
  /** The batch that the response must begin with. */
  readonly expected: RecordBatch | undefined;
}

/**
 * The copy of one partition, during one leader epoch of this broker.
 *
 *     unchecked → checked   the source has the last copied batch, or has deleted it
 *     checked → unchecked   any error, or another leader epoch at the source
 *     any → stopped         see {@link StopReason}
 *     stopped → checked     the reason is gone: a broker with old metadata may have reported it. Never after a final stop
 */
export class PartitionCopy {
  readonly topic: string;
  readonly partition: PartitionIndex;
  readonly name: string;
  readonly leaderEpoch: LeaderEpoch;
  entry: MirroredTopic;
  /** Whether the cluster stores first copies and what they skip. */
  storesProgress = false;
  /** The deleted records that the copy will pass over, once the metadata says so. */
  skip: MirroredTopic['skips'][number] | undefined;
  /** Set when the source's first and last offset, or its cleanup.policy, have to explain a response. */
  needs: 'bounds' | 'policy' | undefined;
  /** Whether the last records had to be converted. */
  hasOldFormats = false;
  /** A stop that has to be stored in the metadata, because its evidence can expire at the source. */
  finalStop: StopReason | undefined;
  readonly #replica: Partition;
  readonly #role: Role;
  readonly #log: PartitionLog;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #lag: LagClock;
  #lastBatch: RecordBatch | undefined | 'unread' = 'unread';
  /** The source's leader epoch in which its log was found to continue this one. */
  #checkedEpoch: number | undefined;
  /** The source's log start, once it was found to be above the offset to fetch. */
  #sourceStart = 0n;
  #sourceEnd = -1n;
  #heardMs = -Infinity;
  /** The last time at which a throttle or a quota kept the fetcher from asking. */
  #notAskedMs = -Infinity;
  #hasCaughtUp = false;
  /** Whether the source has said since the last interruption that it does not compact the topic. */
  #isUncompacted = false;
  readonly #guessesLag: boolean;
  /** The last time at which the log was empty. It has no use for tombstones that had expired by then. */
  #emptyMs = -Infinity;
  #notBeforeMs = 0;
  #uncommittedBytes = 0;
  #imports = 0;
  /** The highest producer id in the batches that this leader has seen. */
  #highestProducerId = -1n;
  #stop: StopReason | undefined;
  #problem = '';

  constructor(replica: Partition, entry: MirroredTopic, { clock, levelMs, logger }: CopyOptions) {
    this.name = replica.name;
    this.topic = replica.topic;
    this.partition = replica.index;
    this.leaderEpoch = replica.role.kind === 'leading' ? replica.role.epoch : replica.leaderEpoch;
    this.entry = entry;
    this.#replica = replica;
    this.#role = replica.role;
    this.#log = replica.log!;
    this.#clock = clock;
    this.#logger = logger;
    const topicMs = levelMs ?? entry.sinceMs;
    const recopyMs = this.#recopy?.sinceMs ?? 0n;
    this.#lag = new LagClock(this.#monotonicOf(recopyMs > topicMs ? recopyMs : topicMs));
    this.#guessesLag = levelMs === undefined;
  }

  #monotonicOf(timestamp: bigint): number {
    return this.#clock.monotonicMs() - Math.max(0, this.#clock.nowMs() - Number(timestamp));
  }

  /** Whether this broker still leads in the same epoch, and the topic takes the mirror's batches. */
  get isCurrent(): boolean {
    return this.#replica.role === this.#role && this.#replica.config.importStatus?.state === 'importing';
  }

  get endOffset(): bigint {
    return this.#log.endOffset;
  }

  get storedStop(): string | undefined {
    return this.entry.stops.find(({ index }) => index === this.partition)?.reason;
  }

  get #recopy(): MirroredTopic['recopies'][number] | undefined {
    return this.entry.recopies.find(({ index }) => index === this.partition);
  }

  get isActive(): boolean {
    return (
      this.isCurrent && this.entry.state === 'mirroring' && (this.finalStop ?? this.storedStop) === undefined
    );
  }

  get isUnread(): boolean {
    return this.#lastBatch === 'unread';
  }

  /** Whether only the commit of earlier batches keeps it from fetching. */
  get isAhead(): boolean {
    return this.#uncommittedBytes >= MAX_UNCOMMITTED_BYTES;
  }

  async readLastBatch(): Promise<void> {
    const batch = await lastBatchOf(this.#log);
    if (failed(batch)) return this.interrupt(batch.message);
    this.#lastBatch = batch && headerOf(batch.buffer);
    this.#noteProducers(batch === undefined ? [] : [batch]);
    // Clusters with a node of 0.2.0 have nothing better.
    if (
      this.#guessesLag &&
      batch !== undefined &&
      this.#sourceEnd < 0n &&
      batch.maxTimestamp <= this.#clock.nowMs() + MAX_CLOCK_SKEW_MS
    )
      this.#lag.wasCompleteAt(this.#monotonicOf(batch.maxTimestamp));
  }

  /** @returns undefined if the partition has to sit out this fetch */
  position(sourceEpoch: number, nowMs: number): FetchPosition | undefined {
    if (
      this.#lastBatch === 'unread' ||
      !this.isActive ||
      this.isAhead ||
      (this.needs ?? this.skip) !== undefined ||
      nowMs < this.#notBeforeMs
    )
      return undefined;
    const { endOffset } = this.#log;
    const isChecked = this.#checkedEpoch === sourceEpoch || this.#sourceStart >= endOffset;
    const expected = isChecked ? undefined : this.#lastBatch;
    const fetchOffset =
      this.#sourceStart > endOffset ? this.#sourceStart : (expected?.lastOffset ?? endOffset);
    const maxBytes = this.hasOldFormats ? MAX_CONVERTED_BYTES : MAX_PARTITION_BYTES;
    return { copy: this, fetchOffset, endOffset, sourceEpoch, maxBytes, expected };
  }

  notAsked(nowMs: number): void {
    this.#notAskedMs = nowMs;
  }

  /** Takes the source's answer without an error. */
  fetched(position: FetchPosition, answer: SourceAnswer): void {
    if (!this.isActive || this.isUnread || position.endOffset !== this.#log.endOffset) return;
    const fetched = answer.records?.[0] ?? NO_RECORDS;
    const read = readFetched(fetched);
    this.hasOldFormats = !failed(read) && read.isConverted;
    if (failed(read)) {
      this.stop('unreadable');
      return;
    }
    const { batches, records } = read;
    const reason = this.#findBreak(position, batches, { isConverted: beginsInOldFormat(fetched) });
    const [gap] = openGapsIn(records);
    if (gap !== undefined)
      this.interrupt(
        `The source is damaged at ${offsetsText(gap)}: start its other replicas, or run odradek cluster accept-loss there`,
        SLOW_RETRY_MS,
      );
    else if (reason === 'compacted' && !this.#replica.config.cleanupPolicy.compact) this.needs = 'policy';
    else if (reason !== undefined) this.stop(reason);
    else if (answer.highWatermark < position.endOffset) this.outOfRange();
    else if (position.expected === undefined || batches.length > 0)
      this.#accept(position, answer, { records, batches });
  }

  #findBreak(
    { endOffset, expected, fetchOffset }: FetchPosition,
    batches: readonly RecordBatch[],
    options: { readonly isConverted: boolean },
  ): StopReason | undefined {
    const [first] = batches;
    if (expected !== undefined && first !== undefined && !continues(expected, first, options))
      return first.isCrcValid() ? 'diverged' : 'unreadable';
    const nowMs = this.#clock.monotonicMs();
    const lagMs = Math.min(this.#lag.lagMs(this.#log.highWatermark, nowMs), nowMs - this.#emptyMs);
    const isLate =
      endOffset > 0n &&
      (this.#replica.config.cleanupPolicy.compact || !this.#isUncompacted) &&
      lagMs > Math.max(this.#replica.config.deleteRetentionMs, MIN_RISKY_LAG_MS);
    return isLate && hasGaps(batches, fetchOffset > endOffset ? fetchOffset : endOffset)
      ? 'compacted'
      : undefined;
  }

  #accept(
    { endOffset, fetchOffset, sourceEpoch }: FetchPosition,
    { highWatermark, logStartOffset }: SourceAnswer,
    { batches, records }: { readonly records: Buffer; readonly batches: readonly RecordBatch[] },
  ): void {
    const nowMs = this.#clock.monotonicMs();
    // The lag of a first copy counts from its start.
    if (endOffset === 0n && this.#emptyMs === -Infinity) this.#lag.wasCompleteAt(nowMs);
    if (endOffset === 0n) this.#emptyMs = nowMs;
    this.#checkedEpoch = sourceEpoch;
    this.#stop = undefined;
    this.#problem = '';
    this.#heardMs = nowMs;
    this.#sourceEnd = highWatermark;
    this.#lag.sourceEndedAt(highWatermark, nowMs);
    this.#hasCaughtUp ||= (batches.at(-1)?.nextOffset ?? fetchOffset) >= highWatermark;
    if (batches.length === 0 && (logStartOffset <= this.#log.logStartOffset || this.#imports > 0)) return;
    this.#noteProducers(batches);
    // A log can skip to the source's start only if that is its end too. Otherwise the start may lie inside a batch.
    const isEmpty = fetchOffset === highWatermark;
    const imported = importBatches(this.#replica, {
      owner: importOwner(this.entry.mirror),
      records,
      fromOffset: endOffset,
      logStartOffset,
      endOffset: isEmpty ? fetchOffset : undefined,
    });
    void this.#awaitImport(imported, records.length);
    if (this.#log.endOffset === endOffset) return;
    const last = batches.at(-1);
    this.#lastBatch = last?.nextOffset === this.#log.endOffset ? headerOf(last.buffer) : 'unread';
  }

  #noteProducers(batches: readonly RecordBatch[]): void {
    for (const { producerId } of batches)
      if (producerId > this.#highestProducerId) this.#highestProducerId = producerId;
  }

  /** The records stay out of this function: they would keep the whole response in memory while it waits. */
  async #awaitImport(imported: Promise<Failure | undefined>, length: number): Promise<void> {
    this.#imports++;
    this.#uncommittedBytes += length;
    const failure = await imported;
    this.#imports--;
    this.#uncommittedBytes -= length;
    if (failure?.code === Errors.CORRUPT_MESSAGE) this.stop('unreadable');
    else if (failure !== undefined)
      this.interrupt(`Cannot write the copy: ${failure.message}`, SLOW_RETRY_MS);
  }

  outOfRange(): void {
    this.#checkedEpoch = undefined;
    this.needs = 'bounds';
  }

  /** @param endOffset the end of the log when the source was asked */
  boundsFound(bounds: LogBounds | Failure, endOffset: bigint): void {
    this.needs = undefined;
    if (endOffset !== this.#log.endOffset) return;
    if (failed(bounds)) this.interrupt(bounds.message);
    else if (bounds.latest < endOffset) this.stop('truncated');
    else if (bounds.earliest > endOffset) this.#overtaken(bounds.earliest);
    else this.#sourceStart = bounds.earliest;
    if (!failed(bounds)) this.#sourceEnd = bounds.latest;
  }

  #overtaken(sourceStart: bigint): void {
    const { endOffset } = this.#log;
    const isFirstCopy =
      this.storesProgress &&
      (this.entry.catchUp === FIRST_COPY || this.#recopy !== undefined) &&
      !this.#hasCaughtUp;
    // Each open transaction needs one of the skipped offsets for its abort marker. The source may still delete more.
    const hasRoom = openTransactionsIn(this.#log).length <= sourceStart - endOffset;
    const isStart = endOffset === 0n && (isFirstCopy || !this.storesProgress);
    if (isStart || losesOnlyProcessedRecords(this.topic, this.#replica.config))
      this.#sourceStart = sourceStart;
    else if ((isFirstCopy && hasRoom) || endOffset === 0n)
      this.skip = { index: this.partition, count: sourceStart - endOffset, endOffset: sourceStart };
    else this.stop('overtaken');
  }

  skipStored(): void {
    const { count, endOffset } = this.skip!;
    [this.skip, this.#sourceStart] = [undefined, endOffset];
    const fields = { mirror: this.entry.mirror, partition: this.name, count, endOffset };
    this.#logger.warn('A first copy passes over records that the source has deleted meanwhile', fields);
  }

  /** Offsets are missing after a long lag. That is harmless unless the source compacts, as after transactions in Redpanda. */
  policyFound(policy: { readonly mayCompact: boolean } | Failure): void {
    this.needs = undefined;
    if (failed(policy)) this.interrupt(policy.message, SLOW_RETRY_MS);
    else if (policy.mayCompact) this.stop('compacted');
    else this.#isUncompacted = true;
  }

  interrupt(problem: string, pauseMs = RETRY_MS): void {
    this.#isUncompacted = false;
    this.#checkedEpoch = undefined;
    this.#problem = problem;
    this.#notBeforeMs = this.#clock.monotonicMs() + pauseMs;
  }

  stop(reason: StopReason): void {
    if (reason !== this.#stop) {
      this.#logger.warn(
        `Stopped mirroring ${this.#replica.name} at offset ${this.#log.endOffset}: ${stopText(reason)}`,
        { mirror: this.entry.mirror },
      );
    }
    this.#stop = reason;
    if (reason === 'diverged' || reason === 'compacted') this.finalStop = reason;
    this.interrupt('', SLOW_RETRY_MS);
  }

  report(): PartitionReport {
    const { endOffset, highWatermark, oldestTransaction } = this.#log;
    const nowMs = this.#clock.monotonicMs();
    const stopReason = this.storedStop ?? this.finalStop ?? this.#stop ?? '';
    const isConnected =
      stopReason === '' &&
      this.#checkedEpoch !== undefined &&
      nowMs - Math.max(this.#heardMs, this.#notAskedMs) < SILENCE_MS;
    const hasAll = isConnected && highWatermark >= this.#sourceEnd && nowMs - this.#heardMs < IDLE_ANSWER_MS;
    const lagMs = hasAll ? 0 : this.#lag.lagMs(highWatermark, nowMs);
    const lostOffsets = this.#lostOffsets;
    return {
      index: this.partition,
      leaderEpoch: this.leaderEpoch,
      endOffset,
      highWatermark: this.#replica.offsetsUnavailable() === undefined ? highWatermark : -1n,
      sourceOffset: this.#sourceEnd,
      lagMs: BigInt(Math.round(lagMs)),
      isConnected,
      transactionOffset: oldestTransaction?.firstOffset ?? -1n,
      highestProducerId: this.#highestProducerId,
      hasCaughtUp: this.#hasCaughtUp,
      stopReason,
      problem:
        stopReason === '' ? this.#problem || (lostOffsets && damageText(lostOffsets)) : stopText(stopReason),
      lostOffsets,
    };
  }

  /** Names copied records that are damaged or lost here. A lost end is fetched again, and counts as lag. */
  get #lostOffsets(): string {
    const { damage, logStartOffset } = this.#log;
    const lacking =
      damage.places.find(({ state }) => state !== 'skipped')?.hole ??
      damage.losses.find(loss => loss.endOffset > logStartOffset && !damage.endLosses.has(loss));
    return lacking === undefined ? '' : offsetsText(lacking);
  }
}

const damageText = (lostOffsets: string): string =>
  `the copy in this cluster has lost ${lostOffsets}. Unless another replica repairs it, delete the topic here, so that it is copied again, or run "odradek cluster accept-loss"`;
