import { ListedLog } from '../../messages/storage/inventory.ts';
import type { TrashManifest } from '../../messages/trash/trash_manifest.ts';
import { assert } from '../../model/assert.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { maxOffset, minOffset, type Offset } from '../../model/ids.ts';
import { DiskError } from '../../model/ports.ts';
import { TaskSlots } from '../../model/tasks/task_slots.ts';
import { randomUuid } from '../../model/uuid.ts';
import { encodeVersioned } from '../../protocol/stored.ts';
import type { DirectoryRemoval } from '../directories/directory_removal.ts';
import type { KeyedTasks } from '../directories/keyed_tasks.ts';
import { storedOffsetsOf } from '../directories/listed_folder.ts';
import type { LogDirectory } from '../directories/log_directory.ts';
import { parsePartitionDirectory, partitionName, suffixedName } from '../directories/partition_name.ts';
import { storedTopicId } from '../files/partition_metadata.ts';
import type { SegmentKeeper } from '../log_types.ts';
import type { PartitionLog } from '../partition_log.ts';
import { sizeOf } from '../size_of.ts';
import { BranchFolder } from './branch_folder.ts';
import type { TrashServices } from './detached_log.ts';
import {
  NOT_LISTED,
  rangeFileName,
  removeTrashMarks,
  segmentFiles,
  TrashFolder,
  writeManifest,
} from './trash_folder.ts';
import type { DiskStanding, TrashPolicy } from './trash_policy.ts';

interface LogTrashOptions {
  readonly directories: readonly LogDirectory[];
  readonly tasks: KeyedTasks;
  readonly removal: DirectoryRemoval;
}

/** The number of folders in the trash of a broker. Each takes inodes, and time at a start. */
const MAX_TRASH_FOLDERS = 25_000;
/** The size that a folder counts beside its records, for its small files. */
const FOLDER_BYTES = 32 * 1024;
/** The number of logs whose manifests are written at the same time. Each lists and creates files on the event loop. */
const TAKEN_AT_ONCE = 32;
const END_OF_OFFSETS = 2n ** 63n;
const EMPTY = {
  sizeBytes: 0n,
  startOffset: 0n,
  endOffset: 0n,
  highWatermark: 0n,
  recoveryPoint: 0n,
  segmentCount: 0,
  isWhole: false,
  listed: NOT_LISTED,
} as const;

const keyOf = ({ topicId, index }: Pick<TrashManifest, 'topicId' | 'index'>): string => `${topicId}:${index}`;

/**
 * The folders in the trash of a broker. The trash never fails a deletion: whatever it can't store is erased.
 *
 *     log → in the trash → erased     its entry is gone, or the space is needed
 *                        → held       an undelete relies on it (`log_undelete.ts`)
 *     held → in the trash | the log of the undeleted partition
 */
export class LogTrash {
  readonly #services: TrashServices;
  readonly #options: LogTrashOptions;
  /** Oldest first. */
  readonly #folders = new Set<TrashFolder>();
  /** The lists are immutable. */
  readonly #byPartition = new Map<string, readonly TrashFolder[]>();
  readonly #takings = new TaskSlots(() => TAKEN_AT_ONCE);
  /** Nothing goes to the trash without it. */
  policy: TrashPolicy | undefined;

