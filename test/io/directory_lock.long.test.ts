import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { NodeDisk } from '../../src/io/node_disk.ts';
import { PidFileLock } from '../../src/io/pid_file_lock.ts';
import { SocketLock } from '../../src/io/socket_lock.ts';

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-lock-'));
after(() => fs.rmSync(folder, { recursive: true, force: true }));

/** Starts a process that runs `statement` with the exports of a module of src/io/, prints a line, and stays. */
async function startHolder(module: string, statement: string): Promise<ChildProcess> {
  const url = pathToFileURL(path.resolve('src/io', module)).href;
  const code = `import * as io from '${url}'; ${statement}; console.log('held'); setInterval(() => {}, 60_000);`;
  const child = spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', code], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(child.stdout, 'data');
  return child;
}

async function kill(child: ChildProcess): Promise<void> {
  const exit = once(child, 'exit');
  child.kill('SIGKILL');
  await exit;
}

test('a lock excludes other processes until its holder dies, however it dies', async () => {
  const disk = new NodeDisk();
  const place = path.join(folder, 'kernel');
  disk.makeDirectory(place);
  const child = await startHolder(
    'node_disk.ts',
    `globalThis.lock = await new io.NodeDisk().lockDirectory(${JSON.stringify(place)}); if (!lock) throw new Error('not held')`,
  );
  try {
    assert.equal(await disk.lockDirectory(place), undefined);
  } finally {
    await kill(child);
  }
  const lock = await disk.lockDirectory(place);
  assert.ok(lock !== undefined);
  lock.release();
});

const withoutSockets = process.platform !== 'linux' && 'only Linux has sockets in directories';

test('a socket in the directory excludes other processes until its holder dies', {
  skip: withoutSockets,
}, async () => {
  // Longer than the address of a socket can be.
  const place = path.join(folder, 'x'.repeat(120));
  fs.mkdirSync(place);
  const child = await startHolder(
    'socket_lock.ts',
    `globalThis.lock = await io.SocketLock.take(${JSON.stringify(place)}); if (!lock) throw new Error('not held')`,
  );
  try {
    assert.equal(await SocketLock.take(place), undefined);
    assert.equal(
      await new NodeDisk().lockDirectory(place),
      undefined,
      'the kernel’s lock does not help either',
    );
    child.kill('SIGSTOP');
    assert.equal(await SocketLock.take(place), undefined, 'a process that hangs keeps the lock');
  } finally {
    await kill(child);
  }
  const lock = await SocketLock.take(place);
  assert.ok(lock !== undefined);
  assert.equal(await SocketLock.take(place), undefined);
  lock.release();
  lock.release();
  assert.deepEqual(fs.readdirSync(place), ['.lock'], 'only the kernel’s lock file is left');
});

test('at most one of many processes that take a socket at the same moment gets it', {
  skip: withoutSockets,
}, async () => {
  const place = path.join(folder, 'race');
  fs.mkdirSync(place);
  for (let round = 0; round < 20; round++) {
    const locks = await Promise.all(Array.from({ length: 5 }, () => SocketLock.take(place)));
    const held = locks.filter(lock => lock !== undefined);
    assert.ok(held.length <= 1, `${held.length} hold it`);
    held[0]?.release();
  }
  assert.deepEqual(fs.readdirSync(place), []);
});

test('a file with the process id replaces the kernel’s lock where there is none', async () => {
  const file = path.join(folder, '.lock');
  const lock = PidFileLock.take(file);
  assert.ok(lock !== undefined);
  assert.equal(PidFileLock.take(file), undefined);
  lock.release();
  lock.release();
  const again = PidFileLock.take(file);
  assert.ok(again !== undefined);
  again.release();

  const child = await startHolder(
    'pid_file_lock.ts',
    `if (!io.PidFileLock.take(${JSON.stringify(file)})) throw new Error('not held')`,
  );
  try {
    assert.equal(PidFileLock.take(file), undefined);
  } finally {
    await kill(child);
  }
  const taken = PidFileLock.take(file);
  assert.ok(taken !== undefined);
  taken.release();
});

test('a pid file of a dead process is taken over', () => {
  const file = path.join(folder, '.stale');
  const dead = spawnSync(process.execPath, ['-e', '']).pid;
  for (const content of ['', 'garbage', `${dead}\n`, `${process.pid} some-boot 1\n`]) {
    fs.writeFileSync(file, content);
    const lock = PidFileLock.take(file);
    assert.ok(lock !== undefined, JSON.stringify(content));
    lock.release();
  }
  // A living process that got the holder's id later.
  if (process.platform === 'linux') {
    fs.writeFileSync(file, `${process.ppid} some-boot 1\n`);
    const lock = PidFileLock.take(file);
    assert.ok(lock !== undefined);
    lock.release();
  }
  fs.writeFileSync(file, `${process.ppid}\n`);
  assert.equal(PidFileLock.take(file), undefined);
  assert.deepEqual(
    fs.readdirSync(folder).filter(name => name.startsWith('.stale.')),
    [],
  );
});

test('the folder of a topic .lock is not taken for a socket', async () => {
  const place = path.join(folder, 'topic');
  fs.mkdirSync(path.join(place, '.lock-0'), { recursive: true });
  const lock = await new NodeDisk().lockDirectory(place);
  assert.ok(lock !== undefined && fs.existsSync(path.join(place, '.lock-0')));
  lock.release();
});
