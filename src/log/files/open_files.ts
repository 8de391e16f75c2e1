import { assert } from '../../model/assert.ts';
import { type Disk, DiskError, type DiskFile, type FileRange } from '../../model/ports.ts';
import { TaskSlots } from '../../model/tasks/task_slots.ts';
import { CLUSTER_METADATA_TOPIC } from '../../model/topic_name.ts';
import { coverHoles, type Hole } from './holes.ts';

/** Default for the number of files that the logs of a broker keep open. */
const DEFAULT_MAX_OPEN_FILES = 2_000;
/** The number of logs of a log directory that may sync at a time, however few threads and files there are. */
const MIN_SYNCING_LOGS = 4;
/** A log keeps its file open while it syncs. Such files take at most this share of the open ones. */
const SYNCING_FILES_SHARE = 0.25;

/**
 * The open files of all logs. A file is opened when it is used. Above a limit, the least recently used ones are closed.
 * Files with unsynced writes stay open, because the operating system reports a failed write only to processes that have
 * the file open. If there are too many of them, their owners are asked for a sync.
 */
export class OpenFiles {
  /** The number of logs that are about to write their `.synced` file. */
  dueMarks = 0;
  readonly #disk: Disk;
  readonly #maxOpen: number;
  /** One queue for each log directory, so that a stalled disk holds up no other. */
  readonly #syncSlots = new Map<string, TaskSlots>();
  /** The open files, the least recently used first. */
  readonly #open = new Set<LogFile>();
  #pinnedCount = 0;

  constructor(disk: Disk, maxOpen = Math.min(DEFAULT_MAX_OPEN_FILES, disk.maxKeptFiles ?? Infinity)) {
    this.#disk = disk;
    this.#maxOpen = maxOpen;
  }

  /** The queue in which the log with this folder waits for its turn to sync. */
  syncSlotsOf(folder: string): TaskSlots {
    // The metadata log has its own: behind thousands of partitions, its disk would seem to have stalled.
    const isMetadata = folder.endsWith(`/${CLUSTER_METADATA_TOPIC}-0`);
    const directory = isMetadata ? folder : folder.slice(0, folder.lastIndexOf('/'));
    const slots = this.#syncSlots.get(directory) ?? new TaskSlots(() => this.#maxSyncingLogs);
    this.#syncSlots.set(directory, slots);
    return slots;
  }

