import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asOffset, type Uuid } from '../model/ids.ts';
import { DiskError } from '../model/ports.ts';
import { PARTITION_METADATA_FILE } from './files/file_names.ts';
import { findTopicId, writePartitionMetadata } from './files/partition_metadata.ts';
import { FileWatch } from './inventory/file_watch.ts';
import { FolderDisk } from './inventory/folder_disk.ts';
import { LogCore } from './log_core.ts';
import type { LogServices, OpenLogOptions } from './log_types.ts';
import { PartitionLogger } from './partition_logger.ts';
import { clearFailedSync, writeAgain } from './recovery/failed_sync_mark.ts';
import { type LoadedLog, loadLog } from './recovery/log_loader.ts';
import type { SegmentEnvironment } from './segments/segment_environment.ts';

export interface OpenedLog {
  readonly core: LogCore;
  readonly topicId: Uuid | undefined;
  readonly loaded: LoadedLog;
}

/**
 * Loads a log, and starts to sync what the last process may have left unsynced: see {@link PartitionLog.open}.
 * @param create makes the result from the opened log
 */
export async function openLog<Log>(
  services: LogServices,
  options: OpenLogOptions,
  create: (opened: OpenedLog) => Log,
): Promise<Log | Failure> {
  const { clock, files, indexCache } = services;
  const disk = new FolderDisk(services.disk);
  const { directory } = options;
  let core: LogCore | undefined;
  const environment: SegmentEnvironment = {
    disk,
    files,
    indexCache,
    logger: new PartitionLogger(services.logger, `${options.topic}-${options.partition}`),
    directory,
    indexIntervalBytes: () => (core?.config ?? options.config).indexIntervalBytes,
    askForSync: () => core?.durability.request(),
    diskFailed: error => core?.fail(error),
    fileDamaged: (path, problem) => options.owner.fileDamaged?.(path, problem),
    indexDamaged: (baseOffset, error) => core?.fileWatch.rebuildIndexes(baseOffset, error),
    segmentMissing: baseOffset => core?.fileWatch.recreate(baseOffset) === true,
  };
  try {
    const isNew = !disk.exists(directory);
    if (isNew) disk.makeDirectory(directory);
    const topicId = findTopicId(disk, directory, options.topicId);
    if (failed(topicId)) return topicId;
    const loaded = await loadLog(environment, {
      clock,
      isNew: isNew && options.listed === undefined,
      isClean: options.isClean && (!isNew || options.listed === undefined),
      listed: options.listed,
      syncedEnd: options.syncedEnd ?? asOffset(0n),
      config: options.config,
      highWatermark: options.highWatermark,
      recoveryPoint: options.recoveryPoint,
      logStartOffset: options.logStartOffset,
      producerIdExpirationMs: options.producerIdExpirationMs(),
    });
    core = new LogCore({ services, options, environment, watchFiles: log => new FileWatch(log) }, loaded);
    disk.watch = core.fileWatch;
    if (!isNew) core.expiry.load();
    if (core.hasRemoteRecords) await core.tieredMark.store(true);
    if (topicId.isToBeWritten)
      core.persistence.writtenAt(writePartitionMetadata(disk, directory, topicId.id));
    else if (topicId.id !== undefined && (!loaded.isStored || core.endOffset === 0n)) {
      // The last process may not have synced the file. Without it, a later topic of this name would adopt the log.
      const path = `${directory}/${PARTITION_METADATA_FILE}`;
      if (loaded.hadFailedSync || loaded.lacksFirstSync) writeAgain(disk, path);
      core.persistence.writtenAt(path);
    }
    if (!loaded.isStored || topicId.isToBeWritten) makeDurable(core);
    if (loaded.hadFailedSync) void trustOnceSynced(core);
    return create({ core, topicId: topicId.id, loaded });
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    options.owner.diskFailed(error);
    return new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `Cannot open the log in ${directory}: ${error.message}. Check the disk and start the broker again.`,
    );
  }
}

/** Syncs the files as they were found, because the process that wrote them may not have done so. */
function makeDurable({ persistence, segments, durability }: LogCore): void {
  persistence.renamed();
  for (const { file } of segments.all) if (file.isUnsynced) persistence.written(file);
  durability.request();
}

/** Removes the mark of a failed sync once the log, which was written again, is on the disk. */
async function trustOnceSynced({ environment, directory, durability }: LogCore): Promise<void> {
  if ((await durability.awaitSynced()) === undefined) clearFailedSync(environment.disk, directory);
}
