import process from 'node:process';
import { setTimeout } from 'node:timers/promises';
import { errorCode } from './disk_errors.ts';

/*
 * Windows refuses to rename or remove a file while another program has it open, as virus scanners and indexers do for
 * a moment after each write. On other systems these errors are permanent.
 */

const LOCKED = new Set<string | undefined>(['EACCES', 'EBUSY', 'EPERM']);
/** The waits between attempts. Together they stay below the broker session timeout. */
const WAITS_MS = [1, 4, 15, 30, 50, 100, 200, 200, 400, 500];

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

/** Retries a synchronous call. The waits block the event loop: giving up would take a log directory offline. */
export function retryWhileLocked(call: () => void, { platform = process.platform, wait = block } = {}): void {
  for (const waitMs of platform === 'win32' ? WAITS_MS : []) {
    try {
      call();
      return;
    } catch (error) {
      if (!LOCKED.has(errorCode(error))) throw error;
    }
    wait(waitMs);
  }
  call();
}

/** Retries an asynchronous call. */
export async function retryWhileLockedAsync(
  call: () => Promise<void>,
  { platform = process.platform } = {},
): Promise<void> {
  for (const waitMs of platform === 'win32' ? WAITS_MS : []) {
    try {
      return await call();
    } catch (error) {
      if (!LOCKED.has(errorCode(error))) throw error;
    }
    await setTimeout(waitMs);
  }
  await call();
}
