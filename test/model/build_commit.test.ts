import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { commitOf } from '../../scripts/build_commit.ts';

const skip = spawnSync('git', ['--version']).status !== 0 && 'this system has no git';

test('a build knows its commit in a checkout and in an archive, and never claims another', { skip }, t => {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-commit-'));
  t.after(() => fs.rmSync(root, { recursive: true }));
  const env = { PATH: process.env['PATH'] };
  const git = (...args: string[]) => execFileSync('git', args, { cwd: root, env, stdio: 'pipe' });
  const copy = path.join(root, 'copy');
  for (const folder of [copy, path.join(root, 'scripts')]) fs.mkdirSync(folder);
  fs.copyFileSync('.gitattributes', path.join(root, '.gitattributes'));
  fs.writeFileSync(path.join(root, 'scripts/archived_commit.txt'), '$Format:%H$\n');
  git('init');
  git('add', '.');
  git('-c', 'user.name=Test', '-c', 'user.email=test@example.com', 'commit', '-m', 'first');
  const head = git('rev-parse', 'HEAD').toString().slice(0, 10);
  assert.equal(commitOf(root, env), head);
  assert.equal(commitOf(root, { PATH: copy }), 'unknown');
  assert.equal(commitOf(copy, env), 'unknown');
  assert.equal(commitOf(copy, { ODRADEK_COMMIT: 'abcdef0' }), 'abcdef0');
  assert.throws(() => commitOf(copy, { ODRADEK_COMMIT: 'main' }), /must be the hash/);
  execFileSync('tar', ['-xf', '-'], { cwd: copy, input: git('archive', 'HEAD') });
  assert.equal(commitOf(copy, { PATH: copy }), head);
  fs.writeFileSync(path.join(root, 'scripts/new.ts'), '');
  assert.equal(commitOf(root, env), `${head}-dirty`);
});
