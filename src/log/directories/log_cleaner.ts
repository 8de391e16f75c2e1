import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import type { Pacer } from '../../model/pacer.ts';
import type { Clock, Logger, Random } from '../../model/ports.ts';
import { RepeatedTask } from '../../model/tasks/repeated_task.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import { type CleanableRange, findCleanableRange } from '../compaction/cleanable.ts';
import { LogCompaction } from '../compaction/log_compaction.ts';
import { SECRET_BYTES } from '../compaction/sip_hash.ts';
import type { HoldSource } from '../log_types.ts';
import type { PartitionLog } from '../partition_log.ts';
import { isOutOfSpace } from '../space/reserve_file.ts';
import { DiskThrottle } from './disk_throttle.ts';
import type { LogDirectory } from './log_directory.ts';
import { OffsetFile } from './offset_checkpoint.ts';

interface LogCleanerOptions {
  readonly clock: Clock;
  readonly holds?: readonly HoldSource[];
  readonly random: Random;
  readonly logger: Logger;
  readonly settings: { readonly current: BrokerSettings };
  readonly pacer: Pacer;
  /** The memory that the node can spare for keys. With less than the setting, a log takes more passes. */
  readonly compactionBytes?: number;
  readonly directories: readonly LogDirectory[];
}

/** A compaction that found no room is tried again after this time, or when the room has doubled. */
const NO_ROOM_PAUSE_MS = 600_000;

/** A log that needs to be compacted. */
interface Candidate {
  readonly log: PartitionLog;
  readonly name: string;
  readonly directory: LogDirectory;
  readonly cleanable: CleanableRange;
}

/**
 * Compacts the logs of topics whose `cleanup.policy` includes `compact`, one after the other. The next one is always
 * the log with the highest dirty ratio, if that is above `min.cleanable.dirty.ratio` or `max.compaction.lag.ms` has
 * passed.
 */
export class LogCleaner {
  readonly #options: LogCleanerOptions;
  /** Secret of the hash of keys: clients must not be able to find keys that collide. */
  readonly #secret: Uint8Array;
  /** Logs whose compaction failed. They are left alone until the broker restarts. */
  readonly #uncleanable = new WeakSet<PartitionLog>();
  /** Logs whose compaction found no room, with the room that it started with. */
  readonly #postponed = new WeakMap<PartitionLog, { readonly roomBytes: number; readonly untilMs: number }>();
  #task: RepeatedTask | undefined;
  #isStopping = false;
  readonly #throttle: DiskThrottle;

  constructor(options: LogCleanerOptions) {
    this.#options = options;
    this.#secret = options.random.bytes(SECRET_BYTES);
    const { clock, pacer, settings } = options;
    this.#throttle = new DiskThrottle(clock, pacer, () => settings.current.logCleanerIoMaxBytesPerSecond);
  }

  start(): void {
    const { clock, settings } = this.#options;
    const intervalMs = (): number => settings.current.logCleanerBackoffMs;
    this.#task = new RepeatedTask({ clock, delayMs: intervalMs(), intervalMs, task: () => this.run() });
  }

  /** Closes the active segments of compacted topics. They can be compacted after the next checkpoint. */
  closeSegments(): void {
    for (const { logs } of this.#options.directories) {
      for (const log of logs.values()) if (log.config.cleanupPolicy.compact) log.roll();
    }
  }

  /** Compacts now instead of at the next interval. */
  async runNow(): Promise<void> {
    await this.#task?.runNow();
  }

  /** Compacts until no log needs it. */
  async run(): Promise<void> {
    while (!this.#isStopping) {
      const candidate = await this.#next();
      if (candidate === undefined) return;
      await this.#compact(candidate);
    }
  }

