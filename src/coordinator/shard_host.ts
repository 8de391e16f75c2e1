import { Errors, isRetriable } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import {
  asOffset,
  type LeaderEpoch,
  NO_PRODUCER_EPOCH,
  NO_PRODUCER_ID,
  type Offset,
  type PartitionIndex,
} from '../model/ids.ts';
import { MAX_COORDINATOR_BATCH_BYTES } from '../model/limits.ts';
import type { Timer } from '../model/ports.ts';
import { backoffMs } from '../model/tasks/backoff.ts';
import { wait } from '../model/wait.ts';
import { buildBatch } from '../records/build_batch.ts';
import { readControlRecord } from '../records/control_records.ts';
import { eachRecord } from '../records/read_records.ts';
import { BATCH_OVERHEAD_BYTES, type RecordBatch } from '../records/record_batch.ts';
import { coordinatorFailure } from './coordinator_failure.ts';
import type {
  CoordinatorRecord,
  CoordinatorResult,
  CoordinatorShard,
  CoordinatorTimers,
  TransactionOrigin,
} from './coordinator_shard.ts';
import { endMarker, type TransactionEnd } from './end_marker.ts';
import type { CoordinatorRuntimeOptions } from './runtime_options.ts';

const TIMER_RETRY_MS = 500;
/** Timers stand still once a commit has taken this long: members can't send heartbeats while they wait for it. */
const SLOW_COMMIT_MS = 1_000;

/** Loading a shard yields the event loop after this time. */
const REPLAY_STRETCH_MS = 5;

/** The pause before a damaged log is read again; it doubles up to the maximum. */
const FIRST_RELOAD_MS = 250;
const MAX_RELOAD_MS = 10_000;

/** An estimate of the bytes that a record takes in a batch besides its key and value. */
const RECORD_OVERHEAD_BYTES = 24;

/** A postponed operation keeps its running timer, which starts another one for the rest of the time when it fires. */
interface ShardTimer {
  /** Monotonic milliseconds. */
  dueMs: number;
  delayMs: number;
  operation: () => CoordinatorResult<void>;
  timer: Timer;
  /** Never after `dueMs`, unless a slow commit has held the timer. */
  firesMs: number;
}

interface ShardHostOptions<Shard extends CoordinatorShard> extends CoordinatorRuntimeOptions<Shard> {
  readonly partition: PartitionIndex;
  readonly epoch: LeaderEpoch;
  readonly loaded: (tookMs: number) => void;
}

/**
 * Runs the shard of one partition during one leader epoch.
 *
 *     loading → active      the log is replayed
 *     loading → loading     a batch is damaged on the disk: an empty shard reads the log again until it is repaired
 *     loading → stopped     the log can't be read, or this broker no longer leads the partition
 *     active  → stopped     this broker no longer leads the partition
 */
export class ShardHost<Shard extends CoordinatorShard> {
  readonly epoch: LeaderEpoch;
  readonly #options: ShardHostOptions<Shard>;
  #shard: Shard;
  readonly #timers = new Map<string, ShardTimer>();
  #state: 'loading' | 'active' | 'stopped' = 'loading';
  /** The offset after the last replayed record. Responses wait until all records before it are committed. */
  #endOffset = asOffset(0n);
  /** All records before this offset are known to be committed. */
  #committedOffset = asOffset(0n);
  #stopReason = '';
  #openCommits = 0;
  /** The time since which commits are open and none has ended. */
  #waitingSinceMs = 0;
  /** The functions that end the waits of {@link ShardHost.loading}. */
  readonly #loadWaits = new Set<() => void>();

  constructor(options: ShardHostOptions<Shard>) {
    this.#options = options;
    this.epoch = options.epoch;
    this.#shard = options.createShard(options.partition, this.#shardTimers());
  }

  get shard(): Shard {
    return this.#shard;
  }

