import { asOffset, minOffset, type Offset } from '../../model/ids.ts';
import type { Inventory } from '../inventory/inventory.ts';
import type { PartitionLog } from '../partition_log.ts';
import {
  type CheckpointServices,
  OffsetCheckpoint,
  OffsetFile,
  type PartitionOffsets,
} from './offset_checkpoint.ts';

/** The logs of a directory, by name. */
interface DirectoryContent {
  /** Open logs. */
  readonly logs: ReadonlyMap<string, PartitionLog>;
  /** Logs that were found at the start and are not open yet. */
  readonly unopenedLogs: ReadonlyMap<string, unknown>;
  /** Copies of logs that are moving to this directory, by the name of the log. */
  readonly futureLogs: ReadonlyMap<string, PartitionLog>;
  readonly inventory: Pick<Inventory, 'forget' | 'store' | 'unopened'>;
}

/** The stored offsets of a log: see OpenLogOptions. */
export interface StoredOffsets {
  readonly recoveryPoint: Offset;
  readonly logStartOffset: Offset;
  readonly highWatermark: Offset;
}

/** Upper limit for the stored offsets of a log that is being truncated. */
interface OffsetLimit {
  readonly offset: Offset;
}

const ZERO = asOffset(0n);
const FILES = Object.values(OffsetFile);

/**
 * The checkpoint files of a log directory, each with a line per log. A stored offset may lag behind the log, but must
 * never be ahead of it after a crash: a recovery point above the log's end would leave later records unchecked, and a
 * log start offset above it would delete them.
 */
export class DirectoryOffsets {
  readonly #content: DirectoryContent;
  readonly #checkpoints: ReadonlyMap<OffsetFile, OffsetCheckpoint>;
  readonly #limits = new Map<string, OffsetLimit>();
  /** The offsets up to which logs are compacted. */
  readonly #cleaned = new Map<string, Offset>();
  /** See {@link storeFor}. */
  readonly #arriving = new Map<string, StoredOffsets>();

  /** Reads the files. @throws {DiskError} */
  constructor(services: CheckpointServices, path: string, content: DirectoryContent) {
    this.#content = content;
    const checkpoints = new Map<OffsetFile, OffsetCheckpoint>();
    for (const file of FILES) {
      const collect = (stored: PartitionOffsets): PartitionOffsets => this.#collect(file, stored);
      checkpoints.set(file, new OffsetCheckpoint(services, `${path}/${file}`, collect));
    }
    this.#checkpoints = checkpoints;
  }

