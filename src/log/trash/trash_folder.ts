import { TrashManifest } from '../../messages/trash/trash_manifest.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { decodeChecked, encodeChecked } from '../../records/checked_message.ts';
import type { LogDirectory } from '../directories/log_directory.ts';
import { readText, writeFileDurably } from '../files/durable_file.ts';
import { FileState, FileSuffix, parseSegmentFileName } from '../files/file_names.ts';

/*
 * A folder in the trash has the name of a deleted log, `topic-index.uuid-delete`, so Kafka and older releases remove it
 * at their start. Its manifest tells it from those that are really deleted, and is removed before its other files.
 */

export const MANIFEST_FILE = '.trash';
/** An empty file, named after `topic restore`, in a folder that an undelete relies on and that does not give way. */
export const HOLD_MARK = '.restoring';

const RANGE_FILE_NAME = /^(\d+)-(\d+)-(\d+)\.cut$/;

/** A file with the batches of a segment. */
export interface BatchFile {
  readonly path: string;
  readonly baseOffset: Offset;
  /** Batches from this offset on are in another file, or not known to be committed. */
  readonly endOffset: Offset;
  readonly sizeBytes: number;
}

/** The `listed` field of a manifest without an entry. */
export const NOT_LISTED = Buffer.alloc(0);

/**
 * The file name of a segment of a deleted range. It tells enough to notice missing files and bytes. The suffix is
 * stored, so it keeps the word `cut`.
 */
export function rangeFileName({ baseOffset, endOffset, sizeBytes }: Omit<BatchFile, 'path'>): string {
  return `${baseOffset}-${endOffset}-${sizeBytes}.cut`;
}

/** The segments of a log that is not open, up to an offset. @throws {DiskError} */
export function segmentFiles(disk: Disk, folder: string, endOffset: bigint): BatchFile[] {
  const found = disk.list(folder).flatMap(name => {
    const parsed = parseSegmentFileName(name);
    const isWanted =
      parsed?.suffix === FileSuffix.log && parsed.state === FileState.live && parsed.offset < endOffset;
    return isWanted ? [{ path: `${folder}/${name}`, baseOffset: parsed.offset }] : [];
  });
  return found.map(({ path, baseOffset }, at) => ({
    path,
    baseOffset,
    endOffset: found[at + 1]?.baseOffset ?? asOffset(endOffset),
    sizeBytes: disk.fileSizeBytes(path),
  }));
}

/** @returns undefined if the folder has no valid manifest @throws {DiskError} */
export function readManifest(disk: Disk, folder: string): TrashManifest | undefined {
  return decodeChecked(TrashManifest, readText(disk, `${folder}/${MANIFEST_FILE}`) ?? '');
}

/** @throws {DiskError} */
export function writeManifest(disk: Disk, folder: string, manifest: TrashManifest): Promise<void> {
  return writeFileDurably(disk, `${folder}/${MANIFEST_FILE}`, encodeChecked(TrashManifest, manifest));
}

/** @throws {DiskError} */
export function removeTrashMarks(disk: Disk, folder: string): void {
  for (const name of [HOLD_MARK, MANIFEST_FILE])
    if (disk.exists(`${folder}/${name}`)) disk.remove(`${folder}/${name}`);
}

/** One partition's log in the trash, or segments of its deleted ranges. */
export class TrashFolder {
  readonly directory: LogDirectory;
  readonly name: string;
  readonly path: string;
  manifest: TrashManifest;
  /** The files, if the folder has segments of deleted ranges. */
  readonly rangeFiles: BatchFile[] = [];
  /** Whether the folder has the {@link HOLD_MARK}. */
  isHeld = false;
  /** Whether a task works on the files. */
  isBusy = false;

  constructor(directory: LogDirectory, name: string, manifest: TrashManifest) {
    this.directory = directory;
    this.name = name;
    this.path = directory.pathOf(name);
    this.manifest = manifest;
  }

  /** @returns undefined if the folder has no valid manifest @throws {DiskError} */
  static load(disk: Disk, directory: LogDirectory, name: string): TrashFolder | undefined {
    const path = directory.pathOf(name);
    const manifest = readManifest(disk, path);
    if (manifest === undefined) return undefined;
    const folder = new TrashFolder(directory, name, manifest);
    folder.isHeld = disk.exists(`${path}/${HOLD_MARK}`);
    for (const file of manifest.isLog ? [] : disk.list(path)) {
      const [, base, end, size] = RANGE_FILE_NAME.exec(file) ?? [];
      if (size === undefined) continue;
      folder.rangeFiles.push({
        path: `${path}/${file}`,
        baseOffset: asOffset(BigInt(base!)),
        endOffset: asOffset(BigInt(end!)),
        sizeBytes: Number(size),
      });
    }
    return folder;
  }

  get sizeBytes(): number {
    return this.rangeFiles.reduce((sum, file) => sum + file.sizeBytes, Number(this.manifest.sizeBytes));
  }
}