  /**
   * Logs use all of the disk's parallel fsyncs but two, which are left for the journal, the metadata log and checkpoints. Further
   * logs wait here and not for a thread, because here later appends still join their sync.
   */
  get #maxSyncingLogs(): number {
    const { parallelSyncs = 0 } = this.#disk;
    return Math.max(
      MIN_SYNCING_LOGS,
      Math.min(parallelSyncs - 2, Math.floor(SYNCING_FILES_SHARE * this.#maxOpen)),
    );
  }

  /** Asks whether one more file may stay open and unsynced for long, because the journal has its records. */
  pin(): boolean {
    if (this.#pinnedCount >= (1 - SYNCING_FILES_SHARE) * this.#maxOpen) return false;
    this.#pinnedCount++;
    return true;
  }

  unpin(): void {
    this.#pinnedCount--;
  }

  get openCount(): number {
    return this.#open.size;
  }

  /** @throws {DiskError} */
  open(file: LogFile): DiskFile {
    const handle = this.#disk.open(file.path, 'write');
    this.#open.add(file);
    if (this.#open.size > this.#maxOpen) {
      this.closeIdle();
      this.#askForSyncs();
    }
    return handle;
  }

  /** To be called when the file is used. The order matters only near the limit. */
  touch(file: LogFile): void {
    if (2 * this.#open.size <= this.#maxOpen) return;
    this.#open.delete(file);
    this.#open.add(file);
  }

  closed(file: LogFile): void {
    this.#open.delete(file);
  }

  /** Closes idle files while there are more open files than allowed. */
  closeIdle(): void {
    if (this.#open.size <= this.#maxOpen) return;
    for (const file of this.#open) {
      if (this.#open.size <= this.#maxOpen) return;
      if (file.isIdle) file.close();
    }
  }

  /** If all files above the limit are in use or unsynced, asks for the sync of as many. */
  #askForSyncs(): void {
    let above = this.#open.size - this.#maxOpen;
    for (const file of this.#open) {
      if (above-- <= 0) return;
      file.askForSync();
    }
  }
}

interface FileOwner {
  /** Called if the file is missing when it is opened. @returns whether it was made again */
  recreateFile(): boolean;
}

const NO_HOLES: readonly Hole[] = [];

/** A segment's log file. It is open only while it is used, or if it was used recently. */
export class LogFile {
  readonly #files: OpenFiles;
  readonly #askForSync: () => void;
  #path: string;
  #handle: DiskFile | undefined;
  /** Number of running operations. The handle stays open for them. */
  #running = 0;
  #writes = 0;
  /** Number of writes that are on the disk. */
  #syncedWrites = 0;
  /**
   * Set when the file is being removed. Then unsynced writes do not matter, and the last operation closes the handle.
   */
  #isAbandoned = false;
  /** The known damage, in order. Reads cover it, except for {@link readStored} and {@link range}. */
  holes = NO_HOLES;

  /** The size of the file when its last sync began. */
  syncedBytes = 0;
  readonly #owner: FileOwner | undefined;
  /** Handles of a file that no longer has the path. They are closed when no operation is running. */
  #replaced: DiskFile[] | undefined;

  /** @param askForSync called when the file should be synced soon, so that it can be closed */
  constructor(files: OpenFiles, path: string, askForSync: () => void, owner?: FileOwner) {
    this.#owner = owner;
    this.#files = files;
    this.#path = path;
    this.#askForSync = askForSync;
  }

  get path(): string {
    return this.#path;
  }

  get isUnsynced(): boolean {
    return this.#writes > this.#syncedWrites;
  }

  get isIdle(): boolean {
    return this.#running === 0 && !this.isUnsynced;
  }

  askForSync(): void {
    if (this.isUnsynced) this.#askForSync();
  }

  /** Counts the content of the file as unsynced, because the process that wrote it may not have synced it. */
  noteUnsynced(): void {
    this.#writes++;
    this.syncedBytes = 0;
  }

  #opened(): DiskFile {
    // A file of another log may have this path by now.
    if (this.#isAbandoned) throw new DiskError('ENOENT', this.#path, `${this.#path} is no longer in use`);
    if (this.#handle === undefined) {
      this.#running++;
      try {
        this.#handle = this.#files.open(this);
      } catch (error) {
        if (!isMissingFile(error) || this.#owner?.recreateFile() !== true) throw error;
        this.#handle = this.#files.open(this);
      } finally {
        this.#running--;
      }
    } else {
      this.#files.touch(this);
    }
    return this.#handle;
  }

  /** @throws {DiskError} */
  write(position: number, chunks: readonly Uint8Array[]): void {
    const handle = this.#opened();
    this.#writes++;
    handle.write(position, chunks);
  }

  /** @throws {DiskError} */
  truncate(sizeBytes: number): void {
    const handle = this.#opened();
    this.#writes++;
    this.syncedBytes = Math.min(this.syncedBytes, sizeBytes);
    handle.truncate(sizeBytes);
    if (this.holes.length > 0) this.holes = this.holes.filter(({ position }) => position < sizeBytes);
  }

  /** The position from which to walk over batches, for one of an index, which may point into a hole. */
  walkStart(position: number): number {
    return (
      this.holes.find(hole => hole.position < position && position < hole.endPosition)?.position ?? position
    );
  }

  /** @throws {DiskError} */
  readNow(position: number, length: number): Buffer {
    return coverHoles(this.#opened().readNow(position, length), position, this.holes);
  }

  /** As {@link DiskFile.readCached}, if the file is open. @throws {DiskError} */
  readCached(position: number, length: number): Buffer | undefined {
    return this.#handle?.readCached(position, length);
  }

  /** @throws {DiskError} */
  read(position: number, length: number, isUrgent = false): Promise<Buffer> {
    const { holes } = this;
    const reading = this.readStored(position, length, isUrgent);
    return holes.length === 0 ? reading : reading.then(bytes => coverHoles(bytes, position, holes));
  }

  /** Reads the bytes as they are, also those of holes. @throws {DiskError} */
  async readStored(position: number, length: number, isUrgent = false): Promise<Buffer> {
    const handle = this.#opened();
    this.#running++;
    try {
      return await handle.read(position, length, isUrgent);
    } finally {
      this.#ended();
    }
  }

  /** As {@link DiskFile.range}. It does not keep this file open, but a descriptor of its own. @throws {DiskError} */
  range(
    position: number,
    length: number,
    failed: (error: DiskError) => void,
    isUrgent = false,
  ): FileRange | undefined {
    return this.#opened().range(position, length, failed, isUrgent);
  }

  /** As {@link DiskFile.uncache}, if the file is open. */
  uncache(position: number, length: number): void {
    this.#handle?.uncache(position, length);
  }

  /** Makes all writes before the call durable, as {@link DiskFile.sync} does. @throws {DiskError} */
  async sync(isDeferred = false): Promise<void> {
    if (!this.isUnsynced) return;
    const handle = this.#opened();
    const writes = this.#writes;
    const { sizeBytes } = handle;
    this.#running++;
    try {
      await handle.sync(isDeferred);
      if (writes > this.#syncedWrites) this.syncedBytes = Math.min(sizeBytes, handle.sizeBytes);
      this.#syncedWrites = Math.max(this.#syncedWrites, writes);
    } finally {
      this.#ended();
    }
  }

  /** To be called when the file was renamed. An open handle stays valid. */
  renamed(path: string): void {
    this.#path = path;
  }

  /** To be called when another file has taken the path. The next use opens that one. */
  replaced(): void {
    if (this.#handle === undefined) return;
    this.#replaced = [...(this.#replaced ?? []), this.#handle];
    this.#handle = undefined;
    this.#files.closed(this);
    if (this.#running === 0) this.#closeReplaced();
  }

  #closeReplaced(): void {
    for (const handle of this.#replaced ?? []) handle.close();
    this.#replaced = undefined;
  }

  /** Closes the handle. The next use opens the file again. No operation may be running. */
  close(): void {
    assert(this.#running === 0, `${this.#path} is closed while it is used`);
    if (this.#handle === undefined) return;
    this.#handle.close();
    this.#handle = undefined;
    this.#files.closed(this);
  }

  #ended(): void {
    this.#running--;
    if (this.#replaced !== undefined && this.#running === 0) this.#closeReplaced();
    if (this.#isAbandoned && this.#running === 0) this.close();
    this.#files.closeIdle();
  }

  /** Gives the file up: closes the handle once no operation is running, even if there are unsynced writes. */
  abandon(): void {
    this.#syncedWrites = this.#writes;
    this.#isAbandoned = true;
    if (this.#running === 0) this.close();
  }
}

/** Whether an error means that a segment was removed while it was read. The reader starts again then. */
export function isMissingFile(error: unknown): boolean {
  return error instanceof DiskError && error.code === 'ENOENT';
}
