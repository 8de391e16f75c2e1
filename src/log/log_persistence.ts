import type { Failure } from '../model/failure.ts';
import { maxOffset, minOffset, type Offset } from '../model/ids.ts';
import type { Disk } from '../model/ports.ts';
import type { Durability } from './durability.ts';
import { encodeCheckpoint } from './files/checkpoint_file.ts';
import { writeFile } from './files/durable_file.ts';
import { LEADER_EPOCH_FILE } from './files/file_names.ts';
import type { LogFile } from './files/open_files.ts';
import { LEADER_EPOCH_FORMAT, type LeaderEpochs } from './leader_epochs.ts';
import { snapshotPath } from './producers/producer_loader.ts';
import { encodeProducerSnapshot } from './producers/producer_snapshot.ts';
import type { ProducerState } from './producers/producer_state.ts';
import type { Segment } from './segments/segment.ts';
import type { SegmentEnvironment } from './segments/segment_environment.ts';
import type { SegmentList } from './segments/segment_list.ts';

/** With fewer new bytes a checkpoint is not worth its syncs: they are checked in a few milliseconds after a crash. */
const MIN_CHECKPOINT_BYTES = 4 * 1024 * 1024;

/** The parts of a log that {@link LogPersistence} stores. */
interface PersistedParts {
  readonly environment: SegmentEnvironment;
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochs;
  readonly producers: ProducerState;
  readonly durability: Durability;
  readonly listing: { changed(): void };
  readonly journalMember: { leaveClosed(): Promise<void> };
  /** Offsets of the producer snapshots on the disk, in rising order. */
  readonly snapshots: Offset[];
}

/** A closed segment, with the producer state at its end. */
interface ClosedSegment {
  readonly segment: Segment;
  readonly endOffset: Offset;
  readonly producers: Buffer;
}

/**
 * Makes everything durable that a log has besides its records, and advances the recovery point: below it, nothing has
 * to be checked or rebuilt after a crash. Tasks on the log's files run one after the other.
 */
export class LogPersistence {
  readonly #parts: PersistedParts;
  #recoveryPoint: Offset;
  /** {@link LeaderEpochs.version} of the stored epochs; undefined if none are stored. */
  #epochsVersion: number | undefined;
  /** Whether nothing has changed since everything was stored. */
  #isStored: boolean;
  #closed: ClosedSegment[] = [];
  /** Size of the active segment at the last checkpoint. */
  #checkpointedBytes = 0;
  #tasks: Promise<unknown> = Promise.resolve();
  /** Files with records that are not synced yet, mostly one. */
  #unsyncedFiles: LogFile[] = [];
  #isDeferred = false;
  /** Another file that is not synced yet. */
  #unsyncedPath: string | undefined;
  /** Whether the log's directory has names that are not synced yet. */
  #hasUnsyncedNames = false;
  /** Whether the name of the directory itself may not be synced yet. */
  #isUnnamed: boolean;
  /** Whether the name of the newest segment is not synced yet. */
  #isNewestUnnamed = false;
  #rollCount = 0;

  constructor(
    parts: PersistedParts,
    { recoveryPoint, isStored }: { recoveryPoint: Offset; isStored: boolean },
  ) {
    this.#parts = parts;
    this.#recoveryPoint = recoveryPoint;
    this.#isStored = isStored;
    this.#isUnnamed = !isStored;
    this.#epochsVersion = isStored ? parts.epochs.version : undefined;
  }

  /** Everything below this offset is on the disk, with its indexes and snapshots. Never above the end of the log. */
  get recoveryPoint(): Offset {
    return this.#recoveryPoint;
  }

  /** The size of the records that a checkpoint now would save from being checked after a crash; 0 if there are few. */
  get bytesToCheckpoint(): number {
    const newBytes = this.#parts.segments.active.sizeBytes - this.#checkpointedBytes;
    const leastBytes = this.#parts.producers.hasEvicted ? 1 : MIN_CHECKPOINT_BYTES;
    return this.#isStored || newBytes < leastBytes ? 0 : newBytes;
  }

  /** Whether the name of the newest segment may still be lost. Until it is synced, no other segment may be started. */
  get isNewestUnnamed(): boolean {
    return this.#isNewestUnnamed;
  }

  /** Whether a sync would have nothing to do but the records. */
  get hasOnlyRecords(): boolean {
    return !this.#hasUnsyncedNames && this.#unsyncedPath === undefined && !this.#isUnnamed;
  }

  /** Runs tasks on the log's files one after the other. */
  exclusively<T>(task: () => Promise<T>): Promise<T> {
    const run = this.#tasks.then(task);
    this.#tasks = run.catch(() => {});
    return run;
  }

  /** Lets the next sync start after the present turn of the event loop. */
  deferSync(): void {
    this.#isDeferred = true;
  }

