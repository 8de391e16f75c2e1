import type { Offset } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import type { Disk } from '../../model/ports.ts';
import { SharedTask } from '../../model/tasks/shared_task.ts';
import { type ReplayedLog, replayFrom } from '../damage/replay.ts';
import { META_PROPERTIES_FILE } from '../directories/meta_properties.ts';
import { logFilePath, PARTITION_METADATA_FILE } from '../files/file_names.ts';
import { isMissingFile } from '../files/open_files.ts';
import { writePartitionMetadata } from '../files/partition_metadata.ts';
import type { DamagedIndex } from '../indexes/damaged_index.ts';
import type { LogCore, WatchedFiles } from '../log_core.ts';
import type { Segment } from '../segments/segment.ts';
import { readFirstChecksum, setAsideForeign } from './foreign_segments.ts';
import { resize, segmentSizes, setAsideIfOutdated, sizeProblem } from './recreate_segments.ts';

/** The parts of a log that {@link FileWatch} needs. */
type WatchedLog = ReplayedLog &
  Pick<
    LogCore,
    | 'cachingMark'
    | 'config'
    | 'exclusively'
    | 'failure'
    | 'journalMember'
    | 'options'
    | 'services'
    | 'truncationCount'
  >;

/**
 * Keeps the files of an open log in place. The log knows what they must be, so one that is removed or truncated under
 * it is made again: an index from the batches, a segment from zeros, which become a hole for the repair. The metadata
 * log and logs in the trash have no inventory and no repair, and fail instead.
 */
export class FileWatch implements WatchedFiles {
  readonly #core: WatchedLog;
  /** The segments whose indexes are being rebuilt. */
  #rebuilding: Set<Offset> | undefined;
  /** The segments whose files have got zeros, and have not been searched for holes since. */
  #unsearched: Set<Segment> | undefined;
  #review: SharedTask | undefined;

  constructor(core: WatchedLog) {
    this.#core = core;
  }

