/*
 * A folder as an object store. An object is written to a temporary file, synced, and then renamed. A conditional write
 * makes a hard link instead, which fails if the name exists, on NFS too. No call blocks the event loop.
 */

import { randomUUID } from 'node:crypto';
import fs from 'node:fs/promises';
import path from 'node:path';
import { type Failure, failed } from '../../model/failure.ts';
import {
  type ByteRange,
  type FolderLocation,
  MAX_KEYS_PER_CALL,
  type ObjectPage,
  type ObjectStore,
  type StoredObject,
  type StoreFailure,
} from '../../model/object_store.ts';
import { describeLocation } from '../../model/store_location.ts';
import { TaskSlots } from '../../model/tasks/task_slots.ts';
import { errorCode } from '../disk_errors.ts';
import { retryWhileLockedAsync } from '../locked_files.ts';
import { ignoring, makeFolders, syncFolder, walk, withFile } from './folder_files.ts';
import { type StoreCall, StoreCalls, StoreError } from './store_calls.ts';
import { checkDownloadSize, checkedKey } from './store_limits.ts';

/** A hung mount keeps the threads of its calls, and the logs need the others. */
const MAX_THREADS = 2;
const TEMPORARY_FOLDER = '.odradek-uploads';
/** The age at which a temporary file counts as left by a crash. */
const ABANDONED_MS = 3_600_000;
/** Attempts to name an object, while deletions remove its empty folder. */
const MAX_NAMING_ATTEMPTS = 5;
const REFUSALS = ['EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT', 'ENOTDIR', 'ENAMETOOLONG', 'ENOTSUP'];

export class FolderStore implements ObjectStore {
  readonly url: string;
  readonly #root: string;
  readonly #calls: StoreCalls;
  readonly #threads = new TaskSlots(() => MAX_THREADS);
  /** Whether the root was found or created. If it goes away after that, its mount is gone, and it is not created again. */
  #hadRoot = false;
  /** The time of the last search for abandoned files, by the file system's clock. */
  #sweptMs = 0;

