import { asLeaderEpoch, asOffset, type LeaderEpoch, minOffset, type Offset } from '../../model/ids.ts';
import { type Clock, type Disk, DiskError, type Timer } from '../../model/ports.ts';
import { crc32c } from '../../records/crc32c.ts';
import { readCheckpoint } from '../files/checkpoint_file.ts';
import { openIfThere } from '../files/durable_file.ts';
import { LEADER_EPOCH_FILE } from '../files/file_names.ts';
import { type EpochEntry, LEADER_EPOCH_FORMAT } from '../leader_epochs.ts';

/*
 * `.synced`, in a log's directory: the offset up to which the log was synced, and its last leader epochs. Invalid bytes
 * below that offset are damage, not a torn write.
 *
 * The mark is overwritten in place after an fsync of the log, without an fsync of its own: it may lag, but is never ahead.
 * Only before a truncation is it lowered durably. It fits into one sector.
 *
 *     0 checksum uint32 · 4 offset int64 · 12 count int32 · 16 entries (leader epoch int32, start offset int64)
 *     508 partition + 1 uint32, or 0 if it is unknown
 *
 * The bytes after it belong to `inventory/folder_stamp.ts`.
 */

export const SYNCED_MARK = '.synced';
export const MARK_BYTES = 512;
const HEADER_BYTES = 16;
const ENTRY_BYTES = 12;
const PARTITION_POSITION = 508;
const MAX_ENTRIES = Math.floor((PARTITION_POSITION - HEADER_BYTES) / ENTRY_BYTES);
/** A mark waits longer for each log of the node that waits for its own, so that all marks together cost little. */
const DELAY_PER_LOG_MS = 20;
const MAX_DELAY_MS = 1_000;

export interface SyncedPoint {
  readonly offset: Offset;
  readonly epochs: readonly EpochEntry[];
  /** The index of the log's partition, which none of Kafka's files has. Releases before 0.4.0 leave it out. */
  readonly partition?: number | undefined;
}

export const NOTHING_SYNCED: SyncedPoint = { offset: asOffset(0n), epochs: [] };

/** The leader epoch of a synced record; undefined if the point does not know it. */
export function syncedEpochAt(point: SyncedPoint, offset: Offset): LeaderEpoch | undefined {
  if (offset >= point.offset) return undefined;
  return point.epochs.findLast(({ startOffset }) => startOffset <= offset)?.leaderEpoch;
}

/**
 * Reads the mark. One that is missing or damaged says nothing. Kafka and earlier releases truncate a log without lowering
 * the mark, so it counts only up to the first stored leader epoch that is newer than its own for that offset.
 * @throws {DiskError}
 */
export function readSyncedMark(disk: Disk, directory: string): SyncedPoint {
  const mark = readStoredMark(disk, directory);
  if (mark.offset === 0n) return mark;
  const stored = readCheckpoint(disk, `${directory}/${LEADER_EPOCH_FILE}`, LEADER_EPOCH_FORMAT);
  const newer = (Array.isArray(stored) ? stored : []).find(
    ({ leaderEpoch, startOffset }) => leaderEpoch > (syncedEpochAt(mark, startOffset) ?? leaderEpoch),
  );
  return newer === undefined ? mark : { ...mark, offset: newer.startOffset };
}

function readStoredMark(disk: Disk, directory: string): SyncedPoint {
  const file = openIfThere(disk, `${directory}/${SYNCED_MARK}`);
  if (file === undefined) return NOTHING_SYNCED;
  try {
    const bytes = file.readNow(0, MARK_BYTES);
    if (bytes.length < MARK_BYTES || bytes.readUInt32BE(0) !== crc32c(bytes.subarray(4)))
      return NOTHING_SYNCED;
    const epochs = Array.from({ length: Math.min(MAX_ENTRIES, bytes.readUInt32BE(12)) }, (_, index) => ({
      leaderEpoch: asLeaderEpoch(bytes.readInt32BE(HEADER_BYTES + index * ENTRY_BYTES)),
      startOffset: asOffset(bytes.readBigInt64BE(HEADER_BYTES + index * ENTRY_BYTES + 4)),
    }));
    const partition = bytes.readUInt32BE(PARTITION_POSITION) - 1;
    return {
      offset: asOffset(bytes.readBigInt64BE(4)),
      epochs,
      partition: partition < 0 ? undefined : partition,
    };
  } finally {
    file.close();
  }
}

