import assert from 'node:assert/strict';
import { constants } from 'node:os';
import { test } from 'node:test';
import { asDiskError } from '../../src/io/disk_errors.ts';
import { isOutOfSpace } from '../../src/log/space/reserve_file.ts';

test('a used-up quota is a lack of space, also where Node has no name for it', {
  skip: process.platform === 'win32',
}, () => {
  const errno = -constants.errno.EDQUOT;
  const text = `Unknown system error ${errno}`;
  const error = asDiskError(
    Object.assign(new Error(`${text}: ${text}, write`), { errno, code: text }),
    'write to',
    '/a',
  );
  assert.ok(isOutOfSpace(error));
  assert.equal(error.message, 'Cannot write to /a: EDQUOT: disk quota exceeded');
});