  constructor(location: FolderLocation, timeoutMs?: number) {
    this.url = describeLocation(location);
    this.#root = path.resolve(location.path);
    this.#calls = new StoreCalls(
      error =>
        new StoreError(REFUSALS.includes(errorCode(error) ?? '') ? 'refused' : 'unavailable', error.message),
      timeoutMs,
    );
  }

  put(key: string, bytes: Uint8Array, { ifAbsent = false } = {}): Promise<StoreFailure | undefined> {
    const temporary = this.#temporaryPath();
    return this.#run('write', key, async call => {
      call.allow(bytes.length);
      try {
        await this.#create(temporary, bytes);
        call.signal.throwIfAborted();
        return await this.#publish(temporary, key, ifAbsent);
      } finally {
        await remove(temporary).catch(() => {});
      }
    });
  }

  async upload(key: string, chunks: AsyncIterable<Uint8Array | Failure>): Promise<Failure | undefined> {
    const temporary = this.#temporaryPath();
    try {
      const created = await this.#run('write', key, () => this.#create(temporary, new Uint8Array()));
      if (failed(created)) return created;
      for await (const chunk of chunks) {
        if (failed(chunk)) return chunk;
        const written = await this.#run('write', key, call => {
          call.allow(chunk.length);
          // An fsync for each chunk: one large fsync at the end would hold up logs on the same disk.
          return withFile(temporary, fs.constants.O_WRONLY | fs.constants.O_APPEND, async file => {
            await file.writeFile(chunk);
            await file.datasync();
          });
        });
        if (failed(written)) return written;
      }
      return await this.#run('write', key, () => this.#publish(temporary, key, false));
    } finally {
      await this.#run('write', key, () => remove(temporary));
    }
  }

  get(key: string, range?: ByteRange): Promise<Buffer | StoreFailure> {
    return this.#run('read', key, async call => {
      const found = await withFile(this.#pathOf(key), 'r', async file => {
        const { size } = await file.stat();
        const position = range?.position ?? 0;
        const length = Math.max(0, Math.min(range?.length ?? size, size - position));
        checkDownloadSize(length);
        call.allow(length);
        const bytes = Buffer.allocUnsafe(length);
        for (let at = 0; at < length; ) {
          const { bytesRead } = await file.read(bytes, at, length - at, position + at);
          if (bytesRead === 0) throw new StoreError('unavailable', 'the file shrank during the read');
          at += bytesRead;
        }
        return bytes;
      }).catch(ignoring('ENOENT'));
      if (found !== undefined) return found;
      await this.#checkRoot();
      throw new StoreError('missing', 'it does not exist');
    });
  }

  list(prefix: string, after = ''): Promise<ObjectPage | StoreFailure> {
    return this.#run('list', prefix, async call => {
      checkedKey(`${prefix}x`);
      const objects: StoredObject[] = [];
      const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
      const isWanted = (key: string): boolean =>
        key.startsWith(prefix) &&
        !key.endsWith(`${TEMPORARY_FOLDER}/`) &&
        // The root of a volume has this folder, which only root may read.
        key !== 'lost+found/' &&
        (key > after || (key.endsWith('/') && after.startsWith(key)));
      for await (const object of walk(this.#root, folder, isWanted)) {
        if (objects.length === MAX_KEYS_PER_CALL) return { objects, next: objects.at(-1)?.key };
        objects.push(object);
        call.allow(0);
      }
      await this.#checkRoot();
      return { objects, next: undefined };
    });
  }

  async delete(keys: readonly string[]): Promise<StoreFailure | undefined> {
    for (const [at, key] of keys.entries()) {
      const result = await this.#run('delete', key, async () => {
        const file = this.#pathOf(key);
        await remove(file);
        const next = keys[at + 1];
        if (next !== undefined && path.dirname(next) === path.dirname(key)) return;
        await this.#checkRoot();
        await syncFolder(path.dirname(file)).catch(ignoring('ENOENT'));
        await this.#removeEmptyFolders(path.dirname(file)).catch(() => {});
      });
      if (failed(result)) return result;
    }
    return undefined;
  }

  close(): void {
    this.#calls.close();
  }

  #run<T>(verb: string, key: string, work: (call: StoreCall) => Promise<T>): Promise<T | StoreFailure> {
    return this.#calls.run(`${verb} ${this.url}/${key}`, waitingFor(this.#threads, work));
  }

  #pathOf(key: string): string {
    return path.join(this.#root, checkedKey(key));
  }

  #temporaryPath(): string {
    return path.join(this.#root, TEMPORARY_FOLDER, randomUUID());
  }

  async #checkRoot(): Promise<void> {
    const exists = (await fs.stat(this.#root).catch(ignoring('ENOENT'))) !== undefined;
    if (this.#hadRoot && !exists) {
      throw new StoreError('refused', `the folder ${this.#root} is gone. Mount or create it again`);
    }
    this.#hadRoot ||= exists;
  }

  async #create(temporary: string, bytes: Uint8Array): Promise<void> {
    await this.#checkRoot();
    await makeFolders(path.dirname(temporary));
    this.#hadRoot = true;
    await withFile(temporary, 'wx', async file => {
      await this.#sweep(path.dirname(temporary), (await file.stat()).mtimeMs).catch(() => {});
      await file.writeFile(bytes);
      await file.datasync();
    });
  }

  async #sweep(folder: string, nowMs: number): Promise<void> {
    if (Math.abs(nowMs - this.#sweptMs) < ABANDONED_MS) return;
    this.#sweptMs = nowMs;
    for await (const { key, modifiedMs } of walk(folder, '', () => true)) {
      if (nowMs - modifiedMs > ABANDONED_MS) await remove(path.join(folder, key));
    }
  }

  async #publish(temporary: string, key: string, ifAbsent: boolean): Promise<undefined> {
    const file = this.#pathOf(key);
    for (let attempt = 1; ; attempt++) {
      try {
        if (attempt > 1) await makeFolders(path.dirname(file));
        await retryWhileLockedAsync(() => (ifAbsent ? fs.link(temporary, file) : fs.rename(temporary, file)));
        break;
      } catch (error) {
        const code = errorCode(error) ?? '';
        if (ifAbsent && code === 'EEXIST') throw new StoreError('exists', 'it exists');
        if (ifAbsent && ['EPERM', 'ENOTSUP', 'ENOSYS'].includes(code)) {
          throw new StoreError('refused', `conditional writes need a file system with hard links (${code})`);
        }
        if (code !== 'ENOENT' || attempt === MAX_NAMING_ATTEMPTS) throw error;
        await this.#checkRoot();
      }
    }
    // Another writer may have created a folder on the way, and not synced it yet.
    for (let folder = file; folder !== this.#root; ) {
      folder = path.dirname(folder);
      await syncFolder(folder);
    }
    return undefined;
  }

  async #removeEmptyFolders(deepest: string): Promise<void> {
    for (let folder = deepest; folder !== this.#root; folder = path.dirname(folder)) await fs.rmdir(folder);
  }
}

function remove(file: string): Promise<void> {
  return retryWhileLockedAsync(() => fs.unlink(file).catch(ignoring('ENOENT')));
}

/** Runs work when a thread is free. A call that times out before that lets go of the work, and so of its bytes. */
function waitingFor<T>(
  threads: TaskSlots,
  work: ((call: StoreCall) => Promise<T>) | undefined,
): (call: StoreCall) => Promise<T> {
  return call => {
    call.signal.addEventListener('abort', () => {
      work = undefined;
    });
    return threads.run(async () => work?.(call) ?? Promise.reject(call.signal.reason));
  };
}
