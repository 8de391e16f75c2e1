import assert from 'node:assert/strict';
import { test } from 'node:test';
import { retryWhileLocked, retryWhileLockedAsync } from '../../src/io/locked_files.ts';

/** A call that fails with each of the codes, which it consumes, and then succeeds. */
const failing = (codes: string[]) => () => {
  const code = codes.shift();
  if (code !== undefined) throw Object.assign(new Error(code), { code });
};
const WINDOWS = { platform: 'win32', wait: () => {} } as const;

test('a call on a locked file is retried on Windows', async () => {
  const codes = ['EPERM', 'EBUSY', 'EACCES'];
  retryWhileLocked(failing(codes), WINDOWS);
  assert.equal(codes.length, 0);
  codes.push('EPERM', 'EBUSY');
  await retryWhileLockedAsync(async () => failing(codes)(), WINDOWS);
  assert.equal(codes.length, 0);
});

test('a lasting lock, other errors and other systems give the error', () => {
  assert.throws(() => retryWhileLocked(failing(Array(100).fill('EPERM')), WINDOWS), { code: 'EPERM' });
  assert.throws(() => retryWhileLocked(failing(['ENOENT']), WINDOWS), { code: 'ENOENT' });
  assert.throws(() => retryWhileLocked(failing(['EPERM']), { platform: 'linux' }), { code: 'EPERM' });
});
