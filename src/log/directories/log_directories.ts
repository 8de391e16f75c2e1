import { assert } from '../../model/assert.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import {
  asBrokerEpoch,
  type BrokerEpoch,
  maxOffset,
  type Offset,
  type PartitionIndex,
  type Uuid,
} from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import type { DirectorySpace, DiskError } from '../../model/ports.ts';
import { TaskSlots } from '../../model/tasks/task_slots.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { DamagedFile } from '../inventory/damaged_files.ts';
import type { RegisteredProcess } from '../inventory/inventory.ts';
import { Journal } from '../journal/journal.ts';
import type { LogConfig } from '../log_config.ts';
import type { HoldSource, LogServices } from '../log_types.ts';
import type { PartitionLog } from '../partition_log.ts';
import type { ProducerUsage } from '../producers/producer_budget.ts';
import { markFailedSync } from '../recovery/failed_sync_mark.ts';
import { DirectoryRoom } from '../space/directory_room.ts';
import { SpaceWatch } from '../space/space_watch.ts';
import type { BranchFolder } from '../trash/branch_folder.ts';
import { ChangeMarks } from './change_marks.ts';
import { LogCleaner } from './log_cleaner.ts';
import { type LogDirectory, METADATA_LOG } from './log_directory.ts';
import { LogMaintenance } from './log_maintenance.ts';
import type { LogIdentity } from './log_placement.ts';
import { type AssignedTopicId, type HealthOf, LogTable } from './log_table.ts';
import { NodeIdentity } from './node_identity.ts';
import { normalizePath, type OpenedDirectories, openDirectories } from './open_directories.ts';
import { partitionName } from './partition_name.ts';

interface LogDirectoriesOptions {
  /** Whether to refuse the start while the disk of the metadata log has next to no room. */
  readonly needsRoom?: boolean;
  /** The settings in force, read whenever they matter. */
  readonly settings: { readonly current: BrokerSettings };
  /**
   * Called once for each log directory that fails after the start. From then on all logs in it answer
   * KAFKA_STORAGE_ERROR.
   * @param directory its path
   */
  readonly directoryFailed: (directory: string, failure: Failure) => void;
  /** New with each start of the process. */
  readonly incarnationId: Uuid;
  /** This broker's last registration. It is asked for when the metadata has caught up, before this process registers. */
  readonly lastRegistered: () => RegisteredProcess | undefined;
  /** How far this node has read the metadata log. */
  readonly metadataOffset: () => Offset;
  /** Called when a log has moved to another log directory. */
  readonly moved: (log: PartitionLog) => void;
  /** Called when {@link LogDirectories.lastChanges} has a newer mark, which the controller has to learn. */
  readonly marked: () => void;
  /** Called when the broker must stop: no log directory is left, or the one of the metadata log failed. */
  readonly fatal: (failure: Failure) => void;
}

/** A log directory, as DescribeLogDirs shows it. */
export interface LogDirectoryDescription {
  /** Absolute path. */
  readonly path: string;
  /** Undefined if the directory could never be read. */
  readonly directoryId: Uuid | undefined;
  /** Why the directory is offline. */
  readonly failure: Failure | undefined;
  /** Whether the directory takes no new logs (`cordoned.log.dirs`). */
  readonly isCordoned: boolean;
  /** Undefined if the directory is offline. */
  readonly space: DirectorySpace | undefined;
  /** The size of the trash, which counts as usable in `space`. */
  readonly trashBytes: number;
  /** Open logs. */
  readonly logs: readonly PartitionLog[];
  /** Copies of logs that are moving here from another directory. */
  readonly futureLogs: readonly FutureLogDescription[];
}

interface FutureLogDescription {
  readonly log: PartitionLog;
  /** Number of offsets that the copy lacks. */
  readonly lag: bigint;
}

/** How far the metadata log had been read when records last became durable in a log directory; -1 if none ever did. */
export interface DirectoryChange {
  readonly directory: Uuid;
  readonly offset: Offset;
}

/** The result of closing all logs. */
export interface CloseReport {
  /** Logs that could not be closed. Their directories are checked at the next start. */
  readonly unclosed: readonly { readonly name: string; readonly failure: Failure }[];
  /** Whether all directories have the mark of a clean shutdown. */
  readonly isClean: boolean;
}

/** Logs of one directory that are closed concurrently. */
const CLOSED_AT_ONCE = 16;
/** Time for which work on many logs may run before other work gets its turn. */
const MAX_TURN_MS = 8;
const UNKNOWN_BROKER_EPOCH = asBrokerEpoch(-1n);

