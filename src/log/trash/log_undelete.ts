import type { CopyReport } from '../../messages/trash/trash_calls.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset, asPartitionIndex, minOffset } from '../../model/ids.ts';
import { DiskError } from '../../model/ports.ts';
import { TaskSlots } from '../../model/tasks/task_slots.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { LogDirectory } from '../directories/log_directory.ts';
import type { LogIdentity } from '../directories/log_placement.ts';
import { partitionName } from '../directories/partition_name.ts';
import { writeFileDurably } from '../files/durable_file.ts';
import { PARTITION_METADATA_FILE } from '../files/file_names.ts';
import { formatPartitionMetadata } from '../files/partition_metadata.ts';
import type { PartitionLog } from '../partition_log.ts';
import { isShort } from '../recovery/assess_log.ts';
import type { RemoteFile } from '../tiering/remote_part.ts';
import { endTransactions, openDetachedLog, openTransactionsOf, type TrashServices } from './detached_log.ts';
import type { LogTrash } from './log_trash.ts';
import { RangeAssembly } from './range_assembly.ts';
import {
  type BatchFile,
  HOLD_MARK,
  NOT_LISTED,
  removeTrashMarks,
  segmentFiles,
  type TrashFolder,
  writeManifest,
} from './trash_folder.ts';
import type { Adoption } from './trash_policy.ts';

/** Logs that are adopted at the same time. Each is recovered first, and hundreds at once would block the event loop. */
const ADOPTED_AT_ONCE = 16;

/** A partition of an entry in the trash. */
interface TrashedPartition {
  readonly entryId: string;
  readonly topicId: string;
  readonly index: number;
}

/** A deleted range of a partition. */
export interface PartitionRange extends TrashedPartition {
  readonly topic: string;
  readonly rangeStart: bigint;
  readonly rangeEnd: bigint;
  /** All ids that the topic has had. */
  readonly lineage: readonly string[];
  /** The replica's log, which still has the segment at the end of the range. */
  readonly liveLog: () => PartitionLog | undefined;
}

/** Checks and holds logs in the trash for an undelete, and makes them the logs of the undeleted partitions. */
export class LogUndelete {
  readonly #services: TrashServices;
  readonly #trash: LogTrash;
  readonly #directories: readonly LogDirectory[];
  readonly #adoptions = new TaskSlots(() => ADOPTED_AT_ONCE);

  constructor(services: TrashServices, trash: LogTrash, directories: readonly LogDirectory[]) {
    this.#services = services;
    this.#trash = trash;
    this.#directories = directories;
  }

  get hasOfflineDirectory(): boolean {
    return this.#directories.some(({ isOnline }) => !isOnline);
  }

  /** The log of a partition in the trash. A crash during a move between directories may have left two. */
  logOf({ entryId, topicId, index }: TrashedPartition): TrashFolder | undefined {
    return this.#trash
      .foldersOf(topicId, index)
      .filter(({ manifest }) => manifest.isLog && manifest.entryId === entryId)
      .sort((one, other) => Number(other.isHeld) - Number(one.isHeld) || other.sizeBytes - one.sizeBytes)[0];
  }

  /** Checks a log, and keeps it from giving way, durably. @returns undefined if there is no usable log */
  async hold(partition: TrashedPartition): Promise<CopyReport | Failure | undefined> {
    const folder = this.logOf(partition);
    return folder && (await this.#trash.use(folder, () => this.#hold(folder)));
  }

  async #hold(folder: TrashFolder): Promise<CopyReport | Failure | undefined> {
    const { disk } = this.#services;
    if (!disk.exists(folder.path)) return undefined;
    disk.open(`${folder.path}/${HOLD_MARK}`, 'create').close();
    folder.isHeld = true;
    return await this.#check(folder);
  }

  /** Lets a held folder give way again. To be called in `LogTrash.use`. @throws {DiskError} */
  release(folder: TrashFolder): void {
    this.#services.disk.remove(`${folder.path}/${HOLD_MARK}`);
    folder.isHeld = false;
  }

