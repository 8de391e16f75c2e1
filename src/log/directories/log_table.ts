import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { PartitionIndex, Uuid } from '../../model/ids.ts';
import type { Pacer } from '../../model/pacer.ts';
import { randomUuid } from '../../model/uuid.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import { findTopicId } from '../files/partition_metadata.ts';
import type { RegisteredProcess } from '../inventory/inventory.ts';
import { bestLogFirst, summaryOf } from '../log_comparison.ts';
import type { LogConfig } from '../log_config.ts';
import type { LogServices } from '../log_types.ts';
import type { PartitionLog } from '../partition_log.ts';
import { LogTrash } from '../trash/log_trash.ts';
import { LogUndelete } from '../trash/log_undelete.ts';
import { DirectoryRemoval } from './directory_removal.ts';
import { KeyedTasks } from './keyed_tasks.ts';
import type { LogDirectory } from './log_directory.ts';
import { LogMoves } from './log_moves.ts';
import { LogOpener } from './log_opener.ts';
import { type LogIdentity, placeLog } from './log_placement.ts';
import { normalizePath } from './open_directories.ts';
import { parsePartitionDirectory, partitionName } from './partition_name.ts';
import { type PartitionHealth, removeStrayMarks, StrayLogs } from './stray_logs.ts';

/** Looks up the state of a partition's replicas in the metadata. */
export type HealthOf = (topicId: Uuid, index: PartitionIndex) => PartitionHealth;
/** The id of a topic if the metadata assigns a replica of the partition to this broker, else undefined. */
export type AssignedTopicId = (topic: string, index: PartitionIndex) => Uuid | undefined;

interface LogTableOptions {
  readonly settings: { readonly current: BrokerSettings };
  readonly directories: readonly LogDirectory[];
  readonly pacer: Pacer;
  /** Called when records became durable in a log of the directory. */
  readonly changed: (directory: LogDirectory) => void;
  /** Called when a log has moved to another log directory. */
  readonly moved: (log: PartitionLog) => void;
  readonly lastRegistered: () => RegisteredProcess | undefined;
}

const NOT_ASSIGNED = 'the metadata does not assign it to this broker';

/** Knows which directory has which log. Opens, creates and deletes logs. */
export class LogTable {
  readonly #services: LogServices;
  readonly #options: LogTableOptions;
  readonly #directories: readonly LogDirectory[];
  readonly #opener: LogOpener;
  readonly #removal: DirectoryRemoval;
  readonly #strays: StrayLogs;
  /** Runs the tasks on logs of the same name one after the other. */
  readonly #tasks = new KeyedTasks();
  readonly moves: LogMoves;
  readonly trash: LogTrash;
  readonly undelete: LogUndelete;
  #isClosing = false;