  #checkpoint(file: OffsetFile): OffsetCheckpoint {
    return this.#checkpoints.get(file)!;
  }

  #collect(file: OffsetFile, stored: PartitionOffsets): PartitionOffsets {
    const { unopenedLogs, futureLogs, inventory, logs } = this.#content;
    const offsets = new Map<string, Offset>();
    const set = (name: string, offset: Offset | undefined): void => {
      if (offset === undefined) return;
      const limit = this.#limits.get(name);
      offsets.set(name, limit === undefined ? offset : minOffset(offset, limit.offset));
    };
    for (const name of [...unopenedLogs.keys(), ...inventory.unopened]) set(name, stored.get(name));
    for (const [name, arriving] of this.#arriving)
      set(name, this.#valueOf(file, name, { durableOffset: arriving.recoveryPoint, ...arriving }));
    for (const [name, log] of futureLogs) set(name, this.#valueOf(file, name, log));
    for (const [name, log] of logs) set(name, this.#valueOf(file, name, log));
    return offsets;
  }

  #valueOf(
    file: OffsetFile,
    name: string,
    log: StoredOffsets & { readonly durableOffset: Offset },
  ): Offset | undefined {
    switch (file) {
      case OffsetFile.recoveryPoints:
        return log.recoveryPoint;
      case OffsetFile.logStarts:
        return log.logStartOffset > 0n ? log.logStartOffset : undefined;
      case OffsetFile.highWatermarks:
        // A follower that is catching up may know of a higher one than it has synced.
        return minOffset(log.highWatermark, log.durableOffset);
      case OffsetFile.cleanerOffsets:
        return this.cleanedUpTo(name);
    }
  }

  /** The stored offsets of a log; 0 where none is stored. */
  of(name: string): StoredOffsets {
    const stored = (file: OffsetFile): Offset => this.#checkpoint(file).get(name) ?? ZERO;
    return {
      recoveryPoint: stored(OffsetFile.recoveryPoints),
      logStartOffset: stored(OffsetFile.logStarts),
      highWatermark: stored(OffsetFile.highWatermarks),
    };
  }

  /** Brings one of the files up to date. @throws {DiskError} */
  store(file: OffsetFile): Promise<void> {
    return this.#checkpoint(file).store();
  }

  /** Stores the log start offset, so that deleted records stay deleted. @throws {DiskError} */
  async storeLogStart(name: string, log: PartitionLog): Promise<void> {
    if (log.tiering.isMarked) await log.tiering.updateMark();
    // A truncation under way may have set a limit below the new log start offset.
    if (this.#limits.has(name)) await this.liftLimitAfter(name, () => log.checkpoint());
    await Promise.all([this.#content.inventory.store(name), this.store(OffsetFile.logStarts)]);
  }

  /** @throws {DiskError} */
  async storeAll(): Promise<void> {
    for (const file of FILES) await this.store(file);
  }

  /**
   * To be called before a log is truncated to `offset`. When it resolves, no stored offset of the log is higher, and
   * none will be until {@link liftLimitAfter}.
   * @throws {DiskError}
   */
  async limitTo(name: string, offset: Offset): Promise<void> {
    this.#limits.set(name, { offset });
    const cleaned = this.cleanedUpTo(name);
    if (cleaned !== undefined && cleaned > offset) this.#cleaned.set(name, offset);
    for (const checkpoint of this.#checkpoints.values()) {
      if ((checkpoint.largest(name) ?? ZERO) > offset) await checkpoint.store();
    }
  }

  /** Lowers the stored offsets of a log that was just opened and ends at `offset`. @throws {DiskError} */
  async lowerTo(name: string, offset: Offset): Promise<void> {
    if (FILES.every(file => (this.#checkpoint(file).get(name) ?? ZERO) <= offset)) return;
    await this.limitTo(name, offset);
    this.#limits.delete(name);
  }

  /**
   * Runs `settle`, which has to wait for all truncations that were announced before. Then stored offsets are no longer
   * limited.
   */
  async liftLimitAfter<T>(name: string, settle: () => Promise<T>): Promise<T> {
    const limit = this.#limits.get(name);
    const result = await settle();
    if (this.#limits.get(name) === limit) this.#limits.delete(name);
    return result;
  }

  /**
   * Removes all that is stored under the name of a log that is about to be created: they belong to a deleted log.
   * @throws {DiskError}
   */
  async forget(name: string): Promise<void> {
    this.#limits.delete(name);
    this.#cleaned.delete(name);
    await this.#content.inventory.forget(name);
    for (const checkpoint of this.#checkpoints.values()) {
      if (checkpoint.largest(name) !== undefined) await checkpoint.store();
    }
  }

  /** Stores the offsets of a log before `arrive` makes it an unopened log of the directory. @throws {DiskError} */
  async storeFor(name: string, offsets: StoredOffsets, arrive: () => Promise<void>): Promise<void> {
    await this.forget(name);
    this.#arriving.set(name, offsets);
    try {
      await this.storeAll();
      await arrive();
    } finally {
      this.#arriving.delete(name);
    }
  }

  /** The log is compacted up to this offset; undefined if it never was compacted. */
  cleanedUpTo(name: string): Offset | undefined {
    return this.#cleaned.get(name) ?? this.#checkpoint(OffsetFile.cleanerOffsets).get(name);
  }

  setCleanedUpTo(name: string, offset: Offset): void {
    this.#cleaned.set(name, offset);
  }
}
