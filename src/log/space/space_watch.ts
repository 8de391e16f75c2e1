import type { Failure } from '../../model/failure.ts';
import type { Uuid } from '../../model/ids.ts';
import type { Timer } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { LogDirectory } from '../directories/log_directory.ts';
import type { LogServices } from '../log_types.ts';
import { FREEING_MS } from './free_at_start.ts';
import { isLackOfSpace } from './reserve_file.ts';

/** Frees the oldest of the things that a directory keeps only as a precaution. @returns false if none is left */
type Reclaimer = (directory: LogDirectory) => Promise<boolean>;

interface SpaceWatchOptions extends Pick<LogServices, 'clock' | 'disk' | 'logger'> {
  readonly directories: readonly LogDirectory[];
  /** Applies the retention of the directory's logs now. */
  readonly deleteOldSegments: (directory: LogDirectory) => Promise<void>;
  /** Called with the failure of a directory that went offline for lack of space, while it has room again. */
  readonly hasRoomAgain: (failure: Failure) => void;
  /** Removes the files of deleted logs without their delay. */
  readonly removeDeletedLogs: (directory: LogDirectory) => Promise<void>;
}

export interface RoomDescription {
  /** Absolute path. */
  readonly path: string;
  readonly directoryId: Uuid | undefined;
  readonly reserveBytes: number;
  readonly isFull: boolean;
  readonly lacksInodes: boolean;
}

const REVIEW_INTERVAL_MS = 1_000;
const RETENTION_INTERVAL_MS = 3_000;
const RESERVE_FILE_BYTES = 16 * 1024 ** 2;
/** A young node with room keeps a small reserve file, because most nodes of tests and laptops never get old. */
const YOUNG_RESERVE_FILE_BYTES = 256 * 1024;
const YOUNG_MS = 300_000;

/**
 * Watches the free space of all directories. When one is low, it frees what is deleted already, applies retention
 * without waiting for its interval, and then asks the reclaimers. It never deletes what a topic's settings keep.
 */
export class SpaceWatch {
  readonly #options: SpaceWatchOptions;
  readonly #reclaimers: Reclaimer[] = [];
  readonly #freeing = new Map<LogDirectory, Promise<void>>();
  /** The times at which retention last ran for lack of space. */
  readonly #retentionMs = new Map<LogDirectory, number>();
  /** The directories that were reported as full. */
  readonly #wereExhausted = new Set<LogDirectory>();
  readonly #full = new Set<LogDirectory>();
  readonly #createdMs: number;
  /** Set exactly while the watch runs. */
  #changed: ((directoryId: Uuid, isFull: boolean) => void) | undefined;
  #timer: Timer | undefined;

  constructor(options: SpaceWatchOptions) {
    this.#options = options;
    this.#createdMs = options.clock.monotonicMs();
  }

  addReclaimer(reclaimer: Reclaimer): void {
    this.#reclaimers.push(reclaimer);
  }

  /** @param changed called when a directory has become full, or has room again */
  start(changed: (directoryId: Uuid, isFull: boolean) => void): void {
    this.#changed = changed;
    this.reviewSoon();
  }

  reviewSoon(delayMs = 0): void {
    if (this.#changed === undefined) return;
    this.#timer?.cancel();
    this.#timer = this.#options.clock.startTimer(delayMs, () => {
      for (const directory of this.#options.directories) {
        if (directory.isOnline) this.#review(directory);
        else this.#reviewOffline(directory);
      }
      this.reviewSoon(REVIEW_INTERVAL_MS);
    });
  }

  /** Describes the directories that are online, without touching a disk. */
  describe(): RoomDescription[] {
    const { directories, disk } = this.#options;
    return directories
      .filter(({ isOnline }) => isOnline)
      .map(({ id, path, room: { isFull, lacksInodes, reserveBytes } }) => ({
        path: disk.absolutePath(path),
        directoryId: id,
        reserveBytes,
        isFull,
        lacksInodes,
      }));
  }

  #review(directory: LogDirectory): void {
    const { room } = directory;
    room.review();
    this.#report(directory);
    const isYoung = this.#options.clock.monotonicMs() - this.#createdMs < YOUNG_MS;
    room.fillReserveFile(isYoung && !room.isLow ? YOUNG_RESERVE_FILE_BYTES : RESERVE_FILE_BYTES);
    if (!room.isLow || this.#freeing.has(directory)) return;
    this.#freeing.set(
      directory,
      this.#free(directory).finally(() => this.#freeing.delete(directory)),
    );
  }

  /** A directory whose quota is used up shows room all the time, so room counts only after a lack of it. */
  #reviewOffline(directory: LogDirectory): void {
    const { failure, room } = directory;
    if (!isLackOfSpace(failure!)) return;
    if (room.isExhausted) this.#wereExhausted.add(directory);
    room.review();
    const hasRoom = !room.isFull && !room.isExhausted;
    if (hasRoom && this.#wereExhausted.delete(directory)) this.#options.hasRoomAgain(failure!);
  }

  #report(directory: LogDirectory): void {
    const { id, path, room } = directory;
    if (room.isFull === this.#full.has(directory)) return;
    const { logger } = this.#options;
    const fields = { directory: path, reserveBytes: room.reserveBytes };
    if (room.isFull) {
      this.#full.add(directory);
      logger.warn(
        'A disk is full, and takes no new records: delete topics, lower their retention or enlarge it',
        fields,
      );
    } else {
      this.#full.delete(directory);
      logger.info('A disk has room again, and writes resume', fields);
    }
    if (id !== undefined) this.#changed?.(id, room.isFull);
  }

  async #free(directory: LogDirectory): Promise<void> {
    const { clock, deleteOldSegments, removeDeletedLogs } = this.#options;
    await removeDeletedLogs(directory);
    if (clock.monotonicMs() - (this.#retentionMs.get(directory) ?? -Infinity) >= RETENTION_INTERVAL_MS) {
      await deleteOldSegments(directory);
      this.#retentionMs.set(directory, clock.monotonicMs());
    }
    for (const reclaim of this.#reclaimers) {
      while (this.#needsRoom(directory) && (await reclaim(directory))) {
        await removeDeletedLogs(directory);
        await wait(clock, FREEING_MS);
      }
    }
  }

  #needsRoom({ isOnline, room }: LogDirectory): boolean {
    if (this.#changed === undefined || !isOnline) return false;
    room.review();
    return room.isLow;
  }

  /** Resolves when nothing is being freed. */
  async stop(): Promise<void> {
    this.#changed = undefined;
    this.#timer?.cancel();
    await Promise.all(this.#freeing.values());
  }
}
