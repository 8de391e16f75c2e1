import type { JournalHead } from '../../messages/storage/journal.ts';
import type { Disk, DiskFile } from '../../model/ports.ts';
import { JOURNAL_FILES, JOURNAL_HEAD_FILE } from './journal_format.ts';
import { encodeHead } from './journal_head.ts';
import { journalFilesIn } from './read_journal.ts';

/** A file is left for the other one only from this size on, since a change of files has to wait for the head. */
const MIN_USED_BYTES = 1024 * 1024;

/**
 * The open files of a journal. Commits fill one file while the logs release the other. A file grows on its first use and is
 * overwritten later, which spares the file system a write of its own in each sync.
 */
export class JournalFiles {
  readonly #head: DiskFile;
  #current: DiskFile;
  #other: DiskFile;
  #position = 0;
  /** The first commit in the current file. */
  #fileSequence = 0;
  /** According to the head on the disk, no commit before this one is needed. */
  #firstSequence = 0;

  private constructor(files: readonly DiskFile[]) {
    [this.#head, this.#current, this.#other] = files as [DiskFile, DiskFile, DiskFile];
  }

  /** Makes empty files, durably. @throws {DiskError} */
  static async create(disk: Disk, directory: string, head: JournalHead): Promise<JournalFiles> {
    const opened: DiskFile[] = [];
    try {
      for (const name of [JOURNAL_HEAD_FILE, ...JOURNAL_FILES])
        opened.push(disk.open(`${directory}/${name}`, 'create'));
      const files = new JournalFiles(opened);
      await files.storeHead(head);
      await disk.syncDirectory(directory);
      return files;
    } catch (error) {
      for (const file of opened) file.close();
      throw error;
    }
  }

  /**
   * Writes a commit into the system's cache.
   * @param limits the size of a file, and whether one may grow by some bytes now
   * @returns the file to sync; undefined if neither has room
   * @throws {DiskError} and the next commit takes its place then
   */
  write(
    pages: Buffer,
    sequence: number,
    limits: { readonly fileBytes: number; mayGrowBy(sizeBytes: number): boolean },
  ): DiskFile | undefined {
    const fits = (file: DiskFile, position: number) => {
      const end = position + pages.length;
      return end <= limits.fileBytes && (end <= file.sizeBytes || limits.mayGrowBy(end - file.sizeBytes));
    };
    const isOtherFree = this.#firstSequence >= this.#fileSequence && this.#position > 0;
    const stays = (!isOtherFree || this.#position < MIN_USED_BYTES) && fits(this.#current, this.#position);
    if (!stays && isOtherFree && fits(this.#other, 0)) {
      [this.#current, this.#other] = [this.#other, this.#current];
      [this.#position, this.#fileSequence] = [0, sequence];
      if (this.#current.sizeBytes > limits.fileBytes) this.#current.truncate(Math.floor(limits.fileBytes));
    } else if (!stays && !fits(this.#current, this.#position)) return undefined;
    this.#current.write(this.#position, [pages]);
    this.#position += pages.length;
    return this.#current;
  }

  /** @throws {DiskError} */
  async storeHead(head: JournalHead): Promise<void> {
    this.#head.write(0, [encodeHead(head)]);
    await this.#head.sync();
    this.#firstSequence = Number(head.firstSequence);
  }

  /** The path of a file that was removed or replaced under the journal. @throws {DiskError} */
  findLost(disk: Disk): string | undefined {
    return [this.#head, this.#current, this.#other].find(
      ({ path, sizeBytes }) => !disk.exists(path) || disk.fileSizeBytes(path) < sizeBytes,
    )?.path;
  }

  close(): void {
    for (const file of [this.#head, this.#current, this.#other]) file.close();
  }
}

/** @throws {DiskError} */
export async function removeJournalFiles(disk: Disk, directory: string): Promise<void> {
  for (const path of journalFilesIn(disk, directory)) disk.remove(path);
  await disk.syncDirectory(directory);
}