/**
 * The logs of a node's replicas, in the directories of `log.dirs`.
 *
 * The start finds out which node the directories belong to, which logs they have, and which offsets are stored of each.
 * It opens no log: the broker opens each one once the metadata says that it has this replica, and with which settings.
 * A log is checked then if the last shutdown was not clean.
 *
 *     open → closed   close(), which must be called even if the broker fails to start
 */
export class LogDirectories {
  readonly #services: LogServices;
  readonly #options: LogDirectoriesOptions;
  /** The directories of `log.dirs`, in their order. */
  readonly #directories: readonly LogDirectory[];
  readonly #forMetadata: LogDirectory;
  readonly #table: LogTable;
  readonly #maintenance: LogMaintenance;
  readonly #cleaner: LogCleaner;
  readonly #marks: ChangeMarks;
  #clearing: Promise<unknown> | undefined;
  #isClosing = false;
  /** The ids of the node and its cluster. The quorum asks for them. */
  readonly identity: NodeIdentity;
  readonly space: SpaceWatch;

  private constructor(
    services: LogServices,
    options: LogDirectoriesOptions,
    { forLogs, forMetadata }: OpenedDirectories,
  ) {
    const pacer = new Pacer(services.clock, { workMs: MAX_TURN_MS, restMs: 0 });
    const { settings } = options;
    this.#services = services;
    this.#options = options;
    this.#directories = forLogs;
    this.#forMetadata = forMetadata;
    this.#marks = new ChangeMarks({ ...services, ...options });
    const changed = (directory: LogDirectory) => this.#marks.changed(directory);
    const { lastRegistered, moved } = options;
    this.#table = new LogTable(services, {
      settings,
      directories: forLogs,
      pacer,
      changed,
      moved,
      lastRegistered,
    });
    this.#maintenance = new LogMaintenance({
      ...services,
      settings,
      directories: forLogs,
      pacer,
    });
    this.#cleaner = new LogCleaner({ ...services, settings, directories: forLogs, pacer });
    this.space = new SpaceWatch({
      ...services,
      directories: this.#all,
      deleteOldSegments: directory => this.#maintenance.freeSpace(directory),
      hasRoomAgain: options.fatal,
      removeDeletedLogs: directory => this.#table.removeDeletedLogs(directory),
    });
    this.identity = new NodeIdentity(settings.current.nodeId, forMetadata, this.#all);
  }

  get producerUsage(): ProducerUsage | undefined {
    return this.#services.producerBudget?.usage;
  }

  get #all(): readonly LogDirectory[] {
    return [...new Set([this.#forMetadata, ...this.#directories])];
  }

  /**
   * Locks the directories for this process. A directory that can't be used is offline, as long as others can be used.
   * @returns why the broker can't start: another process uses a directory, a directory belongs to another node, no
   *   directory can be used, or the one of the metadata log can't be used
   */
  static async open(
    services: LogServices,
    options: LogDirectoriesOptions,
  ): Promise<LogDirectories | Failure> {
    const { nodeId, logDirs, metadataLogDir, emptyLogDirs, roles, quorumVoters } = options.settings.current;
    let opened: LogDirectories | undefined;
    const directories = await openDirectories(
      { ...services, incarnationId: options.incarnationId },
      {
        nodeId,
        logDirs,
        metadataLogDir,
        needsRoom: options.needsRoom === true,
        refusesEmpty: emptyLogDirs === 'refuse',
        needsMetadataLog:
          emptyLogDirs !== 'accept' && roles.includes('controller') && quorumVoters.length === 1,
        roomOf: path =>
          new DirectoryRoom({
            ...services,
            path,
            settings: options.settings,
            shrunk: () => opened?.space.reviewSoon(),
          }),
        failed: (directory, failure) => {
          if (opened !== undefined) opened.#failed(directory, failure);
        },
      },
    );
    if (failed(directories)) return directories;
    opened = new LogDirectories(services, options, directories);
    return opened;
  }

  /** Starts the periodic tasks, and finishes what an earlier process left undone. */
  start(): void {
    this.#table.start();
    this.#maintenance.start();
    this.#cleaner.start();
  }

  /** Runs now all tasks that depend on the date: retention, compaction and the expiry of producers. */
  async runDatedTasks(): Promise<void> {
    await this.#maintenance.runDatedTasks();
    this.#cleaner.closeSegments();
    await this.#maintenance.checkpoint();
    await this.#cleaner.runNow();
  }

  /** Ends the segments of users' logs, and makes the next compaction read them whole. For a test's clock. */
  revisitLogs(): void {
    for (const { logs, offsets } of this.#directories) {
      for (const [name, log] of logs) {
        if (name.startsWith('__')) continue;
        log.roll();
        if (log.config.cleanupPolicy.compact) offsets.setCleanedUpTo(name, log.logStartOffset);
      }
    }
  }

  #failed(directory: LogDirectory, failure: Failure): void {
    for (const logs of [directory.logs, directory.futureLogs]) {
      for (const log of logs.values()) log.directoryFailed(failure);
    }
    const hasMetadata = directory === this.#forMetadata;
    // The quorum may write to the metadata log until the process ends, so the next process must not trust its last
    // sync.
    if (hasMetadata) markFailedSync(this.#services.disk, directory.pathOf(METADATA_LOG));
    const isFatal = hasMetadata || this.#directories.every(({ isOnline }) => !isOnline);
    // The callbacks may do anything, and the log that noticed the failure is in the middle of an operation.
    void Promise.resolve().then(() => {
      this.#options.directoryFailed(directory.path, failure);
      if (isFatal && !this.#isClosing) this.#options.fatal(failure);
    });
  }

  /** To be called when the disk failed under other files in one of the directories, namely the metadata log. */
  diskFailed(directory: string, error: DiskError): void {
    this.#all.find(({ path }) => path === normalizePath(directory))?.fail(error);
  }

  /** Notes a wrong file that is not one of a partition. */
  fileDamaged(directory: string, file: string, problem: string): void {
    this.#all.find(({ path }) => path === normalizePath(directory))?.damagedFiles.add(file, problem);
  }

  /** The deleted logs and segments that can be undeleted. */
  get trash() {
    return { logs: this.#table.trash, undelete: this.#table.undelete };
  }

  /** Path of the directory that has the metadata log. */
  get metadataDirectory(): string {
    return this.#forMetadata.path;
  }

  /**
   * The broker epoch of the last clean shutdown. -1 if the last shutdown was not clean, a directory is missing, or a
   * log that was opened since has lost records (KIP-966).
   */
  get previousBrokerEpoch(): BrokerEpoch {
    const epochs = this.#directories.map(each => (each.isOnline ? each.previousBrokerEpoch : undefined));
    return epochs.every(epoch => epoch === epochs[0])
      ? (epochs[0] ?? UNKNOWN_BROKER_EPOCH)
      : UNKNOWN_BROKER_EPOCH;
  }

  /** The open logs that have all records that were acknowledged before the start. */
  *wholeLogs(): Iterable<PartitionLog> {
    for (const { logs, wholeLogs } of this.#directories) {
      for (const log of logs.values()) if (wholeLogs.has(log) && log.failure === undefined) yield log;
    }
  }

  /** The open logs that may have lacked acknowledged records at the start. */
  *suspectLogs(): Iterable<PartitionLog> {
    for (const log of this.#directories.flatMap(({ logs }) => [...logs.values()]))
 if (log.completeness !== 'complete') yield log;
  }

  /**
   * To be called when the cluster knows which logs are complete. Resolves when the marks of the incomplete ones are
   * removed.
   */
  async registered(): Promise<void> {
    this.#marks.start();
    for (const directory of this.#directories) this.#startJournal(directory);
    this.#clearing = Promise.all(this.#directories.map(directory => directory.registered()));
    await this.#clearing;
    if (!this.#isClosing) await this.#table.moves.resume();
  }

  #startJournal(directory: LogDirectory): void {
    const { damagedFiles, id: directoryId, isOnline, path, room } = directory;
    if (!isOnline || directoryId === undefined || this.#isClosing) return;
    const fail = (error: unknown) => directory.fail(error);
    directory.journal ??= new Journal({
      ...this.#services,
      ...this.#options,
      damagedFiles,
      directoryId,
      fail,
      areNamesTaken: () => directory.hasLogNamedLikeJournal,
      path,
      room,
    });
  }

  /**
   * How far the metadata log had been read when records last became durable, for each directory that is online. The
   * marks are on the disks: a crash leaves these offsets or higher ones.
   */
  get lastChanges(): readonly DirectoryChange[] {
    return this.#directories.flatMap(({ isOnline, id, lastChange }) =>
      isOnline && id !== undefined ? [{ directory: id, offset: lastChange }] : [],
    );
  }

  /** For each log directory with files that were found damaged lately, the first of them. */
  get damagedFiles(): readonly (DamagedFile & { readonly count: number; readonly logDirectory: string })[] {
    return this.#all.flatMap(({ damagedFiles: { recent }, path }) =>
      recent ? [{ ...recent, logDirectory: path }] : [],
    );
  }

  /** Ids of the directories that have failed since the start. */
  get offlineDirectoryIds(): readonly Uuid[] {
    return this.#directories.flatMap(({ isOnline, id }) => (isOnline || id === undefined ? [] : [id]));
  }

  /** Whether the disk of any directory takes names that differ only in letter case for the same. */
  get ignoresCase(): boolean {
    return this.#directories.some(directory => directory.ignoresCase);
  }

  get onlinePaths(): readonly string[] {
    return this.#directories.filter(({ isOnline }) => isOnline).map(({ path }) => path);
  }

  /** All directories, including that of the metadata log. */
  get places(): readonly Pick<LogDirectory, 'id' | 'isSlow' | 'path'>[] {
    return this.#all;
  }

  /** Ids of the directories that are online. */
  get onlineDirectoryIds(): readonly Uuid[] {
    return this.#directories.flatMap(({ isOnline, id }) => (isOnline && id !== undefined ? [id] : []));
  }

  /** Id of the log directory that has the log. */
  directoryIdOf({ directory }: PartitionLog): Uuid | undefined {
    return this.#directoryOf(directory)?.id;
  }

  #directoryOf(logDirectory: string): LogDirectory | undefined {
    const path = logDirectory.slice(0, logDirectory.lastIndexOf('/'));
    return this.#directories.find(each => each.path === path);
  }

  /** The open logs. */
  *logs(): Iterable<PartitionLog> {
    for (const { logs } of this.#directories) yield* logs.values();
  }

  /**
   * Opens the partition's log, or creates it. If there is a log of this name that belongs to another topic and was not
   * opened since the start, it is set aside: that topic must have been deleted.
   * @returns KAFKA_STORAGE_ERROR if the log can't be opened, or if it is or may be in an offline directory;
   *   INCONSISTENT_TOPIC_ID if a log of this name is open and belongs to another topic
   */
  openLog(identity: LogIdentity, config: LogConfig): Promise<PartitionLog | Failure> {
    return this.#table.open(identity, config);
  }

  /**
   * Deletes the partition's log: the log is gone at once, and its files after `file.delete.delay.ms`. Does nothing if
   * there is no log of this topic.
   * @returns KAFKA_STORAGE_ERROR if the log's directory fails, or if the log may be in an offline directory
   */
  deleteLog(identity: LogIdentity): Promise<Failure | undefined> {
    return this.#table.delete(identity);
  }

  /**
   * Sets aside, as `-stray`, the logs that were found at the start but are not assigned to this broker by the metadata.
   * Deletes them once they are no longer needed. To be called when the metadata is loaded.
   */
  setAsideStrays(assignedTopicId: AssignedTopicId, healthOf: HealthOf): Promise<void> {
    return this.#table.setAsideStrays(assignedTopicId, healthOf);
  }

  /**
   * Whether logs can be moved to a log directory.
   * @param path absolute path of the directory
   * @returns LOG_DIR_NOT_FOUND; INVALID_REPLICA_ASSIGNMENT if the directory takes no new logs; KAFKA_STORAGE_ERROR
   *   while any directory is offline, since the log may be there too
   */
  checkDestination(path: string): Failure | undefined {
    const directory = this.#destination(path);
    return failed(directory) ? directory : undefined;
  }

  #destination(path: string): LogDirectory | Failure {
    const found = this.#directories.find(each => this.#services.disk.absolutePath(each.path) === path);
    if (found === undefined) {
      return new Failure(
        Errors.LOG_DIR_NOT_FOUND,
        `This broker has no log directory ${path}: name one of log.dirs by its absolute path`,
      );
    }
    const offline = found.failure ?? this.#directories.find(({ isOnline }) => !isOnline)?.failure;
    if (offline !== undefined || !this.#cordonedPaths.has(found.path)) return offline ?? found;
    return new Failure(
      Errors.INVALID_REPLICA_ASSIGNMENT,
      `The log directory ${path} takes no new logs: it is in cordoned.log.dirs`,
    );
  }

  /**
   * Starts to move a partition's log to another log directory. The log stays in use, and switches to the new directory
   * once all records are there. A move to the directory that has the log ends a move that is under way.
   * @param path absolute path of the directory
   * @returns as {@link checkDestination}; REPLICA_NOT_AVAILABLE if there is no such log yet: it will be created in that
   *   directory
   */
  async moveLog(topic: string, index: PartitionIndex, path: string): Promise<Failure | undefined> {
    const directory = this.#destination(path);
    return failed(directory) ? directory : this.#table.moves.move(partitionName(topic, index), directory);
  }

  /** See {@link LogTrash.takeBranch}. */
  takeBranch(log: PartitionLog, startOffset: Offset): Promise<BranchFolder | Failure | undefined> {
    return this.#table.trash.takeBranch(this.#directoryOf(log.directory)!, log, startOffset);
  }

  /** Lets a feature keep records from retention and compaction. */
  addHold(source: HoldSource): void {
    this.#services.holds?.push(source);
  }

  /**
   * Makes a log's start offset durable, so that the records below it stay deleted. Wait for this before you acknowledge
   * a deletion of records.
   */
  async storeLogStart(log: PartitionLog): Promise<Failure | undefined> {
    const directory = this.#directoryOf(log.directory);
    assert(directory !== undefined, `${log.directory} is in no log directory`);
    const name = partitionName(log.topic, log.partition);
    const stored = await directory.attempt(() => directory.offsets.storeLogStart(name, log));
    return failed(stored) ? stored : log.failure;
  }

  /** The offset up to which a log is compacted, also in part by a run that was interrupted; 0 if it never was. */
  cleanedOffsetOf({ directory, displacingEnd, endOffset, partition, topic }: PartitionLog): Offset {
    const offset = this.#directoryOf(directory)?.offsets.cleanedUpTo(partitionName(topic, partition));
    return offset !== undefined && offset <= endOffset ? maxOffset(offset, displacingEnd) : displacingEnd;
  }

  /** Ids of the directories that take no new logs (KIP-1066). */
  get cordonedDirectoryIds(): readonly Uuid[] {
    const cordoned = this.#cordonedPaths;
    return this.#directories.flatMap(({ path, id }) => (cordoned.has(path) && id !== undefined ? [id] : []));
  }

  get #cordonedPaths(): ReadonlySet<string> {
    return new Set(this.#options.settings.current.cordonedLogDirs.map(normalizePath));
  }

  describe(): readonly LogDirectoryDescription[] {
    const cordoned = this.#cordonedPaths;
    return this.#directories.map(directory => {
      const { path, id, failure, logs, futureLogs } = directory;
      return {
        path: this.#services.disk.absolutePath(path),
        directoryId: id,
        failure,
        isCordoned: cordoned.has(path),
        space: directory.space(),
        trashBytes: directory.trashBytes(),
        logs: failure === undefined ? [...logs.values()] : [],
        futureLogs: failure === undefined ? this.#describeFutureLogs(futureLogs) : [],
      };
    });
  }

  #describeFutureLogs(copies: ReadonlyMap<string, PartitionLog>): FutureLogDescription[] {
    return Array.from(copies, ([name, log]) => {
      const current = this.#directories.find(({ logs }) => logs.has(name))?.logs.get(name);
      const lag = (current?.endOffset ?? 0n) - log.endOffset;
      return { log, lag: lag > 0n ? lag : 0n };
    });
  }

  /**
   * Closes all logs, writes the marks of a clean shutdown, and unlocks the directories.
   * @param brokerEpoch epoch of the broker's registration; -1 if it was not registered
   */
  async close({ brokerEpoch }: { readonly brokerEpoch: BrokerEpoch }): Promise<CloseReport> {
    this.#isClosing = true;
    await this.space.stop();
    await this.#cleaner.stop();
    await this.#maintenance.stop();
    await this.#table.stop();
    await this.#clearing;
    await this.#marks.stop();
    const unclosed: { name: string; failure: Failure }[] = [];
    const closed = this.#directories.map(async directory => {
      unclosed.push(...(await closeLogs(directory)));
      return directory.markClosed(brokerEpoch);
    });
    const marked = await Promise.all(closed);
    for (const directory of this.#all) directory.release();
    for (const { name, failure } of unclosed) {
      this.#services.logger.error('a log could not be closed', { log: name, error: failure.toString() });
    }
    return { unclosed, isClean: marked.every(isMarked => isMarked) };
  }
}

async function closeLogs(directory: LogDirectory): Promise<{ name: string; failure: Failure }[]> {
  const slots = new TaskSlots(() => CLOSED_AT_ONCE);
  const unclosed: { name: string; failure: Failure }[] = [];
  const close = async (name: string, log: PartitionLog): Promise<void> => {
    const failure = await slots.run(() => directory.offsets.liftLimitAfter(name, () => log.close()));
    if (failed(failure)) unclosed.push({ name, failure });
  };
  await Promise.all([...directory.logs].map(([name, log]) => close(name, log)));
  if (unclosed.length > 0) directory.hasUncheckedLogs = true;
  return unclosed;
}
