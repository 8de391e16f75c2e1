import { assert } from '../model/assert.ts';
import type { DirectoryLock, DirectorySpace, Disk, DiskCallWatcher, OpenMode } from '../model/ports.ts';
import { WatchedDirectories } from '../model/watched_directories.ts';
import { type DiskFault, type DiskOperation, diskError } from './disk_faults.ts';
import { isListed } from './file_names.ts';
import type { MountedDisk } from './mounted_disk.ts';
import type { SimulatedClock } from './simulated_clock.ts';
import { SimulatedFile } from './simulated_file.ts';
import { type Completion, SimulatedHandle } from './simulated_handle.ts';
import { type Entry, type Place, SimulatedDirectory } from './simulated_namespace.ts';

/** The file that a lock is taken on. It stays when the lock is released. */
const LOCK_FILE = '.lock';

const REUSED_BYTE = 0xee;

/** A simulated disk as one process sees it. What a dead process tries has no effect. */
export class SimulatedMount implements Disk {
  readonly isInMemory = true;
  readonly disk: MountedDisk;
  readonly clock: SimulatedClock;
  readonly #handles = new Set<SimulatedHandle>();
  readonly #watchers = new WatchedDirectories<DiskCallWatcher>();
  #isDead = false;
  /** Whether an operation has failed by an injected fault, outside of a failed folder. */
  hasMetErrors = false;
  /** Whether it is a bug if this process creates a name that `file_names.ts` does not list. */
  refusesUnlistedNames = false;

  constructor(disk: MountedDisk, clock: SimulatedClock) {
    this.disk = disk;
    this.clock = clock;
  }

  get isDead(): boolean {
    return this.#isDead;
  }

  get minRangeBytes(): number {
    return this.disk.minRangeBytes;
  }

  get parallelSyncs(): number | undefined {
    return this.disk.parallelSyncs;
  }

