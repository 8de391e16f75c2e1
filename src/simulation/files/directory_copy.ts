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

  /** Copies the directory file by file, in about this time. Files that have vanished since their listing are skipped. */
  async addSlowly(order: Order, durationMs: number, random: SeededRandom): Promise<void> {
    const pauseMs = durationMs / this.#source.usedInodes;
    for (let waiting = [LOG_DIRECTORY]; waiting.length > 0; ) {
      const listed = this.#addEntry(waiting.shift()!, this.#source);
      if (listed.length > 0) waiting = order(listed, waiting, random);
      await new Promise<void>(resolve => this.disk.time.schedule(2 * random.fraction() * pauseMs, resolve));
    }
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
