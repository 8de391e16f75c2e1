import type { Ticket } from '../../messages/storage/journal.ts';
import type { Uuid } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { CACHING_MARK } from '../recovery/caching_mark.ts';
import {
  type FoundJournal,
  FramesByTicket,
  type Run,
  readJournal,
  readTicket,
  runsFor,
  segmentPathOf,
} from './read_journal.ts';

export interface JournalDirectory {
  readonly path: string;
  readonly id: Uuid | undefined;
}

/** The frames of a log that had a ticket when its process ended. */
export interface JournaledLog {
  readonly ticket: Ticket;
  /** The segment that the ticket names, and the bytes to write into it. */
  readonly path: string;
  readonly runs: readonly Run[];
  /** Whether the log has all acknowledged records with them. */
  readonly isWhole: boolean;
}

/** The logs of a directory as its journal sees them. Changes no file. All methods throw DiskError. */
export class JournaledLogs {
  readonly #disk: Disk;
  readonly #directory: JournalDirectory;
  readonly #journal: FoundJournal;
  readonly #frames = new FramesByTicket();
  /** Set when a ticket and its frames are of another process than the head. */
  #isHeadOld = false;

  private constructor(disk: Disk, directory: JournalDirectory, journal: FoundJournal) {
    this.#disk = disk;
    this.#directory = directory;
    this.#journal = journal;
    for (const commit of [...journal.commits, ...journal.otherCommits]) this.#frames.add(commit);
  }

  static async read(disk: Disk, directory: JournalDirectory): Promise<JournaledLogs> {
    return new JournaledLogs(disk, directory, await readJournal(disk, directory.path));
  }

  /** Like {@link problem}, it counts the logs that were read so far. */
  get hasHead(): boolean {
    return this.#journal.head !== undefined && !this.#isHeadOld;
  }

  get problem(): string | undefined {
    return this.#isHeadOld ? 'its head is from an earlier start' : this.#journal.problem;
  }

  /** No replay needs more room than this. */
  get sizeBytes(): number {
    const { commits, otherCommits } = this.#journal;
    return [...commits, ...otherCommits].reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /** @returns undefined unless the log in this folder has a ticket of this directory */
  async of(folder: string): Promise<JournaledLog | 'damaged' | undefined> {
    const ticket = readTicket(this.#disk, folder);
    // A crash may tear a ticket, but only before the log has the mark.
    if (ticket === 'damaged') return this.#disk.exists(`${folder}/${CACHING_MARK}`) ? ticket : undefined;
    const { head, otherCommits, problem } = this.#journal;
    if (ticket === undefined || ticket.directoryId !== (head?.directoryId ?? this.#directory.id))
      return undefined;
    this.#isHeadOld ||= otherCommits.some(({ incarnationId }) => incarnationId === ticket.incarnationId);
    const path = segmentPathOf(folder, ticket);
    const runs = await runsFor(this.#disk, path, this.#frames.of(ticket));
    const isWhole =
      runs !== undefined && problem === undefined && ticket.incarnationId === head?.incarnationId;
    return { ticket, path, runs: runs ?? [], isWhole };
  }
}
