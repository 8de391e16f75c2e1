import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { type Disk, DiskError, type Random } from '../../model/ports.ts';
import { growReserveFile, reserveFileBytes } from './reserve_file.ts';

/**
 * - `new`: records that can wait or go elsewhere. They never use the reserve.
 * - `needed`: copies of records that wait for their commit, and the output of compactions. They may use half of it.
 * - `internal`: records of internal topics. They leave half of the reserve file, so that topics can still be deleted.
 *
 * Everything else is written without asking: metadata, transaction markers, indexes and checkpoints.
 */
export type WriteKind = 'new' | 'needed' | 'internal';

interface DirectoryRoomOptions {
  readonly disk: Disk;
  readonly random: Random;
  readonly path: string;
  readonly settings: { readonly current: { readonly nodeId: number; readonly logDirReserveBytes: number } };
  /** Called when the directory has become low or full. */
  readonly shrunk: () => void;
}

const MAX_RESERVE_SHARE = 0.1;
/** Multiples of the reserve. */
const LOW = 2;
const RESUMES = 1.25;
const FLOORS = { new: 1, needed: 0.5 };
const IN_FILE = 0.25;
const BETWEEN_MEASUREMENTS = 1 / 64;
const MAX_UNMEASURED_BYTES = 1024 ** 2;
const MAX_RESERVE_INODES = 10_000;
/** The folder of a new log, and the files that it has soon. */
const INODES_OF_LOG = 8;
/** Enough to start a node, and to delete topics. */
const LEAST_TO_START = { bytes: 256 * 1024, inodes: 16 };

/** The reserve of a disk. @param settingBytes `log.dir.reserve.bytes` */
export function reserveOf(settingBytes: number, totalBytes: number): number {
  return Math.min(settingBytes, Math.floor(totalBytes * MAX_RESERVE_SHARE));
}

/**
 * The free space of a log directory's disk, and its reserve. It is measured by the bytes written, not only by time, so
 * the fastest producer can't overrun the reserve. Inodes have a reserve too. When they run low, the directory counts as
 * having the same multiple of its reserve of bytes.
 *
 *     has room → full   a write would use the reserve, or a measurement finds it in use
 *     full → has room   a review finds a quarter more than the reserve, and room for the write that was refused
 */
export class DirectoryRoom {
  readonly #options: DirectoryRoomOptions;
  #totalBytes = 0;
  /** Includes the reserve file. Infinite while the size of the disk is unknown. */
  #freeBytes = Infinity;
  /** Infinite if the file system has no limit. New logs are subtracted between two measurements. */
  #freeInodes = Infinity;
  #reserveInodes = 0;
  #isExhausted = false;
  #fileBytes = 0;
  /** The largest size that the reserve file has had in this process. */
  #fullFileBytes = 0;
  #unmeasuredBytes = Infinity;
  #refusedBytes = 0;
  /** Set exactly while the directory is full. */
  #refusal: Failure | undefined;

  constructor(options: DirectoryRoomOptions) {
    this.#options = options;
  }

  /** The size of the disk at the last measurement; 0 if it is unknown. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  get reserveBytes(): number {
    return reserveOf(this.#options.settings.current.logDirReserveBytes, this.#totalBytes);
  }

  get isFull(): boolean {
    return this.#refusal !== undefined;
  }

  /** Whether deleted files must go now, before the directory is full. */
  get isLow(): boolean {
    return this.isFull || this.#freeBytes < LOW * this.reserveBytes;
  }

  /** Whether inodes are scarce, at the last measurement. */
  get lacksInodes(): boolean {
    return this.#freeInodes < LOW * this.#reserveInodes;
  }

  /** Whether too little was free at the last measurement to run a node, with or without the reserve. */
  get isExhausted(): boolean {
    return this.#isExhausted;
  }

  /** Asks for the inodes of a new log. One topic may need all that are free, between two reviews. */
  admitLog(kind: WriteKind): boolean {
    if (this.lacksInodes && (!this.isFull || kind !== 'new')) this.measure();
    const floor = (kind === 'new' ? FLOORS.new : IN_FILE) * this.#reserveInodes;
    const isAdmitted = this.#freeInodes - INODES_OF_LOG >= floor;
    if (isAdmitted) this.#freeInodes -= INODES_OF_LOG;
    else this.refuse(0);
    return isAdmitted;
  }

