import { assert } from '../../model/assert.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import { keepLostBytes, type Loss } from '../damage/damage_files.ts';
import type { SyncedPart } from '../damage/synced_part.ts';
import { writeFile } from '../files/durable_file.ts';
import { FileState } from '../files/file_names.ts';
import { MAX_RELATIVE_OFFSET } from '../indexes/offset_index.ts';
import { SegmentIndexes } from '../indexes/segment_indexes.ts';
import type { EpochEntry, LeaderEpochs } from '../leader_epochs.ts';
import { contradictsEpoch, epochOfBatch } from '../leader_epochs.ts';
import { applyToProducers } from '../producers/batch_effects.ts';
import type { ImportBoundary } from '../producers/imported_producers.ts';
import { loadProducers, snapshotPath } from '../producers/producer_loader.ts';
import { encodeProducerSnapshot } from '../producers/producer_snapshot.ts';
import { ProducerState } from '../producers/producer_state.ts';
import { batchSizeAt, lastOffsetAt, maxTimestampAt } from '../segments/batch_headers.ts';
import { type ScannedBatch, type ScanResult, scanBatches, scanHeadersNow } from '../segments/batch_scan.ts';
import type { Segment } from '../segments/segment.ts';
import type { SegmentEnvironment } from '../segments/segment_environment.ts';
import { assessLog, type Completeness, type FoundEnd } from './assess_log.ts';
import type { LogEvidence } from './log_evidence.ts';

/** If a recovery takes longer than this, its progress is logged at this interval. */
const PROGRESS_INTERVAL_MS = 1_000;
/** Bytes that are written again at a time. */
const REWRITE_BYTES = 1_048_576;

/** The findings and repairs of a recovery. */
export interface RecoveryReport {
  /** Bytes whose checksums were verified. */
  checkedBytes: number;
  /** Bytes that were truncated after the last valid batch. */
  truncatedBytes: number;
  /** Later segments that were deleted, and their bytes. */
  deletedSegments: Offset[];
  deletedBytes: number;
  /** Why the log was truncated; undefined if it was not. */
  reason: string | undefined;
  /** Synced records that are missing at the end of the log. */
  loss?: Loss;
  durationMs: number;
}

/** The report of a log that needed no check. */
export function emptyReport(): RecoveryReport {
  return {
    checkedBytes: 0,
    truncatedBytes: 0,
    deletedSegments: [],
    deletedBytes: 0,
    reason: undefined,
    durationMs: 0,
  };
}

interface RecoveryOptions {
  readonly clock: Clock;
  readonly config: ImportBoundary;
  /** Where the check starts. */
  readonly recoveryPoint: Offset;
  /**
   * Everything below this offset was on the disk for certain. It is never truncated, even if the check finds damage.
   */
  readonly trustedOffset: Offset;
  readonly logStartOffset: Offset;
  /** The segments of the log, in order. Deleted ones are removed from the list. */
  readonly segments: Segment[];
  /** Offsets of the producer snapshots on the disk, in rising order. */
  readonly snapshots: Offset[];
  readonly epochs: LeaderEpochs;
  readonly producerIdExpirationMs: number;
  readonly evidence: LogEvidence;
  readonly synced: SyncedPart;
  /** Whether the producer snapshots of the checked segments may lack repaired records, and are written again. */
  readonly hasStaleSnapshots: boolean;
}

interface SegmentScan extends ScanResult {
  /** Whether a synced batch has an unexpected offset or leader epoch. */
  readonly isSuspect: boolean;
  /** Position after the last batch that is known to be synced. */
  readonly syncedPosition: number;
}

/** Where the check of a segment starts. */
interface Start {
  readonly position: number;
  /** Base offset of the batch at {@link position}. */
  readonly offset: Offset;
  readonly indexes: SegmentIndexes;
}

/**
 * Checks a log from its recovery point on after an unclean shutdown: the length, format, checksum and offsets of every
 * batch. That includes a kill of the process alone, because a remount or a failed write-back loses unsynced pages
 * without a trace. Invalid bytes in the part that is known to be synced are damage: they become holes, and the check goes
 * on after them. At the first other invalid byte the log is truncated, as after a torn write. The indexes, leader epochs
 * and producer state of the checked part are rebuilt.
 *
 * Records above the synced part are written again. Their fsync may have failed as the process was killed, and then the
 * system would never write them.
 *
 * A recovery may be interrupted at any point and run again. Later segments are deleted first, from the last one on, and
 * then the damaged one is truncated. So there is never a gap in the log.
 */
export class Recovery {
  readonly #environment: SegmentEnvironment;
  readonly #options: RecoveryOptions;
  #producers: ProducerState;
  readonly report = emptyReport();
  /** The epoch that the last scanned batch has begun, if that batch is deleted and nothing confirms it. */
  #doubtedEpoch: EpochEntry | undefined;
  #completeness: Completeness | undefined;
  #totalBytes = 0;
  #startedMs: number;
  #loggedMs: number;

