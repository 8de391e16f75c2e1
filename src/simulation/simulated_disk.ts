import { assert } from '../model/assert.ts';
import type { DirectorySpace, Random } from '../model/ports.ts';
import type { DiskFault, DiskOperation } from './disk_faults.ts';
import type { EventTime } from './event_time.ts';
import type { SimulatedClock } from './simulated_clock.ts';
import { type CrashMode, PAGE_BYTES, SimulatedFile } from './simulated_file.ts';
import { SimulatedMount } from './simulated_mount.ts';
import { SimulatedDirectory, SimulatedNamespace } from './simulated_namespace.ts';

export interface SimulatedDiskOptions {
  readonly time: EventTime;
  /** Decides what a failed write or sync leaves on the disk. */
  readonly random: Random;
  readonly capacityBytes?: number;
  /** Time that a sync takes. */
  readonly syncMs?: number;
  /** Time that a read takes. `readNow` takes no time. */
  readonly readMs?: number;
  /** As {@link Disk.minRangeBytes}. */
  readonly minRangeBytes?: number;
  /** As {@link Disk.parallelSyncs}. */
  readonly parallelSyncs?: number | undefined;
  /** Whether names that differ only in letter case are the same file, as on macOS and Windows. */
  readonly ignoresCase?: boolean;
}

/**
 * The disk of a machine in the simulated world. Its files are in memory, in two versions: as the system's cache has
 * them, which processes read and write, and as they are on the disk itself. `sync` brings bytes and sizes from the
 * first to the second, `syncDirectory` names, and nothing else does. {@link crash} leaves the second. Processes reach
 * the disk through {@link mount}.
 */
export class SimulatedDisk {
  readonly time: EventTime;
  readonly random: Random;
  readonly syncMs: number;
  readonly readMs: number;
  readonly minRangeBytes: number;
  readonly parallelSyncs: number | undefined;
  readonly namespace: SimulatedNamespace;
  /** Locked directories. */
  readonly locks = new Map<SimulatedDirectory, SimulatedMount>();
  readonly #mounts = new Set<SimulatedMount>();
  /** Pages of all files that have a name or an open handle. */
  #usedPages = 0;
  #crashes = 0;
  capacityBytes: number;
  /** The capacity with which the disk was created. */
  readonly initialCapacityBytes: number;
  /**
   * Called before each operation; returns how it fails, or undefined. It may {@link crash} the disk or kill a mount,
   * and then the operation does not happen.
   */
  faults: ((operation: DiskOperation) => DiskFault | undefined) | undefined;
  /** A folder that stands for another disk, on which all operations fail. */
  failedPath: string | undefined;
  /** The highest number of files and folders. */
  maxInodes = Infinity;
  /** Whether another program takes every page that is free. */
  isStarved = false;

  constructor({
    time,
    random,
    capacityBytes = 2 ** 40,
    syncMs = 0,
    readMs = 0,
    minRangeBytes = 64 * 1024,
    parallelSyncs,
    ignoresCase = false,
  }: SimulatedDiskOptions) {
    this.time = time;
    this.random = random;
    this.syncMs = syncMs;
    this.readMs = readMs;
    this.minRangeBytes = minRangeBytes;
    this.parallelSyncs = parallelSyncs;
    this.namespace = new SimulatedNamespace(0, { ignoresCase });
    this.capacityBytes = capacityBytes;
    this.initialCapacityBytes = capacityBytes;
  }

  get usedBytes(): number {
    return this.#usedPages * PAGE_BYTES;
  }

  /** How often the power failed. */
  get crashCount(): number {
    return this.#crashes;
  }

