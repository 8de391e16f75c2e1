import { DiskError } from '../model/ports.ts';

/** An operation that a process is about to do. `position` and `length` are 0 when they do not apply. */
export interface DiskOperation {
  readonly kind:
    | 'open'
    | 'read'
    | 'write'
    | 'truncate'
    | 'sync'
    | 'list'
    | 'make-directory'
    | 'rename'
    | 'remove'
    | 'sync-directory';
  readonly path: string;
  readonly position: number;
  readonly length: number;
}

/** A fault of the disk during an operation. */
export interface DiskFault {
  /** The error with which the operation fails, such as `EIO`. */
  readonly code?: string;
  /** How much longer the operation takes; for reads and syncs only. */
  readonly delayMs?: number;
  /** Lets a read or sync hang until the function that it gets is called. */
  readonly hold?: (release: () => void) => void;
}

const TEXTS: Readonly<Record<string, string>> = {
  EBADF: 'the file is not open for that',
  EEXIST: 'it exists',
  EINVAL: 'invalid argument',
  EIO: 'input/output error',
  EISDIR: 'it is a directory',
  ENOENT: 'no such file or directory',
  ENOSPC: 'no space left on the disk',
  ENOTDIR: 'it is not a directory',
  ENOTEMPTY: 'the directory is not empty',
};

/** The error that the Disk port throws. */
export function diskError(code: string, action: string, path: string): DiskError {
  return new DiskError(code, path, `Cannot ${action} ${path}: ${code}: ${TEXTS[code] ?? 'injected fault'}`);
}