  #isStopped(): boolean {
    return this.#state === 'stopped';
  }

  get activeShard(): Shard | undefined {
    return this.#state === 'active' ? this.#shard : undefined;
  }

  /** Resolves when the shard is loaded or stopped, or after `maxMs`. Undefined unless it is loading. */
  loading(maxMs: number): Promise<void> | undefined {
    if (this.#state !== 'loading') return undefined;
    return new Promise(resolve => {
      const end = () => {
        timer.cancel();
        this.#loadWaits.delete(end);
        resolve();
      };
      const timer = this.#options.clock.startTimer(maxMs, end);
      this.#loadWaits.add(end);
    });
  }

  async load(): Promise<void> {
    const { partition, clock, logger } = this.#options;
    const startedMs = clock.monotonicMs();
    let end = await this.#replay();
    for (let failures = 1; failed(end) && this.#state === 'loading'; failures++) {
      logger.error('Cannot load a coordinator: its partition cannot be read', {
        partition,
        error: end.toString(),
      });
      // A scrub replaces damaged batches by those of another replica.
      if (end.code !== Errors.CORRUPT_MESSAGE) return this.stop(end.message);
      await wait(this.#options.clock, backoffMs(failures, FIRST_RELOAD_MS, MAX_RELOAD_MS));
      if (this.#isStopped()) return;
      this.#clearTimers();
      this.#shard = this.#options.createShard(partition, this.#shardTimers());
      end = await this.#replay();
    }
    if (failed(end) || this.#state !== 'loading') return;
    // The last records of the previous leader may not be committed yet.
    this.#endOffset = end;
    this.#state = 'active';
    this.#shard.activated();
    for (const endWait of this.#loadWaits) endWait();
    const tookMs = clock.monotonicMs() - startedMs;
    this.#options.loaded(tookMs);
    const facts = { partition, epoch: this.epoch, endOffset: end, tookMs: Math.round(tookMs) };
    // Most partitions of the coordinators' topics are empty in a small cluster.
    if (end === 0n) logger.debug('Coordinator loaded', facts);
    else logger.info('Coordinator loaded', facts);
  }

  /** @returns the offset after the last record */
  async #replay(): Promise<Offset | Failure> {
    const start = this.#options.log.logStartOffset(this.#options.partition);
    return failed(start) ? start : this.#replayFrom(start);
  }

  async #replayFrom(start: Offset): Promise<Offset | Failure> {
    const { log, partition, clock } = this.#options;
    let next = start;
    let pauseDueMs = clock.monotonicMs() + REPLAY_STRETCH_MS;
    for (;;) {
      const batches = await log.read(partition, next);
      if (this.#state === 'stopped') return next;
      if (failed(batches)) return batches;
      if (batches.length === 0) return next;
      for (const batch of batches) {
        const problem = this.#replayBatch(batch, next);
        if (problem !== undefined) return problem;
        next = batch.nextOffset;
        if (clock.monotonicMs() < pauseDueMs) continue;
        await wait(this.#options.clock, 0);
        if (this.#isStopped()) return next;
        pauseDueMs = clock.monotonicMs() + REPLAY_STRETCH_MS;
      }
    }
  }

  #replayBatch(batch: RecordBatch, from: Offset): Failure | undefined {
    const { producerId, producerEpoch, isControl } = batch;
    const writtenMs = Number(batch.maxTimestamp);
    return eachRecord(batch, MAX_COORDINATOR_BATCH_BYTES, record => {
      const { offset, key, value } = record;
      if (offset < from || key === null) return;
      const origin = { offset, writtenMs, producerId, producerEpoch };
      if (!isControl) {
        this.#shard.replay({ key, value }, origin);
        return;
      }
      const marker = readControlRecord(record);
      if (failed(marker) || (marker.type !== 'COMMIT' && marker.type !== 'ABORT')) return;
      this.#shard.replayTransactionEnd?.(origin, marker.type === 'COMMIT');
    });
  }

  write<Response>(
    operation: (shard: Shard) => CoordinatorResult<Response> | Failure,
  ): Promise<Response | Failure> {
    if (this.#state !== 'active') return Promise.resolve(this.#unavailable());
    const isolation = this.#options.log.isolationFailure(this.#options.partition);
    if (isolation !== undefined) return Promise.resolve(coordinatorFailure(isolation));
    const result = operation(this.#shard);
    if (failed(result)) return Promise.resolve(result);
    const problem = result.records.length === 0 ? undefined : this.#append(result);
    if (problem !== undefined) {
      result.completed?.(problem);
      return Promise.resolve(problem);
    }
    if (this.#committedOffset >= this.#endOffset) {
      result.completed?.(undefined);
      return Promise.resolve(result.response);
    }
    return new Promise(resolve => {
      this.#whenCommitted(failure => {
        result.completed?.(failure);
        resolve(failure ?? result.response);
      });
    });
  }

  #append({ records, isDivisible, transaction }: CoordinatorResult<unknown>): Failure | undefined {
    const { log, partition } = this.#options;
    if (isDivisible !== true) return this.#appendBatch(records, transaction);
    for (const part of divide(records, log.maxBatchBytes(partition))) {
      const problem = this.#appendBatch(part);
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  #appendBatch(records: readonly CoordinatorRecord[], transaction?: TransactionOrigin): Failure | undefined {
    const { log, partition, clock, compression } = this.#options;
    const writtenMs = clock.nowMs();
    const timestamp = BigInt(writtenMs);
    const { producerId = NO_PRODUCER_ID, producerEpoch = NO_PRODUCER_EPOCH } = transaction ?? {};
    const batch = buildBatch(
      records.map(({ key, value }) => ({ timestamp, key, value })),
      {
        leaderEpoch: this.epoch,
        compression,
        producerId,
        producerEpoch,
        isTransactional: transaction !== undefined,
      },
    );
    const options = transaction === undefined ? {} : { transaction: transaction.guard };
    const end = log.append(partition, this.epoch, batch.buffer, options);
    if (failed(end)) return coordinatorFailure(end);
    let offset = asOffset(end - BigInt(records.length));
    for (const record of records) {
      this.#shard.replay(record, { offset, writtenMs, producerId, producerEpoch });
      offset = asOffset(offset + 1n);
    }
    this.#endOffset = end;
    return undefined;
  }

  async endTransaction(end: TransactionEnd): Promise<Failure | undefined> {
    if (this.#state !== 'active') return this.#unavailable();
    const { log, partition, clock } = this.#options;
    const { isCommit, producerEpoch, producerId, protocol } = end;
    const writtenMs = clock.nowMs();
    const marker = endMarker(end, writtenMs, this.epoch);
    const next = log.append(partition, this.epoch, marker.buffer, { markerProtocol: protocol });
    if (failed(next)) return next;
    const origin = { offset: asOffset(next - 1n), writtenMs, producerId, producerEpoch };
    this.#shard.replayTransactionEnd?.(origin, isCommit);
    this.#endOffset = next;
    return await new Promise(resolve => this.#whenCommitted(resolve));
  }

  #whenCommitted(done: (failure: Failure | undefined) => void): void {
    const { log, partition, clock, writeTimeoutMs } = this.#options;
    const offset = this.#endOffset;
    let isDone = false;
    const finish = (failure: Failure | undefined) => {
      if (isDone) return;
      isDone = true;
      timeout.cancel();
      done(failure);
    };
    const timeout = clock.startTimer(writeTimeoutMs, () =>
      finish(
        new Failure(
          Errors.COORDINATOR_NOT_AVAILABLE,
          `Partition ${partition} of the coordinators' topic did not commit within ${writeTimeoutMs} ms: too few of its replicas keep up`,
        ),
      ),
    );
    if (this.#openCommits++ === 0) this.#waitingSinceMs = clock.monotonicMs();
    log.whenCommitted(partition, offset, failure => {
      this.#commitEnded();
      if (failure === undefined && offset > this.#committedOffset) this.#committedOffset = offset;
      finish(failure === undefined ? undefined : coordinatorFailure(failure));
    });
  }

  /** The time for which the timers have been standing still; not positive while they run. */
  get #stalledMs(): number {
    return this.#openCommits === 0
      ? 0
      : this.#options.clock.monotonicMs() - this.#waitingSinceMs - SLOW_COMMIT_MS;
  }

  #commitEnded(): void {
    const stalledMs = this.#stalledMs;
    const nowMs = this.#options.clock.monotonicMs();
    this.#openCommits--;
    this.#waitingSinceMs = nowMs;
    if (stalledMs <= 0) return;
    for (const each of this.#timers.values())
      each.dueMs = Math.min(each.dueMs + stalledMs, nowMs + each.delayMs);
  }

  /** Refuses all requests from now on, because this broker no longer leads the partition. */
  stop(reason: string): void {
    if (this.#state === 'stopped') return;
    const wasActive = this.#state === 'active';
    this.#state = 'stopped';
    this.#stopReason = reason;
    for (const endWait of this.#loadWaits) endWait();
    this.#clearTimers();
    if (wasActive) this.#shard.dismiss();
  }

  #clearTimers(): void {
    for (const { timer } of this.#timers.values()) timer.cancel();
    this.#timers.clear();
  }

  /** Called when this broker is isolated: waiting clients look the coordinator up again. */
  isolated(): void {
    if (this.#state === 'active') this.#shard.dismiss();
  }

  #unavailable(): Failure {
    const { partition } = this.#options;
    return this.#state === 'loading'
      ? new Failure(
          Errors.COORDINATOR_LOAD_IN_PROGRESS,
          `Partition ${partition} of the coordinators' topic is still being loaded: try again`,
        )
      : new Failure(
          Errors.NOT_COORDINATOR,
          `This broker does not coordinate partition ${partition} of the coordinators' topic: ${this.#stopReason}`,
        );
  }

  #shardTimers(): CoordinatorTimers {
    return {
      schedule: (key, delayMs, operation) => this.#schedule(key, delayMs, operation),
      cancel: key => {
        this.#timers.get(key)?.timer.cancel();
        this.#timers.delete(key);
      },
      isScheduled: key => this.#timers.has(key),
    };
  }

  #schedule(key: string, delayMs: number, operation: () => CoordinatorResult<void>): void {
    // Operations that complete after the stop may still schedule timers.
    if (this.#state === 'stopped') return;
    const dueMs = this.#options.clock.monotonicMs() + delayMs;
    const pending = this.#timers.get(key);
    if (pending !== undefined && pending.firesMs <= dueMs) {
      pending.dueMs = dueMs;
      pending.delayMs = delayMs;
      pending.operation = operation;
      return;
    }
    pending?.timer.cancel();
    this.#timers.set(key, {
      dueMs,
      delayMs,
      operation,
      timer: this.#startTimer(key, delayMs),
      firesMs: dueMs,
    });
  }

  #startTimer(key: string, delayMs: number): Timer {
    return this.#options.clock.startTimer(delayMs, () => this.#fire(key));
  }

  #fire(key: string): void {
    const pending = this.#timers.get(key)!;
    const nowMs = this.#options.clock.monotonicMs();
    const missingMs = this.#stalledMs > 0 ? TIMER_RETRY_MS : pending.dueMs - nowMs;
    if (missingMs > 0) {
      pending.timer = this.#startTimer(key, missingMs);
      pending.firesMs = nowMs + missingMs;
      return;
    }
    this.#timers.delete(key);
    void this.write(pending.operation).then(result => {
      if (!failed(result) || this.#state !== 'active') return;
      const { logger, partition } = this.#options;
      logger.warn('Cannot write the records of a coordinator timer', {
        partition,
        timer: key,
        error: result.toString(),
      });
      if (!isRetriable(result.code) || this.#timers.has(key)) return;
      this.#schedule(key, TIMER_RETRY_MS, pending.operation);
    });
  }
}

/** Splits records into parts that fit into batches of `maxBytes`. A larger record is a part of its own. */
function* divide(
  records: readonly CoordinatorRecord[],
  maxBytes: number,
): Iterable<readonly CoordinatorRecord[]> {
  let start = 0;
  let sizeBytes = BATCH_OVERHEAD_BYTES;
  for (let at = 0; at < records.length; at++) {
    const { key, value } = records[at]!;
    const recordBytes = RECORD_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
    if (at > start && sizeBytes + recordBytes > maxBytes) {
      yield records.slice(start, at);
      start = at;
      sizeBytes = BATCH_OVERHEAD_BYTES;
    }
    sizeBytes += recordBytes;
  }
  if (start < records.length) yield records.slice(start);
}
