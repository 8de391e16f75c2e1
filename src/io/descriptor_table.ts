/*
 * Keeps a shortage of file descriptors (EMFILE, ENFILE) away from the logs, which would take it for a failed disk.
 *
 * An open file may be *parked*: its descriptor is closed, and its next use opens it again by its path.
 *
 * 1. At their budget, files without unsynced writes are parked. If there are none, others are, after a blocking fsync.
 *    A blocking fsync is the last resort: producers and followers first wait for the logs' own fsyncs.
 * 2. When the system refuses a descriptor, files are parked in the same way. For a while the table then stays below the
 *    size at which that happened, so that other nodes can connect.
 * 3. In a node, the table never holds fewer descriptors than the running calls can occupy, plus a few. Spare ones make up
 *    the difference. So there is always one to give up, whatever has taken all the others.
 * 4. A removed file can't be opened again, so it is parked last. Its reads then fail with ENOENT, as if they had come later.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { DiskError, type Logger } from '../model/ports.ts';
import { descriptorBudget } from './descriptor_budget.ts';
import { errorCode } from './disk_errors.ts';
import { realTimers } from './real_timers.ts';
import { MAX_RUNNING_CALLS } from './thread_pool.ts';

const MIN_HELD = MAX_RUNNING_CALLS + 4;
/** Descriptors that files give back in a shortage. */
const HEADROOM = 24;
/** A shortage lasts this long, and is logged once. */
const SHORTAGE_MS = 60_000;
/** The quick search for a file without unsynced writes ends after so many others. */
const MAX_SEARCHED = 16;
/** With nothing left to give up, a node waits 10 s for other processes to close files. The alternative is to exit. */
const RETRIES = 500;
const RETRY_MS = 20;

const ADVICE: Readonly<Record<string, string>> = {
  EMFILE: 'this process has too many open files. Raise its limit (ulimit -n, or LimitNOFILE of systemd)',
  ENFILE: 'this machine has too many open files. Find the process that holds them, or raise fs.file-max',
};

/** An open file or directory, as the table sees it. */
export interface TableEntry {
  /** The absolute path, which follows renames. */
  path: string;
  readonly canPark: boolean;
  /** Whether a thread uses the descriptor now. */
  readonly isBusy: boolean;
  readonly isUnsynced: boolean;
  park(): void;
  /** Called before the file loses its name. From then on it needs its descriptor. */
  unlinking(): void;
}

interface TableOwner {
  readonly logger: Logger;
  /** Called if no descriptor can be had at all. */
  readonly exhausted: (message: string) => void;
}

export class DescriptorTable {
  readonly #budget: () => number;
  /** All entries, also parked ones. */
  readonly #byPath = new Map<string, Set<TableEntry>>();
  /** The entries that have a descriptor, the next one to be parked first. */
  readonly #open = new Set<TableEntry>();
  readonly #spares: number[] = [];
  /** The nodes for which spare descriptors are kept. */
  readonly #nodes = new Set<object>();
  #shortage: { readonly maxHeld: number; readonly endMs: number } | undefined;
  #owner: TableOwner | undefined;

  constructor(budget: () => number) {
    this.#budget = budget;
  }

  /** The number of descriptors that files should have at most. */
  get budget(): number {
    return this.#budget();
  }

  /** Whether so many files are in use that none should be kept for longer than necessary. */
  get isFull(): boolean {
    return this.#byPath.size >= (this.#maxHeldInShortage() ?? this.budget);
  }

  /** Keeps spare descriptors for the rest of the life of this process. */
  reserve(owner: TableOwner): void {
    this.#owner = owner;
    this.keepSpares(owner);
  }

  /** Keeps spare descriptors until {@link returnSpares}. */
  keepSpares(node: object): void {
    this.#nodes.add(node);
    this.refill();
  }

