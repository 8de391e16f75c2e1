import type { PartitionLog } from '../log/partition_log.ts';
import type { Offset } from '../model/ids.ts';

/** Consumers wait for committed records, followers for appended ones. */
export type Watched = 'committed' | 'appended';

export interface Watcher<Subject> {
  /** The watched offset rose, or the partition can no longer be read. Must not throw. */
  progressed(partition: Subject): void;
}

/** A partition's progress, as its leader and its follower report it. */
export type Progress = Omit<PartitionProgress<unknown>, 'watch' | 'unwatch'>;

/** The progress of a partition in any role, and the readers that wait for it. */
export class PartitionProgress<Subject> {
  readonly #partition: Subject;
  readonly #watchers: Record<Watched, Set<Watcher<Subject>>> = { committed: new Set(), appended: new Set() };
  #isHighWatermarkCertain = false;

  constructor(partition: Subject) {
    this.#partition = partition;
  }

  /** Set once the high watermark has risen in this process. The one of a checkpoint may be older than a truncation. */
  get isHighWatermarkCertain(): boolean {
    return this.#isHighWatermarkCertain;
  }

  /** @returns whether it rose. The caller then has to {@link notify} the watchers of committed records. */
  raiseHighWatermark(log: PartitionLog, offset: Offset): boolean {
    if (!log.setHighWatermark(offset)) return false;
    this.#isHighWatermarkCertain = true;
    return true;
  }

  notify(what: Watched): void {
    const watchers = this.#watchers[what];
    if (watchers.size > 0) for (const watcher of [...watchers]) watcher.progressed(this.#partition);
  }

  /** Notifies the watcher of new records until {@link unwatch}. */
  watch(watcher: Watcher<Subject>, what: Watched): void {
    this.#watchers[what].add(watcher);
  }

  unwatch(watcher: Watcher<Subject>, what: Watched): void {
    this.#watchers[what].delete(watcher);
  }
}