  async #next(): Promise<Candidate | undefined> {
    let best: Candidate | undefined;
    for (const directory of this.#options.directories) {
      for (const [name, log] of [...directory.logs]) {
        if (!log.config.cleanupPolicy.compact || this.#uncleanable.has(log)) continue;
        // The brokers' default may ask for this. It would drop tombstones and markers that remote records still need.
        if (log.config.remoteStorageEnable === true || log.logStartOffset < log.localLogStartOffset) continue;
        await this.#options.pacer.turn();
        const candidate = await this.#candidateFor(directory, name, log);
        if (candidate !== undefined && isBefore(candidate, best)) best = candidate;
      }
    }
    return best;
  }

  async #candidateFor(
    directory: LogDirectory,
    name: string,
    log: PartitionLog,
  ): Promise<Candidate | undefined> {
    if (log.failure !== undefined || this.#lacksRoom(directory, log)) return undefined;
    // With a clock in doubt, no record counts as older than `min.compaction.lag.ms`.
    const nowMs = this.#options.clock.trustedNowMs() ?? 0;
    const cleanable = await directory.attempt(() =>
      findCleanableRange(log, directory.offsets.cleanedUpTo(name), nowMs, this.#options.holds),
    );
    if (cleanable === undefined || failed(cleanable)) return undefined;
    const { dirtyRatio, isOverdue } = cleanable;
    const isDue = isOverdue || dirtyRatio > log.config.minCleanableDirtyRatio;
    return isDue ? { log, name, directory, cleanable } : undefined;
  }

  #lacksRoom({ room }: LogDirectory, log: PartitionLog): boolean {
    const last = this.#postponed.get(log);
    const isPaused = last !== undefined && this.#options.clock.monotonicMs() < last.untilMs;
    return isPaused && room.roomFor('needed') <= Math.max(0, 2 * last.roomBytes);
  }

  async #compact({ log, name, directory, cleanable }: Candidate): Promise<void> {
    const { clock, logger, settings } = this.#options;
    const { logCleanerDedupeBufferSize: mapBytes, logCleanerIoBufferSize } = settings.current;
    const startedMs = clock.monotonicMs();
    const { room } = directory;
    const roomBytes = room.roomFor('needed');
    let hasRoom = true;
    const compaction = new LogCompaction(log, {
      clock,
      mapBytes: Math.min(mapBytes, this.#options.compactionBytes ?? Infinity),
      loadFactor: settings.current.logCleanerIoBufferLoadFactor,
      bufferBytes: Math.max(1, logCleanerIoBufferSize),
      secret: this.#secret,
      turn: bytes => {
        room.measure();
        hasRoom &&= room.roomFor('needed') > 0;
        return this.#throttle.turn(bytes, () => this.#isStopping);
      },
      isStopping: () => this.#isStopping || !hasRoom,
    });
    const report = await directory.attempt(() =>
      compaction.run(cleanable).catch(error => {
        // Only the unfinished output is affected, and it is removed.
        if (!isOutOfSpace(error)) throw error;
        return undefined;
      }),
    );
    if (report === undefined || (failed(report) && !hasRoom)) {
      this.#postponed.set(log, { roomBytes, untilMs: clock.monotonicMs() + NO_ROOM_PAUSE_MS });
      logger.warn('A compaction is postponed, because the disk has no room for its output', { log: name });
      return;
    }
    if (failed(report)) {
      const isOver = report.code === Errors.OPERATION_NOT_ATTEMPTED || log.failure !== undefined;
      if (isOver) logger.debug('a compaction was stopped', { log: name, reason: report.message });
      else logger.error('cannot compact a log', { log: name, error: report.toString() });
      // A compaction that was stopped starts over later.
      if (!isOver) this.#uncleanable.add(log);
      return;
    }
    directory.offsets.setCleanedUpTo(name, report.cleanedUpTo);
    await directory.attempt(() => directory.offsets.store(OffsetFile.cleanerOffsets));
    const durationMs = Math.round(clock.monotonicMs() - startedMs);
    logger.info('compacted a log', { log: name, ...report, durationMs });
  }

  /** Resolves when no compaction is running. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#task?.stop();
  }
}

function isBefore({ cleanable: one }: Candidate, other: Candidate | undefined): boolean {
  return other === undefined || one.dirtyRatio > other.cleanable.dirtyRatio;
}
