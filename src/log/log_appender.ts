import { assert } from '../model/assert.ts';
import { type Failure, failed } from '../model/failure.ts';
import type { LeaderEpoch } from '../model/ids.ts';
import { minOffset, type Offset, offsetAfter } from '../model/ids.ts';
import { NO_TIMESTAMP } from '../records/record.ts';
import type { RecordBatch } from '../records/record_batch.ts';
import {
  type AcceptedBatches,
  acceptFollowerBatches,
  checkLeaderBatches,
  splitForSegments,
} from './append_checks.ts';
import { LogRepair } from './damage/log_repair.ts';
import { abortMarker } from './damage/lost_markers.ts';
import { fillerOf } from './files/holes.ts';
import { MAX_RELATIVE_OFFSET } from './indexes/offset_index.ts';
import type { LogConfig } from './log_config.ts';
import type { LogCore } from './log_core.ts';
import type { Appended, FollowerAppendOptions, LeaderAppendOptions } from './log_types.ts';
import { applyToProducers } from './producers/batch_effects.ts';
import type { Segment } from './segments/segment.ts';
import type { WriteKind } from './space/directory_room.ts';
import { isOutOfSpace } from './space/reserve_file.ts';

/** The highest file position that an index can hold. */
const MAX_SEGMENT_BYTES = 0x7fffffff;
/**
 * A leader defers the sync of a smaller append, so that followers get the records before the sync takes a core. With full
 * batches nobody notices these microseconds, and the second turn of the event loop costs CPU time.
 */
const FULL_BATCH_BYTES = 64 * 1024;

/** A larger loss is a damaged checkpoint, not records. It would take 512 segments to skip it. */
const MAX_SKIPPED_OFFSETS = 2n ** 40n;

/** Appends to a log: see {@link PartitionLog}. */
export class LogAppender {
  readonly #core: LogCore;

  constructor(core: LogCore) {
    this.#core = core;
  }

  appendAsLeader(
    records: Buffer,
    {
      budget,
      isChecked,
      leaderEpoch,
      markerProtocol,
      origin,
      schemas,
      transaction,
      writeKind,
    }: LeaderAppendOptions,
  ): Appended | Failure {
    const core = this.#core;
    this.#assertNotTruncating();
    if (core.failure !== undefined) return core.failure;
    const refusal = this.#admit(records, writeKind);
    if (refusal !== undefined) return refusal;
    const { config, epochs, producers, logStartOffset } = core;
    const latestEpoch = epochs.latest?.leaderEpoch ?? leaderEpoch;
    if (leaderEpoch < latestEpoch)
      assert(false, `${core.name} is appended to in leader epoch ${leaderEpoch}, after ${latestEpoch}`);
    const nowMs = core.services.clock.nowMs();
    const checked = checkLeaderBatches(records, {
      budget,
      config,
      isChecked,
      markerProtocol,
      nowMs,
      machineMs: core.services.clock.machineNowMs?.(),
      origin,
      producers,
      schemas,
      transaction,
    });
    if (failed(checked)) return checked;
    if (checked.duplicate !== undefined) {
      const { lastOffset, offsetDelta, timestamp } = checked.duplicate;
      const firstOffset = offsetAfter(lastOffset, -offsetDelta);
      return { firstOffset, lastOffset, timestamp, logStartOffset, isDuplicate: true };
    }
    const isAppendTime = config.messageTimestampType === 'LogAppendTime';
    let offset = core.endOffset;
    for (const batch of checked.batches) {
      batch.baseOffset = offset;
      batch.partitionLeaderEpoch = leaderEpoch;
      if (isAppendTime) batch.setMaxTimestamp(BigInt(nowMs), true);
      offset = batch.nextOffset;
    }
    const timestamp = isAppendTime ? BigInt(nowMs) : NO_TIMESTAMP;
    const { chunk, batches } = checked;
    producers.setLive(true);
    const appended = this.#append(chunk, batches, timestamp, writeKind);
    if (failed(appended)) return appended;
    if (chunk.length < FULL_BATCH_BYTES) core.persistence.deferSync();
    core.durability.appended(chunk);
    return appended;
  }