  constructor(services: TrashServices, options: LogTrashOptions) {
    this.#services = services;
    this.#options = options;
    for (const directory of options.directories) {
      directory.trashBytes = () => this.#sizeBytesIn(directory);
      directory.shrinkTrash = () => void this.giveWay(directory);
    }
    const found = options.directories.flatMap(directory =>
      [...directory.deletedLogs].flatMap(name => this.#load(directory, name) ?? []),
    );
    for (const folder of found.sort((one, other) =>
      Number(one.manifest.createdMs - other.manifest.createdMs),
    ))
      this.add(folder);
  }

  #load(directory: LogDirectory, name: string): TrashFolder | undefined {
    try {
      return directory.isOnline ? TrashFolder.load(this.#services.disk, directory, name) : undefined;
    } catch (error) {
      this.#failureOf(error);
      // The folder may be readable at the next start.
      directory.deletedLogs.delete(name);
      return undefined;
    }
  }

  get isEmpty(): boolean {
    return this.#folders.size === 0;
  }

  /** The folders in directories that are online, oldest first. */
  get folders(): TrashFolder[] {
    return [...this.#folders].filter(({ directory }) => directory.isOnline);
  }

  foldersOf(topicId: string, index: number): TrashFolder[] {
    return (
      this.#byPartition.get(keyOf({ topicId, index }))?.filter(({ directory }) => directory.isOnline) ?? []
    );
  }

  /** The size of the records in a directory that give way when the space is needed. */
  #sizeBytesIn(directory: LogDirectory): number {
    let sum = 0;
    for (const folder of this.#folders)
      if (folder.directory === directory && !folder.isHeld) sum += folder.sizeBytes;
    return sum;
  }

  add(folder: TrashFolder): void {
    const key = keyOf(folder.manifest);
    folder.directory.deletedLogs.delete(folder.name);
    this.#folders.add(folder);
    this.#byPartition.set(key, [...(this.#byPartition.get(key) ?? []), folder]);
    this.policy?.filled();
  }

  /** Takes a folder out of the trash, and leaves its files. */
  forget(folder: TrashFolder): void {
    const key = keyOf(folder.manifest);
    this.#folders.delete(folder);
    const others = this.#byPartition.get(key)?.filter(each => each !== folder) ?? [];
    if (others.length > 0) this.#byPartition.set(key, others);
    else this.#byPartition.delete(key);
  }

  /** Removes a folder for good. No other task may work on it. */
  erase(folder: TrashFolder): void {
    const { directory, name, path } = folder;
    assert(this.#folders.has(folder), 'a folder that has left the trash would be erased');
    assert(parsePartitionDirectory(name)?.kind !== 'log', "a replica's log would be erased as trash");
    this.forget(folder);
    try {
      if (!this.#services.disk.exists(path)) return;
      removeTrashMarks(this.#services.disk, path);
    } catch (error) {
      this.#failureOf(error);
    }
    directory.deletedLogs.add(name);
    this.#options.removal.schedule(directory, name, 0);
  }

  /** Erases the oldest folder of a directory. @returns false if none can give way */
  giveWay(directory: LogDirectory): boolean {
    for (const folder of this.#folders) {
      if (folder.directory === directory && this.#eraseEarly(folder, 'the disk is almost full')) return true;
    }
    return false;
  }

  /** Erases the oldest folders while the trash is above its limits. Yields after each. */
  *shrink(): Iterable<void> {
    const { trashMaxBytes } = this.#services.settings.current;
    const { folders } = this;
    let sizeBytes = folders.reduce((sum, folder) => sum + folder.sizeBytes + FOLDER_BYTES, 0);
    for (const folder of folders) {
      if (this.#folders.size <= MAX_TRASH_FOLDERS && (trashMaxBytes < 0 || sizeBytes <= trashMaxBytes))
        return;
      if (this.#eraseEarly(folder, 'the trash is above its limit'))
        sizeBytes -= folder.sizeBytes + FOLDER_BYTES;
      yield;
    }
  }

  #eraseEarly(folder: TrashFolder, why: string): boolean {
    if (folder.isHeld || folder.isBusy || !this.#folders.has(folder)) return false;
    this.#services.logger.info('erased a folder of the trash early', { path: folder.path, why });
    this.erase(folder);
    return true;
  }

  /** Runs a task on a folder's files, after earlier ones. @returns undefined if the folder has left the trash by then */
  use<T>(folder: TrashFolder, task: () => T | Promise<T>): Promise<T | Failure | undefined> {
    return this.#options.tasks.run(folder.name, async () => {
      if (!this.#folders.has(folder)) return undefined;
      folder.isBusy = true;
      const result = folder.directory.failure ?? (await this.attempt(task));
      folder.isBusy = false;
      return result;
    });
  }

  /** Runs a task on files of the trash. A disk error is logged, and leaves the directory online. */
  async attempt<T>(task: () => T | Promise<T>): Promise<T | Failure> {
    try {
      return await task();
    } catch (error) {
      return this.#failureOf(error);
    }
  }

  #failureOf(error: unknown): Failure {
    if (!(error instanceof DiskError)) throw error;
    this.#services.logger.warn('cannot use a file of the trash', { path: error.path, error: error.message });
    return new Failure(Errors.KAFKA_STORAGE_ERROR, error.message);
  }

  /** Adds a folder that is not on the disk yet. */
  plan(
    directory: LogDirectory,
    name: string,
    facts: Pick<TrashManifest, 'entryId' | 'topicId' | 'index' | 'isLog'>,
  ): TrashFolder {
    const { clock, random } = this.#services;
    const manifest = { ...facts, ...EMPTY, createdMs: BigInt(clock.nowMs()) };
    const folder = new TrashFolder(directory, suffixedName(name, randomUuid(random), 'delete'), manifest);
    this.add(folder);
    return folder;
  }

  /**
   * Moves the log of a deleted topic to the trash, or erases it at once if the topic was purged.
   * @param log the discarded log, if it was open
   * @returns false if the trash knows nothing of the topic: the log is left as it is
   */
  async takeLog(directory: LogDirectory, name: string, log?: PartitionLog): Promise<boolean | Failure> {
    const { clock, disk, logger, random } = this.#services;
    const path = directory.pathOf(name);
    const topicId = log?.topicId ?? (await directory.attempt(() => storedTopicId(disk, path)));
    if (topicId === undefined || failed(topicId)) return topicId ?? false;
    const fate = this.policy?.fateOf(topicId, directory);
    if (fate === undefined) return false;
    const mark = async () => {
      removeTrashMarks(disk, path);
      if (fate === 'purged') return undefined;
      const entry = log === undefined ? directory.inventory.listed(name) : log.listed();
      const listed = entry?.topicId === topicId ? entry : undefined;
      const state = stateOf(directory, log ?? { name, listed }, fate.standing);
      const files = segmentFiles(disk, path, END_OF_OFFSETS);
      const written = {
        ...state,
        entryId: fate.entryId,
        topicId,
        index: parsePartitionDirectory(name)!.index,
        isLog: true,
        listed: listed === undefined ? NOT_LISTED : encodeVersioned(ListedLog, 0, listed),
        createdMs: BigInt(clock.nowMs()),
        sizeBytes: BigInt(sizeOf(files)),
        segmentCount: files.filter(file => file.baseOffset < state.endOffset).length,
      };
      await writeManifest(disk, path, written);
      return written;
    };
    const manifest = await this.#takings.run(() => this.attempt(mark));
    const renamed = await directory.attempt(() => directory.setAside(name, 'delete', randomUuid(random)));
    if (failed(renamed)) return renamed;
    const isKept = manifest !== undefined && !failed(manifest);
    if (isKept) this.add(new TrashFolder(directory, renamed, manifest));
    else this.#options.removal.schedule(directory, renamed, 0);
    logger.info(isKept ? 'moved a log to the trash' : 'deleted a log', { path: directory.pathOf(renamed) });
    return true;
  }

  /**
   * Prepares the trash for the committed records that a follower gives up from an offset on.
   * @returns undefined if it does not take them; a failure if it is worth trying again
   */
  async takeBranch(
    directory: LogDirectory,
    log: PartitionLog,
    startOffset: Offset,
  ): Promise<BranchFolder | Failure | undefined> {
    const listed = await this.policy?.listBranch(log);
    if (listed === undefined || failed(listed)) return listed;
    return await BranchFolder.open({ disk: this.#services.disk, trash: this, directory }, log, {
      ...listed,
      startOffset,
    });
  }

  /** See `LogOwner.keeperOf`. */
  async takeSegments(
    directory: LogDirectory,
    log: PartitionLog,
    endOffset: Offset,
  ): Promise<SegmentKeeper | undefined> {
    const range = this.policy?.rangeOf(log, endOffset);
    if (range === undefined) return undefined;
    const { disk } = this.#services;
    const { entryId, isNewRange } = range;
    const { logStartOffset, partition: index } = log;
    const topicId = log.topicId!;
    const folder =
      this.foldersOf(topicId, index).find(
        each => each.directory === directory && !each.manifest.isLog && each.manifest.entryId === entryId,
      ) ?? this.plan(directory, partitionName(log.topic, index), { entryId, topicId, index, isLog: false });
    await this.use(folder, async () => {
      const { manifest } = folder;
      const startOffset = manifest.endOffset > 0n ? manifest.startOffset : logStartOffset;
      if (isNewRange) folder.manifest = { ...manifest, startOffset, endOffset };
      disk.makeDirectory(folder.path);
      await writeManifest(disk, folder.path, folder.manifest);
      await disk.syncDirectory(directory.path);
    });
    // The rename must not wait for other tasks: the log may remove the file in the next turn.
    return segment =>
      this.attempt(async () => {
        this.policy?.filled();
        if (!this.#folders.has(folder)) return;
        const path = `${folder.path}/${rangeFileName(segment)}`;
        disk.rename(segment.file.path, path);
        folder.rangeFiles.push({
          path,
          baseOffset: segment.baseOffset,
          endOffset: segment.endOffset,
          sizeBytes: segment.sizeBytes,
        });
        await disk.syncDirectory(folder.path);
      });
  }
}

/** The offsets of a deleted log. @param log its name, if it was not opened since the start */
function stateOf(
  directory: LogDirectory,
  log: PartitionLog | { readonly name: string; readonly listed: ListedLog | undefined },
  standing: DiskStanding,
) {
  if (!('endOffset' in log)) {
    const { highWatermark, logStartOffset, recoveryPoint } = storedOffsetsOf(directory, log.name, log.listed);
    const endOffset = maxOffset(highWatermark, recoveryPoint);
    return {
      startOffset: logStartOffset,
      endOffset,
      highWatermark,
      recoveryPoint,
      isWhole: standing === 'unchanged',
    };
  }
  return {
    startOffset: log.logStartOffset,
    endOffset: minOffset(log.durableOffset, log.endOffset),
    highWatermark: log.highWatermark,
    recoveryPoint: log.recoveryPoint,
    isWhole: standing === 'registered' || (standing === 'unchanged' && directory.wholeLogs.has(log)),
  };
}
