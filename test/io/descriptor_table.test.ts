import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { LARGE_FILE_BYTES } from '../../src/io/descriptor.ts';
import { descriptorBudget } from '../../src/io/descriptor_budget.ts';
import { DescriptorTable } from '../../src/io/descriptor_table.ts';
import { NodeDisk } from '../../src/io/node_disk.ts';
import type { Logger } from '../../src/model/ports.ts';
import { FolderMount } from '../../src/testing/folder_mount.ts';

const systemError = (code: string) => Object.assign(new Error(`${code}: described`), { code });

/** A disk on a system that gives it `limit` descriptors. */
function limited(context: TestContext, { budget = 1_000, code = 'EMFILE', limit = Infinity }) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-descriptors-'));
  const system = { limit, open: new Set<number>(), warnings: [] as string[], exits: [] as string[] };
  const { closeSync, openSync, readdirSync } = fs;
  const needOne = () => {
    if (system.open.size >= system.limit) throw systemError(code);
  };
  context.mock.method(fs, 'openSync', (...args: Parameters<typeof openSync>) => {
    needOne();
    const descriptor = openSync(...args);
    system.open.add(descriptor);
    return descriptor;
  });
  context.mock.method(fs, 'closeSync', (descriptor: number) => {
    system.open.delete(descriptor);
    closeSync(descriptor);
  });
  context.mock.method(fs, 'readdirSync', (...args: Parameters<typeof readdirSync>) => {
    needOne();
    return readdirSync(...args);
  });
  context.after(() => {
    context.mock.restoreAll();
    for (const descriptor of system.open) closeSync(descriptor);
    fs.rmSync(folder, { recursive: true });
  });
  const table = new DescriptorTable(() => budget);
  const disk = new NodeDisk(table);
  const written = (name: string) => {
    const file = disk.open(`${folder}/${name}`, 'create-new');
    file.write(0, [Buffer.from(name)]);
    return file;
  };
  const logger = { warn: (message: string) => void system.warnings.push(message) } as Logger;
  const reserve = () => table.reserve({ logger, exhausted: message => system.exits.push(message) });
  return { disk, folder, reserve, system, table, written };
}

test('the budgets leave room below every limit', () => {
  for (const limit of [128, 256, 1_024, 4_096, 65_536, 2 ** 30]) {
    const { files, clients, doubted, http } = descriptorBudget(limit);
    assert.ok(Math.min(files, clients, doubted, http) >= 4);
    assert.ok(files + clients + doubted + http < limit - 50);
  }
  assert.ok(descriptorBudget(1_024).clients > 500);
  // Each of two listeners serves a browser, which opens six connections, a probe and a scraper.
  assert.ok(descriptorBudget(256).http >= 2 * 8);
});

test('files that wait for reads stay within their budget', async context => {
  const { disk, system, written } = limited(context, { budget: 40 });
  const first = written('a');
  first.close();
  const files = Array.from({ length: 200 }, () => disk.open(first.path, 'read'));
  const reads = files.map(file => file.read(0, 2).finally(() => assert.ok(system.open.size <= 40)));
  for (const file of files) file.close();
  assert.equal((await Promise.all(reads)).join(''), 'a'.repeat(200));
  assert.equal(system.open.size, 0);
});

test('files with unsynced writes stay within their budget, and no failed fsync is lost', async context => {
  const { system, written } = limited(context, { budget: 40 });
  const failing = context.mock.method(fs, 'fdatasyncSync', () => {
    throw systemError('EIO');
  });
  const files = Array.from({ length: 50 }, (_, index) => written(`${index}`));
  assert.deepEqual([system.open.size, failing.mock.callCount()], [40, 10]);
  failing.mock.restore();
  const syncs = await Promise.allSettled(files.map(file => file.sync()));
  assert.equal(syncs.filter(({ status }) => status === 'rejected').length, 10);
});

