import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, type LeaderEpoch, maxOffset, type Offset } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { CommittedBatch, LeaderAndEpoch, QuorumListener } from '../metadata_quorum.ts';
import type { OffsetAndEpoch } from '../offset_and_epoch.ts';
import type { QuorumCore } from '../quorum_core.ts';
import { batchValues, readSnapshotValues } from '../snapshots/snapshot_format.ts';
import { BOOTSTRAP_SNAPSHOT } from '../snapshots/snapshot_store.ts';
import { metadataBatches } from './metadata_batches.ts';

/** How much of the log is read for one call of the listener: changes of about 2,000 partitions. */
const READ_BYTES = 128 * 1024;
/** Listeners take long to apply so many records. */
const MANY_RECORDS = 1_000n;
const LOG_START = asOffset(0n);

/**
 * Delivers committed records to one listener, in order. It reads them from the log, one read at a time, so a slow
 * listener takes no memory.
 */
export class ListenerFeed {
  readonly #core: QuorumCore;
  readonly #listener: QuorumListener;
  /** The next offset to deliver; undefined before the first delivery. */
  #next: Offset | undefined;
  /** The epoch of the last record that was delivered. */
  #epoch: LeaderEpoch | undefined;
  /** The local log has committed records up to here, which need not be durable on this node. */
  #unsyncedEnd = LOG_START;
  /** The leader in the last call of the listener. */
  #lastLeader: LeaderAndEpoch | undefined;
  #hasToldOfReport = false;
  #isReading = false;
  #isClosed = false;

  constructor(core: QuorumCore, listener: QuorumListener) {
    this.#core = core;
    this.#listener = listener;
  }