  constructor(environment: SegmentEnvironment, options: RecoveryOptions) {
    this.#environment = environment;
    this.#options = options;
    this.#producers = new ProducerState(asOffset(0n));
    this.#startedMs = options.clock.monotonicMs();
    this.#loggedMs = this.#startedMs;
  }

  /**
   * Checks the log and repairs it.
   * @returns the producer state at the end of the log
   * @throws {DiskError}
   */
  async run(): Promise<ProducerState> {
    const { segments, recoveryPoint, clock } = this.#options;
    const first = Math.max(
      0,
      segments.findLastIndex(segment => segment.baseOffset <= recoveryPoint),
    );
    for (let isDone = segments.length === 0; !isDone; ) {
      const start = this.#start(segments[first]!);
      await this.#prepare(first, start);
      isDone = (await this.#check(first, start)) !== 'found holes';
    }
    this.report.durationMs = clock.monotonicMs() - this.#startedMs;
    this.#logReport();
    return this.#producers;
  }

  async #prepare(first: number, start: Start): Promise<void> {
    const { segments, epochs } = this.#options;
    this.#totalBytes = -start.position;
    for (const segment of segments.slice(first)) this.#totalBytes += segment.sizeBytes;
    epochs.truncateFromEnd(start.offset);
    this.#producers = await loadProducers(this.#environment, {
      ...this.#options,
      segments: segments.slice(0, first + 1),
      endOffset: start.offset,
      endPosition: start.position,
    });
  }

  /**
   * Finds where to start in the segment that has the recovery point. With valid indexes this is the recovery point.
   * Otherwise it is the start of the segment.
   */
  #start(segment: Segment): Start {
    const { stored, baseOffset } = segment;
    const indexes = this.#options.recoveryPoint > baseOffset && stored.exist ? stored.readNow() : undefined;
    const start = typeof indexes === 'object' ? this.#startAfter(segment, indexes) : undefined;
    return start ?? startOf(segment);
  }

  /** Walks from the last indexed batch before the recovery point to it. Undefined if the index is wrong. */
  #startAfter(segment: Segment, { offsets, times, transactions }: SegmentIndexes): Start | undefined {
    const { recoveryPoint } = this.#options;
    const { baseOffset, endOffset, sizeBytes } = segment;
    offsets.truncateTo(recoveryPoint);
    if (offsets.count === 0) return undefined;
    const { lastOffset: indexedOffset, lastPosition: from } = offsets;
    times.truncateTo(asOffset(indexedOffset + 1n));
    const indexes = new SegmentIndexes(offsets, times, transactions, { persisted: 'all' });
    const interval = this.#environment.indexIntervalBytes();
    const range = { from, to: sizeBytes, minOffset: baseOffset, endOffset };
    const { endPosition, nextOffset } = scanHeadersNow(segment.file, range, (chunk, at, position) => {
      const lastOffset = lastOffsetAt(chunk, at);
      if (lastOffset >= recoveryPoint || (position === from && lastOffset > indexedOffset)) return false;
      const maxTimestamp = maxTimestampAt(chunk, at);
      indexes.add({ lastOffset, maxTimestamp, position, sizeBytes: batchSizeAt(chunk, at) }, interval);
      return true;
    });
    if (endPosition === from) return undefined;
    transactions.truncateTo(nextOffset);
    indexes.noteTruncated();
    return { position: endPosition, offset: nextOffset, indexes };
  }

  /** Holes change what the batches mean, so the check has to start over when it has found some. */
  async #check(first: number, start: Start): Promise<'found holes' | undefined> {
    const { segments, trustedOffset, evidence, synced } = this.#options;
    for (let index = first; index < segments.length; index++) {
      const segment = segments[index]!;
      const next = segments[index + 1];
      const from = index === first ? start : startOf(segment);
      const isTrusted = next !== undefined && next.baseOffset <= trustedOffset;
      const scan = await this.#scan(segment, from, { verify: !isTrusted });
      const { problem, endPosition, nextOffset, syncedPosition } = scan;
      const mayBeDamaged =
        scan.isSuspect ||
        (problem !== undefined && (nextOffset < synced.endOffset || endPosition === from.position));
      if (mayBeDamaged && (await synced.inspect(segment, { isLast: next === undefined })))
        return 'found holes';
      const isSynced = isTrusted || (next !== undefined && next.baseOffset <= synced.endOffset);
      segment.recovered(from.indexes, isSynced ? next.baseOffset : nextOffset);
      await rewrite(segment, evidence.hadFailedSync ? from.position : syncedPosition, endPosition);
      if (problem !== undefined && !isSynced) return this.#truncate(index, endPosition, problem);
      if (problem !== undefined) this.#logDamage(segment, endPosition, problem);
      if (next === undefined) return undefined;
      if (!isTrusted && problem === undefined && this.#isCrashGap(nextOffset, next.baseOffset)) {
        const reason = `there is a gap between offset ${nextOffset} and segment ${next.baseOffset}`;
        if (!isSynced) return this.#truncate(index, segment.sizeBytes, reason);
        synced.addMissingEnd(segment, nextOffset, reason);
      }
      await this.#closeSegment(segment, next.baseOffset);
    }
    return undefined;
  }

  /** The verdict on the log. Its end is judged once: before a truncation, or else now. @throws {DiskError} */
  async assess(): Promise<Completeness> {
    const last = this.#options.segments.at(-1)!;
    return this.#completeness ?? (await this.#assessAt(last, last.sizeBytes, 'nothing'));
  }

  /** Judges a log whose valid batches end at `position` of a segment, and keeps what is left of lost records. */
  async #assessAt(
    segment: Segment,
    position: number,
    followedBy: FoundEnd['followedBy'],
  ): Promise<Completeness> {
    const { file, endOffset: offset, sizeBytes: endPosition } = segment;
    assert(this.#completeness === undefined, `the end of ${file.path} is judged twice`);
    const { completeness, loss } = assessLog(this.#options.evidence, { offset, followedBy });
    this.#completeness = completeness;
    if (loss === undefined) return completeness;
    assert(loss.offset === offset && loss.endOffset > offset, `the loss of ${file.path} is not at its end`);
    this.report.loss = loss;
    await keepLostBytes(this.#environment, file, { ...loss, position, endPosition });
    this.#environment.logger.error('a log ends before records that were on the disk', {
      path: file.path,
      ...loss,
    });
    return completeness;
  }

  #logDamage(segment: Segment, endPosition: number, problem: string): void {
    const { path } = segment.file;
    const { logger } = this.#environment;
    logger.error('a log is damaged in a part that was on the disk', { path, endPosition, problem });
  }

  /**
   * Whether a crash has caused the gap between two segments: the end of the first was lost, but not the second. Such a
   * gap has no producer snapshot at its end, because that is stored once everything before it is on the disk. If there
   * is a snapshot, a compaction has made the gap, here or at the leader. After a gap from a crash, nothing was
   * acknowledged, because the missing records were not acknowledged either.
   */
  #isCrashGap(previousEnd: Offset, baseOffset: Offset): boolean {
    const gap = baseOffset - previousEnd;
    // A new segment is also started if the offsets jump by more than a segment can hold.
    if (gap === 0n || gap > BigInt(MAX_RELATIVE_OFFSET)) return false;
    return !this.#options.snapshots.includes(baseOffset);
  }

  /**
   * Stores the indexes and the producer snapshot of a segment that is not the last one. The next one starts at
   * `nextOffset`.
   */
  async #closeSegment(segment: Segment, nextOffset: Offset): Promise<void> {
    const { disk } = this.#environment;
    const { snapshots } = this.#options;
    segment.complete();
    await segment.persistIndexes();
    segment.releaseIndexes();
    await segment.file.sync();
    const exists = snapshots.includes(nextOffset);
    if (exists && !this.#options.hasStaleSnapshots) return;
    const content = encodeProducerSnapshot(this.#producers.producers);
    await writeFile(disk, snapshotPath(this.#environment, nextOffset), content);
    if (!exists) snapshots.push(nextOffset);
    snapshots.sort((left, right) => (left < right ? -1 : 1));
  }

  async #scan(
    segment: Segment,
    { position: from, offset: minOffset, indexes }: Start,
    { verify }: { verify: boolean },
  ): Promise<SegmentScan> {
    const { epochs, synced } = this.#options;
    const holes = new Map(segment.file.holes.map(hole => [hole.position, hole]));
    let expected = minOffset;
    let syncedPosition = from;
    let isSuspect = false;
    const interval = this.#environment.indexIntervalBytes();
    const visit = ({ batch, position, sizeBytes }: ScannedBatch): void => {
      const { lastOffset, maxTimestamp, partitionLeaderEpoch, baseOffset } = batch;
      if (expected < synced.endOffset) {
        const hasOtherEpoch = contradictsEpoch(synced, partitionLeaderEpoch, baseOffset, batch.nextOffset);
        isSuspect ||= baseOffset !== expected || hasOtherEpoch;
        expected = batch.nextOffset;
        if (expected <= synced.endOffset) syncedPosition = position + sizeBytes;
      }
      indexes.add({ lastOffset, maxTimestamp, position, sizeBytes }, interval);
      // A compacted log may start with a gap, which belongs to the epoch of its first batch.
      this.#noteEpoch(batch, epochs.latest === undefined && position === 0 ? segment.baseOffset : baseOffset);
      const hole = holes.get(position);
      if (hole)
        for (const entry of synced.epochsIn(hole)) epochs.assign(entry.leaderEpoch, entry.startOffset);
      applyToProducers(batch, this.#producers, this.#options.config, transaction =>
        indexes.addTransaction(transaction),
      );
    };
    const { file, sizeBytes, endOffset } = segment;
    const range = { from, to: sizeBytes, minOffset, endOffset };
    const progress = (bytes: number): void => this.#progressed(bytes, segment);
    const result = await scanBatches(file, range, { verify, progress }, visit);
    return { ...result, isSuspect, syncedPosition };
  }

  /**
   * No checksum covers the epoch of a batch, and the stored epochs don't reach below the log start. So an epoch that only one
   * deleted batch has is dropped if the next batch goes on below it.
   */
  #noteEpoch(
    { partitionLeaderEpoch: epoch, baseOffset, nextOffset }: ScannedBatch['batch'],
    from: Offset,
  ): void {
    const { epochs, logStartOffset, synced } = this.#options;
    const doubted = this.#doubtedEpoch;
    const isRefuted =
      doubted !== undefined &&
      doubted === epochs.latest &&
      epoch < doubted.leaderEpoch &&
      epoch >= (epochs.entries.at(-2)?.leaderEpoch ?? 0);
    if (isRefuted) epochs.truncateFromEnd(doubted.startOffset);
    const isNew = epoch > (epochs.latest?.leaderEpoch ?? -1);
    if (isNew) epochs.assign(epoch, isRefuted ? doubted.startOffset : from);
    const isDoubted =
      isNew && nextOffset <= logStartOffset && epochOfBatch(synced, baseOffset, nextOffset) !== epoch;
    this.#doubtedEpoch = isDoubted ? epochs.latest : undefined;
  }

  #progressed(bytes: number, segment: Segment): void {
    this.report.checkedBytes += bytes;
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#loggedMs < PROGRESS_INTERVAL_MS) return;
    this.#loggedMs = nowMs;
    this.#environment.logger.info('checking a log that was not closed', {
      path: segment.file.path,
      checkedBytes: this.report.checkedBytes,
      totalBytes: this.#totalBytes,
      percent: Math.floor((100 * this.report.checkedBytes) / Math.max(1, this.#totalBytes)),
    });
  }

  /** Truncates the log at `position` of the segment at `index`. */
  async #truncate(index: number, position: number, reason: string): Promise<undefined> {
    const segment = this.#options.segments[index]!;
    this.report.reason = reason;
    await this.#assessAt(segment, position, position < segment.sizeBytes ? 'bytes' : 'segments');
    await this.#deleteFrom(index + 1);
    this.report.truncatedBytes = segment.sizeBytes - position;
    if (this.report.truncatedBytes > 0) {
      segment.truncateFile(position);
      await segment.file.sync();
    }
  }

  /** Deletes the segments from `index` on, the last one first. */
  async #deleteFrom(index: number): Promise<void> {
    const { disk, directory } = this.#environment;
    const { segments } = this.#options;
    while (segments.length > index) {
      const segment = segments.pop()!;
      this.report.deletedSegments.unshift(segment.baseOffset);
      this.report.deletedBytes += segment.sizeBytes;
      segment.rename(FileState.deleted);
      await disk.syncDirectory(directory);
      segment.remove();
    }
  }

  /** Deletes all records, because the log ends before its stored log start offset. @throws {DiskError} */
  async deleteAll(logStartOffset: Offset): Promise<ProducerState> {
    const endOffset = this.#options.segments.at(-1)?.endOffset;
    this.report.reason ??= `the log ends at offset ${endOffset}, before its start offset ${logStartOffset}`;
    await this.assess();
    await this.#deleteFrom(0);
    this.#options.epochs.clear();
    this.#logReport();
    return new ProducerState(logStartOffset);
  }

  #logReport(): void {
    const { logger, directory } = this.#environment;
    const { reason, ...facts } = this.report;
    if (reason !== undefined) logger.warn('truncated a log', { directory, reason, ...facts });
    else if (facts.checkedBytes > 0)
      // The directory logs a summary: after a crash all of its logs are checked.
      logger.debug('checked a log that was not closed', { directory, ...facts });
  }
}

function startOf({ baseOffset }: Segment): Start {
  return { position: 0, offset: baseOffset, indexes: SegmentIndexes.empty(baseOffset) };
}

/** Writes bytes again to the place where they are. @throws {DiskError} */
async function rewrite({ file }: Segment, from: number, to: number): Promise<void> {
  for (let position = from; position < to; ) {
    const bytes = await file.readStored(position, Math.min(REWRITE_BYTES, to - position));
    assert(bytes.length > 0, `${file.path} has become shorter while it is checked`);
    file.write(position, [bytes]);
    position += bytes.length;
  }
}
