import { assert } from '../../model/assert.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { BrokerEpoch, Offset, Uuid } from '../../model/ids.ts';
import {
  type DirectoryLock,
  type DirectorySpace,
  type Disk,
  DiskError,
  type Logger,
} from '../../model/ports.ts';
import { SharedTask } from '../../model/tasks/shared_task.ts';
import { readText, writeFileDurably } from '../files/durable_file.ts';
import { DamagedFiles } from '../inventory/damaged_files.ts';
import type { InventoryServices, RegisteredProcess } from '../inventory/inventory.ts';
import { Inventory } from '../inventory/inventory.ts';
import type { Journal } from '../journal/journal.ts';
import { JOURNAL_FILES } from '../journal/journal_format.ts';
import type { PartitionLog } from '../partition_log.ts';
import { CACHING_MARK } from '../recovery/caching_mark.ts';
import { clearIncomplete } from '../recovery/incomplete_mark.ts';
import type { DirectoryRoom } from '../space/directory_room.ts';
import { removeCheckedMark } from './checked_mark.ts';
import { type CleanShutdown, consumeCleanShutdown, writeCleanShutdown } from './clean_shutdown_file.ts';
import { DirectoryOffsets } from './directory_offsets.ts';
import { loadLastChange, NEVER_CHANGED } from './last_change.ts';
import {
  formatMetaProperties,
  META_PROPERTIES_FILE,
  type MetaProperties,
  parseMetaProperties,
} from './meta_properties.ts';
import {
  type PartitionDirectoryKind,
  type PartitionDirectoryName,
  parsePartitionDirectory,
  suffixedName,
} from './partition_name.ts';

interface LogDirectoryOptions extends InventoryServices {
  readonly path: string;
  readonly room: DirectoryRoom;
  /** Called once, when the directory goes offline. */
  readonly failed: (directory: LogDirectory, failure: Failure) => void;
}

/**
 * One of the directories of `log.dirs`, or the one of the metadata log.
 *
 *     online → offline   its disk failed; lasts until the process ends
 */
export class LogDirectory {
  readonly path: string;
  readonly room: DirectoryRoom;
  readonly #disk: Disk;
  readonly #logger: Logger;
  readonly #failed: (directory: LogDirectory, failure: Failure) => void;
  #failure: Failure | undefined;
  #lock: DirectoryLock | undefined;
  #meta: MetaProperties | undefined;
  #isNew = false;
  #hasLogNamedLikeJournal = false;
  #cleanShutdown: CleanShutdown | undefined;
  #offsets: DirectoryOffsets | undefined;
  readonly inventory: Inventory;
  /** Undefined until the broker has registered. */
  journal: Journal | undefined;
  /** The files that were not as this broker had left them. */
  readonly damagedFiles: DamagedFiles;
  readonly #sync = new SharedTask(() => this.#disk.syncDirectory(this.path));
  /** The open logs, by name. */
  readonly logs = new Map<string, PartitionLog>();
  /** Names of logs that are about to be created. */
  readonly creating = new Set<string>();
  /** The logs that were found at the start and are not open yet, by name. */
  readonly unopenedLogs = new Map<string, PartitionDirectoryName>();
  /** Copies of logs that are moving to this directory, by the name of the log. */
  readonly futureLogs = new Map<string, PartitionLog>();
  /** Directory names of copies that an earlier process did not finish. */
  readonly unfinishedMoves = new Set<string>();
  /** Directory names of stray logs. */
  readonly strayLogs = new Set<string>();
  /** Directory names of the stray logs that were checked since the start. */
  readonly checkedStrayLogs = new Set<string>();
  /** Directory names of deleted logs. */
  readonly deletedLogs = new Set<string>();
  /** The size of the trash, which counts as free {@link space} because it gives way. */
  trashBytes = (): number => 0;
  /** Erases the oldest folder of the trash. */
  shrinkTrash = (): void => {};
  /** If the disk ignores letter case: the names of the logs that are here or on their way here, by their lower case. */
  #spellings: Map<string, string> | undefined;
  /** Whether the disk is stalled or slow. The node's disk watch sets it. */
  isSlow = false;
  /** Whether a log of the directory could not be opened or closed, so that the next start has to check the logs. */
  hasUncheckedLogs = false;
  /** Whether a log may have lost records since its broker closed it, because the disk did not keep them. */
  hasDamagedLogs = false;
  /**
   * The open logs that may lack records acknowledged before the start. Each has a mark on the disk until the cluster
   * knows that it is incomplete. Undefined from then on.
   */
  incompleteLogs: Set<PartitionLog> | undefined = new Set();
  /** How far the metadata log had been read when records last became durable here, as stored on the disk. */
  lastChange: Offset = NEVER_CHANGED;
  /** The logs that have all records acknowledged before the start. */
  readonly wholeLogs = new WeakSet<PartitionLog>();