  /**
   * Recovers a log, makes it durable and updates its manifest.
   * @param change runs while the log is open
   * @returns undefined if segments are missing
   */
  async #check(
    folder: TrashFolder,
    change?: (log: PartitionLog) => Failure | undefined,
  ): Promise<CopyReport | Failure | undefined> {
    const { disk } = this.#services;
    const { manifest, path } = folder;
    if (!disk.exists(path) || segmentFiles(disk, path, manifest.endOffset).length < manifest.segmentCount)
      return undefined;
    const log = await openDetachedLog(this.#services, path, manifest);
    if (failed(log)) return log;
    const hasHoles = log.damage.losses.length > 0 || log.segments.some(({ file }) => file.holes.length > 0);
    const isWhole =
      manifest.isWhole && !hasHoles && log.endOffset >= manifest.endOffset && !isShort(log.completeness);
    const failure = change?.(log);
    const closed = await log.close();
    if (failure !== undefined) return failure;
    if (failed(closed)) return closed;
    const { endOffset, logStartOffset: startOffset } = log;
    const segmentCount = log.segments.filter(({ baseOffset }) => baseOffset < endOffset).length;
    folder.manifest = {
      ...manifest,
      startOffset,
      endOffset,
      recoveryPoint: closed,
      segmentCount,
      isWhole,
      listed: NOT_LISTED,
      sizeBytes: BigInt(log.sizeBytes),
    };
    await writeManifest(disk, path, folder.manifest);
    return {
      index: manifest.index,
      directoryId: folder.directory.id ?? ZERO_UUID,
      startOffset,
      endOffset,
      highWatermark: manifest.highWatermark,
      leaderEpoch: log.lastRecordEpoch ?? -1,
      openTransactions: openTransactionsOf(log).length,
      isWhole,
    };
  }

  /** The files with committed batches of a partition: in the trash, in its log, and in the tier. @throws {DiskError} */
  #filesOf({ index, lineage, liveLog }: PartitionRange): (BatchFile | RemoteFile)[] {
    const files = lineage
      .flatMap(id => this.#trash.foldersOf(id, index))
      .flatMap(({ rangeFiles, manifest, path }) =>
        manifest.highWatermark > 0n
          ? segmentFiles(this.#services.disk, path, manifest.highWatermark)
          : rangeFiles,
      );
    const log = liveLog();
    if (log === undefined || log.failure !== undefined || log.isTruncating) return files;
    for (const { file, baseOffset, endOffset, sizeBytes } of log.segments) {
      if (baseOffset < log.highWatermark)
        files.push({
          path: file.path,
          baseOffset,
          endOffset: minOffset(endOffset, log.highWatermark),
          sizeBytes,
        });
    }
    const isLocal = (offset: bigint) =>
      files.some(({ baseOffset, endOffset }) => baseOffset <= offset && offset < endOffset);
    const remote = log.tiering.remote?.files.filter(
      file => !isLocal(file.baseOffset) || !isLocal(file.endOffset - 1n),
    );
    return [...files, ...(remote ?? [])];
  }

  /** Estimates the size of a deleted range from the files that have it. @returns undefined if none is left */
  async sizeBytesOf(range: PartitionRange): Promise<number | undefined> {
    const files = await this.#trash.attempt(() => this.#filesOf(range));
    let sum: number | undefined;
    for (const { baseOffset, endOffset, sizeBytes } of failed(files) ? [] : files) {
      const offsets =
        Math.min(Number(endOffset), Number(range.rangeEnd)) -
        Math.max(Number(baseOffset), Number(range.rangeStart));
      if (offsets > 0) sum = (sum ?? 0) + Math.ceil((sizeBytes * offsets) / Number(endOffset - baseOffset));
    }
    return sum;
  }

  /** Makes a log of a deleted range, and holds it. @returns undefined if none of it is left */
  async assemble(range: PartitionRange, isWanted: () => boolean): Promise<CopyReport | Failure | undefined> {
    const trash = this.#trash;
    const earlier = this.logOf(range);
    if (earlier !== undefined) await trash.use(earlier, () => isWanted() && trash.erase(earlier));
    const sizeBytes = await this.sizeBytesOf(range);
    if (sizeBytes === undefined || !isWanted()) return undefined;
    const directory = this.#directories.reduce((most, each) =>
      this.#roomIn(each) > this.#roomIn(most) ? each : most,
    );
    const noRoom = new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `${directory.path} has no room for a copy of the records: free some space`,
    );
    if (this.#roomIn(directory) < sizeBytes) return noRoom;
    const obstacle = () => {
      if (!isWanted()) return new Failure(Errors.OPERATION_NOT_ATTEMPTED, 'the restore was given up');
      return this.#roomIn(directory) < 0 ? noRoom : undefined;
    };
    const { entryId, topic, topicId, index } = range;
    const folder = trash.plan(directory, partitionName(topic, asPartitionIndex(index)), {
      entryId,
      topicId,
      index,
      isLog: true,
    });
    return await trash.use(folder, async () => {
      const made = await new RangeAssembly(this.#services, folder.path, {
        ...range,
        files: () => this.#filesOf(range),
        obstacle,
      }).run();
      if (made === undefined || failed(made)) return made;
      folder.manifest = { ...folder.manifest, ...made, recoveryPoint: made.endOffset };
      await this.#services.disk.syncDirectory(directory.path);
      return await this.#hold(folder);
    });
  }

  /** The bytes that can be written before the trash has to give way. */
  #roomIn({ isOnline, room }: LogDirectory): number {
    if (!isOnline) return -Infinity;
    room.measure();
    return room.roomFor('new') - room.reserveBytes;
  }

  /**
   * Makes a log in the trash the unopened log of its undeleted partition. Every step can be repeated after a crash.
   * @returns its directory; undefined if there is no such log
   */
  async adopt(name: string, identity: LogIdentity): Promise<LogDirectory | Failure | undefined> {
    const { index, topicId } = identity;
    const adoption = this.#trash.policy?.adoptionOf(topicId, index);
    const folder =
      adoption && this.logOf({ entryId: adoption.entryId, topicId: adoption.formerTopicId, index });
    if (adoption === undefined || folder === undefined) return undefined;
    // A stale disk has a log that the undelete has not seen.
    const isInSync = adoption.isInSync && folder.isHeld;
    const { directory } = folder;
    return await this.#trash.use(folder, async () => {
      const ready = await this.#adoptions.run(() =>
        this.#trash.attempt(() => this.#prepare(folder, identity, { ...adoption, isInSync })),
      );
      if (ready !== true) {
        if (!isInSync) return undefined;
        // An empty log must not take its place, and another replica has to lead.
        return directory.fail(
          new DiskError(
            'EIO',
            folder.path,
            `Cannot restore ${name}: ${ready === false ? 'its files have changed' : ready.message}`,
          ),
        );
      }
      return (
        directory.reserveName(name) ?? (await directory.attempt(() => this.#moveOut(folder, name, isInSync)))
      );
    });
  }

  async #prepare(
    folder: TrashFolder,
    { topicId }: LogIdentity,
    { isInSync, markerEpoch, markerMs }: Adoption,
  ): Promise<boolean | Failure> {
    const { endOffset } = folder.manifest;
    const abortAll = (log: PartitionLog) =>
      log.endOffset < endOffset
        ? new Failure(Errors.KAFKA_STORAGE_ERROR, `its log ends at ${log.endOffset} instead of ${endOffset}`)
        : endTransactions(log, { leaderEpoch: markerEpoch, timestamp: markerMs, outcomeOf: () => 'ABORT' });
    const report = await this.#check(folder, isInSync ? abortAll : undefined);
    if (report === undefined || failed(report)) return report ?? false;
    await writeFileDurably(
      this.#services.disk,
      `${folder.path}/${PARTITION_METADATA_FILE}`,
      formatPartitionMetadata(topicId),
    );
    return true;
  }

  async #moveOut(folder: TrashFolder, name: string, isInSync: boolean): Promise<LogDirectory> {
    const { disk, logger } = this.#services;
    const { directory, manifest } = folder;
    const offsets = {
      logStartOffset: asOffset(manifest.startOffset),
      recoveryPoint: asOffset(manifest.recoveryPoint),
      highWatermark: asOffset(isInSync ? manifest.endOffset : manifest.startOffset),
    };
    await directory.offsets.storeFor(name, offsets, () => directory.reinstateStrayLog(folder.name, name));
    this.#trash.forget(folder);
    removeTrashMarks(disk, directory.pathOf(name));
    logger.info('restored a log from the trash', { path: directory.pathOf(name) });
    return directory;
  }
}
