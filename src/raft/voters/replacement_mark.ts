import { ignoringDiskErrors } from '../../log/files/durable_file.ts';
import { type Disk, DiskError } from '../../model/ports.ts';

const FILE_NAME = '.replacing-voter';

/**
 * An empty file that says: this node replaces its lost directory among the voters. Between the removal of the old one and
 * the addition of the new one, a snapshot may make the log forget that the node was a voter.
 *
 * Disk errors are ignored. Without the file an operator adds the node, as health tells.
 */
export class ReplacementMark {
  readonly #disk: Disk;
  readonly #directory: string;
  #isSet: boolean;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.#isSet = ignoringDiskErrors(() => disk.exists(this.#path)) === true;
  }

  get #path(): string {
    return `${this.#directory}/${FILE_NAME}`;
  }

  get isSet(): boolean {
    return this.#isSet;
  }

  /** Takes effect at once, and resolves when it is durable. */
  async set(isSet: boolean): Promise<void> {
    if (isSet === this.#isSet) return;
    this.#isSet = isSet;
    try {
      if (isSet) this.#disk.open(this.#path, 'create').close();
      else this.#disk.remove(this.#path);
      await this.#disk.syncDirectory(this.#directory);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
