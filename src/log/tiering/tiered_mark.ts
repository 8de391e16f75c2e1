import { asOffset, type Offset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { readText, writeFileDurably } from '../files/durable_file.ts';
import { TIERED_MARK } from './remote_part.ts';

/*
 * The mark of a tiered log holds a copy of the log start offset. A release without tiered storage takes the first local
 * record for the start, and writes that to `log-start-offset-checkpoint`, even while its broker is fenced. Without the
 * copy, the upgraded broker would later lead with that start, and delete all remote segments.
 */

/** @returns undefined if the mark is missing or damaged @throws {DiskError} */
export function readMarkedStart(disk: Disk, directory: string): Offset | undefined {
  const text = readText(disk, `${directory}/${TIERED_MARK}`)?.trim() ?? '';
  return /^\d{1,19}$/.test(text) ? asOffset(BigInt(text)) : undefined;
}

interface TieredLog {
  readonly environment: { readonly disk: Disk };
  readonly directory: string;
  readonly logStartOffset: Offset;
}

/** Keeps the {@link TIERED_MARK} of an open log. */
export class TieredMark {
  readonly #log: TieredLog;
  #isSet: boolean;
  /** The log start offset in the file. */
  #storedStart: Offset | undefined;

  constructor(
    log: TieredLog,
    found: { readonly isMarkedTiered: boolean; readonly markedStart?: Offset | undefined },
  ) {
    this.#log = log;
    this.#isSet = found.isMarkedTiered;
    this.#storedStart = found.markedStart;
  }

  /** Whether the directory has the mark, or is getting it. */
  get isSet(): boolean {
    return this.#isSet;
  }

  /** Creates, updates or removes the mark durably. @throws {DiskError} */
  async store(isTiered: boolean): Promise<void> {
    const { directory, environment, logStartOffset } = this.#log;
    const start = isTiered ? logStartOffset : undefined;
    if (this.#isSet === isTiered && this.#storedStart === start) return;
    // The flag comes first: a log start that rises during the write has to update the mark, too.
    this.#isSet ||= isTiered;
    const { disk } = environment;
    const path = `${directory}/${TIERED_MARK}`;
    if (start === undefined) {
      disk.remove(path);
      await disk.syncDirectory(directory);
    } else await writeFileDurably(disk, path, `${start}\n`);
    this.#storedStart = start;
    this.#isSet = isTiered;
  }
}
