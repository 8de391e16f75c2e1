import fs from 'node:fs';
import path from 'node:path';
import { BufferPool } from '../model/buffer_pool.ts';
import {
  type DirectoryLock,
  type DirectorySpace,
  type Disk,
  type DiskCallWatcher,
  DiskError,
  type OpenMode,
} from '../model/ports.ts';
import { RecentHistogram } from '../model/recent_histogram.ts';
import { WatchedDirectories } from '../model/watched_directories.ts';
import { Descriptor, LARGE_FILE_BYTES } from './descriptor.ts';
import { type DescriptorTable, processDescriptors } from './descriptor_table.ts';
import { lockDirectory } from './directory_lock.ts';
import { DirectorySpaces } from './directory_space.ts';
import { asDiskError, CANNOT_SYNC, errorCode, withDiskErrors } from './disk_errors.ts';
import { retryWhileLocked } from './locked_files.ts';
import { makeFolder } from './make_folder.ts';
import { NodeFile } from './node_file.ts';
import { directoryShare, directoryThreads, type FileThreads } from './thread_pool.ts';

const { O_CREAT, O_EXCL, O_RDONLY, O_RDWR } = fs.constants;

const FLAGS: Readonly<Record<OpenMode, number>> = {
  read: O_RDONLY,
  write: O_RDWR,
  create: O_RDWR | O_CREAT,
  'create-new': O_RDWR | O_CREAT | O_EXCL,
};

/** The files of this machine. */
export class NodeDisk implements Disk {
  readonly minRangeBytes = 64 * 1024;
  /** Time that file syncs took, in microseconds. */
  readonly syncTimes = new RecentHistogram(performance.now());
  readonly #spaces = new DirectorySpaces();
  /** All the memory of a read counts against the limit for fetches, so most of it must be used. */
  readonly #buffers = new BufferPool(2);
  readonly #threads = new WatchedDirectories<FileThreads>();
  readonly #table: DescriptorTable;

  constructor(table = processDescriptors) {
    this.#table = table;
  }

  /** A quarter of the budget is left for files that are open only for a moment. */
  get maxKeptFiles(): number {
    return Math.ceil(0.75 * this.#table.budget);
  }

  get parallelSyncs(): number {
    return directoryShare('syncs', this.#threads.size > 1);
  }

  open(path: string, mode: OpenMode): NodeFile {
    return withDiskErrors('open', path, () => {
      const descriptor = this.#descriptor(path, FLAGS[mode]);
      const shared = { descriptor, table: this.#table, syncTimes: this.syncTimes, buffers: this.#buffers };
      if (mode === 'create-new') return new NodeFile(path, { sizeBytes: 0, ...shared });
      try {
        const stats = fs.fstatSync(descriptor.number());
        if (!stats.isDirectory()) return new NodeFile(path, { sizeBytes: stats.size, ...shared });
        throw new DiskError('EISDIR', path, `Cannot open ${path}: EISDIR: it is a directory`);
      } catch (error) {
        descriptor.close();
        throw error;
      }
    });
  }

  #descriptor(path: string, flags: number): Descriptor {
    return new Descriptor(this.#table, path, flags, this.#threads.find(this.absolutePath(path)));
  }

  watchDirectory(path: string, watcher: DiskCallWatcher): () => void {
    return this.#threads.add(
      this.absolutePath(path),
      directoryThreads(watcher, () => this.#threads.size),
    );
  }

  reuse(buffer: Buffer): void {
    // On Windows the system may still read a buffer when its connection has ended.
    if (process.platform !== 'win32') this.#buffers.give(buffer);
  }

  list(path: string): readonly string[] {
    return withDiskErrors('list', path, () => this.#table.withRoom(path, () => fs.readdirSync(path)).sort());
  }

  exists(path: string): boolean {
    return fs.existsSync(path);
  }

  isDirectory(path: string): boolean {
    return withDiskErrors('look at', path, () => {
      return fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
    });
  }

  fileSizeBytes(path: string): number {
    const stats = withDiskErrors('read the size of', path, () => fs.statSync(path));
    if (!stats.isDirectory()) return stats.size;
    throw new DiskError('EISDIR', path, `Cannot read the size of ${path}: EISDIR: it is a directory`);
  }

  modifiedMs(path: string): number {
    return withDiskErrors('read the times of', path, () => Math.floor(fs.statSync(path).mtimeMs));
  }

  makeDirectory(path: string): void {
    withDiskErrors('make the directory', path, () => makeFolder(path));
  }

  rename(from: string, to: string): void {
    withDiskErrors(`rename to ${to}:`, from, () => {
      const isDirectory = fs.lstatSync(from).isDirectory();
      this.#table.unlinking(to);
      if (isDirectory && process.platform === 'win32') this.#table.parkBelow(from);
      retryWhileLocked(() => fs.renameSync(from, to));
      this.#table.renamed(from, to, { isDirectory });
    });
  }

  remove(path: string): void {
    withDiskErrors('remove', path, () => {
      const stats = fs.lstatSync(path, { throwIfNoEntry: false });
      if (stats === undefined) return;
      this.#table.unlinking(path);
      // The name goes at once. The thread pool frees the blocks of a large file when it closes the last descriptor.
      const isLarge = stats.isFile() && stats.size >= LARGE_FILE_BYTES;
      const last = isLarge ? this.#descriptor(path, O_RDONLY) : undefined;
      try {
        retryWhileLocked(() => fs.unlinkSync(path));
      } finally {
        last?.close(stats.size);
      }
    });
  }

  removeDirectory(folder: string): void {
    withDiskErrors('remove the directory', folder, () => {
      let entries: fs.Dirent[];
      try {
        entries = this.#table.withRoom(folder, () => fs.readdirSync(folder, { withFileTypes: true }));
      } catch (error) {
        if (errorCode(error) === 'ENOENT') return;
        throw error;
      }
      for (const entry of entries) {
        const below = path.join(folder, entry.name);
        if (entry.isDirectory()) this.removeDirectory(below);
        else this.remove(below);
      }
      this.#table.unlinking(folder);
      retryWhileLocked(() => fs.rmdirSync(folder));
    });
  }

  async syncDirectory(path: string): Promise<void> {
    if (process.platform === 'win32') {
      // Windows can't sync directories. Its file systems keep the order of renames in their journal.
      withDiskErrors('sync', path, () => this.#table.withRoom(path, () => fs.readdirSync(path)));
      return;
    }
    const descriptor = withDiskErrors('sync', path, () => this.#descriptor(path, O_RDONLY));
    try {
      await descriptor.sync('fsync');
    } catch (error) {
      if (!CANNOT_SYNC.has(errorCode(error))) throw asDiskError(error, 'sync', path);
    } finally {
      descriptor.close();
    }
  }

  async lockDirectory(path: string): Promise<DirectoryLock | undefined> {
    try {
      return await lockDirectory(path);
    } catch (error) {
      throw asDiskError(error, 'lock', path);
    }
  }

  space(path: string): DirectorySpace {
    return withDiskErrors('read the space of', path, () => this.#spaces.of(path));
  }

  absolutePath(relative: string): string {
    return path.resolve(relative).replaceAll(path.sep, '/');
  }
}
