import type { Disk, DiskError, DiskFile, FileRange } from '../../model/ports.ts';
import { isOutOfSpace, RESERVE_FILE, shrinkReserveFile } from './reserve_file.ts';

/** @returns whether the call that failed may be tried again */
type MakeRoom = (error: unknown, path: string, sizeBytes: number) => boolean;

/**
 * Returns a disk on which a call that finds no space takes some from the reserve file of its directory, and is tried
 * again. So a node keeps its metadata and its offsets when another program fills the disk. A failed fsync is never
 * tried again, because that would prove nothing.
 * @param directories normalized paths
 */
export function withReserveFiles(disk: Disk, directories: readonly string[]): Disk {
  const innerFirst = [...directories].sort((one, other) => other.length - one.length);
  const makeRoom: MakeRoom = (error, path, sizeBytes) => {
    if (!isOutOfSpace(error) || path.endsWith(`/${RESERVE_FILE}`)) return false;
    const directory = innerFirst.find(each => path.startsWith(`${each}/`));
    return directory !== undefined && shrinkReserveFile(disk, directory, sizeBytes);
  };
  const retrying = <T>(path: string, call: () => T): T => {
    for (;;) {
      try {
        return call();
      } catch (error) {
        if (!makeRoom(error, path, 0)) throw error;
      }
    }
  };
  return {
    minRangeBytes: disk.minRangeBytes,
    get maxKeptFiles() {
      return disk.maxKeptFiles;
    },
    get parallelSyncs() {
      return disk.parallelSyncs;
    },
    open: (path, mode) =>
      new RetryingFile(
        retrying(path, () => disk.open(path, mode)),
        makeRoom,
      ),
    makeDirectory: path => retrying(path, () => disk.makeDirectory(path)),
    rename: (from, to) => retrying(to, () => disk.rename(from, to)),
    reuse: buffer => disk.reuse(buffer),
    list: path => disk.list(path),
    exists: path => disk.exists(path),
    isDirectory: path => disk.isDirectory(path),
    fileSizeBytes: path => disk.fileSizeBytes(path),
    modifiedMs: path => disk.modifiedMs(path),
    remove: path => disk.remove(path),
    removeDirectory: path => disk.removeDirectory(path),
    syncDirectory: path => disk.syncDirectory(path),
    lockDirectory: path => disk.lockDirectory(path),
    space: path => disk.space(path),
    watchDirectory: (path, watcher) => disk.watchDirectory(path, watcher),
    absolutePath: path => disk.absolutePath(path),
  };
}

class RetryingFile implements DiskFile {
  readonly #file: DiskFile;
  readonly #makeRoom: MakeRoom;

  constructor(file: DiskFile, makeRoom: MakeRoom) {
    this.#file = file;
    this.#makeRoom = makeRoom;
  }

  get path(): string {
    return this.#file.path;
  }

  get sizeBytes(): number {
    return this.#file.sizeBytes;
  }

  write(position: number, chunks: readonly Uint8Array[]): void {
    for (;;) {
      try {
        this.#file.write(position, chunks);
        return;
      } catch (error) {
        const sizeBytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
        if (!this.#makeRoom(error, this.path, sizeBytes)) throw error;
      }
    }
  }

  read(position: number, length: number, isUrgent?: boolean): Promise<Buffer> {
    return this.#file.read(position, length, isUrgent);
  }

  readNow(position: number, length: number): Buffer {
    return this.#file.readNow(position, length);
  }

  readCached(position: number, length: number): Buffer | undefined {
    return this.#file.readCached(position, length);
  }

  range(
    position: number,
    length: number,
    failed: (error: DiskError) => void,
    isUrgent?: boolean,
  ): FileRange | undefined {
    return this.#file.range(position, length, failed, isUrgent);
  }

  uncache(position: number, length: number): void {
    this.#file.uncache(position, length);
  }

  truncate(sizeBytes: number): void {
    this.#file.truncate(sizeBytes);
  }

  sync(isDeferred?: boolean): Promise<void> {
    return this.#file.sync(isDeferred);
  }

  close(): void {
    this.#file.close();
  }
}
