import type {
  DirectoryLock,
  DirectorySpace,
  Disk,
  DiskCallWatcher,
  DiskFile,
  OpenMode,
} from '../../model/ports.ts';

/** Passes all calls on to another disk. Subclasses change some of them. */
export class WrappedDisk implements Disk {
  protected readonly inner: Disk;

  constructor(inner: Disk) {
    this.inner = inner;
  }

  get minRangeBytes(): number {
    return this.inner.minRangeBytes;
  }

  get maxKeptFiles(): number | undefined {
    return this.inner.maxKeptFiles;
  }

  get parallelSyncs(): number | undefined {
    return this.inner.parallelSyncs;
  }

  open(path: string, mode: OpenMode): DiskFile {
    return this.inner.open(path, mode);
  }

  reuse(buffer: Buffer): void {
    this.inner.reuse(buffer);
  }

  list(path: string): readonly string[] {
    return this.inner.list(path);
  }

  exists(path: string): boolean {
    return this.inner.exists(path);
  }

  isDirectory(path: string): boolean {
    return this.inner.isDirectory(path);
  }

  fileSizeBytes(path: string): number {
    return this.inner.fileSizeBytes(path);
  }

  modifiedMs(path: string): number {
    return this.inner.modifiedMs(path);
  }

  makeDirectory(path: string): void {
    this.inner.makeDirectory(path);
  }

  rename(from: string, to: string): void {
    this.inner.rename(from, to);
  }

  remove(path: string): void {
    this.inner.remove(path);
  }

  removeDirectory(path: string): void {
    this.inner.removeDirectory(path);
  }

  syncDirectory(path: string): Promise<void> {
    return this.inner.syncDirectory(path);
  }

  lockDirectory(path: string): Promise<DirectoryLock | undefined> {
    return this.inner.lockDirectory(path);
  }

  space(path: string): DirectorySpace {
    return this.inner.space(path);
  }

  watchDirectory(path: string, watcher: DiskCallWatcher): () => void {
    return this.inner.watchDirectory(path, watcher);
  }

  absolutePath(path: string): string {
    return this.inner.absolutePath(path);
  }
}