export function encodeSyncedMark({ offset, epochs, partition = -1 }: SyncedPoint): Buffer {
  const count = epochs.findLastIndex(({ startOffset }) => startOffset < offset) + 1;
  const entries = epochs.slice(Math.max(0, count - MAX_ENTRIES), count);
  const bytes = Buffer.allocUnsafe(MARK_BYTES).fill(0);
  bytes.writeBigInt64BE(offset, 4);
  bytes.writeInt32BE(entries.length, 12);
  for (const [index, { leaderEpoch, startOffset }] of entries.entries()) {
    bytes.writeInt32BE(leaderEpoch, HEADER_BYTES + index * ENTRY_BYTES);
    bytes.writeBigInt64BE(startOffset, HEADER_BYTES + index * ENTRY_BYTES + 4);
  }
  bytes.writeUInt32BE(partition + 1, PARTITION_POSITION);
  bytes.writeUInt32BE(crc32c(bytes.subarray(4)), 0);
  return bytes;
}

/** Makes sure that the mark on the disk is not above `offset`. @throws {DiskError} */
export async function lowerSyncedMark(disk: Disk, directory: string, offset: Offset): Promise<void> {
  const path = `${directory}/${SYNCED_MARK}`;
  if (!disk.exists(path)) return;
  const stored = readSyncedMark(disk, directory);
  const file = disk.open(path, 'create');
  try {
    // An empty file was left by a full disk. A mark that is low enough may be so only in the page cache.
    if (file.sizeBytes === 0) return;
    file.write(0, [encodeSyncedMark({ ...stored, offset: minOffset(stored.offset, offset) })]);
    await file.sync();
  } finally {
    file.close();
  }
}

interface MarkedLog {
  readonly services: { readonly disk: Disk; readonly clock: Clock; readonly files: { dueMarks: number } };
  readonly options: { readonly marksEachSync?: boolean; readonly partition: number };
  readonly directory: string;
  readonly durability: { readonly syncedOffset: Offset };
  readonly epochs: { readonly entries: readonly EpochEntry[] };
  readonly isTruncating: boolean;
}

/** Keeps the mark of an open log up to date. */
export class SyncedMark {
  readonly #log: MarkedLog;
  #timer: Timer | undefined;

  constructor(log: MarkedLog) {
    this.#log = log;
  }

  /** To be called after each fsync of the log. */
  synced(): void {
    if (this.#log.options.marksEachSync === true) this.#write();
    else this.#timer ??= this.#startTimer();
  }

  #startTimer(): Timer {
    const { clock, files } = this.#log.services;
    files.dueMarks++;
    return clock.startTimer(Math.min(MAX_DELAY_MS, files.dueMarks * DELAY_PER_LOG_MS), () => {
      this.stop();
      this.#write();
    });
  }

  #write(): void {
    const { services, directory, durability, epochs, isTruncating, options } = this.#log;
    if (isTruncating) return;
    try {
      const file = services.disk.open(`${directory}/${SYNCED_MARK}`, 'create');
      try {
        file.write(0, [
          encodeSyncedMark({
            offset: durability.syncedOffset,
            epochs: epochs.entries,
            partition: options.partition,
          }),
        ]);
      } finally {
        file.close();
      }
    } catch (error) {
      // The previous mark is still true. The log's own writes notice a failing disk.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  stop(): void {
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#timer = undefined;
    this.#log.services.files.dueMarks--;
  }
}