  /** Pages that can still be allocated. */
  get freePages(): number {
    return this.isStarved ? 0 : Math.max(0, Math.floor(this.capacityBytes / PAGE_BYTES) - this.#usedPages);
  }

  get usedInodes(): number {
    return countEntries(this.namespace.root);
  }

  get space(): DirectorySpace {
    const { capacityBytes: totalBytes, maxInodes: total } = this;
    return {
      totalBytes,
      usableBytes: this.isStarved ? 0 : totalBytes - this.usedBytes,
      ...(total < Infinity && { inodes: { total, free: Math.max(0, total - this.usedInodes) } }),
    };
  }

  /** The disk as the process of `clock` sees it, until that process dies. */
  mount(clock: SimulatedClock): SimulatedMount {
    const mount = new SimulatedMount(this, clock);
    this.#mounts.add(mount);
    return mount;
  }

  /**
   * Cuts the power: all processes die, and unsynced data is lost, all of it or a random part. In the second case each
   * page of 4 KiB is kept, dropped or torn between sectors, and sizes and names are old or new. What is left is
   * durable.
   */
  crash(mode: CrashMode): void {
    this.#crashes++;
    for (const mount of [...this.#mounts]) mount.kill();
    assert(this.locks.size === 0, 'a lock outlives its process');
    this.#usedPages = 0;
    for (const file of this.namespace.crash(mode)) {
      file.crash(mode);
      file.references = 1;
      this.#usedPages += file.allocatedPages;
    }
  }

  /** Another disk with the same files, as processes see them now, and all durable: a snapshot of the volume. */
  copy(): SimulatedDisk {
    const { initialCapacityBytes: capacityBytes, random, readMs, syncMs, time } = this;
    const { ignoresCase } = this.namespace;
    const disk = new SimulatedDisk({ time, random, capacityBytes, syncMs, readMs, ignoresCase });
    disk.capacityBytes = this.capacityBytes;
    disk.fillFrom(this);
    return disk;
  }

  /** Makes this empty disk a {@link copy} of another one, which may belong to another world. */
  fillFrom(source: SimulatedDisk): void {
    copyEntries(source.namespace.root, this.namespace.root, file => this.retain(file));
  }

  /** Flips one bit of a stored file, in the cache and on the disk. */
  flipBit(path: string, bytePosition: number, bit: number): void {
    const entry = this.namespace.find(path);
    assert(entry instanceof SimulatedFile, `${path} is not a file`);
    entry.flipBit(bytePosition, bit);
  }

  /** Called by a mount when its process is dead. */
  unmount(mount: SimulatedMount): void {
    this.#mounts.delete(mount);
    for (const [directory, holder] of this.locks) if (holder === mount) this.locks.delete(directory);
  }

  /** Changes a file, and counts the space that this takes or frees. */
  alter(file: SimulatedFile, change: (file: SimulatedFile) => void): void {
    const before = file.allocatedPages;
    change(file);
    if (file.references > 0) this.#usedPages += file.allocatedPages - before;
  }

  /** A name or a handle refers to the file from now on. */
  retain(file: SimulatedFile): void {
    if (file.references++ === 0) this.#usedPages += file.allocatedPages;
  }

  /** A name or a handle is gone. */
  release(file: SimulatedFile): void {
    assert(file.references > 0, 'a file is released more often than retained');
    if (--file.references === 0) this.#usedPages -= file.allocatedPages;
  }
}

function countEntries({ entries }: SimulatedDirectory): number {
  let count = entries.size;
  for (const entry of entries.values()) if (entry instanceof SimulatedDirectory) count += countEntries(entry);
  return count;
}

function copyEntries(
  from: SimulatedDirectory,
  to: SimulatedDirectory,
  retain: (file: SimulatedFile) => void,
): void {
  for (const [name, entry] of from.entries) {
    const copy = entry instanceof SimulatedFile ? entry.copy() : new SimulatedDirectory(entry.modifiedMs);
    to.entries.set(name, copy);
    to.stable.set(name, copy);
    if (copy instanceof SimulatedFile) retain(copy);
    else copyEntries(entry as SimulatedDirectory, copy, retain);
  }
}
