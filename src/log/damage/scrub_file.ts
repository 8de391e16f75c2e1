import { ScrubPosition } from '../../messages/storage/scrub_position.ts';
import type { Disk } from '../../model/ports.ts';
import { decodeChecked, encodeChecked } from '../../records/checked_message.ts';
import { ignoringDiskErrors, readText } from '../files/durable_file.ts';

const SCRUB_FILE = '.scrub';

/** The content is padded to this size, so that it is overwritten whole, within one sector. */
const FILE_BYTES = 512;

/** `.scrub`: the position of the scrub, in the directory of the metadata log. Losing it only repeats reads, so it is not synced. */
export class ScrubFile {
  readonly #disk: Disk;
  readonly #path: string;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#path = `${directory}/${SCRUB_FILE}`;
  }

  /** Undefined if the file is missing or can't be read. */
  read(): ScrubPosition | undefined {
    return ignoringDiskErrors(() => decodeChecked(ScrubPosition, readText(this.#disk, this.#path) ?? ''));
  }

  write(position: ScrubPosition): void {
    ignoringDiskErrors(() => {
      const file = this.#disk.open(this.#path, 'create');
      try {
        file.write(0, [Buffer.from(`${encodeChecked(ScrubPosition, position).padEnd(FILE_BYTES - 1)}\n`)]);
      } finally {
        file.close();
      }
    });
  }
}
