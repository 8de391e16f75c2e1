import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { CodeCache, codeFolder } from '../../src/cli/code_cache.ts';

const root = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-code-'));
after(() => fs.rmSync(root, { recursive: true, force: true }));

const SOURCE = Buffer.from('run()');
const CODE = Buffer.from('compiled');
let folders = 0;

/** A cache that has read what is kept for a source, and that. */
function opened(folder: string, source: Buffer) {
  const cache = new CodeCache(folder, source);
  return { cache, code: cache.read() };
}

/** A folder of its own that has the code of SOURCE. */
function kept() {
  const folder = path.join(root, `${++folders}`, 'made');
  const { cache } = opened(folder, SOURCE);
  cache.write(CODE);
  const [name] = fs.readdirSync(folder);
  return { folder, cache, file: path.join(folder, name!) };
}

test('compiled code belongs to one source', () => {
  const { folder } = kept();
  assert.deepEqual(opened(folder, SOURCE).code, CODE);
  for (const other of ['ran()', 'running()']) {
    assert.equal(opened(folder, Buffer.from(other)).code, undefined);
  }
});

test('code that is damaged or truncated counts as missing', () => {
  for (const damage of [
    (bytes: Buffer) => bytes.subarray(0, 3),
    (bytes: Buffer) => bytes.subarray(0, bytes.length - 1),
    () => Buffer.alloc(0),
    (bytes: Buffer) => bytes.fill(0),
    (bytes: Buffer) => bytes.fill(bytes[2]! ^ 1, 2, 3),
  ]) {
    const { folder, file } = kept();
    fs.writeFileSync(file, damage(fs.readFileSync(file)));
    const { cache, code } = opened(folder, SOURCE);
    assert.equal(code, undefined);
    cache.write(CODE);
    assert.deepEqual(opened(folder, SOURCE).code, CODE);
  }
});

test('code that another user could have written counts as missing', {
  skip: process.platform === 'win32' && 'no modes',
}, () => {
  const { folder, file } = kept();
  fs.chmodSync(file, 0o620);
  assert.equal(opened(folder, SOURCE).code, undefined);
});

test('the cache does without a folder that cannot be made', () => {
  const below = path.join(kept().file, 'below');
  opened(below, SOURCE).cache.write(CODE);
  assert.equal(opened(below, SOURCE).code, undefined);
});

test('the cache has a limited number of files', () => {
  const { folder } = kept();
  for (let at = 0; at < 20; at++) opened(folder, Buffer.alloc(at)).cache.write(CODE);
  assert.equal(fs.readdirSync(folder).length, 8);
});

test('the folder is that of the unit or of the user, and none when Node keeps no code either', () => {
  const user = { HOME: '/home/ada' };
  assert.equal(codeFolder(user), path.join('/home/ada', '.cache', 'odradek'));
  assert.equal(codeFolder({ ...user, XDG_CACHE_HOME: '/cache' }), path.join('/cache', 'odradek'));
  assert.equal(codeFolder({ ...user, CACHE_DIRECTORY: '/var/cache/odradek:/b' }), '/var/cache/odradek');
  assert.equal(codeFolder({ ...user, NODE_DISABLE_COMPILE_CACHE: '1' }), undefined);
  assert.equal(codeFolder({}), undefined);
});
