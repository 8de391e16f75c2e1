import { type DescriptorTable, processDescriptors } from '../io/descriptor_table.ts';
import { NodeDisk } from '../io/node_disk.ts';
import {
  type DirectoryLock,
  type DirectorySpace,
  type DiskCallWatcher,
  DiskError,
  type DiskFile,
  type OpenMode,
} from '../model/ports.ts';
import type { NodeMount } from './test_node.ts';

/** The real disk for one node in this process. After the node is killed, it can no longer change anything. */
export class FolderMount implements NodeMount {
  /** Clients are in the same process, so no system sends files. */
  readonly minRangeBytes = Infinity;
  readonly #table: DescriptorTable;
  readonly #disk: NodeDisk;
  readonly #files = new Set<GuardedFile>();
  readonly #locks = new Set<DirectoryLock>();
  #isDead = false;

  constructor(table = processDescriptors) {
    this.#table = table;
    this.#disk = new NodeDisk(table);
    table.keepSpares(this);
  }

  watchDirectory(path: string, watcher: DiskCallWatcher): () => void {
    return this.#disk.watchDirectory(path, watcher);
  }

  get isDead(): boolean {
    return this.#isDead;
  }

  kill(): void {
    this.#isDead = true;
    for (const file of [...this.#files]) file.close();
    for (const lock of this.#locks) lock.release();
    this.#table.returnSpares(this);
  }

  open(path: string, mode: OpenMode): DiskFile {
    const file = new GuardedFile(this, this.#live(path).open(path, mode), () => this.#files.delete(file));
    this.#files.add(file);
    return file;
  }

  /** Nodes of one process pass their bytes on without copies, so buffers may still be in use. */
  reuse(): void {}

  list = (path: string): readonly string[] => this.#live(path).list(path);
  exists = (path: string): boolean => this.#live(path).exists(path);
  isDirectory = (path: string): boolean => this.#live(path).isDirectory(path);
  fileSizeBytes = (path: string): number => this.#live(path).fileSizeBytes(path);
  modifiedMs = (path: string): number => this.#live(path).modifiedMs(path);
  makeDirectory = (path: string): void => this.#live(path).makeDirectory(path);
  rename = (from: string, to: string): void => this.#live(from).rename(from, to);
  remove = (path: string): void => this.#live(path).remove(path);
  removeDirectory = (path: string): void => this.#live(path).removeDirectory(path);
  syncDirectory = (path: string): Promise<void> => this.answer(this.#live(path).syncDirectory(path));
  space = (path: string): DirectorySpace => this.#live(path).space(path);
  absolutePath = (path: string): string => this.#live(path).absolutePath(path);

  async lockDirectory(path: string): Promise<DirectoryLock | undefined> {
    const lock = await this.#live(path).lockDirectory(path);
    if (lock === undefined) return undefined;
    // If the node was killed meanwhile, it must not keep the lock.
    if (this.#isDead) lock.release();
    else this.#locks.add(lock);
    return lock;
  }

  /** Returns a result, unless the node was killed meanwhile: then the promise stays pending. */
  answer<T>(result: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      result.then(
        value => {
          if (!this.#isDead) resolve(value);
        },
        error => {
          if (!this.#isDead) reject(error);
        },
      );
    });
  }

  /** @throws {DiskError} if the node was killed */
  assertAlive(path: string): void {
    if (this.#isDead) throw new DiskError('EIO', path, `Cannot use ${path}: the node was killed`);
  }

  #live(path: string): NodeDisk {
    this.assertAlive(path);
    return this.#disk;
  }
}

class GuardedFile implements DiskFile {
  readonly path: string;
  readonly #mount: FolderMount;
  readonly #file: DiskFile;
  readonly #forget: () => void;
  #isOpen = true;

  constructor(mount: FolderMount, file: DiskFile, forget: () => void) {
    this.path = file.path;
    this.#mount = mount;
    this.#file = file;
    this.#forget = forget;
  }

  get sizeBytes(): number {
    return this.#file.sizeBytes;
  }

  write(position: number, chunks: readonly Uint8Array[]): void {
    this.#mount.assertAlive(this.path);
    this.#file.write(position, chunks);
  }

  read(position: number, length: number): Promise<Buffer> {
    return this.#mount.isDead ? new Promise(() => {}) : this.#mount.answer(this.#file.read(position, length));
  }

  readNow(position: number, length: number): Buffer {
    this.#mount.assertAlive(this.path);
    return this.#file.readNow(position, length);
  }

  readCached(): undefined {
    return undefined;
  }

  range(): undefined {
    return undefined;
  }

  uncache(): void {}

  truncate(sizeBytes: number): void {
    this.#mount.assertAlive(this.path);
    this.#file.truncate(sizeBytes);
  }

  sync(): Promise<void> {
    return this.#mount.isDead ? new Promise(() => {}) : this.#mount.answer(this.#file.sync());
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#forget();
    this.#file.close();
  }
}
