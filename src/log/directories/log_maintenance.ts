import { failed } from '../../model/failure.ts';
import type { Pacer } from '../../model/pacer.ts';
import type { Clock, Logger } from '../../model/ports.ts';
import { RepeatedTask } from '../../model/tasks/repeated_task.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { PartitionLog } from '../partition_log.ts';
import type { LogDirectory } from './log_directory.ts';
import { OffsetFile } from './offset_checkpoint.ts';

interface LogMaintenanceOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: { readonly current: BrokerSettings };
  readonly pacer: Pacer;
  readonly directories: readonly LogDirectory[];
}

/**
 * The size of new records after which the recovery points advance early. After a crash, a start checks them again, about
 * a gigabyte per second.
 */
const MAX_UNCHECKED_BYTES = 512 * 1024 ** 2;
/** Time between two looks at the size of new records. */
const LOOK_INTERVAL_MS = 1_000;

/** The files of logs are compared with what the logs have written: about so many segments at a time, this often. */
const REVIEWED_SEGMENTS = 1_000;
const REVIEW_INTERVAL_MS = 10_000;

/** Periodic work on all logs: checkpoints, retention, the expiry of producers, and the review of their files. */
export class LogMaintenance {
  readonly #options: LogMaintenanceOptions;
  #tasks: readonly RepeatedTask[] = [];
  /** The tasks that depend on the date. */
  #datedTasks: readonly RepeatedTask[] = [];
  /** The logs that the present round of reviews has not reached. */
  #unreviewed: PartitionLog[] = [];
  #isStopping = false;

  constructor(options: LogMaintenanceOptions) {
    this.#options = options;
  }

  start(): void {
    const { settings } = this.#options;
    const initialMs = settings.current.logInitialTaskDelayMs;
    const repeat = (
      setting: keyof BrokerSettings & `${string}IntervalMs`,
      task: () => Promise<void>,
      delayMs = initialMs,
    ): RepeatedTask => {
      const intervalMs = (): number => settings.current[setting] as number;
      return new RepeatedTask({ clock: this.#options.clock, delayMs, intervalMs, task });
    };
    this.#datedTasks = [
      repeat('logRetentionCheckIntervalMs', () => this.deleteOldSegments()),
      repeat('producerIdExpirationCheckIntervalMs', () => this.#expireProducers()),
    ];
    const checkpoints = repeat('logFlushOffsetCheckpointIntervalMs', () => this.checkpoint());
    this.#tasks = [
      ...this.#datedTasks,
      checkpoints,
      new RepeatedTask({
        clock: this.#options.clock,
        delayMs: REVIEW_INTERVAL_MS,
        intervalMs: () => REVIEW_INTERVAL_MS,
        task: () => this.#reviewFiles(),
      }),
      new RepeatedTask({
        clock: this.#options.clock,
        // After a start the clients come first.
        delayMs: initialMs,
        intervalMs: () => LOOK_INTERVAL_MS,
        task: async () => {
          if (this.#bytesToCheckpoint >= MAX_UNCHECKED_BYTES) await checkpoints.runNow();
        },
      }),
      repeat('logFlushStartOffsetCheckpointIntervalMs', () => this.#store(OffsetFile.logStarts)),
      repeat(
        'replicaHighWatermarkCheckpointIntervalMs',
        () => this.#store(OffsetFile.highWatermarks),
        settings.current.replicaHighWatermarkCheckpointIntervalMs,
      ),
    ];
  }

  /** Deletes old segments and expires idle producers now. */
  async runDatedTasks(): Promise<void> {
    for (const task of this.#datedTasks) await task.runNow();
  }

  get #bytesToCheckpoint(): number {
    let sizeBytes = 0;
    for (const { logs } of this.#options.directories) {
      for (const log of logs.values()) if (log.failure === undefined) sizeBytes += log.bytesToCheckpoint;
    }
    return sizeBytes;
  }

  /** Advances the recovery points of the logs, and stores them. */
  async checkpoint(): Promise<void> {
    await this.#eachLog(async (log, directory, name) => {
      await directory.offsets.liftLimitAfter(name, () => log.checkpoint());
    });
    await this.#store(OffsetFile.recoveryPoints);
  }

  async #store(file: OffsetFile): Promise<void> {
    for (const directory of this.#options.directories) {
      if (directory.isOnline) await directory.attempt(() => directory.offsets.store(file));
    }
  }

  /** Deletes segments as the retention settings of the topics demand. */
  async deleteOldSegments(): Promise<void> {
    const startedMs = this.#options.clock.monotonicMs();
    let segments = 0;
    await this.#eachLog(async log => {
      const deleted = await log.deleteOldSegments();
      if (!failed(deleted)) segments += deleted;
    });
    if (segments === 0) return;
    const durationMs = Math.round(this.#options.clock.monotonicMs() - startedMs);
    this.#options.logger.info('deleted old segments', { segments, durationMs });
  }

  /** Applies retention in a directory that is low on space, and removes the deleted files at once. */
  async freeSpace(low: LogDirectory): Promise<void> {
    await this.#eachLog(async (log, directory) => {
      if (directory !== low) return;
      if (!failed(await log.deleteOldSegments())) log.removeDeletedFiles();
    });
  }

  async #reviewFiles(): Promise<void> {
    const { directories, pacer } = this.#options;
    for (const { journal } of directories) journal?.review();
    if (this.#unreviewed.length === 0)
      this.#unreviewed = directories.flatMap(({ logs }) => [...logs.values()]);
    for (let count = 0; count < REVIEWED_SEGMENTS && !this.#isStopping; ) {
      const log = this.#unreviewed.pop();
      if (log === undefined) break;
      count += log.segmentCount;
      if (log.failure === undefined) await log.reviewFiles();
      await pacer.turn();
    }
    // This writes the inventory again if it is gone.
    for (const directory of directories)
      if (!this.#isStopping) await directory.attempt(() => directory.inventory.store());
  }

  async #expireProducers(): Promise<void> {
    await this.#eachLog(async log => {
      log.expireProducers();
    });
  }

  async #eachLog(
    task: (log: PartitionLog, directory: LogDirectory, name: string) => Promise<void>,
  ): Promise<void> {
    for (const directory of this.#options.directories) {
      for (const [name, log] of [...directory.logs]) {
        await this.#options.pacer.turn();
        if (this.#isStopping || !directory.isOnline) break;
        if (log.failure === undefined) await task(log, directory, name);
      }
    }
  }

  /** Resolves when no task is running. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#tasks.map(task => task.stop()));
  }
}