  get #isActive(): boolean {
    const { failure, options } = this.#core;
    return failure === undefined && options.owner.storeListing !== undefined;
  }

  /** Makes the log's folder again if it is gone. @returns whether it is there @throws {DiskError} */
  ensureFolder(): boolean {
    const { directory, environment, options, persistence } = this.#core;
    const { disk } = environment;
    if (!this.#isActive || disk.exists(directory)) return this.#isActive;
    // A volume that is gone must not be made again on the disk below it.
    if (!disk.exists(`${directory.slice(0, directory.lastIndexOf('/'))}/${META_PROPERTIES_FILE}`))
      return false;
    environment.fileDamaged(directory, 'it is missing');
    disk.makeDirectory(directory);
    if (options.topicId !== undefined)
      persistence.writtenAt(writePartitionMetadata(disk, directory, options.topicId));
    persistence.folderLost();
    this.#core.cachingMark.lost();
    void this.#core.journalMember.leave();
    void this.review();
    return true;
  }

  /** Makes the file of a segment again, with zeros. @returns whether that was possible @throws {DiskError} */
  recreate(baseOffset: Offset): boolean {
    const segment = this.#core.segments.floor(baseOffset);
    if (segment?.baseOffset !== baseOffset || segment.isDeleted || !this.ensureFolder()) return false;
    this.#correctSize(segment, undefined);
    void this.review();
    return true;
  }

  #correctSize(segment: Segment, foundBytes: number | undefined): void {
    const { environment, persistence } = this.#core;
    const { file, sizeBytes } = segment;
    environment.fileDamaged(file.path, sizeProblem({ foundBytes, sizeBytes }));
    resize(environment.disk, file.path, sizeBytes);
    file.replaced();
    persistence.renamed();
    segment.isInspected = false;
    this.#unsearched ??= new Set();
    this.#unsearched.add(segment);
  }

  /** Rebuilds the indexes of a segment from its batches. */
  rebuildIndexes(baseOffset: Offset, { path, problem }: DamagedIndex): void {
    const core = this.#core;
    this.#rebuilding ??= new Set();
    if (this.#rebuilding.has(baseOffset)) return;
    this.#rebuilding.add(baseOffset);
    core.environment.logger.warn('rebuilding a damaged index', { path, problem });
    void core.exclusively(async () => {
      if (core.segments.floor(baseOffset)?.baseOffset === baseOffset)
        await replayFrom(core, baseOffset, { isAlone: true });
      this.#rebuilding!.delete(baseOffset);
    });
  }

  /**
   * Has a segment's file recreated before it is believed, if it is short or belongs to another log. @throws {DiskError}
   */
  async recognize(segment: Segment): Promise<void> {
    if (!this.#isActive) return;
    if (!segment.isRecognized) await this.#compareFirstBatch(segment);
    if (!segment.isRecognized || segment.hasOtherSize) await this.review();
  }

  /** A segment that the inventory has never listed gets its checksum here. */
  async #compareFirstBatch(segment: Segment): Promise<void> {
    const core = this.#core;
    const { truncationCount } = core;
    const found = await readFirstChecksum(core.environment.disk, segment.file.path, segment.firstChecksum);
    if (
      found !== undefined &&
      segment.firstChecksum === undefined &&
      core.truncationCount === truncationCount &&
      !segment.hasOtherSize
    ) {
      segment.firstChecksum = found;
      core.listing.changed();
    }
    segment.isRecognized = found === undefined || found === (segment.firstChecksum ?? found);
  }

  /** Compares the names and sizes of the files with what the log has written. A disk error fails the log. */
  review(): Promise<void> {
    this.#review ??= new SharedTask(() => this.#reviewFiles());
    return this.#review.run();
  }

  async #reviewFiles(): Promise<void> {
    const core = this.#core;
    try {
      for (const segment of core.segments.all.filter(({ isRecognized }) => !isRecognized))
        if (this.#isActive) await this.#compareFirstBatch(segment);
      await core.exclusively(() => this.#recreateFiles());
      for (const segment of this.#unsearched ?? []) {
        // A truncation interrupts the search.
        while (
          !segment.isInspected &&
          core.segments.floor(segment.baseOffset) === segment &&
          this.#isActive
        ) {
          await core.damage.inspect(segment);
          await core.exclusively(async () => {});
        }
        this.#unsearched!.delete(segment);
      }
    } catch (error) {
      core.fail(error);
    }
  }

  async #recreateFiles(): Promise<void> {
    const { config, directory, environment, options, persistence, segments, services } = this.#core;
    const { disk } = environment;
    if (!this.#isActive) return;
    this.#core.journalMember.review();
    const pacer = new Pacer(services.clock);
    for (const segment of [...segments.all]) {
      if (!segment.isRecognized || segment.hasOtherSize) await this.#compareFirstBatch(segment);
      if (!segment.isRecognized) setAsideForeign(environment, segment.file.path);
      segment.isRecognized = true;
      const { baseOffset: offset, endOffset, file, sizeBytes } = segment;
      const foundBytes = sizeOf(disk, file.path);
      if (foundBytes !== sizeBytes) {
        if (config.cleanupPolicy.compact && segment !== segments.active)
          await setAsideIfOutdated(environment, {
            path: file.path,
            foundBytes,
            sizeBytes,
            offset,
            endOffset,
          });
        this.#correctSize(segment, foundBytes);
      }
      if (pacer.step()) await pacer.rest();
    }
    // Other files may have come with the wrong ones. The next start would take them for new segments.
    if ((this.#unsearched?.size ?? 0) > 0) this.#setAsideStrangers();
    if (options.topicId !== undefined && !disk.exists(`${directory}/${PARTITION_METADATA_FILE}`))
      persistence.writtenAt(writePartitionMetadata(disk, directory, options.topicId));
  }

  #setAsideStrangers(): void {
    const { directory, environment, segments } = this.#core;
    for (const base of segmentSizes(environment, environment.disk.list(directory)).keys())
      if (segments.floor(base)?.baseOffset !== base)
        setAsideForeign(environment, logFilePath(directory, base));
  }
}

/** Undefined if the file is missing. @throws {DiskError} */
function sizeOf(disk: Disk, path: string): number | undefined {
  try {
    return disk.fileSizeBytes(path);
  } catch (error) {
    if (!isMissingFile(error)) throw error;
    return undefined;
  }
}