  appendAsFollower(
    records: Buffer,
    { isInSync = false, isLent, leaderEpoch, writeKind }: FollowerAppendOptions,
  ): Appended | Failure | undefined {
    const core = this.#core;
    this.#assertNotTruncating();
    if (core.failure !== undefined) return core.failure;
    core.producers.setLive(isInSync);
    const accepted =
      this.#admit(records, writeKind) ?? acceptFollowerBatches(records, core.endOffset, leaderEpoch);
    return failed(accepted) ? accepted : this.appendAccepted(accepted, isLent, writeKind);
  }

  /** Appends batches of the leader that {@link acceptFollowerBatches} has checked. */
  appendAccepted(
    accepted: AcceptedBatches,
    isLent = false,
    writeKind?: WriteKind,
  ): Appended | Failure | undefined {
    let appended: Appended | undefined;
    for (const { chunk, batches } of splitForSegments(accepted, this.#core.config.segmentBytes)) {
      const part = this.#append(chunk, batches, NO_TIMESTAMP, writeKind, isLent);
      if (failed(part)) return part;
      this.#core.durability.appended(chunk);
      appended = appended === undefined ? part : { ...part, firstOffset: appended.firstOffset };
    }
    return appended;
  }

  /**
   * Fills the lost offsets after the log's end with batches without records. Open transactions are aborted first, since
   * their markers may be among the lost (`lost_markers.ts`).
   */
  skipLostOffsets(lostEnd: Offset, leaderEpoch: LeaderEpoch): Failure | undefined {
    const core = this.#core;
    if (lostEnd <= core.endOffset || lostEnd - core.endOffset > MAX_SKIPPED_OFFSETS) return undefined;
    const open = [...core.producers.producers].filter(each => each.transactionFirstOffset !== undefined);
    // Their producers may still commit, and would never learn that these records are gone.
    const offset = open.map(each => each.transactionFirstOffset!).reduce(minOffset, core.endOffset);
    if (offset < core.endOffset) void new LogRepair(core).report({ offset, endOffset: core.endOffset });
    for (const producer of open) {
      const marker = abortMarker(producer, core.endOffset);
      marker.partitionLeaderEpoch = leaderEpoch;
      const appended = this.appendAsFollower(marker.buffer, { leaderEpoch });
      if (failed(appended)) return appended;
      core.environment.logger.error('Aborted a transaction whose end may be among lost records', {
        producerId: producer.producerId,
      });
    }
    while (core.endOffset < lostEnd) {
      const offset = core.endOffset;
      const endOffset = minOffset(lostEnd, offsetAfter(offset, MAX_RELATIVE_OFFSET));
      const appended = this.appendAsFollower(fillerOf({ offset, endOffset, leaderEpoch }).buffer, {
        leaderEpoch,
      });
      if (failed(appended)) return appended;
    }
    return undefined;
  }

  #admit(records: Buffer, writeKind: WriteKind | undefined): Failure | undefined {
    return writeKind && this.#core.options.owner.room?.admit(records.length, writeKind);
  }

  #assertNotTruncating(): void {
    if (this.#core.isTruncating)
      assert(false, `${this.#core.directory} is appended to while it is truncated`);
  }

