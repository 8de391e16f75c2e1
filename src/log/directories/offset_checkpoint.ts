import { failed } from '../../model/failure.ts';
import { asOffset, maxOffset, type Offset } from '../../model/ids.ts';
import type { Disk, Logger } from '../../model/ports.ts';
import { SharedTask } from '../../model/tasks/shared_task.ts';
import { type CheckpointFormat, readCheckpoint, writeCheckpoint } from '../files/checkpoint_file.ts';

/** Kafka's checkpoint files in a log directory, each with one offset per partition. */
export const OffsetFile = {
  /** Recovery points: below them, logs need no check after a crash. */
  recoveryPoints: 'recovery-point-offset-checkpoint',
  /** Start offsets of the logs whose first records are deleted. */
  logStarts: 'log-start-offset-checkpoint',
  highWatermarks: 'replication-offset-checkpoint',
  /** The offsets up to which logs are compacted. */
  cleanerOffsets: 'cleaner-offset-checkpoint',
} as const;
export type OffsetFile = (typeof OffsetFile)[keyof typeof OffsetFile];

/** Offsets by the names of the logs, `topic-index`. */
export type PartitionOffsets = ReadonlyMap<string, Offset>;

/** A line has topic, partition and offset. */
export const OFFSET_FORMAT: CheckpointFormat<readonly [name: string, offset: Offset]> = {
  version: 0,
  encode: ([name, offset]) => {
    const separator = name.lastIndexOf('-');
    return `${name.slice(0, separator)} ${name.slice(separator + 1)} ${offset}`;
  },
  decode: line => {
    const match = /^(\S+)\s+(\d{1,10})\s+(\d{1,19})$/.exec(line);
    return match === null ? undefined : [`${match[1]}-${Number(match[2])}`, asOffset(BigInt(match[3]!))];
  },
};

export interface CheckpointServices {
  readonly disk: Disk;
  readonly logger: Logger;
}

/** One of Kafka's checkpoint files in a log directory. */
export class OffsetCheckpoint {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #collect: (stored: PartitionOffsets) => PartitionOffsets;
  /** The offsets that are in the file for certain. */
  #stored: PartitionOffsets;
  /** The offsets that are being written, and may be in the file after a crash. */
  #beingStored: PartitionOffsets | undefined;
  readonly #store = new SharedTask(() => this.#write());

  /**
   * Reads the file. If it is malformed, this is logged, and it counts as empty: its offsets can be found out again, or
   * are lost.
   * @param collect returns the offsets that the file should have, given those that it has
   * @throws {DiskError}
   */
  constructor(
    { disk, logger }: CheckpointServices,
    path: string,
    collect: (stored: PartitionOffsets) => PartitionOffsets,
  ) {
    this.#disk = disk;
    this.#path = path;
    this.#collect = collect;
    const entries = readCheckpoint(disk, path, OFFSET_FORMAT);
    if (failed(entries)) {
      logger.error('cannot read a checkpoint file; it counts as empty', { problem: entries.message });
    }
    this.#stored = new Map(failed(entries) ? [] : entries);
  }

  /** The stored offset of a log; undefined if there is none. */
  get(name: string): Offset | undefined {
    return this.#stored.get(name);
  }

  /** The highest offset that may be stored for a log after a crash; undefined if there is none. */
  largest(name: string): Offset | undefined {
    const stored = this.#stored.get(name);
    const beingStored = this.#beingStored?.get(name);
    return stored === undefined || beingStored === undefined
      ? (stored ?? beingStored)
      : maxOffset(stored, beingStored);
  }

  /**
   * Writes the current offsets durably, if any of them has changed.
   * @throws {DiskError}
   */
  store(): Promise<void> {
    return this.#store.run();
  }

  async #write(): Promise<void> {
    const offsets = this.#collect(this.#stored);
    if (isSame(offsets, this.#stored)) return;
    this.#beingStored = offsets;
    await writeCheckpoint(this.#disk, this.#path, OFFSET_FORMAT, [...offsets]);
    this.#stored = offsets;
    this.#beingStored = undefined;
  }
}

function isSame(left: PartitionOffsets, right: PartitionOffsets): boolean {
  if (left.size !== right.size) return false;
  for (const [name, offset] of left) if (right.get(name) !== offset) return false;
  return true;
}
