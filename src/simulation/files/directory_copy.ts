import { METADATA_LOG } from '../../log/directories/log_directory.ts';
import { shuffled } from '../../model/shuffled.ts';
import type { SeededRandom } from '../seeded_random.ts';
import { SimulatedDisk } from '../simulated_disk.ts';
import { SimulatedFile } from '../simulated_file.ts';
import { SimulatedDirectory } from '../simulated_namespace.ts';
import { LOG_DIRECTORY } from './find_targets.ts';

/** Decides what is copied next, from the content of the folder that was just listed and the paths that already wait. */
type Order = (listed: string[], waiting: string[], random: SeededRandom) => string[];

export const ORDERS = {
  /** Dotfiles and the metadata come first. */
  sorted: (listed, waiting) => [...listed, ...waiting],
  reversed: (listed, waiting) => [...listed.toReversed(), ...waiting],
  /** One folder after the other in the file system's order, as with tar and cp. */
  folders: (listed, waiting, random) => [...shuffled(listed, random), ...waiting],
  /** All folders at once, as with a parallel upload. */
  files: (listed, waiting, random) => shuffled([...listed, ...waiting], random),
} satisfies Record<string, Order>;

interface SlowCopy {
  readonly order: Order;
  readonly durationMs: number;
  readonly random: SeededRandom;
  /** Whether a folder is copied again, in one instant, if its copy is torn. */
  readonly repeatsTorn: (folder: string) => boolean;
}

/** A copy of a log directory on a second disk. Each file is copied in one instant, and keeps its date. */
export class DirectoryCopy {
  readonly disk: SimulatedDisk;
  readonly #source: SimulatedDisk;

  constructor(source: SimulatedDisk) {
    this.#source = source;
    this.disk = new SimulatedDisk({ time: source.time, random: source.random });
  }

  /** Copies a file or a whole folder over what is there. Nothing is deleted. */
  add(path = LOG_DIRECTORY, source = this.#source): this {
    for (const below of this.#addEntry(path, source)) this.add(below, source);
    return this;
  }

  /** Copies the directory file by file. Files that have vanished since their listing are skipped. */
  async addSlowly({ durationMs, order, random, repeatsTorn }: SlowCopy): Promise<void> {
    const pauseMs = durationMs / this.#source.usedInodes;
    const tearChecks = new Map<string, () => boolean>();
    for (let waiting = [LOG_DIRECTORY]; waiting.length > 0; ) {
      const path = waiting.shift()!;
      const listed = this.#addEntry(path, this.#source);
      if (listed.length > 0) {
        waiting = order(listed, waiting, random);
        tearChecks.set(path, this.#watch(path));
      }
      const folder = path.slice(0, path.lastIndexOf('/'));
      const isDone = !waiting.some(each => each.startsWith(`${folder}/`));
      if (isDone && repeatsTorn(folder) && tearChecks.get(folder)?.() === true) this.#addAgain(folder);
      await new Promise<void>(resolve => this.disk.time.schedule(2 * random.fraction() * pauseMs, resolve));
    }
  }

  /** @returns a check whether the copy of the folder is torn: a segment was deleted or replaced since now, or the metadata has grown */
  #watch(folder: string): () => boolean {
    const segments = this.#segmentsIn(folder);
    const sizeBytes = () =>
      [...this.#segmentsIn(folder).values()].reduce((sum, file) => sum + file.sizeBytes, 0);
    const firstBytes = sizeBytes();
    return () =>
      [...segments].some(([name, file]) => this.#source.namespace.find(`${folder}/${name}`) !== file) ||
      (folder.endsWith(METADATA_LOG) && sizeBytes() !== firstBytes);
  }

  #segmentsIn(folder: string): Map<string, SimulatedFile> {
    const found = this.#source.namespace.find(folder) as SimulatedDirectory | undefined;
    const segments = [...(found?.entries ?? [])].filter(([name]) => /\.log(\.swap)?$/.test(name));
    return new Map(segments as [string, SimulatedFile][]);
  }

  #addAgain(folder: string): void {
    const at = folder.lastIndexOf('/');
    this.remove(folder.slice(0, at), name => name === folder.slice(at + 1)).add(folder);
  }

  /** Removes the matching names from a folder of the copy. */
  remove(folder: string, matches: (name: string) => boolean): this {
    const { entries } = this.#folderAt(folder);
    for (const name of [...entries.keys()].filter(matches)) entries.delete(name);
    return this;
  }

  #folderAt(path: string): SimulatedDirectory {
    return this.disk.namespace.find(path) as SimulatedDirectory;
  }

  /** @returns the paths in a folder, sorted */
  #addEntry(path: string, source: SimulatedDisk): string[] {
    const entry = source.namespace.find(path);
    const at = path.lastIndexOf('/');
    const [{ entries }, name] = [this.#folderAt(path.slice(0, at)), path.slice(at + 1)];
    if (entry instanceof SimulatedFile) entries.set(name, entry.copy());
    if (!(entry instanceof SimulatedDirectory)) return [];
    if (!entries.has(name)) entries.set(name, new SimulatedDirectory(entry.modifiedMs));
    return [...entry.entries.keys()].sort().map(below => `${path}/${below}`);
  }
}