  constructor(services: LogServices, options: LogTableOptions) {
    const { directories, pacer } = options;
    this.#services = services;
    this.#options = options;
    this.#directories = directories;
    const beforeTruncation: LogMoves['beforeTruncation'] = (...args) => this.moves.beforeTruncation(...args);
    const keeperOf: LogTrash['takeSegments'] = (...args) => this.trash.takeSegments(...args);
    this.#opener = new LogOpener({ ...options, services, beforeTruncation, keeperOf });
    this.#removal = new DirectoryRemoval(services, pacer);
    const parts = { ...options, tasks: this.#tasks, removal: this.#removal, opener: this.#opener };
    this.#strays = new StrayLogs(services, parts);
    this.moves = new LogMoves(services, parts);
    const forTrash = { ...services, settings: options.settings };
    this.trash = new LogTrash(forTrash, parts);
    this.undelete = new LogUndelete(forTrash, this.trash, directories);
  }

  /** Finishes what an earlier process left undone. */
  start(): void {
    for (const directory of this.#directories) {
      for (const name of directory.deletedLogs) this.#removal.schedule(directory, name, 0);
      if (!directory.wasCleanShutdown) void this.#checkStrayLogs(directory);
    }
  }

  async #checkStrayLogs(directory: LogDirectory): Promise<void> {
    for (const name of [...directory.strayLogs]) {
      await this.#tasks.run(name, async () => {
        const isThere = directory.isOnline && directory.strayLogs.has(name);
        const isDue = isThere && !directory.checkedStrayLogs.has(name) && !this.#isClosing;
        if (isDue) await this.#opener.checkStrayLog(directory, name);
      });
    }
  }

  /** Opens no more logs. Resolves when no task on any log is running. */
  async stop(): Promise<void> {
    this.#isClosing = true;
    this.#opener.stop();
    await this.#strays.stop();
    await this.#tasks.settled();
    await this.moves.stop();
    await this.#removal.stop();
  }

  /** Removes the files of the directory's deleted logs now, instead of after their delay. */
  removeDeletedLogs(directory: LogDirectory): Promise<void> {
    return this.#removal.hurry(directory);
  }

  /** See LogDirectories. */
  open(identity: LogIdentity, config: LogConfig): Promise<PartitionLog | Failure> {
    this.#confirm();
    const name = partitionName(identity.topic, identity.index);
    const open = () => this.#tasks.run(name, () => this.#open(name, identity, config));
    const adoption = this.trash.policy?.adoptionOf(identity.topicId, identity.index);
    if (adoption === undefined) return open();
    // A broker that has missed the deletion still has the log under its former name.
    const former = partitionName(adoption.formerTopic, identity.index);
    return this.#tasks.run(former, () => this.#trashUnopened(former)).then(open);
  }

  #confirm(): void {
    for (const directory of this.#directories) directory.confirm(this.#options.lastRegistered);
  }

  async #trashUnopened(name: string): Promise<void> {
    for (const directory of this.#online(each => each.unopenedLogs.has(name)))
      await this.trash.takeLog(directory, name);
  }

  async #open(name: string, identity: LogIdentity, config: LogConfig): Promise<PartitionLog | Failure> {
    for (;;) {
      const open = this.#online(directory => directory.logs.has(name))[0]?.logs.get(name);
      if (open !== undefined) return reuse(open, identity, config);
      const failure =
        (await this.#setAsideOccupants(name, identity)) ?? (await this.#keepLongest(name, identity, config));
      if (failure !== undefined) return failure;
      if (this.#online(directory => directory.logs.has(name)).length > 0) continue;
      const directory = await this.#directoryFor(name, identity);
      if (failed(directory)) return directory;
      const { topic, topicId, index, isOnlyReplica } = identity;
      const partition = { kind: 'log', topic, index } as const;
      // The log may have been moved to this directory by hand. After a crash it may be the copy of a move instead.
      const former = this.#online(each => each !== directory && isMissing(each, name));
      const listed = former.find(each => each.wasCleanShutdown)?.inventory.listed(name);
      if (listed?.topicId === topicId && directory.inventory.listed(name) === undefined)
        directory.inventory.adopt(listed);
      const log = await this.#opener.open(directory, { name, partition, topicId, config, isOnlyReplica });
      directory.creating.delete(name);
      if (!failed(log)) for (const other of former) await other.attempt(() => other.inventory.forget(name));
      if (!failed(log) || log.code !== Errors.INCONSISTENT_TOPIC_ID) return log;
      const notAside = await this.#setAside(directory, name, log.message);
      if (notAside !== undefined) return notAside;
    }
  }

  /** Sets logs aside that this broker lost while it was down, and that a disk takes for this one because of their names. */
  async #setAsideOccupants(
    name: string,
    { caseVariants = [], index }: LogIdentity,
  ): Promise<Failure | undefined> {
    for (const directory of this.#online(each => each.ignoresCase)) {
      const occupant = directory.occupantOf(name);
      if (occupant === undefined || !directory.unopenedLogs.has(occupant)) continue;
      if (caseVariants.some(topic => partitionName(topic, index) === occupant)) continue;
      const failure = await this.#setAside(directory, occupant, NOT_ASSIGNED);
      if (failure !== undefined) return failure;
    }
    return undefined;
  }

  #online(condition: (directory: LogDirectory) => boolean): LogDirectory[] {
    return this.#directories.filter(directory => directory.isOnline && condition(directory));
  }

  /** The directory that has the log, or in which to create it. */
  async #directoryFor(name: string, identity: LogIdentity): Promise<LogDirectory | Failure> {
    const [found] = this.#online(directory => directory.unopenedLogs.has(name));
    if (found !== undefined) return found;
    const { topicId } = identity;
    const lost = this.#directories.find(each => !each.isOnline && hadLog(each, name, topicId));
    if (lost?.failure !== undefined) return lost.failure;
    const [listing] = this.#online(directory => directory.inventory.listed(name)?.topicId === topicId);
    if (listing !== undefined) return listing.reserveName(name) ?? listing;
    const isUndeleted = this.trash.policy?.adoptionOf(topicId, identity.index) !== undefined;
    const adopted = isUndeleted && !this.#isClosing ? await this.undelete.adopt(name, identity) : undefined;
    if (adopted !== undefined) return adopted;
    const cordoned = new Set(this.#options.settings.current.cordonedLogDirs.map(normalizePath));
    const directory = this.moves.takePlanned(name) ?? placeLog(identity, this.#directories, cordoned);
    if (failed(directory)) return directory;
    directory.creating.add(name);
    const withStray = await this.#strays.reinstate(name, identity);
    const instead = withStray ?? directory.reserveName(name);
    if (instead === undefined) return directory;
    directory.creating.delete(name);
    return instead;
  }

  /**
   * Chooses between logs of the same name in several directories, as when one of them was missing in `log.dirs` for a
   * while. The log with the latest records is opened, whichever directory the metadata names. The others are set aside.
   */
  async #keepLongest(name: string, identity: LogIdentity, config: LogConfig): Promise<Failure | undefined> {
    const found = this.#online(directory => directory.unopenedLogs.has(name));
    if (found.length < 2) return undefined;
    const { topic, topicId, index, directoryId } = identity;
    const partition = { kind: 'log', topic, index } as const;
    let longest: FoundLog | undefined;
    // The directory that the metadata names goes first: it wins if the logs are equal.
    for (const directory of found.sort((left, right) => rank(right, directoryId) - rank(left, directoryId))) {
      const log = await this.#opener.open(directory, { name, partition, topicId, config });
      if (failed(log) && log.code !== Errors.INCONSISTENT_TOPIC_ID) return log;
      const current: FoundLog = { directory, log: failed(log) ? undefined : log };
      const isLonger = isAhead(current.log, longest?.log);
      const other = isLonger ? longest : current;
      if (isLonger) longest = current;
      const failure = other === undefined ? undefined : await this.#giveUp(other, name);
      if (failure !== undefined) return failure;
    }
    return undefined;
  }

  /** Sets a log aside because another directory has a longer one. */
  async #giveUp({ directory, log }: FoundLog, name: string): Promise<Failure | undefined> {
    if (log !== undefined) {
      directory.logs.delete(name);
      directory.incompleteLogs?.delete(log);
      const failure = await log.close();
      if (failed(failure)) return failure;
    }
    return this.#setAside(directory, name, 'another directory has the log');
  }

  #topicIdIn(directory: LogDirectory, name: string): Uuid | undefined {
    const stored = findTopicId(this.#services.disk, directory.pathOf(name), undefined);
    return failed(stored) ? undefined : stored.id;
  }

  async #setAside(directory: LogDirectory, name: string, why: string): Promise<Failure | undefined> {
    const isTaken = await this.trash.takeLog(directory, name);
    if (isTaken !== false) return failed(isTaken) ? isTaken : undefined;
    const uuid = randomUuid(this.#services.random);
    const renamed = await directory.attempt(() => {
      // A mark that a release has overlooked when it reinstated the log would shorten the retention.
      removeStrayMarks(this.#services.disk, directory.pathOf(name));
      return directory.setAside(name, 'stray', uuid);
    });
    if (failed(renamed)) return renamed;
    this.#services.logger.warn('set a stray log aside', { path: directory.pathOf(renamed), why });
    return undefined;
  }

  /** See LogDirectories. */
  async setAsideStrays(assignedTopicId: AssignedTopicId, healthOf: HealthOf): Promise<void> {
    this.#confirm();
    const tasks: Promise<unknown>[] = [];
    for (const directory of this.#online(() => true)) {
      for (const [name, { topic, index }] of directory.unopenedLogs) {
        if (assignedTopicId(topic, index) !== undefined) continue;
        tasks.push(
          this.#tasks.run(name, async () => {
            if (directory.unopenedLogs.has(name)) await this.#setAside(directory, name, NOT_ASSIGNED);
          }),
        );
      }
    }
    await Promise.all(tasks);
    // The inventory has to name this process before it registers.
    await Promise.all(
      this.#directories.map(each => each.attempt(() => storeInventory(each, assignedTopicId))),
    );
    this.#strays.start(healthOf);
    for (const directory of this.#online(({ wasCleanShutdown }) => !wasCleanShutdown))
      void this.#checkStrayLogs(directory);
  }

  /** See LogDirectories. */
  delete({ topic, index, topicId }: LogIdentity): Promise<Failure | undefined> {
    this.#confirm();
    const name = partitionName(topic, index);
    return this.#tasks.run(name, () => this.#delete(name, topicId));
  }

  async #delete(name: string, topicId: Uuid): Promise<Failure | undefined> {
    await this.moves.cancel(name);
    // A move or a creation that did not finish has left its reservation.
    for (const directory of this.#online(each => !each.hasLog(name))) directory.releaseName(name);
    for (const directory of this.#online(each => each.hasLog(name))) {
      const log = directory.logs.get(name);
      const stored = await directory.attempt(() =>
        log === undefined ? this.#topicIdIn(directory, name) : log.topicId,
      );
      if (stored !== topicId) continue;
      // The trash must have what was acknowledged from the page cache.
      if (log?.config.writeCaching === true) await log.awaitSynced();
      await log?.leaveJournal();
      directory.logs.delete(name);
      // The stored offsets must outlast a crash before the rename.
      directory.unopenedLogs.set(name, parsePartitionDirectory(name)!);
      await log?.discard();
      const isTaken = await this.trash.takeLog(directory, name, log);
      if (isTaken !== false) return failed(isTaken) ? isTaken : undefined;
      return this.#remove(directory, name, log?.config.fileDeleteDelayMs ?? 0);
    }
    const offline = this.#directories.find(directory => !directory.isOnline);
    if (offline === undefined) return undefined;
    return new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `Cannot delete the log of ${name}: it may be in the log directory ${offline.path}, which is offline`,
    );
  }

  async #remove(directory: LogDirectory, name: string, delayMs: number): Promise<Failure | undefined> {
    const uuid = randomUuid(this.#services.random);
    const renamed = await directory.attempt(() => directory.setAside(name, 'delete', uuid));
    if (failed(renamed)) return renamed;
    this.#removal.schedule(directory, renamed, delayMs);
    this.#services.logger.info('deleted a log', { path: directory.pathOf(renamed) });
    return undefined;
  }
}

