import type { Disk } from '../../model/ports.ts';

/*
 * `.write-caching`: marks a log whose records may have been acknowledged before their fsync, in the log's directory. After
 * a crash such a log may lack acknowledged records, whatever `write.caching` is by then. A log in the journal has the mark too
 * (`journal/journal_member.ts`).
 */

export const CACHING_MARK = '.write-caching';

interface CachingLog {
  readonly environment: { readonly disk: Disk };
  readonly directory: string;
  readonly config: { readonly writeCaching: boolean };
  readonly journalMember: { readonly isOutside: boolean };
  readonly persistence: { renamed(): void; sync(): Promise<void> };
}

/** Sets and removes the mark with the log's syncs, so the first append with write caching waits for its fsync. */
export class CachingMark {
  readonly #log: CachingLog;
  #state: 'absent' | 'unsynced' | 'durable';

  constructor(log: CachingLog, { exists }: { readonly exists: boolean }) {
    this.#log = log;
    this.#state = exists ? 'unsynced' : 'absent';
  }

  /** Whether records may be acknowledged before their fsync. */
  get isCaching(): boolean {
    return this.#log.config.writeCaching && this.#state === 'durable';
  }

  get isAbsent(): boolean {
    return this.#state === 'absent';
  }

  /** To be called when the log's folder was made again. */
  lost(): void {
    this.#state = 'absent';
  }

  /** Syncs the log, and makes the mark follow the setting. @throws {DiskError} */
  sync(): Promise<void> {
    const { config, journalMember, persistence } = this.#log;
    const wanted = config.writeCaching && journalMember.isOutside ? 'durable' : 'absent';
    return this.#state === wanted ? persistence.sync() : this.#change(wanted);
  }

  async #change(wanted: 'absent' | 'durable'): Promise<void> {
    const { environment, directory, persistence } = this.#log;
    const path = `${directory}/${CACHING_MARK}`;
    this.#state = 'unsynced';
    if (wanted === 'durable') {
      environment.disk.open(path, 'create').close();
      persistence.renamed();
    }
    await persistence.sync();
    if (wanted === 'absent') {
      environment.disk.remove(path);
      await environment.disk.syncDirectory(directory);
    }
    this.#state = wanted;
  }
}
