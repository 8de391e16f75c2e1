import type { Failure } from '../../model/failure.ts';
import type { Disk } from '../../model/ports.ts';
import { isUuid } from '../../model/uuid.ts';
import { storageFailure } from '../election/election_store.ts';

const PREFIX = '.founding-';

/** @throws {DiskError} */
export function readFoundingId(disk: Disk, directory: string): string | undefined {
  const names = disk.exists(directory) ? disk.list(directory) : [];
  return names.find(each => each.startsWith(PREFIX))?.slice(PREFIX.length);
}

/**
 * A random id for a cluster whose cluster id was configured. Controllers that have all lost their disks create an empty
 * cluster with the same cluster id, and a broker that followed them would overwrite the last copy of the metadata.
 *
 * The id is the name of an empty file, and travels in fetches. A node without one is never refused, and takes its
 * leader's: Kafka and earlier releases have none.
 */
export class FoundingMark {
  readonly #disk: Disk;
  readonly #directory: string;
  #id: string | null = null;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  get id(): string | null {
    return this.#id;
  }

  load(): Failure | undefined {
    try {
      this.#id = readFoundingId(this.#disk, this.#directory) ?? null;
      return undefined;
    } catch (error) {
      return storageFailure(error, `list ${this.#directory}`);
    }
  }

  isOther(id: string | null): boolean {
    return id !== null && this.#id !== null && id !== this.#id;
  }

  /** Takes the id at once, and resolves when it is durable. */
  async adopt(id: string): Promise<Failure | undefined> {
    if (!isUuid(id)) return undefined;
    const start = `${this.#directory}/${PREFIX}`;
    try {
      if (this.#id === null) this.#disk.open(start + id, 'create').close();
      else this.#disk.rename(start + this.#id, start + id);
      this.#id = id;
      await this.#disk.syncDirectory(this.#directory);
      return undefined;
    } catch (error) {
      return storageFailure(error, `create ${start}${id}`);
    }
  }
}
