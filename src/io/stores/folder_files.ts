import fs from 'node:fs/promises';
import path from 'node:path';
import process from 'node:process';
import type { StoredObject } from '../../model/object_store.ts';
import { CANNOT_SYNC, errorCode } from '../disk_errors.ts';

/** Backups hold records and password hashes, so only owner and group get access. */
const FILE_MODE = 0o660;
const FOLDER_MODE = 0o770;

/** A handler for `catch` that throws all other errors again. */
export function ignoring(...codes: (string | undefined)[]): (error: unknown) => undefined {
  return error => {
    if (!codes.includes(errorCode(error))) throw error;
    return undefined;
  };
}

export async function withFile<T>(
  file: string,
  flags: string | number,
  use: (handle: fs.FileHandle) => Promise<T>,
): Promise<T> {
  const handle = await fs.open(file, flags, FILE_MODE);
  try {
    return await use(handle);
  } finally {
    await handle.close();
  }
}

export async function syncFolder(folder: string): Promise<void> {
  if (process.platform === 'win32') return;
  await withFile(folder, 'r', handle => handle.sync().catch(ignoring(...CANNOT_SYNC)));
}

/** Creates a folder and its parents durably. */
export async function makeFolders(folder: string): Promise<void> {
  if ((await fs.stat(folder).catch(ignoring('ENOENT'))) !== undefined) return;
  const parent = path.dirname(folder);
  if (parent !== folder) await makeFolders(parent);
  await fs.mkdir(folder, FOLDER_MODE).catch(ignoring('EEXIST'));
  await syncFolder(parent);
}

/**
 * Yields the files below a folder in the order of their keys.
 * @param folder the start of their keys: empty, or ending in `/`
 * @param isWanted asked for each file, and for each folder with its `/`
 */
export async function* walk(
  root: string,
  folder: string,
  isWanted: (key: string) => boolean,
): AsyncGenerator<StoredObject> {
  const directory = await fs
    .opendir(path.join(root, folder), { bufferSize: 1_024 })
    .catch(ignoring('ENOENT'));
  const keys: string[] = [];
  for await (const entry of directory ?? []) {
    const key = `${folder}${entry.name}${entry.isDirectory() ? '/' : ''}`;
    if (isWanted(key)) keys.push(key);
  }
  for (const key of keys.sort()) {
    if (key.endsWith('/')) {
      yield* walk(root, key, isWanted);
      continue;
    }
    const status = await fs.stat(path.join(root, key)).catch(ignoring('ENOENT'));
    if (status?.isFile()) yield { key, sizeBytes: status.size, modifiedMs: Math.floor(status.mtimeMs) };
  }
}
