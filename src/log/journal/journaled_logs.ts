import type { Uuid } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import type { RegisteredProcess } from '../inventory/inventory.ts';
import type { Ticket } from './journal_format.ts';
import {
  type FoundJournal,
  FramesByTicket,
  isSuperseded,
  type Run,
  readJournal,
  runsFor,
  segmentPathOf,
  ticketsIn,
} from './read_journal.ts';

export interface JournalDirectory {
  readonly path: string;
  readonly id: Uuid | undefined;
  readonly wasCleanShutdown: boolean;
}

/** What the journal has of a log that had a ticket when its process ended. */
export interface JournaledLog {
  readonly tickets: readonly Ticket[];
  /** The bytes to write, by the path of their segment. */
  readonly ends: ReadonlyMap<string, readonly Run[]>;
  /** Whether the log has all acknowledged records with them. */
  readonly isWhole: boolean;
}

/** The logs of a directory as its journal sees them. Changes no file. All methods throw DiskError. */
export class JournaledLogs {
  readonly #disk: Disk;
  readonly #directory: JournalDirectory;
  readonly #journal: FoundJournal;
  readonly #frames = new FramesByTicket();
  /** Whether another program has used the directory since, so that no frame counts. */
  readonly isSuperseded: boolean;

  private constructor(
    disk: Disk,
    directory: JournalDirectory,
    journal: FoundJournal,
    last: RegisteredProcess | undefined,
  ) {
    this.#disk = disk;
    this.#directory = directory;
    this.#journal = journal;
    this.isSuperseded = directory.wasCleanShutdown || isSuperseded(journal.head, directory.id!, last);
    if (!this.isSuperseded) for (const commit of journal.commits) this.#frames.add(commit);
  }

  /** @param last the broker's last registration */
  static async read(
    disk: Disk,
    directory: JournalDirectory,
    last: RegisteredProcess | undefined,
  ): Promise<JournaledLogs> {
    return new JournaledLogs(disk, directory, await readJournal(disk, directory.path), last);
  }

  get problem(): string | undefined {
    return this.isSuperseded ? undefined : this.#journal.problem;
  }

  /** @returns undefined if the log in this folder has no ticket */
  async of(folder: string): Promise<JournaledLog | undefined> {
    const tickets = ticketsIn(this.#disk, folder);
    if (tickets.length === 0) return undefined;
    const { head, problem } = this.#journal;
    const ends = new Map<string, readonly Run[]>();
    let isWhole = false;
    for (const ticket of tickets.filter(({ directoryId }) => directoryId === this.#directory.id)) {
      const path = segmentPathOf(folder, ticket);
      const runs = await runsFor(this.#disk, path, this.#frames.of(ticket));
      if (runs !== undefined && runs.length > 0) ends.set(path, runs);
      isWhole ||= runs !== undefined && ticket.incarnationId === head?.incarnationId;
    }
    return { tickets, ends, isWhole: isWhole && !this.isSuperseded && problem === undefined };
  }
}
