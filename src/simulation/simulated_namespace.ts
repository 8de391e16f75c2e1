import type { CrashMode } from './simulated_file.ts';
import { SimulatedFile } from './simulated_file.ts';

/** A directory of the simulated disk: its entries as the system sees them, and as they are on the disk itself. */
export class SimulatedDirectory {
  readonly kind = 'directory';
  readonly entries = new Map<string, Entry>();
  readonly stable = new Map<string, Entry>();
  /** By name: the last change that is not durable. */
  readonly unsynced = new Map<string, Change>();
  modifiedMs: number;
  /** The number of changes of its entries. */
  changeCount = 0;

  constructor(modifiedMs: number) {
    this.modifiedMs = modifiedMs;
  }
}

export type Entry = SimulatedDirectory | SimulatedFile;

/** The target of a path: an existing directory, and a name in it, with or without an entry. */
export interface Place {
  readonly directory: SimulatedDirectory;
  readonly name: string;
  readonly entry: Entry | undefined;
}

/** A change of one name. `entry` is undefined when the name is removed. */
interface Rebinding {
  readonly directory: SimulatedDirectory;
  readonly name: string;
  readonly entry: Entry | undefined;
}

/** Changes of names that happen together or not at all, such as the two of a rename. */
interface Change {
  readonly rebindings: readonly Rebinding[];
  /** Earlier changes of the same names, which must be on the disk before this one. Empty once this one is. */
  readonly after: Set<Change>;
  /** Directories that this change deletes. */
  readonly removed: readonly SimulatedDirectory[];
  /** Directories that have to be synced before the change is durable. Empty once it is. */
  readonly unsyncedDirectories: Set<SimulatedDirectory>;
}

/** The directories of a simulated disk. A change is durable when all directories that it touches are synced. */
export class SimulatedNamespace {
  readonly root: SimulatedDirectory;
  readonly ignoresCase: boolean;
  /** Oldest first. */
  readonly #unsynced = new Set<Change>();
  /** Number of calls of {@link change}. */
  changeCount = 0;

  constructor(modifiedMs: number, { ignoresCase }: { readonly ignoresCase: boolean }) {
    this.ignoresCase = ignoresCase;
    this.root = new SimulatedDirectory(modifiedMs);
  }

  /** Number of changes of names that a power failure could undo. */
  get unsyncedCount(): number {
    return this.#unsynced.size;
  }

  /** The names in a path. A leading `/` makes no difference. */
  split(path: string): string[] {
    const names: string[] = [];
    for (const name of path.split('/')) {
      if (name === '..') names.pop();
      else if (name !== '' && name !== '.') names.push(name);
    }
    return names;
  }

  /** The spelling with which the directory's entry was created; `name` itself if there is no such entry. */
  storedName({ entries }: SimulatedDirectory, name: string): string {
    if (!this.ignoresCase || entries.has(name)) return name;
    const key = this.#keyOf(name);
    return [...entries.keys()].find(each => this.#keyOf(each) === key) ?? name;
  }

  #keyOf(name: string): string {
    return this.ignoresCase ? name.toLowerCase() : name;
  }

  /** The entry at `path`; undefined if there is none. */
  find(path: string): Entry | undefined {
    let entry: Entry | undefined = this.root;
    for (const name of this.split(path)) {
      entry =
        entry instanceof SimulatedDirectory ? entry.entries.get(this.storedName(entry, name)) : undefined;
    }
    return entry;
  }

  /** The place of `path`, or the error if there is none. */
  place(path: string): Place | 'EINVAL' | 'ENOENT' | 'ENOTDIR' {
    const names = this.split(path);
    const name = names.pop();
    if (name === undefined) return 'EINVAL';
    const directory = this.find(names.join('/'));
    if (directory === undefined) return 'ENOENT';
    if (directory instanceof SimulatedFile) return 'ENOTDIR';
    const stored = this.storedName(directory, name);
    return { directory, name: stored, entry: directory.entries.get(stored) };
  }

