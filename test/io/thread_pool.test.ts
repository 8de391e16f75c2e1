import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { descriptorBudget } from '../../src/io/descriptor_budget.ts';
import { bindFunctions, callInThread, loadKoffi } from '../../src/io/foreign_functions.ts';
import { NodeDisk } from '../../src/io/node_disk.ts';
import type { NodeFileRange } from '../../src/io/node_file_range.ts';
import { canSendFiles, sendFile } from '../../src/io/system_calls.ts';
import { directoryThreads, PROCESS_THREADS, threadShares } from '../../src/io/thread_pool.ts';

const withKoffi = { skip: !canSendFiles() && 'this system has no sendfile' };
const FILE_BYTES = 100_000;

function writtenFile(context: TestContext) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-threads-'));
  const file = new NodeDisk().open(`${folder}/file`, 'create');
  file.write(0, [Buffer.alloc(FILE_BYTES, 'a')]);
  context.after(() => {
    file.close();
    fs.rmSync(folder, { recursive: true });
  });
  return file;
}

test('pools of all sizes keep threads for fsync, and stay below the limit of Koffi', () => {
  for (const threads of [3, 4, 5, 16, 1_024]) {
    const { reads, background } = threadShares(String(threads));
    assert.ok(Math.min(reads, background) >= 1 && reads + background < Math.min(threads, 256));
  }
  for (const text of ['', '0', 'many']) assert.equal(threadShares(text).reads, 1);
});

test('a low limit of open files leaves threads unused', () => {
  const shares = (limit: number) => threadShares('32', () => descriptorBudget(limit).files);
  assert.deepEqual(shares(1_024), { reads: 8, background: 4, syncs: 20 });
  assert.deepEqual(shares(128), threadShares('16'));
});

test('reads that hang take only their share of the threads', async context => {
  const file = writtenFile(context);
  const hanging = context.mock.method(fs, 'read', () => {});
  const reads = Array.from({ length: 100 }, () => file.read(0, FILE_BYTES));
  await file.sync();
  const { calls } = hanging.mock;
  hanging.mock.restore();
  for (const call of calls) Reflect.apply(fs.read, fs, call.arguments);
  assert.equal(calls.length, threadShares(process.env.UV_THREADPOOL_SIZE).reads);
  assert.ok((await Promise.all(reads)).every(bytes => bytes.length === FILE_BYTES));
});

test('calls that hang in one directory leave threads to another, and only running ones are timed', async context => {
  const folder = path.dirname(writtenFile(context).path);
  const disk = new NodeDisk();
  const open = new Set<readonly unknown[]>();
  const [sick, healthy] = ['data', 'data2'].map(name => {
    disk.makeDirectory(`${folder}/${name}`);
    disk.watchDirectory(`${folder}/${name}`, (...call) => {
      const entry = [name, ...call];
      open.add(entry);
      return () => open.delete(entry);
    });
    const file = disk.open(`${folder}/${name}/file`, 'create');
    file.write(0, [Buffer.alloc(FILE_BYTES)]);
    context.after(() => file.close());
    return file;
  });
  const mocks = (['read', 'fdatasync'] as const).map(name => ({
    name,
    mock: context.mock.method(fs, name, () => {}).mock,
  }));
  const waiting = Array.from({ length: 50 }, () => [sick!.sync(), sick!.read(0, FILE_BYTES)]).flat();
  const hung = mocks.flatMap(({ name, mock }) =>
    mock.calls.map(call => () => Reflect.apply(fs[name], fs, call.arguments)),
  );
  context.mock.restoreAll();
  await Promise.all([healthy!.sync(), healthy!.read(0, FILE_BYTES)]);
  assert.equal(open.size, hung.length);
  assert.deepEqual(new Set([...open].map(String)), new Set([`data,sync,${FILE_BYTES}`, 'data,read,0']));
  for (const resume of hung) resume();
  await Promise.all(waiting);
  assert.equal(open.size, 0);
});

