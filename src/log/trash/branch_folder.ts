import type { TrashManifest } from '../../messages/trash/trash_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import { asOffset, asPartitionIndex, maxOffset, minOffset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import type { LogDirectory } from '../directories/log_directory.ts';
import { partitionName } from '../directories/partition_name.ts';
import { logFilePath } from '../files/file_names.ts';
import type { BranchKeeper } from '../log_truncation.ts';
import type { PartitionLog } from '../partition_log.ts';
import type { Segment } from '../segments/segment.ts';
import { sizeOf } from '../size_of.ts';
import { segmentFiles, type TrashFolder, writeManifest } from './trash_folder.ts';

const COPY_BYTES = 1024 * 1024;

/** The committed records that a follower gives up from an offset on, and their entry in the trash. */
export interface Branch {
  readonly entryId: string;
  readonly name: string;
  readonly startOffset: Offset;
}

/** The parts of the trash that a branch needs. */
interface BranchTrash {
  readonly policy: { filled(): void } | undefined;
  foldersOf(topicId: string, index: number): TrashFolder[];
  plan(
    directory: LogDirectory,
    name: string,
    facts: Pick<TrashManifest, 'entryId' | 'topicId' | 'index' | 'isLog'>,
  ): TrashFolder;
  use<T>(folder: TrashFolder, task: () => Promise<T>): Promise<T | Failure | undefined>;
  attempt<T>(task: () => Promise<T>): Promise<T | Failure>;
}

/**
 * Moves a branch into the trash while its log is truncated. Whole segments are renamed, and the end of the first one is
 * copied. The folder is a log without indexes, which an undelete builds. A truncation that is repeated after a crash
 * goes on with the same folder.
 */
export class BranchFolder implements BranchKeeper {
  readonly #disk: Disk;
  readonly #trash: BranchTrash;
  readonly #folder: TrashFolder;
  #isWhole = true;

  private constructor(disk: Disk, trash: BranchTrash, folder: TrashFolder) {
    this.#disk = disk;
    this.#trash = trash;
    this.#folder = folder;
  }

  /** @returns undefined if the trash can't take the branch */
  static async open(
    {
      disk,
      trash,
      directory,
    }: { readonly disk: Disk; readonly trash: BranchTrash; readonly directory: LogDirectory },
    log: PartitionLog,
    { entryId, name, startOffset }: Branch,
  ): Promise<BranchFolder | undefined> {
    const facts = { entryId, topicId: entryId, index: 0, isLog: true };
    const folder =
      trash.foldersOf(entryId, 0).find(each => each.directory === directory) ??
      trash.plan(directory, partitionName(name, asPartitionIndex(0)), facts);
    const isReady = await trash.use(folder, async () => {
      const endOffset = maxOffset(asOffset(folder.manifest.endOffset), log.endOffset);
      const earlierStart =
        folder.manifest.endOffset > 0n ? asOffset(folder.manifest.startOffset) : startOffset;
      folder.manifest = {
        ...folder.manifest,
        startOffset: minOffset(earlierStart, startOffset),
        endOffset,
        recoveryPoint: endOffset,
        isWhole: false,
      };
      disk.makeDirectory(folder.path);
      await writeManifest(disk, folder.path, folder.manifest);
      await disk.syncDirectory(directory.path);
      return true;
    });
    return isReady === true ? new BranchFolder(disk, trash, folder) : undefined;
  }

  #pathOf(baseOffset: Offset): string {
    return logFilePath(this.#folder.path, baseOffset);
  }

  /** Nothing repeats a truncation that has emptied the log, so the manifest is completed before the first segment leaves. */
  async prepare(segment: Segment): Promise<void> {
    await segment.file.sync();
    this.#isWhole &&= segment.file.holes.length === 0;
    if (segment.baseOffset <= this.#folder.manifest.startOffset && segment.sizeBytes > 0)
      await this.#describe([segment]);
  }

  take(segment: Segment): Promise<void> {
    return this.#attempt(async () => {
      this.#disk.rename(segment.file.path, this.#pathOf(segment.baseOffset));
      await this.#disk.syncDirectory(this.#folder.path);
    });
  }

  async copyEnd(
    segment: Segment,
    truncation: { readonly endPosition: number; readonly endOffset: Offset },
  ): Promise<void> {
    const { file: source, sizeBytes } = segment;
    if (truncation.endPosition === sizeBytes) return;
    this.#isWhole &&= source.holes.length === 0;
    if (!this.#folder.directory.makeRoom(sizeBytes - truncation.endPosition)) {
      this.#isWhole = false;
      return;
    }
    await this.#attempt(async () => {
      const copy = this.#disk.open(this.#pathOf(truncation.endOffset), 'create');
      try {
        for (let at = truncation.endPosition; at < sizeBytes; at += COPY_BYTES)
          copy.write(at - truncation.endPosition, [
            await source.readStored(at, Math.min(COPY_BYTES, sizeBytes - at)),
          ]);
        await copy.sync();
      } finally {
        copy.close();
      }
      await this.#disk.syncDirectory(this.#folder.path);
    });
  }

  /** To be called after the truncation. */
  async finish(): Promise<void> {
    await this.#describe([]);
    this.#trash.policy?.filled();
  }

  /** @param expected segments that are about to arrive. An undelete notices if they have not. */
  async #describe(expected: readonly Segment[]): Promise<void> {
    const folder = this.#folder;
    await this.#trash.use(folder, async () => {
      const files = [...expected, ...segmentFiles(this.#disk, folder.path, folder.manifest.endOffset)];
      folder.manifest = {
        ...folder.manifest,
        sizeBytes: BigInt(sizeOf(files)),
        segmentCount: files.length,
        isWhole:
          this.#isWhole && (files[0]?.baseOffset ?? folder.manifest.endOffset) <= folder.manifest.startOffset,
      };
      await writeManifest(this.#disk, folder.path, folder.manifest);
    });
  }

  /** The folder may have given way meanwhile. */
  async #attempt(task: () => Promise<void>): Promise<void> {
    const isKept = this.#trash.foldersOf(this.#folder.manifest.topicId, 0).includes(this.#folder);
    if (!isKept || failed(await this.#trash.attempt(task))) this.#isWhole = false;
  }
}