  /** The most that writes of this kind could take, at the last measurement. */
  roomFor(kind: WriteKind): number {
    if (kind === 'internal')
      return this.#freeBytes - Math.min(this.#fullFileBytes, IN_FILE * this.reserveBytes) / 2;
    return this.#freeBytes - FLOORS[kind] * this.reserveBytes;
  }

  /** Asks for room for a write. @returns KAFKA_STORAGE_ERROR, which clients retry */
  admit(sizeBytes: number, kind: WriteKind): Failure | undefined {
    if (kind === 'new' && this.#refusal !== undefined) return this.#refusal;
    this.#unmeasuredBytes += sizeBytes;
    if (this.#unmeasuredBytes > Math.min(MAX_UNMEASURED_BYTES, BETWEEN_MEASUREMENTS * this.reserveBytes))
      this.measure();
    return sizeBytes > this.roomFor(kind) ? this.refuse(sizeBytes) : undefined;
  }

  /** Makes the directory full, because a write of this size found no room. @returns the error for that write */
  refuse(sizeBytes: number): Failure {
    if (this.#refusal !== undefined) return this.#refusal;
    const { disk, path, settings, shrunk } = this.#options;
    const refusal = new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `The disk of ${disk.absolutePath(path)} on broker ${settings.current.nodeId} ${this.lacksInodes ? 'has no inodes left' : 'is full'}: nothing was written. Delete topics, lower their retention or enlarge the disk; writes then resume by themselves.`,
    );
    this.#refusal = refusal;
    // A batch that is larger than the disk must not keep all others out.
    this.#refusedBytes = Math.min(sizeBytes, this.reserveBytes);
    shrunk();
    return refusal;
  }

  measure(): void {
    const { disk, path, shrunk } = this.#options;
    const wasLow = this.isLow;
    this.#unmeasuredBytes = 0;
    ignoringDiskErrors(() => {
      const { inodes, totalBytes, usableBytes } = disk.space(path);
      this.#totalBytes = totalBytes;
      if (this.isFull) this.#fileBytes = reserveFileBytes(disk, path);
      this.#fullFileBytes = Math.max(this.#fullFileBytes, this.#fileBytes);
      // The file is larger than its share after the reserve or the file system has shrunk.
      const heldBytes = Math.min(this.#fileBytes, IN_FILE * this.reserveBytes);
      // Some network and user-space file systems report no size.
      this.#freeBytes = totalBytes > 0 ? usableBytes + heldBytes : Infinity;
      this.#freeInodes = inodes?.free ?? Infinity;
      this.#reserveInodes = Math.min(
        MAX_RESERVE_INODES,
        Math.floor((inodes?.total ?? 0) * MAX_RESERVE_SHARE),
      );
      this.#isExhausted = this.#freeBytes < LEAST_TO_START.bytes || this.#freeInodes < LEAST_TO_START.inodes;
      if (this.lacksInodes)
        this.#freeBytes = Math.min(
          this.#freeBytes,
          (this.reserveBytes * this.#freeInodes) / this.#reserveInodes,
        );
    });
    if (this.roomFor('new') < 0) this.refuse(0);
    else if (this.isLow && !wasLow) shrunk();
  }

  /** Measures, and lets writes resume if there is room again. */
  review(): void {
    const { disk, path } = this.#options;
    ignoringDiskErrors(() => {
      this.#fileBytes = reserveFileBytes(disk, path);
    });
    this.measure();
    if (this.#freeBytes >= RESUMES * this.reserveBytes + this.#refusedBytes) this.#refusal = undefined;
  }

  /** Grows the reserve file to its share of the reserve, but not above `maxBytes`. */
  fillReserveFile(maxBytes: number): void {
    const sizeBytes = Math.min(maxBytes, Math.floor(IN_FILE * this.reserveBytes));
    if (this.#fileBytes >= sizeBytes || this.roomFor('needed') < 0) return;
    ignoringDiskErrors(() => {
      growReserveFile(this.#options, this.#options.path, sizeBytes);
      this.#fileBytes = sizeBytes;
    });
  }
}

/** No record depends on these tasks, and they run again. The logs report a disk that fails. */
function ignoringDiskErrors(task: () => void): void {
  try {
    task();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}
