import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, mock, test } from 'node:test';
import { LARGE_FILE_BYTES } from '../../src/io/descriptor.ts';
import { NodeDisk } from '../../src/io/node_disk.ts';
import { canSendFiles, readCached } from '../../src/io/system_calls.ts';
import { DiskError } from '../../src/model/ports.ts';
import { until } from '../support/until.ts';

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-file-'));
after(() => fs.rmSync(folder, { recursive: true, force: true }));
const disk = new NodeDisk();

function systemError(code: string): Error {
  return Object.assign(new Error(`${code}: described, write`), { code, syscall: 'write', errno: -1 });
}

function isDiskError(code: string): (error: unknown) => boolean {
  return error => error instanceof DiskError && error.code === code;
}

test('writes continue after partial writes and interruptions', () => {
  const file = disk.open(`${folder}/partial`, 'create');
  const { writeSync } = fs;
  let calls = 0;
  // Each call writes one byte more than the last, across the borders of chunks.
  const writev = mock.method(fs, 'writevSync', (descriptor: number, chunks: Uint8Array[], at: number) => {
    if (++calls % 5 === 0) throw systemError('EINTR');
    const whole = Buffer.concat(chunks);
    return writeSync(descriptor, whole, 0, Math.min(calls, whole.length), at);
  });
  const chunks = Array.from({ length: 40 }, (_, index) => Buffer.alloc(index % 9, index));
  try {
    file.write(10, chunks);
  } finally {
    writev.mock.restore();
  }
  assert.ok(calls > 10);
  const whole = Buffer.concat(chunks);
  assert.ok(file.readNow(10, 1_000).equals(whole));
  assert.equal(file.sizeBytes, whole.length + 10);
  file.close();
});

for (const code of ['ENOSPC', 'EIO', 'EDQUOT']) {
  test(`${code} is reported with the path`, async () => {
    const file = disk.open(`${folder}/${code}`, 'create');
    file.write(0, [Buffer.from('before')]);
    const fail = (): never => {
      throw systemError(code);
    };
    const failLater = (...args: unknown[]): void => {
      const callback = args.at(-1) as (error: Error) => void;
      setImmediate(callback, systemError(code));
    };
    const mocks = [
      ...(['writevSync', 'writeSync', 'readSync', 'ftruncateSync'] as const).map(name =>
        mock.method(fs, name, fail),
      ),
      ...(['read', 'fdatasync'] as const).map(name => mock.method(fs, name, failLater)),
    ];
    const expect = (error: unknown): boolean => {
      assert.ok(error instanceof DiskError);
      assert.deepEqual([error.code, error.path], [code, `${folder}/${code}`]);
      assert.match(error.message, new RegExp(`^Cannot .*${code}: described$`));
      return true;
    };
    try {
      assert.throws(() => file.write(6, [Buffer.from('x')]), expect);
      assert.throws(() => file.write(6, [Buffer.from('x'), Buffer.from('y')]), expect);
      assert.throws(() => file.readNow(0, 1), expect);
      assert.throws(() => file.truncate(1), expect);
      await assert.rejects(file.read(0, 1), expect);
      await assert.rejects(file.sync(), expect);
    } finally {
      for (const each of mocks) each.mock.restore();
    }
    assert.equal(file.sizeBytes, 6);
    file.close();
  });
}

test('a write fails if the system writes 0 bytes', () => {
  const file = disk.open(`${folder}/zero`, 'create');
  const write = mock.method(fs, 'writeSync', () => 0);
  try {
    assert.throws(() => file.write(0, [Buffer.from('x')]), isDiskError('EIO'));
  } finally {
    write.mock.restore();
  }
  file.close();
});

test('reads continue after partial reads', async () => {
  const file = disk.open(`${folder}/reads`, 'create');
  file.write(0, [Buffer.from('0123456789')]);
  const { read, readSync } = fs;
  const later = mock.method(
    fs,
    'read',
    (...[descriptor, buffer, offset, length, position, done]: ReadArguments) =>
      read(descriptor, buffer, offset, Math.min(length, 3), position, done),
  );
  const now = mock.method(
    fs,
    'readSync',
    (descriptor: number, buffer: Buffer, offset: number, length: number, position: number) =>
      readSync(descriptor, buffer, offset, Math.min(length, 3), position),
  );
  try {
    assert.equal((await file.read(1, 8)).toString(), '12345678');
    assert.equal(file.readNow(1, 100).toString(), '123456789');
    assert.equal(now.mock.callCount(), 3);
    assert.equal(later.mock.callCount(), 3);
  } finally {
    later.mock.restore();
    now.mock.restore();
  }
  file.close();
});