  /** Whether `inner` is `outer` or somewhere inside of it. */
  contains(outer: SimulatedDirectory, inner: SimulatedDirectory): boolean {
    if (outer === inner) return true;
    return [...outer.entries.values()].some(
      entry => entry instanceof SimulatedDirectory && this.contains(entry, inner),
    );
  }

  /** Changes names. Processes see this at once; it is durable later. */
  change(rebindings: readonly Rebinding[], modifiedMs: number): void {
    const after = new Set<Change>();
    const removed: SimulatedDirectory[] = [];
    for (const { directory, name } of rebindings) {
      const earlier = directory.unsynced.get(this.#keyOf(name));
      if (earlier !== undefined) after.add(earlier);
      const entry = directory.entries.get(name);
      const isMoved = rebindings.some(each => each.entry === entry);
      if (entry instanceof SimulatedDirectory && !isMoved) removed.push(entry);
    }
    const change: Change = {
      rebindings,
      after,
      removed,
      unsyncedDirectories: new Set(rebindings.map(({ directory }) => directory)),
    };
    this.#unsynced.add(change);
    this.changeCount++;
    for (const { directory, name, entry } of rebindings) {
      bind(directory.entries, name, entry);
      directory.unsynced.set(this.#keyOf(name), change);
      directory.modifiedMs = modifiedMs;
      directory.changeCount++;
    }
  }

  /** The changes that a sync of `directory` covers if it starts now. */
  beginSync(directory: SimulatedDirectory): readonly object[] {
    return [...this.#unsynced].filter(change => change.unsyncedDirectories.has(directory));
  }

  completeSync(directory: SimulatedDirectory, changes: readonly object[]): void {
    this.#settle(directory, changes as readonly Change[]);
  }

  #settle(directory: SimulatedDirectory, changes: Iterable<Change>): void {
    for (const change of changes) {
      change.unsyncedDirectories.delete(directory);
      if (change.unsyncedDirectories.size === 0) this.#makeStable(change);
    }
  }

  /** Leaves the directories as a power failure does; returns the files that still have a name. */
  crash(mode: CrashMode): Set<SimulatedFile> {
    if (mode !== 'drop-unsynced') {
      const { random } = mode;
      // Either each change has the same chance, or all changes up to some point are kept, as by a journal.
      const isJournal = random.fraction() < 0.5;
      const limit = random.fraction() * this.#unsynced.size;
      for (const [index, change] of [...this.#unsynced].entries()) {
        const isKept = isJournal ? index < limit : random.fraction() < 0.5;
        if (isKept && ![...change.after].some(earlier => this.#unsynced.has(earlier)))
          this.#makeStable(change);
      }
    }
    this.#unsynced.clear();
    const files = new Set<SimulatedFile>();
    adoptStable(this.root, files);
    return files;
  }

  /** Makes a change durable, after all earlier ones that it depends on. */
  #makeStable(last: Change): void {
    const chain = [last];
    for (let change = chain.pop(); change !== undefined; change = chain.pop()) {
      const earlier = [...change.after].find(each => this.#unsynced.has(each));
      if (earlier !== undefined) {
        chain.push(change, earlier);
        continue;
      }
      if (!this.#unsynced.delete(change)) continue;
      change.after.clear();
      for (const { directory, name, entry } of change.rebindings) {
        bind(directory.stable, name, entry);
        if (directory.unsynced.get(this.#keyOf(name)) === change)
          directory.unsynced.delete(this.#keyOf(name));
      }
      // A deleted directory can't be synced any more, so changes that wait for that are durable as well.
      for (const directory of change.removed) this.#settle(directory, this.#unsynced);
    }
  }
}

function bind(entries: Map<string, Entry>, name: string, entry: Entry | undefined): void {
  if (entry === undefined) entries.delete(name);
  else entries.set(name, entry);
}

function adoptStable(directory: SimulatedDirectory, files: Set<SimulatedFile>): void {
  directory.unsynced.clear();
  directory.entries.clear();
  for (const [name, entry] of directory.stable) {
    directory.entries.set(name, entry);
    if (entry instanceof SimulatedFile) files.add(entry);
    else adoptStable(entry, files);
  }
}