  /** The process dies (kill -9): its handles and locks are gone. What it wrote stays in the system's cache. */
  kill(): void {
    if (this.#isDead) return;
    this.#isDead = true;
    for (const handle of [...this.#handles]) handle.close();
    this.disk.unmount(this);
  }

  open(path: string, mode: OpenMode): SimulatedHandle {
    this.#beginNow('open', path);
    const place = this.#place('open', path);
    const { entry } = place;
    if (entry instanceof SimulatedDirectory) throw diskError('EISDIR', 'open', path);
    if (entry !== undefined && mode === 'create-new') throw diskError('EEXIST', 'open', path);
    if (entry === undefined && (mode === 'read' || mode === 'write')) throw diskError('ENOENT', 'open', path);
    if (entry === undefined) this.#checkName(path, 'file');
    return this.handleOf(path, entry ?? this.#createFile(place), mode !== 'read');
  }

  /** A new handle of a file, which closes with the process. */
  handleOf(path: string, file: SimulatedFile, isWritable: boolean): SimulatedHandle {
    const handle = new SimulatedHandle(this, path, file, isWritable);
    this.#handles.add(handle);
    return handle;
  }

  /** Overwrites the buffer at once, so that runs fail in which something still refers to it. */
  reuse(buffer: Buffer): void {
    buffer.fill(REUSED_BYTE);
  }

  list(path: string): readonly string[] {
    this.#beginNow('list', path);
    return [...this.#directory('list', path).entries.keys()].sort();
  }

  exists(path: string): boolean {
    return this.#find(path) !== undefined;
  }

  isDirectory(path: string): boolean {
    return this.#find(path) instanceof SimulatedDirectory;
  }

  fileSizeBytes(path: string): number {
    const entry = this.#entry('read the size of', path);
    if (entry instanceof SimulatedDirectory) throw diskError('EISDIR', 'read the size of', path);
    return entry.sizeBytes;
  }

  modifiedMs(path: string): number {
    return this.#entry('read the times of', path).modifiedMs;
  }

  makeDirectory(path: string): void {
    this.#beginNow('make-directory', path);
    let directory = this.disk.namespace.root;
    const names = this.disk.namespace.split(path);
    for (const [index, name] of names.entries()) {
      let entry = directory.entries.get(this.disk.namespace.storedName(directory, name));
      if (entry instanceof SimulatedFile) {
        throw diskError(index === names.length - 1 ? 'EEXIST' : 'ENOTDIR', 'make the directory', path);
      }
      if (entry === undefined) {
        this.#checkName(`/${names.slice(0, index + 1).join('/')}`, 'directory');
        this.#takeInode(path);
        entry = new SimulatedDirectory(this.clock.nowMs());
        this.#change([{ directory, name, entry }]);
      }
      directory = entry;
    }
  }

  rename(from: string, to: string): void {
    this.#beginNow('rename', from);
    const source = this.#place('rename', from);
    const target = this.#place('rename to', to);
    const { entry } = source;
    if (entry === undefined) throw diskError('ENOENT', 'rename', from);
    if (entry === target.entry) return;
    if (entry instanceof SimulatedDirectory) {
      if (target.entry instanceof SimulatedFile) throw diskError('ENOTDIR', 'rename to', to);
      if (target.entry !== undefined && target.entry.entries.size > 0) {
        throw diskError('ENOTEMPTY', 'rename to', to);
      }
      if (this.disk.namespace.contains(entry, target.directory)) throw diskError('EINVAL', 'rename to', to);
    } else if (target.entry instanceof SimulatedDirectory) throw diskError('EISDIR', 'rename to', to);
    this.#checkName(to, entry.kind);
    this.#change([
      { directory: source.directory, name: source.name, entry: undefined },
      { directory: target.directory, name: target.name, entry },
    ]);
    if (target.entry instanceof SimulatedFile) this.disk.release(target.entry);
  }

  remove(path: string): void {
    this.#beginNow('remove', path);
    const place = this.disk.namespace.place(path);
    if (typeof place === 'string' || place.entry === undefined) return;
    if (place.entry instanceof SimulatedDirectory) throw diskError('EISDIR', 'remove', path);
    this.#unlink(place, place.entry);
  }

  removeDirectory(path: string): void {
    this.#beginNow('remove', path);
    const place = this.disk.namespace.place(path);
    if (typeof place === 'string' || place.entry === undefined) return;
    if (place.entry instanceof SimulatedFile) throw diskError('ENOTDIR', 'remove the directory', path);
    this.#unlink(place, place.entry);
  }

  syncDirectory(path: string): Promise<void> {
    return this.later('sync-directory', path, 0, 0, () => {
      const directory = this.#directory('sync', path);
      const changes = this.disk.namespace.beginSync(directory);
      return {
        delayMs: this.disk.syncMs,
        end: code => {
          if (code !== undefined) throw diskError(code, 'sync', path);
          this.disk.namespace.completeSync(directory, changes);
        },
      };
    });
  }

  watchDirectory(path: string, watcher: DiskCallWatcher): () => void {
    return this.#watchers.add(path, watcher);
  }

  async lockDirectory(path: string): Promise<DirectoryLock | undefined> {
    this.#beginNow('open', `${path}/${LOCK_FILE}`);
    const directory = this.#directory('lock', path);
    const { locks } = this.disk;
    if (locks.has(directory)) return undefined;
    const entry = directory.entries.get(LOCK_FILE);
    if (entry === undefined) this.#createFile({ directory, name: LOCK_FILE });
    locks.set(directory, this);
    let isHeld = true;
    const release = (): void => {
      if (isHeld && !this.#isDead) locks.delete(directory);
      isHeld = false;
    };
    return { release };
  }

  space(path: string): DirectorySpace {
    this.#directory('read the space of', path);
    return this.disk.space;
  }

  absolutePath(path: string): string {
    return `/${this.disk.namespace.split(path).join('/')}`;
  }

  /**
   * Called before each operation; returns the injected fault.
   * @throws {DiskError} when the process is dead, also if the fault has just killed it
   */
  begin(kind: DiskOperation['kind'], path: string, position = 0, length = 0): DiskFault | undefined {
    const fault = this.#isDead ? undefined : this.#faultOf({ kind, path, position, length });
    if (this.#isDead) throw diskError('EIO', `${kind} (the process is dead)`, path);
    return fault;
  }

  /** Runs an operation that takes time: `start` begins it now, and what it returns ends it later. */
  later<T>(
    kind: DiskOperation['kind'],
    path: string,
    position: number,
    length: number,
    start: () => Completion<T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      // A dead process gets no answer.
      if (this.#isDead) return;
      const fault = this.#faultOf({ kind, path, position, length });
      if (this.#isDead) return;
      const { delayMs, end } = start();
      const ended = this.#watchers.find(path)?.(kind === 'read' ? 'read' : 'sync', 0);
      const { crashCount } = this.disk;
      const finish = () => {
        // A power failure stopped the operation.
        if (this.disk.crashCount !== crashCount) return;
        const outcome = attempt(() => end(fault?.code));
        this.clock.deliver(() => {
          if (this.#isDead) return;
          ended?.();
          if ('value' in outcome) resolve(outcome.value);
          else reject(outcome.error);
        });
      };
      const release = () => void this.disk.time.schedule(delayMs + (fault?.delayMs ?? 0), finish);
      if (fault?.hold === undefined) release();
      else fault.hold(release);
    });
  }

  /** Called by a handle that is closed. */
  forget(handle: SimulatedHandle): void {
    this.#handles.delete(handle);
  }

  #faultOf(operation: DiskOperation): DiskFault | undefined {
    const { failedPath, faults } = this.disk;
    if (failedPath !== undefined && operation.path.startsWith(failedPath)) return { code: 'EIO' };
    const fault = faults?.(operation);
    this.hasMetErrors ||= fault?.code !== undefined;
    return fault;
  }

  #checkName(path: string, kind: Entry['kind']): void {
    if (!this.refusesUnlistedNames) return;
    assert(
      isListed(this.disk.namespace.split(path), kind),
      `the name of ${path} is not listed in src/simulation/file_names.ts`,
    );
  }

  #takeInode(name: string): void {
    if (this.disk.space.inodes?.free === 0) throw diskError('ENOSPC', 'create', name);
  }

  /** Like {@link begin}, for operations that only fail or succeed. */
  #beginNow(kind: DiskOperation['kind'], path: string): void {
    const fault = this.begin(kind, path);
    if (fault?.code !== undefined) throw diskError(fault.code, kind, path);
  }

  #find(path: string): Entry | undefined {
    if (this.#isDead) throw diskError('EIO', 'look up (the process is dead)', path);
    return this.disk.namespace.find(path);
  }

  #entry(action: string, path: string): Entry {
    const entry = this.#find(path);
    if (entry === undefined) throw diskError('ENOENT', action, path);
    return entry;
  }

  #directory(action: string, path: string): SimulatedDirectory {
    const entry = this.#entry(action, path);
    if (entry instanceof SimulatedFile) throw diskError('ENOTDIR', action, path);
    return entry;
  }

  #place(action: string, path: string): Place {
    const place = this.disk.namespace.place(path);
    if (typeof place === 'string') throw diskError(place, action, path);
    return place;
  }

  #createFile({ directory, name }: { directory: SimulatedDirectory; name: string }): SimulatedFile {
    this.#takeInode(name);
    const file = new SimulatedFile(this.clock.nowMs());
    this.#change([{ directory, name, entry: file }]);
    this.disk.retain(file);
    return file;
  }

  #change(rebindings: Parameters<MountedDisk['namespace']['change']>[0]): void {
    this.disk.namespace.change(rebindings, this.clock.nowMs());
  }

  #unlink({ directory, name }: { directory: SimulatedDirectory; name: string }, entry: Entry): void {
    if (entry instanceof SimulatedFile) this.disk.release(entry);
    else
      for (const [child, below] of [...entry.entries]) this.#unlink({ directory: entry, name: child }, below);
    this.#change([{ directory, name, entry: undefined }]);
  }
}

function attempt<T>(action: () => T): { readonly value: T } | { readonly error: unknown } {
  try {
    return { value: action() };
  } catch (error) {
    return { error };
  }
}