test('urgent reads overtake waiting ones, and do not starve them', async context => {
  const file = writtenFile(context);
  const { mock } = context.mock.method(fs, 'read');
  const [ordinary, urgent] = [0, 1];
  const consumers = Array.from({ length: 200 }, () => file.read(ordinary, FILE_BYTES / 2));
  const followers = Array.from({ length: 10 }, async () => {
    for (let round = 0; round < 10; round++) await file.read(urgent, FILE_BYTES / 2, true);
  });
  await Promise.all([...consumers, ...followers]);
  const order = mock.calls.map(call => (call.arguments as unknown[])[4]);
  const { reads } = threadShares(process.env.UV_THREADPOOL_SIZE);
  assert.equal(order.indexOf(urgent), reads);
  assert.ok(order.indexOf(ordinary, reads) < order.lastIndexOf(urgent));
});

test('1,000 calls of sendfile and of fadvise at once all complete', withKoffi, async context => {
  const file = writtenFile(context);
  const target = fs.openSync(`${file.path}.sent`, 'w');
  context.after(() => fs.closeSync(target));
  // No cache has the byte after the end of the file, so each call needs a thread.
  const range = file.range(FILE_BYTES - 10, 11, assert.fail) as NodeFileRange;
  const sends = Array.from({ length: 1_000 }, () => {
    file.uncache(0, 4_096);
    return range.sendTo(() => target, 0);
  });
  range.release();
  assert.ok(sends.every(sent => sent instanceof Promise));
  assert.deepEqual(new Set(await Promise.all(sends)), new Set([10]));
  await PROCESS_THREADS.background.run(async () => {});
});

test('a queued sendfile does not use the number of a socket that has closed', withKoffi, async context => {
  const file = writtenFile(context);
  const target = fs.openSync(`${file.path}.sent`, 'w');
  context.after(() => fs.closeSync(target));
  const range = file.range(FILE_BYTES - 10, 11, assert.fail) as NodeFileRange;
  let socket = target;
  const sends = Array.from({ length: 100 }, () => range.sendTo(() => socket, 0));
  socket = -1;
  range.release();
  const sent = await Promise.all(sends);
  assert.deepEqual([sent[0], sent.at(-1)], [10, -1]);
});

test('a child process does not inherit the socket of a running sendfile', withKoffi, async context => {
  const file = writtenFile(context);
  const [source, target] = [fs.openSync(file.path, 'r'), fs.openSync(`${file.path}.sent`, 'w')];
  const sending = sendFile(target, source, 0, 10);
  const inherited = execFileSync('ls', ['-l', '/proc/self/fd/'], { encoding: 'utf8', stdio: 'pipe' });
  assert.equal(await sending, 10);
  for (const descriptor of [source, target]) fs.closeSync(descriptor);
  assert.doesNotMatch(inherited, /file\.sent/);
});

test('a missing function is logged, and the others work', withKoffi, async () => {
  const logged: unknown[] = [];
  const declarations = {
    absent: { prototype: 'int absent_from_libc(int value)', without: 'it is slower' },
    abs: { prototype: 'int abs(int value)', without: 'signs stay' },
  };
  const calls = bindFunctions(loadKoffi(), declarations, {
    warn: (_, fields) => logged.push([fields?.call, fields?.effect]),
  });
  assert.deepEqual(logged, [['absent', 'it is slower']]);
  assert.deepEqual([await callInThread(calls.abs, [-7]), await callInThread(calls.absent, [-7])], [7, -1]);
});

test('two directories whose fsyncs hang leave a thread to a third', async () => {
  const [first, second, healthy] = [1, 2, 3].map(() =>
    directoryThreads(
      () => () => {},
      () => 3,
    ).syncs(0),
  );
  let resume = () => {};
  const hang = new Promise<void>(resolve => {
    resume = resolve;
  });
  const calls = [first!, second!].flatMap(syncs => Array.from({ length: 50 }, () => syncs.run(() => hang)));
  let hasRun = false;
  calls.push(
    healthy!.run(async () => {
      hasRun = true;
    }),
  );
  const hasRunAtOnce = hasRun;
  resume();
  await Promise.all(calls);
  assert.ok(hasRunAtOnce);
});
