import type { Offset } from '../../model/ids.ts';
import { asOffset } from '../../model/ids.ts';
import type { DiskError } from '../../model/ports.ts';
import type { Journal } from '../journal/journal.ts';
import type { LogOwner, SegmentKeeper } from '../log_types.ts';
import type { PartitionLog } from '../partition_log.ts';
import type { DirectoryRoom } from '../space/directory_room.ts';
import type { LogDirectory } from './log_directory.ts';

export interface LogHooks {
  /** Called when records became durable in a log of the directory. */
  readonly changed: (directory: LogDirectory) => void;
  /** Called before a log of the directory is truncated. Resolves when it may be truncated. */
  readonly beforeTruncation: (directory: LogDirectory, name: string, offset: Offset) => Promise<void>;
  /** See {@link LogOwner.keeperOf}. */
  readonly keeperOf: (
    directory: LogDirectory,
    log: PartitionLog,
    endOffset: Offset,
  ) => Promise<SegmentKeeper | undefined>;
}

/**
 * Tells a log directory what happens to one of its logs. There is one for each log, so it is a class: an object literal
 * would have functions of its own each time.
 */
export class OwnerOfLog implements LogOwner {
  readonly #directory: LogDirectory;
  readonly #name: string;
  readonly #hooks: LogHooks;
  #isOpening = true;
  #problem: DiskError | undefined;

  constructor(directory: LogDirectory, name: string, hooks: LogHooks) {
    this.#directory = directory;
    this.#name = name;
    this.#hooks = hooks;
  }

  /** The log is open, or can't be opened. @returns the error of the disk while it was being opened */
  opened(): DiskError | undefined {
    this.#isOpening = false;
    return this.#problem;
  }

  get room(): DirectoryRoom {
    return this.#directory.room;
  }

  get journal(): Journal | undefined {
    return this.#directory.journal;
  }

  makeRoom(sizeBytes: number): boolean {
    return this.#directory.makeRoom(sizeBytes);
  }

  diskFailed(error: DiskError): void {
    if (this.#isOpening) this.#problem = error;
    else this.#directory.fail(error);
  }

  async lowerRecoveryPoint(offset: Offset): Promise<void> {
    await this.#hooks.beforeTruncation(this.#directory, this.#name, offset);
    await this.#directory.offsets.limitTo(this.#name, offset);
  }

  forgetCompaction(): void {
    this.#directory.offsets.setCleanedUpTo(this.#name, asOffset(0n));
  }

  listingChanged(): void {
    this.#directory.inventory.changed(this.#name);
  }

  synced(): void {
    this.#directory.inventory.synced(this.#name);
  }

  storeListing(): Promise<void> {
    return this.#directory.inventory.storeBeforeChange(this.#name);
  }

  async keeperOf(endOffset: Offset): Promise<SegmentKeeper | undefined> {
    const log = this.#directory.logs.get(this.#name);
    return log && (await this.#hooks.keeperOf(this.#directory, log, endOffset));
  }

  fileDamaged(path: string, problem: string): void {
    this.#directory.damagedFiles.add(path, problem);
  }

  changed(): void {
    this.#hooks.changed(this.#directory);
  }
}
