import fs from 'node:fs';
import process from 'node:process';
import { blocking } from './blocked_time.ts';
import { reserveBlocks } from './system_calls.ts';

/** Smaller writes fill few blocks. */
const LARGE_WRITE_BYTES = 16 * 1024;
/** A file has at most this part of its size reserved, since the blocks stay until it is truncated or removed. */
const MAX_SHARE = 1 / 16;
/**
 * Reserved blocks end at a multiple of the largest step that the share allows. Linux caches files in pages of up to 2 MB,
 * and ext4 reads a page block by block if its blocks are in two places on the disk.
 */
const STEPS_BYTES = [8, 4, 2, 1].map(megabytes => megabytes * 1024 * 1024);
/** The type that statfs returns. XFS reserves blocks by itself, and other file systems may fill them or refuse. */
const EXT4 = 0xef53;

/**
 * The blocks after the end of a file that grows fast. Without them ext4 accounts for each new block during the write,
 * which takes a fifth of the write's time. The size of the file does not change.
 */
export class ReservedSpace {
  readonly #descriptor: number;
  readonly #path: string;
  /** The file has blocks up to this position. Infinity if it never gets any. */
  #end = 0;

  constructor(descriptor: number, path: string) {
    this.#descriptor = descriptor;
    this.#path = path;
  }

  /** To be called before bytes are written at the end of the file. */
  grows(sizeBytes: number, byBytes: number): void {
    const grownBytes = sizeBytes + byBytes;
    if (grownBytes > this.#end && byBytes >= LARGE_WRITE_BYTES) this.#reserve(sizeBytes, grownBytes);
  }

  #reserve(sizeBytes: number, grownBytes: number): void {
    const stepBytes = STEPS_BYTES.find(bytes => bytes <= sizeBytes * MAX_SHARE);
    if (stepBytes === undefined) return;
    if (this.#end === 0 && !isOnExt4(this.#path)) {
      this.#end = Infinity;
      return;
    }
    this.#end = grownBytes - (grownBytes % stepBytes) + stepBytes;
    // If the disk is full, the write tells.
    blocking(() => reserveBlocks(this.#descriptor, sizeBytes, this.#end - sizeBytes));
  }

  /** To be called after a truncation, which frees the blocks. */
  truncated(): void {
    this.#end = 0;
  }
}

function isOnExt4(path: string): boolean {
  try {
    return process.platform === 'linux' && fs.statfsSync(path).type === EXT4;
  } catch {
    // The file has a new name.
    return false;
  }
}