  /** Delivers what is new. */
  advance(isHighWatermarkReported: boolean): void {
    if (this.#isClosed) return;
    this.#deliverLeader();
    if (isHighWatermarkReported && !this.#hasToldOfReport) {
      this.#hasToldOfReport = true;
      this.#listener.highWatermarkReported?.();
    }
    if (!this.#isReading && this.#hasMore) void this.#deliverCommitted();
  }

  close(): void {
    this.#isClosed = true;
  }

  /** The position from which the listener takes records that are not on this node's disk; undefined if it takes none. */
  get aheadPosition(): OffsetAndEpoch | undefined {
    if (this.#listener.readsAhead !== true || this.#next === undefined || this.#epoch === undefined)
      return undefined;
    return { offset: this.#next, epoch: this.#epoch };
  }

  /** Lets a listener that reads ahead have the local log up to `committedEnd`, durable or not. */
  allowUnsynced(committedEnd: Offset): void {
    if (this.#listener.readsAhead === true) this.#unsyncedEnd = committedEnd;
  }

  /** Delivers batches of the leader's log to a listener that reads ahead. */
  deliverAhead(batches: readonly RecordBatch[], committedEnd: Offset): void {
    const offset = this.aheadPosition?.offset;
    if (this.#isClosed || !batches.some(batch => batch.baseOffset === offset)) return;
    const failure = this.#deliver(batches, committedEnd);
    if (failure !== undefined) this.#core.fatal(failure);
  }

  /** The end of what the listener may get from the local log. */
  get #end(): Offset | undefined {
    const { committedEnd } = this.#core;
    return committedEnd === undefined ? undefined : maxOffset(committedEnd, this.#unsyncedEnd);
  }

  get #hasMore(): boolean {
    const committedEnd = this.#end;
    return committedEnd !== undefined && (this.#next ?? LOG_START) < committedEnd;
  }

  get #hasMany(): boolean {
    const committedEnd = this.#end;
    return committedEnd !== undefined && committedEnd - (this.#next ?? LOG_START) >= MANY_RECORDS;
  }

  async #deliverCommitted(): Promise<void> {
    this.#isReading = true;
    for (let isFirst = true; this.#hasMore && !this.#isClosed; isFirst = false) {
      // Requests run between two calls. A leader first answers its followers, so that they apply the change at the same
      // time.
      if (this.#hasMany && (!isFirst || this.#core.quorum.role === 'leader')) await wait(this.#core.clock, 0);
      // Meanwhile, a read ahead may have taken the listener beyond the end of the log.
      if (!this.#hasMore) break;
      const next = this.#next;
      const snapshot = this.#neededSnapshot();
      const failure =
        snapshot === undefined ? await this.#deliverBatches() : await this.#deliverSnapshot(snapshot);
      if (failure !== undefined && !this.#isClosed) {
        this.#isReading = false;
        this.#core.fatal(failure);
        return;
      }
      // No progress: the log currently ends before the high watermark.
      if (this.#next === next && this.#neededSnapshot() === snapshot) break;
      this.#deliverLeader();
    }
    this.#isReading = false;
  }

  /**
   * The snapshot to load next: at the start, because that is faster, or when the log no longer has the next records.
   */
  #neededSnapshot(): OffsetAndEpoch | undefined {
    const { latestSnapshot, startOffset } = this.#core.log;
    if (latestSnapshot === undefined || latestSnapshot.offset === BOOTSTRAP_SNAPSHOT.offset) return undefined;
    return this.#next === undefined || this.#next < startOffset ? latestSnapshot : undefined;
  }

  async #deliverSnapshot(id: OffsetAndEpoch): Promise<Failure | undefined> {
    const { log } = this.#core;
    const file = log.snapshotFile(id);
    const values = failed(file) ? file : await readSnapshotValues(file);
    if (failed(values)) return log.snapshots.has(id) ? values : undefined;
    if (this.#isClosed || (this.#next ?? LOG_START) >= id.offset) return undefined;
    this.#next = id.offset;
    this.#epoch = id.epoch;
    this.#listener.loadSnapshot({ endOffset: id.offset, epoch: id.epoch }, values);
    return undefined;
  }

  async #deliverBatches(): Promise<Failure | undefined> {
    const { log } = this.#core;
    const next = maxOffset(this.#next ?? LOG_START, LOG_START);
    const buffers = await log.read(next, READ_BYTES);
    if (failed(buffers)) {
      // The log was truncated, or restarted after a snapshot. It is read again after that.
      const isPassing = buffers.code === Errors.REPLICA_NOT_AVAILABLE || next < log.startOffset;
      return isPassing ? undefined : buffers;
    }
    if (this.#isClosed) return undefined;
    const batches = metadataBatches(buffers);
    return failed(batches) ? batches : this.#deliver(batches, this.#end);
  }

  #deliver(batches: readonly RecordBatch[], committedEnd: Offset | undefined): Failure | undefined {
    const next = this.#next ?? LOG_START;
    const delivered: CommittedBatch[] = [];
    let end = next;
    for (const batch of batches) {
      if (committedEnd === undefined || batch.nextOffset > committedEnd) break;
      if (batch.nextOffset <= next) continue;
      const values = batchValues(batch);
      if (failed(values)) return values;
      const { baseOffset, lastOffset, partitionLeaderEpoch: epoch, sizeBytes } = batch;
      delivered.push({ baseOffset, lastOffset, epoch, appendedMs: batch.maxTimestamp, values, sizeBytes });
      end = batch.nextOffset;
    }
    this.#next = end;
    this.#epoch = delivered.at(-1)?.epoch ?? this.#epoch;
    if (delivered.length > 0) this.#listener.committed(delivered);
    return undefined;
  }

  #deliverLeader(): void {
    const { quorum } = this.#core;
    const { state, epoch } = quorum;
    if (state.role === 'leader' && (this.#next ?? LOG_START) <= state.leader.epochStartOffset) return;
    const leaderId = state.role === 'resigned' ? undefined : state.leaderId;
    if (this.#lastLeader?.epoch === epoch && this.#lastLeader.leaderId === leaderId) return;
    this.#lastLeader = { leaderId, epoch };
    this.#listener.leaderChanged(this.#lastLeader);
  }
}
