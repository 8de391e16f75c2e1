import type { Disk, DiskError, DiskFile, FileRange, OpenMode } from '../../model/ports.ts';
import { WrappedDisk } from '../files/wrapped_disk.ts';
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
  return new RetryingDisk(disk, makeRoom);
}

class RetryingDisk extends WrappedDisk {
  readonly #makeRoom: MakeRoom;

  constructor(disk: Disk, makeRoom: MakeRoom) {
    super(disk);
    this.#makeRoom = makeRoom;
  }

  #retrying<T>(path: string, call: () => T): T {
    for (;;) {
      try {
        return call();
      } catch (error) {
        if (!this.#makeRoom(error, path, 0)) throw error;
      }
    }
  }

  override open(path: string, mode: OpenMode): DiskFile {
    const file = this.#retrying(path, () => this.inner.open(path, mode));
    return new RetryingFile(file, this.#makeRoom);
  }

  override makeDirectory(path: string): void {
    this.#retrying(path, () => this.inner.makeDirectory(path));
  }

  override rename(from: string, to: string): void {
    this.#retrying(to, () => this.inner.rename(from, to));
  }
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