type ReadArguments = [number, Buffer, number, number, number, (error: Error | null, bytes: number) => void];

test('a read allocates no more memory than the file has bytes', async () => {
  const file = disk.open(`${folder}/small`, 'create');
  const writer = disk.open(`${folder}/small`, 'write');
  writer.write(0, [Buffer.from('by another handle')]);
  assert.equal((await file.read(3, 2 ** 40)).toString(), 'another handle');
  assert.equal(file.readNow(2 ** 40, 2 ** 40).length, 0);
  file.close();
  writer.close();
});

test('removing a large file does not block until its blocks are freed, and open handles still work', async () => {
  const name = `${folder}/large`;
  const file = disk.open(name, 'create');
  file.truncate(LARGE_FILE_BYTES + 5);
  file.write(LARGE_FILE_BYTES, [Buffer.from('large')]);
  disk.remove(name);
  assert.ok(!disk.exists(name));
  assert.equal((await file.read(LARGE_FILE_BYTES, 5)).toString(), 'large');
  file.close();
  disk.makeDirectory(`${folder}/t-0/deep`);
  const other = disk.open(`${folder}/t-0/deep/0.log`, 'create');
  other.truncate(LARGE_FILE_BYTES);
  other.close();
  disk.removeDirectory(`${folder}/t-0`);
  assert.ok(!disk.exists(`${folder}/t-0`));
});

test('a wrong argument is not reported as a disk error', () => {
  assert.throws(
    () => disk.open('/tmp/\0', 'read'),
    error => !(error instanceof DiskError),
  );
});

/** The files of tmpfs are nowhere but in the cache. */
const TMPFS = 0x01021994;

/** The number of this process's descriptors of a file. */
function descriptorsOf(file: string): number {
  const { ino } = fs.statSync(file);
  const statOf = (name: string) => fs.statSync(`/proc/self/fd/${name}`, { throwIfNoEntry: false });
  return fs.readdirSync('/proc/self/fd').filter(name => statOf(name)?.ino === ino).length;
}

test('a part of a file leaves the page cache, and can still be read', async t => {
  if (!canSendFiles() || fs.statfsSync(folder).type === TMPFS) return t.skip('nothing leaves the cache here');
  const partBytes = 4 * 2 ** 20;
  const file = disk.open(`${folder}/uncached`, 'create');
  file.write(0, [Buffer.alloc(partBytes, 'a'), Buffer.alloc(partBytes, 'b')]);
  await file.sync();
  const descriptor = fs.openSync(file.path, 'r');
  t.after(() => fs.closeSync(descriptor));
  if (readCached(descriptor, 0, 1) === undefined)
    return t.skip('the file system does not tell what is cached');
  assert.equal(file.readCached(partBytes - 1, 2)?.toString(), 'ab');
  assert.equal(file.readCached(2 * partBytes - 1, 2), undefined, 'past the end');
  file.uncache(0, partBytes);
  file.close();
  assert.equal(descriptorsOf(file.path), 2, 'the file stays open for the call');
  await until(() => descriptorsOf(file.path) === 1, { what: 'the end of the call' });
  assert.equal(readCached(descriptor, partBytes, 1)?.toString(), 'b');
  // The blocks are counted, since a look into the cache starts to fill it, and may find what it has just loaded.
  const blocksBefore = process.resourceUsage().fsRead;
  assert.ok(fs.readFileSync(file.path).subarray(0, partBytes).equals(Buffer.alloc(partBytes, 'a')));
  assert.ok(process.resourceUsage().fsRead > blocksBefore, 'the part comes from the disk');
});

test('a sync starts at once, and a deferred one after the present turn', async context => {
  const { mock: syncs } = context.mock.method(fs, 'fdatasync');
  const file = disk.open(`${folder}/turns`, 'create');
  const syncsAround = async (isDeferred: boolean): Promise<[atOnce: number, inAll: number]> => {
    syncs.resetCalls();
    file.write(file.sizeBytes, [Buffer.alloc(100)]);
    const synced = file.sync(isDeferred);
    const atOnce = syncs.callCount();
    await synced;
    return [atOnce, syncs.callCount()];
  };
  assert.deepEqual(await syncsAround(false), [1, 1]);
  assert.deepEqual(await syncsAround(true), [0, 1]);
  file.close();
});
