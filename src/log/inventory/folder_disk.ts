import type { DiskFile, OpenMode } from '../../model/ports.ts';
import { isMissingFile } from '../files/open_files.ts';
import { WrappedDisk } from '../files/wrapped_disk.ts';

/**
 * The disk as one log uses it. Its folder or a file may be removed in the middle of any task, and a call that failed for
 * that would take the whole log directory offline. So the call succeeds as if the removal had come just after it.
 */
export class FolderDisk extends WrappedDisk {
  /** Undefined until the log is open. */
  watch: { ensureFolder(): boolean } | undefined;

  /** @throws {DiskError} the error, unless it is about a missing file and the folder is there now */
  #excuse(error: unknown): void {
    if (!isMissingFile(error) || this.watch?.ensureFolder() !== true) throw error;
  }

  override open(path: string, mode: OpenMode): DiskFile {
    try {
      return this.inner.open(path, mode);
    } catch (error) {
      this.#excuse(error);
      return this.inner.open(path, mode);
    }
  }

  override rename(from: string, to: string): void {
    try {
      this.inner.rename(from, to);
    } catch (error) {
      this.#excuse(error);
      this.inner.remove(to);
    }
  }

  override async syncDirectory(path: string): Promise<void> {
    try {
      await this.inner.syncDirectory(path);
    } catch (error) {
      this.#excuse(error);
      await this.inner.syncDirectory(path);
    }
  }
}
