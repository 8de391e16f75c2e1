import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { NodeDisk } from '../../src/io/node_disk.ts';
import { canSendFiles } from '../../src/io/system_calls.ts';

const MIB = 2 ** 20;
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-reserved-'));
after(() => fs.rmSync(folder, { recursive: true, force: true }));
const skip = !(canSendFiles() && fs.statfsSync(folder).type === 0xef53) && 'only ext4 gets reserved blocks';

/** A file that is appended to, and the megabytes that it has on the disk beyond its size. */
function growing(name: string) {
  const file = new NodeDisk().open(path.join(folder, name), 'create');
  after(() => file.close());
  const append = (bytes: number, times = 1): void => {
    const chunk = Buffer.alloc(bytes, name);
    for (let time = 0; time < times; time++) file.write(file.sizeBytes, [chunk]);
  };
  const reserved = (): number => {
    const { blocks, size } = fs.statSync(file.path);
    assert.equal(size, file.sizeBytes);
    return Math.round((blocks * 512 - size) / MIB);
  };
  return { append, file, reserved };
}

test('a file that grows fast has up to a sixteenth of its size reserved, and keeps its size and its bytes', {
  skip,
}, async () => {
  const { append, file, reserved } = growing('fast');
  append(MIB, 16);
  assert.equal(reserved(), 0);
  append(16 * MIB);
  append(2 * MIB);
  assert.equal(reserved(), 2);
  await file.sync();
  assert.ok(fs.readFileSync(file.path).equals(Buffer.alloc(34 * MIB, 'fast')));
  file.truncate(32 * MIB);
  assert.equal(reserved(), 0);
  append(MIB);
  assert.equal(reserved(), 1);
});

test('a file gets 8 MB at most, and nothing for small writes', { skip }, () => {
  const { append, reserved } = growing('large');
  append(160 * MIB);
  append(1_000, 100);
  assert.equal(reserved(), 0);
  append(MIB);
  assert.equal(reserved(), 7);
});

test('reserved blocks end where large pages of the cache end', { skip }, () => {
  const { append, file } = growing('aligned');
  append(32 * MIB);
  while (file.sizeBytes < 80 * MIB) {
    append(130_287);
    // The list of the file's extents takes a few blocks, too.
    const pastBytes = (fs.statSync(file.path).blocks * 512) % (2 * MIB);
    assert.ok(pastBytes <= 64 * 1024, `${pastBytes} bytes past a page, at a size of ${file.sizeBytes}`);
  }
});

test('files of other file systems get nothing', { skip }, context => {
  context.mock.method(fs, 'statfsSync', () => ({ type: 0x58465342 }));
  const { append, reserved } = growing('xfs');
  append(32 * MIB);
  append(MIB, 2);
  assert.equal(reserved(), 0);
});
