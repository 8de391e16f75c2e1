import fs from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import process from 'node:process';
import type { DirectoryLock } from '../model/ports.ts';
import { errorCode } from './disk_errors.ts';
import { PidFileLock } from './pid_file_lock.ts';
import { isHeldBySocket, SocketLock } from './socket_lock.ts';

/** The part of the binary of fs-native-extensions that is used here. It has no types. */
interface NativeLocks {
  /** Throws EAGAIN if another handle, of this process or another, has the lock. A length of 0 is the whole file. */
  tryLock(descriptor: number, offset: number, length: number, isExclusive: boolean): void;
  unlock(descriptor: number, offset: number, length: number): void;
}

const PACKAGE = 'fs-native-extensions';

/** The file that is locked, by Kafka's name. It stays when the lock is released. */
export const LOCK_FILE = '.lock';

/** Linux lists all file locks of the machine here. */
const KERNEL_LOCKS = '/proc/locks';

/** The errors of file systems without locks. */
const NO_LOCKS: ReadonlySet<string | undefined> = new Set(['ENOLCK', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS']);

let native: NativeLocks | undefined;
let isLoaded = false;

/**
 * Locks the directory for this process. The lock is the kernel's, which ends with the process, and Kafka takes the same
 * one. It is missing if the native package has no build for the system (Alpine) or the file system has no locks. Then a
 * socket and a file with the process id replace it.
 * @returns undefined if another process has the directory
 */
export async function lockDirectory(folder: string): Promise<DirectoryLock | undefined> {
  const file = path.join(folder, LOCK_FILE);
  const lock = takeKernelLock(file);
  if (lock === 'none') return await takeReplacements(folder, file);
  if (lock === undefined || !(await isHeldBySocket(folder))) return lock;
  lock.release();
  return undefined;
}

/** @returns undefined if another process has the lock, `none` if the kernel's lock is not available */
function takeKernelLock(file: string): KernelLock | undefined | 'none' {
  const locks = loadNative();
  if (locks === undefined) return 'none';
  const descriptor = fs.openSync(file, 'a+');
  let isMine = false;
  try {
    locks.tryLock(descriptor, 0, 0, true);
    isMine = true;
  } catch (error) {
    if (errorCode(error) === 'EAGAIN') return undefined;
    // Some network file systems have no locks.
    if (NO_LOCKS.has(errorCode(error))) return 'none';
    throw error;
  } finally {
    if (!isMine) fs.closeSync(descriptor);
  }
  return new KernelLock(locks, descriptor);
}

/** The socket keeps out processes in other containers of the machine, and the file keeps out earlier releases. */
async function takeReplacements(folder: string, file: string): Promise<DirectoryLock | undefined> {
  let socket: SocketLock | undefined;
  try {
    socket = await SocketLock.take(folder);
    if (socket === undefined) return undefined;
  } catch {
    // The file system has no sockets, for example because the folder is shared with a virtual machine.
  }
  const lock = hasKernelLock(file) ? undefined : PidFileLock.take(file);
  if (lock === undefined) {
    socket?.release();
    return undefined;
  }
  return {
    release: () => {
      lock.release();
      socket?.release();
    },
  };
}

/** Whether another process has the kernel's lock, although this process can't take it. */
function hasKernelLock(file: string): boolean {
  const stats = fs.statSync(file, { throwIfNoEntry: false });
  if (stats === undefined || !fs.existsSync(KERNEL_LOCKS)) return false;
  const major = (stats.dev >>> 8) & 0xfff;
  const minor = (stats.dev & 0xff) | ((stats.dev >>> 12) & 0xfff00);
  const hex = (number: number) => number.toString(16).padStart(2, '0');
  return fs.readFileSync(KERNEL_LOCKS, 'utf8').includes(` ${hex(major)}:${hex(minor)}:${stats.ino} `);
}

class KernelLock implements DirectoryLock {
  readonly #locks: NativeLocks;
  /** Undefined after the release. */
  #descriptor: number | undefined;

  constructor(locks: NativeLocks, descriptor: number) {
    this.#locks = locks;
    this.#descriptor = descriptor;
  }

  release(): void {
    if (this.#descriptor === undefined) return;
    this.#locks.unlock(this.#descriptor, 0, 0);
    fs.closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }
}

/** Loaded on first use, so that commands without a lock start faster. */
function loadNative(): NativeLocks | undefined {
  if (isLoaded) return native;
  isLoaded = true;
  // The binaries for Linux need glibc.
  if (fs.existsSync('/etc/alpine-release')) return undefined;
  try {
    const require = createRequire(import.meta.filename);
    // The package's search for its binary takes longer than all else about the lock, and so does Node's for the package.
    const binary = `prebuilds/${process.platform}-${process.arch}/${PACKAGE}.node`;
    const usual = require.resolve.paths(PACKAGE)?.map(folder => path.join(folder, PACKAGE, binary));
    const file =
      usual?.find(each => fs.existsSync(each)) ?? path.join(path.dirname(require.resolve(PACKAGE)), binary);
    native = require(file) as NativeLocks;
  } catch {
    native = undefined;
  }
  return native;
}
