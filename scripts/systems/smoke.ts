/*
 * The smoke test of `npm run suite -- systems`. It is bundled, and runs on the Node under test, in a project that has
 * installed the package. It reports to `smoke.log`, because Node under Wine can't write to a Unix pipe.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import net from 'node:net';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';

const TIMEOUT_MS = 240_000;
const PORT = 19_392;
const CODECS = ['snappy', 'lz4', 'zstd'];
const IS_WINDOWS = process.platform === 'win32';
/** Node can't send Ctrl-C to another process on Windows, so this raises the event there when stdin ends. */
const CTRL_C = "process.stdin.on('end', () => process.emit('SIGINT')).resume();";

const installed = createRequire(path.resolve('package.json'));
const program = path.join(path.dirname(installed.resolve('odradek/package.json')), 'bin/odradek');
const children: ChildProcess[] = [];
const report = (text: string) => fs.appendFileSync('smoke.log', `${text}\n`);

function node(...args: string[]): string {
  return execFileSync(process.execPath, args, { encoding: 'utf8', stdio: 'pipe', timeout: TIMEOUT_MS });
}

const odradek = (...args: string[]) => node(program, ...args, '-B', `127.0.0.1:${PORT}`);

async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const dueMs = performance.now() + TIMEOUT_MS;
  while (!(await holds())) {
    assert.ok(performance.now() < dueMs, `timed out waiting until ${what}`);
    await setTimeout(200);
  }
}

/** Starts Node, and waits until it prints `ready`. */
async function start(args: readonly string[], ready: string): Promise<ChildProcess> {
  const child = spawn(process.execPath, args);
  children.push(child);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', text => {
      output += text;
    });
  }
  await until(`"${ready}" is printed`, () => output.includes(ready) || child.exitCode !== null);
  assert.equal(child.exitCode, null, output);
  return child;
}

async function isListening(): Promise<boolean> {
  const socket = net.connect(PORT, '127.0.0.1');
  return await once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

/** Runs `odradek dev` around a task, and checks that Ctrl-C shuts the broker down cleanly. */
async function withDev(task: () => void): Promise<void> {
  fs.writeFileSync('ctrl_c.cjs', CTRL_C);
  const preload = IS_WINDOWS ? ['--require', './ctrl_c.cjs'] : [];
  const args = ['dev', '--brokers', '1', '--port', `${PORT}`, '--data', 'cluster'];
  const dev = await start([...preload, program, ...args], 'Ctrl-C stops');
  task();
  if (IS_WINDOWS) dev.stdin!.end();
  else dev.kill('SIGINT');
  await until('dev exits', () => dev.exitCode !== null || dev.signalCode !== null);
  assert.equal(dev.exitCode, 0);
  const files = fs.readdirSync('cluster', { recursive: true, encoding: 'utf8' });
  assert.ok(
    files.some(file => file.endsWith('.kafka_cleanshutdown')),
    'the broker did not shut down cleanly',
  );
}

async function endsWithParent(): Promise<void> {
  const args = JSON.stringify([program, 'dev', '--memory', '--brokers', '1', '--port', `${PORT}`]);
  // Detached, since Node on Windows would otherwise kill the child itself, which other languages don't.
  const script = `const child = require('child_process').spawn(process.execPath, ${args}, { detached: true });
    require('fs').writeFileSync('memory.pid', String(child.pid));
    for (const stream of [child.stdout, child.stderr]) stream.pipe(process.stdout);`;
  const parent = await start(['-e', script], '"ready"');
  assert.ok(await isListening());
  parent.kill('SIGKILL');
  await until('dev --memory ends', async () => !(await isListening())).catch(error => {
    process.kill(Number(fs.readFileSync('memory.pid', 'utf8')));
    throw error;
  });
}

try {
  fs.rmSync('cluster', { recursive: true, force: true });
  report(
    `Odradek ${node(program, '--version').trim()}, Node ${process.version}, ${process.platform} ${process.arch}`,
  );
  await withDev(() => {
    odradek('topic', 'create', 'smoke', '-p', '1');
    for (const codec of CODECS) odradek('produce', 'smoke', '--value', codec, '-z', codec);
  });
  report('produced, and stopped cleanly');
  await withDev(() => {
    assert.equal(odradek('consume', 'smoke', '-e'), `${CODECS.join('\n')}\n`);
    odradek('topic', 'delete', 'smoke', '--execute');
    odradek('topic', 'create', 'smoke', '-p', '1');
    assert.equal(odradek('consume', 'smoke', '-e'), '');
  });
  report('consumed after a restart, and replaced the topic');
  await endsWithParent();
  report('dev --memory ended with its parent');
  node('-e', "import('odradek/testing').then(it => it.startCluster()).then(cluster => cluster.stop())");
  report('odradek/testing started a cluster');
} catch (error) {
  report(String((error as Error).stack));
  process.exitCode = 1;
} finally {
  for (const child of children) child.kill('SIGKILL');
}