for (const code of ['EMFILE', 'ENFILE']) {
  test(`the disk works while others hold all descriptors (${code})`, async context => {
    const { disk, folder, reserve, system, written } = limited(context, { code });
    reserve();
    const takeAllFree = () => {
      system.limit = system.open.size;
    };
    for (const directory of ['a', 'b']) {
      takeAllFree();
      disk.makeDirectory(`${folder}/${directory}`);
      const names = Array.from({ length: 30 }, (_, index) => `${directory}/${index}`);
      const files = names.map(written);
      takeAllFree();
      const syncs = files.flatMap(file => [file.sync(), disk.syncDirectory(folder)]);
      assert.equal(disk.list(`${folder}/${directory}`).length, 30);
      takeAllFree();
      assert.deepEqual((await Promise.all(files.map(file => file.read(0, 99)))).map(String), names);
      await Promise.all(syncs);
      for (const file of files) file.close();
      takeAllFree();
      system.limit++;
      fs.truncateSync(files[0]!.path, LARGE_FILE_BYTES);
      takeAllFree();
      disk.removeDirectory(`${folder}/${directory}`);
    }
    assert.deepEqual([disk.list(folder), system.exits, system.warnings.length], [[], [], 1]);
  });
}

test('a file is synced before it is parked, and its next sync reports a failure of that', async context => {
  const { written } = limited(context, { limit: 1 });
  const first = written('first');
  const failing = context.mock.method(fs, 'fdatasyncSync', () => {
    throw systemError('EIO');
  });
  const second = written('second');
  failing.mock.restore();
  await assert.rejects(first.sync(), { name: 'DiskError', code: 'EIO', path: first.path });
  await second.sync();
});

test('a parked file stays the same file when it is renamed, replaced or removed', async context => {
  const { disk, folder, system, written } = limited(context, { budget: 1 });
  const names = ['in/moved', 'inside', 'renamed', 'replaced', 'removed', 'gone/file', 'last'];
  for (const name of ['in', 'gone']) disk.makeDirectory(`${folder}/${name}`);
  for (const name of names) written(name).close();
  const files = names.map(name => disk.open(`${folder}/${name}`, 'write'));
  assert.equal(system.open.size, 1);
  disk.rename(`${folder}/in`, `${folder}/out`);
  disk.rename(`${folder}/renamed`, `${folder}/replaced`);
  disk.remove(`${folder}/removed`);
  disk.removeDirectory(`${folder}/gone`);
  for (const name of ['renamed', 'removed']) disk.open(`${folder}/${name}`, 'create-new').close();
  assert.deepEqual(
    files.map(file => file.readNow(0, 99).toString()),
    names,
  );
  for (const file of files) file.close();
  assert.equal(system.open.size, 0);
});

test('removed files that are still in use do not take the last descriptor', async context => {
  const { disk, reserve, system, written } = limited(context, {});
  context.mock.method(Atomics, 'wait', () => {});
  reserve();
  system.limit = system.open.size;
  const files = Array.from({ length: 2 * system.limit }, (_, index) => written(`${index}`));
  for (const file of files) disk.remove(file.path);
  // A file of the same name is another file.
  for (const file of files) written(path.basename(file.path)).close();
  const lost = files[0]!;
  await assert.rejects(lost.read(0, 1), { name: 'DiskError', code: 'ENOENT' });
  await lost.sync();
  disk.remove(lost.path);
  assert.deepEqual(system.exits, []);
});

test('a test node with a folder works while the test holds all descriptors, and returns its own', context => {
  const { folder, system, table } = limited(context, {});
  const [first, second] = [new FolderMount(table), new FolderMount(table)];
  first.kill();
  first.kill();
  system.limit = system.open.size;
  second.open(`${folder}/file`, 'create-new');
  assert.deepEqual(second.list(folder), ['file']);
  second.kill();
  assert.equal(system.open.size, 0);
});

test('without any descriptor, a node waits for one and at last exits with the cause', context => {
  const { reserve, system, written } = limited(context, { code: 'ENFILE', limit: 0 });
  reserve();
  const wait = context.mock.method(Atomics, 'wait', () => {});
  assert.throws(() => written('a'));
  assert.match(system.exits.join(), /ENFILE: this machine has too many open files/);
  wait.mock.mockImplementation(() => void system.limit++);
  assert.equal(written('a').sizeBytes, 1);
});

test('the files of a directory can be parked for its rename, and stay usable', context => {
  const { disk, folder, system, table } = limited(context, {});
  disk.makeDirectory(`${folder}/log`);
  const file = disk.open(`${folder}/log/a`, 'create-new');
  disk.open(`${folder}/log-other`, 'create-new');
  file.write(0, [Buffer.from('kept')]);
  table.parkBelow(`${folder}/log`);
  assert.equal(system.open.size, 1);
  disk.rename(`${folder}/log`, `${folder}/moved`);
  assert.equal(file.readNow(0, 4).toString(), 'kept');
});