  /** To be called when records were written to the file. */
  written(file: LogFile): void {
    if (!this.#unsyncedFiles.includes(file)) this.#unsyncedFiles.push(file);
    this.#isStored = false;
  }

  /** To be called when a small file was written beside the records. */
  writtenAt(path: string): void {
    this.#unsyncedPath = path;
    this.#isStored = false;
  }

  /** To be called when files were created or renamed in the log's directory. */
  renamed(): void {
    this.#hasUnsyncedNames = true;
    this.#isStored = false;
  }

  /** To be called when the log's folder was made again. The next checkpoint stores all that it can. */
  folderLost(): void {
    this.#parts.snapshots.length = 0;
    this.#epochsVersion = undefined;
    this.#isUnnamed = true;
    this.renamed();
  }

  /** To be called when the active segment was closed, and a new one started at `endOffset`. */
  rolled(segment: Segment, endOffset: Offset): void {
    const { producers } = this.#parts;
    this.#closed.push({ segment, endOffset, producers: encodeProducerSnapshot(producers.producers) });
    this.#checkpointedBytes = 0;
    this.#isNewestUnnamed = true;
    this.#rollCount++;
    this.renamed();
  }

  /** Makes the records and names durable that were written before the call. @throws {DiskError} */
  sync(): Promise<void> {
    const files = this.#unsyncedFiles;
    const isDeferred = this.#isDeferred;
    this.#unsyncedFiles = [];
    this.#isDeferred = false;
    return this.hasOnlyRecords ? syncInOrder(files, isDeferred) : this.#syncAll(files);
  }

  async #syncAll(files: readonly LogFile[]): Promise<void> {
    const hasNames = this.#hasUnsyncedNames;
    const path = this.#unsyncedPath;
    this.#hasUnsyncedNames = false;
    this.#unsyncedPath = undefined;
    // Together, because the first records of a partition wait for all of them.
    const syncs = await Promise.allSettled([
      syncInOrder(files),
      path === undefined ? undefined : syncFile(this.#parts.environment.disk, path),
      hasNames ? this.#syncDirectory() : undefined,
    ]);
    for (const sync of syncs) if (sync.status === 'rejected') throw sync.reason;
    // Last, so that a crash leaves either a whole log or none.
    await this.#nameDirectory();
  }

  async #syncDirectory(): Promise<void> {
    const { disk, directory } = this.#parts.environment;
    const rollCount = this.#rollCount;
    await disk.syncDirectory(directory);
    if (rollCount === this.#rollCount) this.#isNewestUnnamed = false;
  }

  async #nameDirectory(): Promise<void> {
    if (!this.#isUnnamed) return;
    const { disk, directory } = this.#parts.environment;
    await disk.syncDirectory(directory.slice(0, directory.lastIndexOf('/')));
    this.#isUnnamed = false;
  }

  /**
   * Stores the indexes and producer snapshots of closed segments, and advances the recovery point past them. Does
   * nothing if the log has failed. To be run {@link exclusively}.
   * @throws {DiskError}
   */
  async storeClosed(): Promise<void> {
    const { active, count } = this.#parts.segments;
    // A recovery stores the files of the segments that it checks, but leaves the recovery point below them.
    const closedEnd = count > 1 ? active.baseOffset : this.#recoveryPoint;
    if (this.#closed.length === 0 && closedEnd <= this.#recoveryPoint) return;
    const closed = this.#closed;
    this.#closed = [];
    // From the recovery point down, compactions and repairs replace files under their names.
    await this.#parts.journalMember.leaveClosed();
    if ((await this.#parts.durability.awaitSynced()) !== undefined) return;
    for (const { segment, endOffset, producers } of closed) {
      if (segment.isDeleted) continue;
      await segment.persistIndexes();
      await this.#storeProducers(endOffset, producers);
    }
    await this.#storeEpochs();
    await this.#syncDirectory();
    this.#recoveryPoint = maxOffset(this.#recoveryPoint, closedEnd);
    for (const { segment, endOffset } of closed) {
      segment.releaseIndexes();
      this.#recoveryPoint = maxOffset(this.#recoveryPoint, endOffset);
    }
    this.#parts.listing.changed();
  }

  /**
   * Stores everything as of now, and advances the recovery point to the end of the log. Does nothing if there is little
   * new, unless the log is about to be closed (`isFinal`). Appends may go on meanwhile. To be run {@link exclusively}.
   * @returns the failure of a log that has failed
   * @throws {DiskError}
   */
  async checkpoint({ isFinal }: { readonly isFinal: boolean }): Promise<Failure | undefined> {
    await this.storeClosed();
    const { segments, producers, durability, snapshots } = this.#parts;
    const { active } = segments;
    // If a log that never had a record is lost, it is just created again.
    if (producers.endOffset === 0n) return undefined;
    if (this.#isStored || (!isFinal && this.bytesToCheckpoint === 0)) return undefined;
    if (isFinal && active.sizeBytes > 0) active.complete();
    const { sizeBytes } = active;
    const { endOffset } = producers;
    const content = encodeProducerSnapshot(producers.producers);
    producers.checkpointed();
    this.#isStored = true;
    const failure = await durability.awaitSynced();
    if (failure !== undefined) return failure;
    // Records that are appended meanwhile may get into these files, too. Recovery drops everything above the recovery
    // point.
    if (sizeBytes > 0) await active.persistIndexes();
    const previous = snapshots.at(-1);
    await this.#storeProducers(endOffset, content);
    await this.#storeEpochs();
    this.#dropSnapshot(previous, endOffset);
    await this.#syncDirectory();
    await this.#nameDirectory();
    this.#checkpointedBytes = sizeBytes;
    this.#recoveryPoint = maxOffset(this.#recoveryPoint, endOffset);
    this.#parts.listing.changed();
    return undefined;
  }

  /** Stores the leader epochs, and the producer state at `offset`, before a first segment starts there. @throws {DiskError} */
  async storeStart(offset: Offset, producers: Buffer): Promise<void> {
    await this.#storeProducers(offset, producers);
    await this.#storeEpochs();
    if (this.#unsyncedPath !== undefined) await syncFile(this.#parts.environment.disk, this.#unsyncedPath);
    await this.#syncDirectory();
    await this.#nameDirectory();
  }

  async #storeProducers(offset: Offset, content: Buffer): Promise<void> {
    const { environment, snapshots } = this.#parts;
    if (snapshots.at(-1) === offset) return;
    await writeFile(environment.disk, snapshotPath(environment, offset), content);
    if (!snapshots.includes(offset)) snapshots.push(offset);
    snapshots.sort((left, right) => (left < right ? -1 : 1));
  }

  /** Removes the snapshot of the previous checkpoint, unless a segment starts at its offset. */
  #dropSnapshot(previous: Offset | undefined, newest: Offset): void {
    const { environment, snapshots, segments } = this.#parts;
    if (previous === undefined || previous >= newest) return;
    if (segments.all.some(segment => segment.baseOffset === previous)) return;
    environment.disk.remove(snapshotPath(environment, previous));
    snapshots.splice(snapshots.indexOf(previous), 1);
  }

  /** The file is durable once the directory is synced. */
  async #storeEpochs(): Promise<void> {
    const { environment, epochs } = this.#parts;
    if (this.#epochsVersion === epochs.version) return;
    const { version } = epochs;
    const path = `${environment.directory}/${LEADER_EPOCH_FILE}`;
    await writeFile(environment.disk, path, encodeCheckpoint(LEADER_EPOCH_FORMAT, epochs.entries));
    this.#epochsVersion = version;
  }

  /**
   * To be called when the log was truncated to `offset`, and its files are synced. Stores the leader epochs, and
   * removes the snapshots above `offset`. To be run {@link exclusively}.
   * @throws {DiskError}
   */
  async truncated(offset: Offset): Promise<void> {
    const { environment, snapshots, segments } = this.#parts;
    while (snapshots.length > 0 && snapshots.at(-1)! > offset) {
      environment.disk.remove(snapshotPath(environment, snapshots.pop()!));
    }
    this.#closed = this.#closed.filter(({ segment }) => segment !== segments.active && !segment.isDeleted);
    this.#checkpointedBytes = Math.min(this.#checkpointedBytes, segments.active.sizeBytes);
    this.#recoveryPoint = minOffset(this.#recoveryPoint, offset);
    this.#isStored = false;
    // A log that starts over at a later offset needs its topic id before it has records.
    if (this.#unsyncedPath !== undefined) await syncFile(environment.disk, this.#unsyncedPath);
    await this.#storeEpochs();
    await this.#syncDirectory();
    // The offset counts as durable from now on, also in a folder that never had a record.
    if (offset > 0n) await this.#nameDirectory();
  }

  /**
   * To be called when the log start offset has risen to `offset`. The records below need no check. But the recovery
   * point must not rise above the synced offset, because the batch that contains `offset` is still part of the log.
   */
  startedAt(offset: Offset): void {
    const { syncedOffset } = this.#parts.durability;
    this.#recoveryPoint = maxOffset(this.#recoveryPoint, minOffset(offset, syncedOffset));
  }

  /** To be called when segments were deleted with their snapshots. */
  forgetSnapshots(offsets: ReadonlySet<Offset>): void {
    const { snapshots } = this.#parts;
    for (const offset of offsets) {
      const index = snapshots.indexOf(offset);
      if (index >= 0) snapshots.splice(index, 1);
    }
  }
}

async function syncInOrder(files: readonly LogFile[], isDeferred = false): Promise<void> {
  for (const file of files) await file.sync(isDeferred);
}

/** Syncs a file that was written through another handle. */
async function syncFile(disk: Disk, path: string): Promise<void> {
  const file = disk.open(path, 'write');
  try {
    await file.sync();
  } finally {
    file.close();
  }
}
