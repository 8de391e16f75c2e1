import type { Disk, DiskFile, OpenMode } from '../../model/ports.ts';
import { WrappedDisk } from '../files/wrapped_disk.ts';
import { CACHING_MARK } from '../recovery/caching_mark.ts';
import { type JournalDirectory, JournaledLogs } from './journaled_logs.ts';
import { hasJournal, type Run } from './read_journal.ts';

/**
 * Shows the logs of a stopped node as a replay of its journal would leave them, to readers that change no file.
 * @param folders the logs that will be read
 * @throws {DiskError}
 */
export async function asReplayed(
  disk: Disk,
  directory: JournalDirectory,
  folders: readonly string[],
): Promise<Disk> {
  if (!hasJournal(disk, directory.path)) return disk;
  const journal = await JournaledLogs.read(disk, directory);
  const replayed = new ReplayedDisk(disk);
  for (const folder of folders) {
    const log = await journal.of(folder);
    if (typeof log !== 'object') continue;
    if (log.runs.length > 0) replayed.ends.set(log.path, log.runs);
    if (log.isWhole) replayed.removed.add(`${folder}/${CACHING_MARK}`);
  }
  return replayed;
}

const sizeWith = (sizeBytes: number, runs: readonly Run[] = []): number =>
  runs.reduce((end, { bytes, position }) => Math.max(end, position + bytes.length), sizeBytes);

class ReplayedDisk extends WrappedDisk {
  readonly ends = new Map<string, readonly Run[]>();
  readonly removed = new Set<string>();

  override exists(path: string): boolean {
    return !this.removed.has(path) && this.inner.exists(path);
  }

  override list(path: string): string[] {
    return this.inner.list(path).filter(name => !this.removed.has(`${path}/${name}`));
  }

  override fileSizeBytes(path: string): number {
    return sizeWith(this.inner.fileSizeBytes(path), this.ends.get(path));
  }

  override open(path: string, mode: OpenMode): DiskFile {
    const runs = this.ends.get(path);
    return runs === undefined
      ? this.inner.open(path, mode)
      : replayedFile(this.inner.open(path, 'read'), runs);
  }
}

function replayedFile(file: DiskFile, runs: readonly Run[]): DiskFile {
  const sizeBytes = sizeWith(file.sizeBytes, runs);
  const cover = (stored: Buffer, position: number, length: number): Buffer => {
    const result = Buffer.alloc(Math.max(0, Math.min(length, sizeBytes - position)));
    stored.copy(result);
    for (const { bytes, position: start } of runs) {
      if (start < position + result.length && position < start + bytes.length)
        bytes.copy(result, Math.max(0, start - position), Math.max(0, position - start));
    }
    return result;
  };
  return {
    path: file.path,
    sizeBytes,
    read: async (position, length) => cover(await file.read(position, length), position, length),
    readNow: (position, length) => cover(file.readNow(position, length), position, length),
    readCached: () => undefined,
    range: () => undefined,
    uncache: () => {},
    // The file is open only for reading, so these fail.
    write: (position, chunks) => file.write(position, chunks),
    truncate: size => file.truncate(size),
    sync: () => file.sync(),
    close: () => file.close(),
  };
}
