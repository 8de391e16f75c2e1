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
async function opened(folder: string, source: Buffer, mtimeMs = 1_000) {
  const cache = new CodeCache(folder, { mtimeMs, size: source.length });
  return { cache, code: await cache.read(Promise.resolve(source)) };
}

/** A folder of its own that has the code of SOURCE. */
async function kept() {
  const folder = path.join(root, `${++folders}`, 'made');
  const { cache } = await opened(folder, SOURCE);
  cache.write(CODE);
  const [name] = fs.readdirSync(folder);
  return { folder, cache, file: path.join(folder, name!) };
}

test('compiled code belongs to one source', async () => {
  const { folder } = await kept();
  assert.deepEqual((await opened(folder, SOURCE)).code, CODE);
  for (const other of ['ran()', 'running()']) {
    assert.equal((await opened(folder, Buffer.from(other))).code, undefined);
  }
  assert.equal((await opened(folder, SOURCE, 2_000)).code, undefined, 'changed after the build');
});

test('code that is cut short counts as missing', async () => {
  for (const damage of [
    (bytes: Buffer) => bytes.subarray(0, 3),
    (bytes: Buffer) => bytes.subarray(0, bytes.length - 1),
    () => Buffer.alloc(0),
  ]) {
    const { folder, file } = await kept();
    fs.writeFileSync(file, damage(fs.readFileSync(file)));
    const { cache, code } = await opened(folder, SOURCE);
    assert.equal(code, undefined);
    cache.write(CODE);
    assert.deepEqual((await opened(folder, SOURCE)).code, CODE);
  }
});

test('code that another user could have written counts as missing', {
  skip: process.platform === 'win32' && 'no modes',
}, async () => {
  const { folder, file } = await kept();
  fs.chmodSync(file, 0o620);
  assert.equal((await opened(folder, SOURCE)).code, undefined);
});

test('the cache does without a folder that cannot be made', async () => {
  const below = path.join((await kept()).file, 'below');
  (await opened(below, SOURCE)).cache.write(CODE);
  assert.equal((await opened(below, SOURCE)).code, undefined);
});

test('the cache has a limited number of files', async () => {
  const { folder } = await kept();
  for (let at = 0; at < 20; at++) (await opened(folder, Buffer.alloc(at))).cache.write(CODE);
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