/** Whether the directory's inventory lists a log whose folder is not there. */
function isMissing(directory: LogDirectory, name: string): boolean {
  return directory.inventory.listed(name) !== undefined && !directory.hasLog(name);
}

/** Stores the inventory without the missing logs that this broker no longer needs. @throws {DiskError} */
async function storeInventory(directory: LogDirectory, assignedTopicId: AssignedTopicId): Promise<void> {
  const { inventory } = directory;
  const unneeded = [...inventory.unopened].filter(name => {
    const { topic, index } = parsePartitionDirectory(name)!;
    return isMissing(directory, name) && assignedTopicId(topic, index) !== inventory.listed(name)?.topicId;
  });
  await Promise.all([...unneeded.map(name => inventory.forget(name)), inventory.store()]);
}

function reuse(log: PartitionLog, { topicId }: LogIdentity, config: LogConfig): PartitionLog | Failure {
  if (log.topicId !== topicId) {
    return new Failure(
      Errors.INCONSISTENT_TOPIC_ID,
      `The log in ${log.directory} belongs to the topic with id ${log.topicId} and is in use. It must be deleted before a log of the topic with id ${topicId} can be created.`,
    );
  }
  log.updateConfig(config);
  return log.failure ?? log;
}

interface FoundLog {
  readonly directory: LogDirectory;
  /** Undefined if the log belongs to another topic. */
  readonly log: PartitionLog | undefined;
}

const rank = ({ id }: LogDirectory, directoryId: Uuid | undefined): number => (id === directoryId ? 1 : 0);

/** Whether a log has later records than another log of the same partition. */
function isAhead(log: PartitionLog | undefined, other: PartitionLog | undefined): boolean {
  if (log === undefined || other === undefined) return log !== undefined;
  return bestLogFirst([other, log], summaryOf)[0] === log;
}

/** Whether an offline directory had the log when it failed, as far as is known. */
function hadLog({ logs, unopenedLogs }: LogDirectory, name: string, topicId: Uuid): boolean {
  const log = logs.get(name);
  return log === undefined ? unopenedLogs.has(name) : log.topicId === topicId;
}
