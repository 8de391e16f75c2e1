import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { assert } from '../model/assert.ts';
import { DiskError } from '../model/ports.ts';
import type { DescriptorTable, TableEntry } from './descriptor_table.ts';
import { errorCode, withDiskErrors } from './disk_errors.ts';
import { type FileThreads, PROCESS_THREADS, type Threads } from './thread_pool.ts';

/**
 * Files from this size on are closed on the thread pool: freeing the blocks of a removed file takes up to a quarter of
 * a second for each gigabyte.
 */
export const LARGE_FILE_BYTES = 16 * 2 ** 20;

/**
 * An open file or directory. It stays usable until its owner has closed it and its last user is done. Its
 * {@link DescriptorTable} may park it whenever no call is running.
 */
export class Descriptor implements TableEntry {
  path: string;
  readonly threads: FileThreads;
  readonly #table: DescriptorTable;
  readonly #reopenFlags: number;
  /** Undefined while the file is parked, and at the end. */
  #number: number | undefined;
  /** Ranges, and calls that are queued or running. */
  #users = 0;
  #runningCalls = 0;
  #writes = 0;
  #syncedWrites = 0;
  /** The error of the fsync before the file was parked. The system reports it only once; all later syncs fail with it. */
  #syncError: unknown;
  #isUnlinked = false;
  #isClosed = false;
  #isLarge = false;

  /** Opens the file. Throws the system's errors. */
  constructor(table: DescriptorTable, file: string, flags: number, threads = PROCESS_THREADS) {
    this.threads = threads;
    this.path = path.resolve(file);
    this.#table = table;
    this.#reopenFlags = flags & ~(fs.constants.O_CREAT | fs.constants.O_EXCL);
    this.#number = table.open(this, flags);
    table.add(this);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get canPark(): boolean {
    return this.#isDone || (!this.isBusy && !this.#isUnlinked);
  }

  get isBusy(): boolean {
    return this.#runningCalls > 0;
  }

  /** Whether the file was parked after its removal. Its path may belong to another file by now. */
  get isGone(): boolean {
    return this.#isUnlinked && this.#number === undefined;
  }

  get isUnsynced(): boolean {
    return this.#writes > this.#syncedWrites && !this.#isDone;
  }

  get #isDone(): boolean {
    return this.#isClosed && this.#users === 0;
  }

  /** The system's number, for one synchronous call. @throws {DiskError} */
  number(): number {
    if (this.#isDone) assert(false, `${this.path} is used after it was closed`);
    if (this.isGone) throw new DiskError('ENOENT', this.path, `${this.path} was removed while it was in use`);
    this.#number ??= withDiskErrors('open', this.path, () => this.#table.open(this, this.#reopenFlags));
    return this.#number;
  }

  /** As {@link number}, for a call that changes the file. */
  numberToWrite(): number {
    const number = this.number();
    this.#writes++;
    return number;
  }

  /** Runs an asynchronous call when one of `threads` is free. The number is valid until the call ends. */
  run<T>(threads: Threads, call: (number: number) => Promise<T>): Promise<T> {
    this.begin();
    return threads.run(async () => {
      this.#runningCalls++;
      try {
        return await call(this.number());
      } finally {
        this.#runningCalls--;
        this.end();
      }
    });
  }

  /** Makes the writes before the call durable. Rejects with the system's errors. */
  sync(call: 'fsync' | 'fdatasync', sizeBytes = 0): Promise<void> {
    return this.run(this.threads.syncs(sizeBytes), async number => {
      if (this.#syncError !== undefined) throw this.#syncError;
      const writes = this.#writes;
      await new Promise<void>((resolve, reject) => {
        fs[call](number, error => (error === null ? resolve() : reject(error)));
      });
      this.#syncedWrites = Math.max(this.#syncedWrites, writes);
    }).catch(error => {
      // A file that is gone was synced when it was parked.
      if (!this.isGone || errorCode(error) !== 'ENOENT') throw error;
      if (this.#syncError !== undefined) throw this.#syncError;
    });
  }

  /** Keeps the file usable until {@link end}, even if its owner closes it. */
  begin(): void {
    this.#users++;
  }

  end(): void {
    this.#users--;
    if (this.#isDone) this.#finish();
  }

  close(sizeBytes = 0): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#isLarge = sizeBytes >= LARGE_FILE_BYTES;
    if (this.#isDone) this.#finish();
  }

  park(): void {
    const number = this.#release();
    if (number === undefined) return;
    // The system may forget a failed write once no process has the file open.
    if (this.isUnsynced) {
      try {
        fs.fdatasyncSync(number);
      } catch (error) {
        this.#syncError ??= error;
      }
      this.#syncedWrites = this.#writes;
    }
    closeNow(number);
  }

  unlinking(): void {
    if (this.#isUnlinked) return;
    this.number();
    this.#isUnlinked = true;
  }

  #release(): number | undefined {
    const number = this.#number;
    this.#number = undefined;
    this.#table.released(this);
    return number;
  }

  #finish(): void {
    this.#table.delete(this);
    // Windows refuses to rename a directory with open files, so there the file must be closed on return.
    if (this.#isLarge && process.platform !== 'win32') {
      void this.threads.background.run(() => this.#closeInThread());
      return;
    }
    this.park();
    this.#table.refill();
  }

  async #closeInThread(): Promise<void> {
    const number = this.#release();
    if (number === undefined) return;
    if (this.#table.refill()) {
      await new Promise(resolve => fs.close(number, resolve));
      return;
    }
    // The table needs this descriptor as a spare, and a connection could take it from a thread.
    closeNow(number);
    this.#table.refill();
  }
}

/** Ignores errors: only a sync tells whether the bytes are on the disk, and the descriptor is closed in any case. */
function closeNow(number: number): void {
  try {
    fs.closeSync(number);
  } catch {}
}
