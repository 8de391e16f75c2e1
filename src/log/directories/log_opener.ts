import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Uuid } from '../../model/ids.ts';
import { asOffset } from '../../model/ids.ts';
import type { Pacer } from '../../model/pacer.ts';
import { TaskSlots } from '../../model/tasks/task_slots.ts';
import { mayUseReserve } from '../../model/topic_name.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import { topicSettings } from '../../settings/topic_settings.ts';
import type { LogConfig } from '../log_config.ts';
import type { LogServices, OpenLogOptions } from '../log_types.ts';
import { PartitionLog } from '../partition_log.ts';
import { markIncomplete } from '../recovery/incomplete_mark.ts';
import { TailCache } from '../segments/tail_cache.ts';
import { findListed, storedOffsetsOf } from './listed_folder.ts';
import { LoadProgress } from './load_progress.ts';
import type { LogDirectory } from './log_directory.ts';
import { type LogHooks, OwnerOfLog } from './log_in_directory.ts';
import { type PartitionDirectoryName, parsePartitionDirectory } from './partition_name.ts';

/**
 * Errors that concern the names and permissions of one log's directory. The log can't be opened, but the disk is fine.
 * All other errors take the whole log directory offline.
 */
const PROBLEMS_OF_ONE_LOG: ReadonlySet<string> = new Set([
  'EACCES',
  'EISDIR',
  'ELOOP',
  'ENOENT',
  'ENOTDIR',
  'EPERM',
]);

/** The answer for a new log that has to wait for room. */
export const NO_INODES = new Failure(
  Errors.KAFKA_STORAGE_ERROR,
  'The disk has no inodes left for another log',
);

/** The logs of one directory that wait to be opened. */
interface OpeningQueue {
  readonly slots: TaskSlots;
  readonly progress: LoadProgress;
}

export interface LogToOpen {
  /** `topic-index` */
  readonly name: string;
  readonly partition: PartitionDirectoryName;
  readonly topicId: Uuid;
  readonly config: LogConfig;
  readonly isOnlyReplica?: boolean | undefined;
}

interface LogOpenerOptions extends LogHooks {
  readonly services: LogServices;
  readonly settings: { readonly current: BrokerSettings };
  readonly pacer: Pacer;
}

/** Opens logs, a few per directory at a time. */
export class LogOpener {
  readonly #services: LogServices;
  readonly #settings: { readonly current: BrokerSettings };
  readonly #pacer: Pacer;
  readonly #queues = new Map<LogDirectory, OpeningQueue>();
  readonly #hooks: LogHooks;
  /** One function for all logs. */
  readonly #producerIdExpirationMs = (): number => this.#settings.current.producerIdExpirationMs;
  #isStopped = false;

  constructor({ services, settings, pacer, changed, beforeTruncation, keeperOf }: LogOpenerOptions) {
    this.#services = services;
    this.#settings = settings;
    this.#pacer = pacer;
    this.#hooks = { changed, beforeTruncation, keeperOf };
  }

  /**
   * Opens a log that was found in the directory, or creates it there.
   * @returns INCONSISTENT_TOPIC_ID if the log that was found belongs to another topic; KAFKA_STORAGE_ERROR
   */
  async open(directory: LogDirectory, log: LogToOpen): Promise<PartitionLog | Failure> {
    const { slots, progress } = this.#queue(directory);
    progress.began();
    const opened = await slots.run(() => this.#open(directory, log));
    progress.ended(failed(opened) ? undefined : opened);
    return opened;
  }

  #queue(directory: LogDirectory): OpeningQueue {
    let queue = this.#queues.get(directory);
    if (queue === undefined) {
      const { clock, logger } = this.#services;
      queue = {
        slots: new TaskSlots(() => this.#settings.current.numRecoveryThreadsPerDataDir),
        progress: new LoadProgress(clock, logger.with({ directory: directory.path })),
      };
      this.#queues.set(directory, queue);
    }
    return queue;
  }

  async #open(
    directory: LogDirectory,
    { name, partition, topicId, config, isOnlyReplica = false }: LogToOpen,
  ): Promise<PartitionLog | Failure> {
    await this.#pacer.turn();
    if (this.#isStopped) {
      return new Failure(
        Errors.KAFKA_STORAGE_ERROR,
        `The log ${name} is not opened: the broker is shutting down`,
      );
    }
    const { inventory, offsets, unopenedLogs } = directory;
    const isCompacted = config.cleanupPolicy.compact;
    const wanted = { name, topicId, index: partition.index, isCompacted, isOnlyReplica };
    const listed = await directory.attempt(() => findListed(this.#services, directory, wanted));
    if (failed(listed)) return listed;
    const isNew = listed === undefined && !unopenedLogs.has(name);
    const stored = storedOffsetsOf(directory, name, listed);
    if (isNew) {
      if (!directory.room.admitLog(mayUseReserve(partition.topic) ? 'internal' : 'new')) return NO_INODES;
      const failure = await directory.attempt(() => offsets.forget(name));
      if (failure !== undefined) return failure;
    }
    const log = await this.#load(directory, {
      directory: directory.pathOf(name),
      topic: partition.topic,
      partition: partition.index,
      topicId,
      config,
      isClean: directory.wasCleanShutdown,
      listed,
      syncedEnd: inventory.syncedEndOf(name),
      ...stored,
      // The stored offsets of a missing log only show that it is short.
      ...(isNew && { logStartOffset: asOffset(0n) }),
    });
    if (failed(log)) return log;
    if (directory.wasCleanShutdown && isDamaged(log)) directory.hasDamagedLogs = true;
    const failure = await directory.attempt(async () => {
      await this.#noteCompleteness(directory, log);
      unopenedLogs.delete(name);
      directory.logs.set(name, log);
      inventory.changed(name);
      // Stored offsets above the end of a log that lost records would apply to the next records written there.
      await offsets.lowerTo(name, log.endOffset);
      const hasShrunk = log.recoveryPoint < (listed?.recoveryPoint ?? 0n) || isDamaged(log);
      if (hasShrunk) await inventory.store();
      // The inventory or the mark of a tiered log has overruled the stored start, which would count again without them.
      if (log.logStartOffset < offsets.of(name).logStartOffset) await offsets.storeLogStart(name, log);
      return undefined;
    });
    if (failure === undefined) return log;
    log.directoryFailed(failure);
    return failure;
  }

