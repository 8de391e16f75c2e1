import { constants } from 'node:os';
import { DiskError } from '../model/ports.ts';
import { blocking } from './blocked_time.ts';

/**
 * Turns an error of the system into a {@link DiskError}. Other errors, such as a wrong argument, are bugs and are
 * rethrown.
 * @param action as in `Cannot ACTION /path`
 */
export function asDiskError(error: unknown, action: string, path: string): DiskError {
  if (error instanceof DiskError) return error;
  const { code, errno, message } = error as NodeJS.ErrnoException;
  // Node 20 has no name for this error.
  if (errno === -constants.errno.EDQUOT)
    return new DiskError('EDQUOT', path, `Cannot ${action} ${path}: EDQUOT: disk quota exceeded`);
  // Node's own error codes begin with ERR_.
  if (typeof code !== 'string' || code.includes('_')) throw error;
  // Node's text is `EIO: i/o error, write '/path'`. The new text has the call and the path already.
  const text = message.split(', ')[0] ?? code;
  return new DiskError(code, path, `Cannot ${action} ${path}: ${text}`);
}

/** The system's name of the error; undefined for other errors. */
export function errorCode(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException).code;
}

/** Runs `action`, and throws errors of the system as {@link DiskError}. */
export function withDiskErrors<T>(what: string, path: string, action: () => T): T {
  try {
    return blocking(action);
  } catch (error) {
    throw asDiskError(error, what, path);
  }
}

/** The errors of systems that can't sync a directory: Windows, and some network file systems. */
export const CANNOT_SYNC: ReadonlySet<string | undefined> = new Set([
  'EINVAL',
  'ENOTSUP',
  'EOPNOTSUPP',
  'EISDIR',
]);