  constructor(options: LogDirectoryOptions) {
    const { clock, disk, logger, path, room, failed } = options;
    this.#disk = disk;
    this.#logger = logger.with({ directory: path });
    this.path = path;
    this.room = room;
    this.#failed = failed;
    this.inventory = new Inventory(options, this);
    this.damagedFiles = new DamagedFiles(clock, logger);
  }

  /** Why the directory is offline; undefined if it is online. */
  get failure(): Failure | undefined {
    return this.#failure;
  }

  get isOnline(): boolean {
    return this.#failure === undefined;
  }

  /** The content of `meta.properties`; undefined if there is none yet, or if it could not be read. */
  get meta(): MetaProperties | undefined {
    return this.#meta;
  }

  get id(): Uuid | undefined {
    return this.#meta?.directoryId;
  }

  /** Whether this start created the directory, so that the cluster does not know its id. */
  get isNew(): boolean {
    return this.#isNew;
  }

  get offsets(): DirectoryOffsets {
    assert(this.#offsets !== undefined, `the logs of ${this.path} are used before findLogs()`);
    return this.#offsets;
  }

  /** Whether the last broker that used the directory closed all of its logs. */
  get wasCleanShutdown(): boolean {
    return this.#cleanShutdown !== undefined;
  }

  /**
   * The broker epoch of the last clean shutdown; undefined if there was none, the file had no epoch, or a log has lost
   * records.
   */
  get previousBrokerEpoch(): BrokerEpoch | undefined {
    return this.hasDamagedLogs ? undefined : this.#cleanShutdown?.brokerEpoch;
  }

  /** Whether names that differ only in letter case are the same directory, as on macOS and Windows. */
  get ignoresCase(): boolean {
    return this.#spellings !== undefined;
  }

  /** Whether a topic from an earlier release needs the name of a file of the journal. The journal is off then. */
  get hasLogNamedLikeJournal(): boolean {
    return this.#hasLogNamedLikeJournal;
  }

  /** The name of another log that has the directory which this name leads to. */
  occupantOf(name: string): string | undefined {
    const occupant = this.#spellings?.get(name.toLowerCase());
    return occupant === name ? undefined : occupant;
  }

  /** Reserves a name for a log that is created, undeleted or moved here, unless it has an {@link occupantOf}. */
  reserveName(name: string): Failure | undefined {
    if (JOURNAL_FILES.some(file => file === (this.ignoresCase ? name.toLowerCase() : name))) {
      this.#hasLogNamedLikeJournal = true;
      if (this.journal?.isInUse === true)
        return new Failure(
          Errors.KAFKA_STORAGE_ERROR,
          `Cannot store ${name} in ${this.path} now: a file of the journal has that name. Restart this broker.`,
        );
    }
    const occupant = this.occupantOf(name);
    if (occupant === undefined) {
      this.#spellings?.set(name.toLowerCase(), name);
      return undefined;
    }
    return new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `Cannot store ${name} in ${this.path}: its disk ignores letter case, and ${occupant} is there. Move one of the two to another broker, or delete one of the topics and restart this broker.`,
    );
  }

  releaseName(name: string): void {
    if (this.occupantOf(name) === undefined) this.#spellings?.delete(name.toLowerCase());
  }

  hasLog(name: string): boolean {
    return this.logs.has(name) || this.unopenedLogs.has(name);
  }

