import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import os from 'node:os';
import { test } from 'node:test';
import { DirectorySpaces, fragmentBytesByStat } from '../../src/io/directory_space.ts';

const GIB = 1024 ** 3;

test('blocks are counted in fragments if the best size for reads differs', () => {
  let asked = 0;
  // The values of a shared folder of Docker Desktop.
  const statfs = () => ({ bsize: 1_048_576, blocks: (100 * GIB) / 4096, bavail: (25 * GIB) / 4096 });
  const spaces = new DirectorySpaces(statfs, () => {
    asked++;
    return 4096;
  });
  const expected = { totalBytes: 100 * GIB, usableBytes: 25 * GIB };
  assert.deepEqual([spaces.of('/data'), spaces.of('/data')], [expected, expected]);
  assert.equal(asked, 1);
});

test('the block size counts if the fragment size is unknown', () => {
  const spaces = new DirectorySpaces(
    () => ({ bsize: 4096, blocks: 10, bavail: 5 }),
    () => undefined,
  );
  assert.deepEqual(spaces.of('/data'), { totalBytes: 40_960, usableBytes: 20_480 });
});

const hasStat = process.platform === 'linux' && spawnSync('stat', ['.']).status === 0;

test('Linux reports the fragment size', { skip: !hasStat && 'needs the program stat of Linux' }, () => {
  const bytes = fragmentBytesByStat(os.tmpdir());
  assert.ok(bytes !== undefined && bytes >= 512, String(bytes));
  assert.equal(fragmentBytesByStat('/not/there'), undefined);
});
