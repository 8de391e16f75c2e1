import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';

const MODULE = new URL('../../src/io/exit_process.ts', import.meta.url).href;

function exitsAfter(lines: string) {
  const source = `
    import dns from 'node:dns';
    import fs from 'node:fs';
    import { exitProcess } from '${MODULE}';
    process.on('exit', code => fs.writeSync(1, 'ends with ' + code));
    ${lines}
    setTimeout(() => exitProcess(7), 50);`;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['--import', 'tsx', '--input-type=module', '-e', source],
    {
      encoding: 'utf8',
      timeout: 60_000,
      killSignal: 'SIGKILL',
      env: { ...process.env, UV_THREADPOOL_SIZE: '1' },
    },
  );
  assert.deepEqual({ status, stdout, stderr }, { status: 7, stdout: 'ends with 7', stderr: '' });
}

test('a process ends with its code, after its listeners', () => exitsAfter(''));

test('a process ends while a DNS lookup hangs', {
  skip: (!('execve' in process) || process.platform === 'win32') && 'needs process.execve',
}, t => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-exit-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const pipe = path.join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  // A pipe without a writer holds the only thread, as a silent name server would.
  exitsAfter(`fs.open(${JSON.stringify(pipe)}, 'r', () => {}); dns.lookup('localhost', () => {});`);
});