  /**
   * Runs a task on the directory's files. A disk error takes the directory offline.
   * @returns KAFKA_STORAGE_ERROR if the directory goes offline, or was offline before
   */
  async attempt<T>(task: () => T | Promise<T>): Promise<T | Failure> {
    if (this.#failure !== undefined) return this.#failure;
    try {
      return await task();
    } catch (error) {
      return this.fail(error);
    }
  }

  /** Takes the directory offline after a disk error. Other errors are bugs and are rethrown. */
  fail(error: unknown): Failure {
    if (!(error instanceof DiskError)) throw error;
    if (this.#failure !== undefined) return this.#failure;
    const failure = new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `The log directory ${this.path} failed: ${error.message}. Check its disk, and start the broker again.`,
    );
    this.#failure = failure;
    this.#logger.error('a log directory failed', {
      code: error.code,
      path: error.path,
      error: error.message,
    });
    this.inventory.stop();
    void this.journal?.stop();
    this.release();
    this.#failed(this, failure);
    return failure;
  }

  /**
   * Creates the directory if needed, locks it for this process, and reads `meta.properties`. If the disk fails, the
   * directory is offline.
   * @returns why the broker must not start: another process uses the directory, or `meta.properties` is malformed
   */
  async open(): Promise<Failure | undefined> {
    const refused = await this.attempt(async (): Promise<Failure | undefined> => {
      await this.#make();
      this.#lock = await this.#disk.lockDirectory(this.path);
      if (this.#lock === undefined) {
        return new Failure(
          Errors.KAFKA_STORAGE_ERROR,
          `The log directory ${this.path} is in use by another process, perhaps in another container. Stop that process first, or give this node its own directory. If log.dirs names the directory twice, remove one of the two.`,
        );
      }
      const path = `${this.path}/${META_PROPERTIES_FILE}`;
      const text = readText(this.#disk, path);
      this.#isNew = text === undefined;
      if (text === undefined) return undefined;
      const meta = parseMetaProperties(text, path);
      if (meta instanceof Failure) return meta;
      this.#meta = meta;
      return undefined;
    });
    return refused === this.#failure ? undefined : refused;
  }

  /** Creates the directory and its missing parents, durably. */
  async #make(): Promise<void> {
    const missing: string[] = [];
    for (let path = this.path; !this.#disk.exists(path) && path !== parentOf(path); path = parentOf(path)) {
      missing.push(path);
    }
    this.#disk.makeDirectory(this.path);
    for (const path of missing) await this.#disk.syncDirectory(parentOf(path));
    // A directory that can't be listed is useless: this throws then.
    this.#disk.list(this.path);
  }

  /** Unlocks the directory. */
  release(): void {
    this.#lock?.release();
    this.#lock = undefined;
  }

  /** Writes `meta.properties` durably. */
  async setMeta(meta: MetaProperties): Promise<Failure | undefined> {
    return this.attempt(async () => {
      await writeFileDurably(this.#disk, `${this.path}/${META_PROPERTIES_FILE}`, formatMetaProperties(meta));
      this.#meta = meta;
      return undefined;
    });
  }

  /**
   * Finds the logs in the directory, and reads the stored offsets. From here on the next start finds an unclean
   * shutdown, unless {@link markClosed} succeeds.
   */
  async findLogs(): Promise<Failure | undefined> {
    return this.attempt(async () => {
      this.#cleanShutdown = await consumeCleanShutdown(this.#disk, this.path);
      await this.inventory.read(this.#cleanShutdown);
      this.lastChange = await loadLastChange(this.#disk, this.path);
      const names = this.#disk.list(this.path);
      if (this.#findsOtherSpelling(names)) this.#spellings = new Map();
      for (const name of names) this.#addFound(name);
      for (const name of this.unopenedLogs.keys()) this.reserveName(name);
      this.reserveName(METADATA_LOG);
      const services = { disk: this.#disk, logger: this.#logger };
      this.#offsets = new DirectoryOffsets(services, this.path, this);
      await removeCheckedMark(this.#disk, this.path);
      return undefined;
    });
  }

  /** Decides whether the inventory counts. To be called before a log is opened or deleted. */
  confirm(lastRegistered: () => RegisteredProcess | undefined): void {
    if (this.inventory.isConfirmed) return;
    if (this.inventory.confirm(lastRegistered()).isShutdownStale) this.#cleanShutdown = undefined;
  }

  /** Whether there are logs that the last process may have left damaged. */
  get #isUnchecked(): boolean {
    if (this.hasUncheckedLogs) return true;
    if (this.wasCleanShutdown) return false;
    // Logs that were not opened are in the state in which they were found.
    return this.unopenedLogs.size > 0 || [...this.strayLogs].some(name => !this.checkedStrayLogs.has(name));
  }

  /** Looks a name up in upper case, which needs no room on the disk. A locked directory has at least its lock file. */
  #findsOtherSpelling(names: readonly string[]): boolean {
    const probe = names.find(name => /^\.?[a-z][\w.-]*$/.test(name))?.toUpperCase();
    return probe !== undefined && !names.includes(probe) && this.#disk.exists(this.pathOf(probe));
  }

  #addFound(name: string): void {
    const parsed = parsePartitionDirectory(name);
    // The quorum looks after the metadata log itself.
    if (parsed === undefined || isMetadataLog(parsed) || !this.#disk.isDirectory(`${this.path}/${name}`))
      return;
    if (parsed.kind === 'log') this.unopenedLogs.set(name, parsed);
    else if (parsed.kind === 'stray') this.#logger.warn('found a stray log', { name });
    if (parsed.kind !== 'log') this.#otherDirectories[parsed.kind].add(name);
  }

  /** Names of the partition directories that are not a replica's log, by their kind. */
  get #otherDirectories(): Readonly<Record<Exclude<PartitionDirectoryKind, 'log'>, Set<string>>> {
    return { delete: this.deletedLogs, stray: this.strayLogs, future: this.unfinishedMoves };
  }

  /** To be called when the cluster knows which logs are complete. The marks of the incomplete ones are removed. */
  async registered(): Promise<void> {
    const logs = this.incompleteLogs ?? [];
    this.incompleteLogs = undefined;
    for (const log of logs) {
      if (log.failure === undefined) await this.attempt(() => clearIncomplete(this.#disk, log.directory));
    }
  }

  /** Undefined if the directory is offline, or goes offline because of this call. */
  space(): DirectorySpace | undefined {
    if (this.#failure !== undefined) return undefined;
    try {
      const { totalBytes, usableBytes } = this.#disk.space(this.path);
      return {
        totalBytes,
        usableBytes: usableBytes + Math.max(0, Math.min(this.trashBytes(), totalBytes - usableBytes)),
      };
    } catch (error) {
      this.fail(error);
      return undefined;
    }
  }

  /** Whether a needed write fits. If it would without the trash, a part of that gives way for the next attempt. */
  makeRoom(sizeBytes: number): boolean {
    this.room.measure();
    const missingBytes = sizeBytes - this.room.roomFor('needed');
    if (missingBytes > 0 && missingBytes <= this.trashBytes()) this.shrinkTrash();
    return missingBytes <= 0;
  }

  /** Path of the partition directory with this name. */
  pathOf(name: string): string {
    return `${this.path}/${name}`;
  }

  /**
   * Renames a log's directory durably: it is no longer the log of its partition. The log must not be open.
   * @param uuid a new one
   * @returns the new name
   * @throws {DiskError}
   */
  async setAside(name: string, kind: Exclude<PartitionDirectoryKind, 'log'>, uuid: Uuid): Promise<string> {
    await this.inventory.forget(name);
    return await this.renameFolder(name, kind, uuid);
  }

  /** Like {@link setAside}, for a folder that is not the one which the inventory lists. @throws {DiskError} */
  async renameFolder(
    name: string,
    kind: Exclude<PartitionDirectoryKind, 'log'>,
    uuid: Uuid,
  ): Promise<string> {
    assert(
      this.occupantOf(name) === undefined,
      `${name} is set aside, but its directory belongs to another log`,
    );
    const renamed = suffixedName(name, uuid, kind);
    this.#disk.rename(this.pathOf(name), this.pathOf(renamed));
    this.unopenedLogs.delete(name);
    this.releaseName(name);
    this.#otherDirectories[kind].add(renamed);
    await this.#sync.run();
    return renamed;
  }

  /** Makes a stray log the log of its partition again, durably. @throws {DiskError} */
  async reinstateStrayLog(renamed: string, name: string): Promise<void> {
    this.#disk.rename(this.pathOf(renamed), this.pathOf(name));
    this.strayLogs.delete(renamed);
    this.unopenedLogs.set(name, parsePartitionDirectory(name)!);
    await this.#sync.run();
  }

  /** Gives the directory of a finished copy the log's name, durably. @throws {DiskError} */
  async renameFutureLog(folder: string, name: string): Promise<void> {
    // The copy is closed. With the mark, a crash would make it suspect.
    this.#disk.remove(`${this.pathOf(folder)}/${CACHING_MARK}`);
    await this.#disk.syncDirectory(this.pathOf(folder));
    this.#disk.rename(this.pathOf(folder), this.pathOf(name));
    await this.#sync.run();
  }

  /** Marks a stray log or a copy as deleted, durably. @returns its new name @throws {DiskError} */
  async renameAsDeleted(renamed: string): Promise<string> {
    const deleted = renamed.replace(/(stray|future)$/, 'delete');
    this.#disk.rename(this.pathOf(renamed), this.pathOf(deleted));
    this.strayLogs.delete(renamed);
    this.unfinishedMoves.delete(renamed);
    this.deletedLogs.add(deleted);
    await this.#sync.run();
    return deleted;
  }

  /**
   * To be called when the logs are closed. Stores their offsets, and writes the mark of a clean shutdown if all of them
   * were closed.
   * @returns whether the mark was written
   */
  async markClosed(brokerEpoch: BrokerEpoch): Promise<boolean> {
    const marked = await this.attempt(async () => {
      if ((await this.journal?.close()) === 'needed') this.hasUncheckedLogs = true;
      await this.offsets.storeAll();
      const isClean = !this.#isUnchecked;
      await this.inventory.close(isClean ? brokerEpoch : undefined);
      if (!isClean) return false;
      await writeCleanShutdown(this.#disk, this.path, brokerEpoch);
      return true;
    });
    return marked === true;
  }
}

/** Name of the metadata log's directory. It belongs to the quorum, not to the broker. */
export const METADATA_LOG = '__cluster_metadata-0';

function isMetadataLog({ topic, index }: PartitionDirectoryName): boolean {
  return topic === '__cluster_metadata' && index === 0;
}

function parentOf(path: string): string {
  const separator = path.lastIndexOf('/');
  if (separator < 0) return '.';
  return separator === 0 ? '/' : path.slice(0, separator);
}