  #append(
    chunk: Buffer,
    batches: readonly RecordBatch[],
    timestamp: bigint,
    writeKind: WriteKind | undefined,
    isLent = false,
  ): Appended | Failure {
    const core = this.#core;
    const firstOffset = batches[0]!.baseOffset;
    const { lastOffset } = batches.at(-1)!;
    if (firstOffset < core.endOffset)
      assert(false, `${core.name} is appended to at offset ${firstOffset}, before its end ${core.endOffset}`);
    try {
      const refusal = this.#write(this.#segmentFor(chunk.length, batches), chunk, batches, writeKind);
      if (refusal !== undefined) return refusal;
    } catch (error) {
      return core.fail(error);
    }
    core.appendedUpTo(offsetAfter(lastOffset, 1));
    if (isLent) core.tail.appendLent(chunk, firstOffset, core.endOffset);
    else core.tail.append(chunk, firstOffset, core.endOffset);
    const { logStartOffset } = core;
    return { firstOffset, lastOffset, timestamp, logStartOffset, isDuplicate: false };
  }

  #write(
    segment: Segment,
    chunk: Buffer,
    batches: readonly RecordBatch[],
    writeKind: WriteKind | undefined,
  ): Failure | undefined {
    const { persistence, epochs, producers } = this.#core;
    let position = 0;
    const indexed = batches.map(({ lastOffset, maxTimestamp, sizeBytes }) => {
      position += sizeBytes;
      return { lastOffset, maxTimestamp, sizeBytes, position: position - sizeBytes };
    });
    // The copy of a compacted log may start with a gap, which belongs to the epoch of its first batch. It does not belong
    // to one in which this replica led without a record.
    if (segment.sizeBytes === 0 && (epochs.latest === undefined || this.#core.endOffset === 0n))
      epochs.assign(batches[0]!.partitionLeaderEpoch, this.#core.logStartOffset);
    try {
      segment.append(chunk, indexed);
    } catch (error) {
      const { room } = this.#core.options.owner;
      if (writeKind === undefined || room === undefined || !isOutOfSpace(error)) throw error;
      // Another program has filled the disk since it was measured. A part of the chunk may be in the file.
      segment.file.truncate(segment.sizeBytes);
      persistence.written(segment.file);
      this.#core.durability.request();
      return room.refuse(chunk.length);
    }
    persistence.written(segment.file);
    for (const batch of batches) {
      epochs.assign(batch.partitionLeaderEpoch, batch.baseOffset);
      applyToProducers(batch, producers, this.#core.config, transaction =>
        segment.growing.addTransaction(transaction),
      );
    }
    return undefined;
  }

  /** The segment for these batches: the active one, or a new one if the active one is full or too old. */
  #segmentFor(sizeBytes: number, batches: readonly RecordBatch[]): Segment {
    const { segments, persistence, endOffset } = this.#core;
    const { active } = segments;
    const { lastOffset } = batches.at(-1)!;
    const canHold = active.growing.canHold(lastOffset) && active.sizeBytes + sizeBytes <= MAX_SEGMENT_BYTES;
    // The name of a new segment may be lost in a crash until it is synced. With two such segments, losing the first
    // would leave a gap in the log. So the active segment grows a little more instead.
    if (canHold && (active.sizeBytes === 0 || persistence.isNewestUnnamed)) return active;
    if (canHold && !this.#isFull(active, sizeBytes, batches)) return active;
    return this.#core.roll(this.#baseOffsetFor(batches[0]!.baseOffset, lastOffset, endOffset));
  }

  /**
   * A new segment starts at the end of the log. If the leader's log has a gap there that is too wide for one segment,
   * it starts after the gap.
   */
  #baseOffsetFor(firstOffset: Offset, lastOffset: Offset, endOffset: Offset): Offset {
    return lastOffset - endOffset > BigInt(MAX_RELATIVE_OFFSET) ? firstOffset : endOffset;
  }

  #isFull(active: Segment, sizeBytes: number, batches: readonly RecordBatch[]): boolean {
    const { config, rollJitterMs, services } = this.#core;
    if (active.sizeBytes > config.segmentBytes - sizeBytes) return true;
    if (active.growing.isFull(config.segmentIndexBytes, batches.length)) return true;
    let latest = NO_TIMESTAMP;
    for (const { maxTimestamp } of batches) if (maxTimestamp > latest) latest = maxTimestamp;
    const first = active.firstTimestamp ?? NO_TIMESTAMP;
    const spanMs = first >= 0n ? Number(latest - first) : services.clock.nowMs() - active.createdMs;
    return spanMs > maxSegmentMs(config) - rollJitterMs;
  }
}

/** The active segment is not compacted, so it must be closed before `max.compaction.lag.ms` has passed. */
function maxSegmentMs({ segmentMs, cleanupPolicy, maxCompactionLagMs }: LogConfig): number {
  return cleanupPolicy.compact ? Math.min(segmentMs, maxCompactionLagMs) : segmentMs;
}