  /** Notes what the registration has to say of the log. @throws {DiskError} */
  async #noteCompleteness(directory: LogDirectory, log: PartitionLog): Promise<void> {
    const { incompleteLogs, wholeLogs, isNew } = directory;
    // The cluster does not know of any replica in a new directory.
    if (incompleteLogs === undefined || isNew) return;
    if (log.completeness === 'complete') {
      wholeLogs.add(log);
      return;
    }
    incompleteLogs.add(log);
    directory.hasDamagedLogs = true;
    await markIncomplete(this.#services.disk, log.directory);
  }

  async #load(
    directory: LogDirectory,
    options: Omit<OpenLogOptions, 'owner' | 'producerIdExpirationMs'>,
    name = options.directory.slice(directory.path.length + 1),
    services = this.#services,
  ): Promise<PartitionLog | Failure> {
    const owner = new OwnerOfLog(directory, name, this.#hooks);
    const producerIdExpirationMs = this.#producerIdExpirationMs;
    const log = await PartitionLog.open(services, { producerIdExpirationMs, owner, ...options });
    const problem = owner.opened();
    if (!failed(log)) {
      if (problem !== undefined) directory.fail(problem);
      return log;
    }
    if (log.code === Errors.KAFKA_STORAGE_ERROR) directory.hasUncheckedLogs = true;
    if (problem === undefined || PROBLEMS_OF_ONE_LOG.has(problem.code)) return log;
    return directory.fail(problem);
  }

  /**
   * Opens or creates a copy of a log that is moving to the directory. Does not change the directory's `futureLogs`
   * and `logs`.
   * @param folder name of the copy's directory. While it differs from the log's name, nobody reads the copy.
   */
  openFutureLog(
    directory: LogDirectory,
    folder: string,
    { name, partition, topicId, config }: LogToOpen,
  ): Promise<PartitionLog | Failure> {
    const isRead = folder === name;
    const options = {
      ...directory.offsets.of(name),
      directory: directory.pathOf(folder),
      topic: partition.topic,
      partition: partition.index,
      topicId,
      config,
      isClean: isRead,
    };
    const services = isRead ? this.#services : { ...this.#services, tailCache: new TailCache(0) };
    return this.#queue(directory).slots.run(async () => {
      await this.#pacer.turn();
      return this.#load(directory, options, name, services);
    });
  }

  /** Checks a stray log after an unclean shutdown, so that it is intact if its partition needs it again. */
  async checkStrayLog(directory: LogDirectory, name: string): Promise<void> {
    const { topic, index } = parsePartitionDirectory(name)!;
    const { current } = this.#settings;
    const log = await this.#queue(directory).slots.run(() =>
      this.#load(directory, {
        ...directory.offsets.of(name),
        directory: directory.pathOf(name),
        topic,
        partition: index,
        config: topicSettings(current, new Map()),
        isClean: false,
      }),
    );
    if (failed(log) || failed(await log.close())) return;
    directory.checkedStrayLogs.add(name);
  }

  /** Opens no more logs. Logs that are being opened are finished. */
  stop(): void {
    this.#isStopped = true;
    for (const { progress } of this.#queues.values()) progress.stop();
  }
}

/** Whether a log that was closed is not as it was left. */
function isDamaged({ damage, recoveryReport }: PartitionLog): boolean {
  return recoveryReport.reason !== undefined || recoveryReport.loss !== undefined || damage.isWaiting;
}