  returnSpares(node: object): void {
    this.#nodes.delete(node);
    if (this.#nodes.size === 0) for (const spare of this.#spares.splice(0)) fs.closeSync(spare);
  }

  add(entry: TableEntry): void {
    this.#byPath.set(entry.path, (this.#byPath.get(entry.path) ?? new Set<TableEntry>()).add(entry));
  }

  delete(entry: TableEntry): void {
    const entries = this.#byPath.get(entry.path);
    if (entries?.delete(entry) === true && entries.size === 0) this.#byPath.delete(entry.path);
  }

  /** Opens the file of an entry. Throws the system's errors. */
  open(entry: TableEntry, flags: number): number {
    const maxHeld = Math.min(this.budget, this.#maxHeldInShortage() ?? Infinity);
    while (this.#held >= maxHeld && this.#free());
    return this.withRoom(entry.path, () => {
      const descriptor = fs.openSync(entry.path, flags);
      this.#open.add(entry);
      return descriptor;
    });
  }

  /** To be called when an entry gives up its descriptor. */
  released(entry: TableEntry): void {
    this.#open.delete(entry);
  }

  /** Runs an action on `file` that needs a descriptor. It is repeated if the system has none. */
  withRoom<T>(file: string, action: () => T): T {
    try {
      for (let retries = 0; ; ) {
        try {
          return action();
        } catch (error) {
          const code = errorCode(error);
          if (code !== 'EMFILE' && code !== 'ENFILE') throw error;
          this.#noteShortage(code);
          if (this.#free() || this.#parkFirst(entry => !entry.isBusy)) continue;
          if (this.#owner === undefined || ++retries > RETRIES) this.#giveUp(code, file);
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
        }
      }
    } finally {
      this.refill();
    }
  }

  /** Replaces closed descriptors with spare ones before a connection can take them. @returns whether there are enough */
  refill(): boolean {
    if (this.#nodes.size === 0) return true;
    try {
      while (this.#held < MIN_HELD) this.#spares.push(fs.openSync(os.devNull, 'r'));
      return true;
    } catch {
      return false;
    }
  }

  /** To be called before a file or an empty directory is removed or replaced. */
  unlinking(file: string): void {
    for (const entry of this.#byPath.get(path.resolve(file)) ?? []) entry.unlinking();
  }

  /** Parks the idle files in a directory. Windows refuses to rename one with open files. */
  parkBelow(directory: string): void {
    const prefix = path.resolve(directory) + path.sep;
    for (const entry of this.#open) if (entry.canPark && entry.path.startsWith(prefix)) entry.park();
    this.refill();
  }

  /** To be called after a rename. */
  renamed(from: string, to: string, { isDirectory }: { readonly isDirectory: boolean }): void {
    const [source, target] = [path.resolve(from), path.resolve(to)];
    const prefix = source + path.sep;
    const below = isDirectory ? [...this.#byPath.keys()].filter(each => each.startsWith(prefix)) : [];
    for (const entry of [source, ...below].flatMap(each => [...(this.#byPath.get(each) ?? [])])) {
      this.delete(entry);
      entry.path = target + entry.path.slice(source.length);
      this.add(entry);
    }
  }

  get #held(): number {
    return this.#open.size + this.#spares.length;
  }

  #maxHeldInShortage(): number | undefined {
    if (this.#shortage !== undefined && realTimers.monotonic() > this.#shortage.endMs)
      this.#shortage = undefined;
    return this.#shortage?.maxHeld;
  }

  #noteShortage(code: string): void {
    if (this.#maxHeldInShortage() === undefined) {
      this.#owner?.logger.warn('Out of file descriptors: writes are slower, and connections may be refused', {
        code,
        reason: ADVICE[code],
      });
    }
    const endMs = this.#shortage?.endMs ?? realTimers.monotonic() + SHORTAGE_MS;
    this.#shortage = { maxHeld: Math.max(MIN_HELD, this.#held - HEADROOM), endMs };
  }

  #giveUp(code: string, file: string): never {
    const message = `Cannot open ${file}: ${code}: ${ADVICE[code]}`;
    this.#owner?.exhausted(message);
    throw new DiskError(code, file, message);
  }

  /** Closes one descriptor that needs no fsync. @returns whether it found one */
  #freeSynced(): boolean {
    const spare = this.#spares.pop();
    if (spare !== undefined) {
      fs.closeSync(spare);
      return true;
    }
    let left = Math.min(MAX_SEARCHED, this.#open.size);
    for (const entry of this.#open) {
      if (left-- === 0) break;
      if (entry.canPark && !entry.isUnsynced) {
        entry.park();
        return true;
      }
      this.#open.delete(entry);
      this.#open.add(entry);
    }
    return false;
  }

  /** Closes one descriptor. @returns whether there was one */
  #free(): boolean {
    return (
      this.#freeSynced() ||
      this.#parkFirst(entry => entry.canPark && !entry.isUnsynced) ||
      this.#parkFirst(entry => entry.canPark)
    );
  }

  #parkFirst(isEligible: (entry: TableEntry) => boolean): boolean {
    for (const entry of this.#open) {
      if (!isEligible(entry)) continue;
      entry.park();
      return true;
    }
    return false;
  }
}

/** The table that all disks of this process share, as they share its limit. */
export const processDescriptors = new DescriptorTable(() => descriptorBudget().files);
