import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import process from 'node:process';
import type { DirectorySpace } from '../model/ports.ts';

const TIMEOUT_MS = 2_000;
/** The block size of ext4, XFS and tmpfs. It needs no check, which saves each start a child process. */
const USUAL_BLOCK_BYTES = 4096;

/** The types of ext2 to ext4, XFS, tmpfs, F2FS and overlays. Shared folders and network file systems may invent their inodes. */
const COUNTS_INODES: ReadonlySet<number> = new Set([0xef53, 0x58465342, 0x01021994, 0xf2f52010, 0x794c7630]);

/** Returns the fragment size of a file system, in which it counts its blocks; undefined if it is unknown. */
type FindFragmentBytes = (path: string) => number | undefined;

/** Calls `stat` of coreutils or BusyBox: Node's statfs has no `frsize`. */
export const fragmentBytesByStat: FindFragmentBytes = path => {
  if (process.platform !== 'linux') return undefined;
  try {
    const text = execFileSync('stat', ['-f', '-c', '%S', path], {
      encoding: 'utf8',
      timeout: TIMEOUT_MS,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    return Number(text.trim()) || undefined;
  } catch {
    return undefined;
  }
};

type StatFs = (path: string) => {
  readonly bsize: number;
  readonly blocks: number;
  readonly bavail: number;
  readonly frsize?: number;
  readonly type?: number;
  readonly files?: number;
  readonly ffree?: number;
};

/**
 * The total and free space of directories. Linux counts blocks in fragments, but `bsize` is the best size for reads.
 * Both are the same on ext4 and XFS. On ZFS and on the shared folders of Docker Desktop, `bsize` is 32 to 256 times as
 * large.
 */
export class DirectorySpaces {
  readonly #statfs: StatFs;
  readonly #findFragmentBytes: FindFragmentBytes;
  /** Fragment sizes by path, with the `bsize` at that time: another file system may be mounted there later. */
  readonly #fragments = new Map<string, { readonly bsize: number; readonly bytes: number }>();

  constructor(statfs: StatFs = fs.statfsSync, findFragmentBytes = fragmentBytesByStat) {
    this.#statfs = statfs;
    this.#findFragmentBytes = findFragmentBytes;
  }

  of(path: string): DirectorySpace {
    const { bavail, blocks, bsize, ffree = 0, files = 0, frsize, type = 0 } = this.#statfs(path);
    const bytes = frsize ?? this.#fragmentBytes(path, bsize);
    const inodes = files > 0 && COUNTS_INODES.has(type) ? { total: files, free: ffree } : undefined;
    return { totalBytes: bytes * blocks, usableBytes: bytes * bavail, ...(inodes && { inodes }) };
  }

  #fragmentBytes(path: string, bsize: number): number {
    if (bsize === USUAL_BLOCK_BYTES) return bsize;
    const known = this.#fragments.get(path);
    if (known?.bsize === bsize) return known.bytes;
    const bytes = this.#findFragmentBytes(path) ?? bsize;
    this.#fragments.set(path, { bsize, bytes });
    return bytes;
  }
}
