import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { FolderStore } from '../../src/io/stores/folder_store.ts';
import { keysOf, kindOf, STORE_CONTRACT } from './store_contract.ts';

const BYTES = Buffer.from('x');

function open(t: TestContext, timeoutMs?: number) {
  const parent = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-store-'));
  t.after(() => fs.rmSync(parent, { recursive: true, force: true }));
  const root = path.join(parent, 'store');
  return { parent, root, store: new FolderStore({ kind: 'folder', path: root }, timeoutMs) };
}

for (const [name, check] of Object.entries(STORE_CONTRACT))
  test(`a folder ${name}`, t => check(open(t).store));

test('a folder is listed in pages, in the order of keys', async t => {
  const { root, store } = open(t);
  const keys = ['a-1', 'a0', ...Array.from({ length: 1_100 }, (_, at) => `a/${at}`)].sort();
  fs.mkdirSync(path.join(root, 'a'), { recursive: true });
  for (const key of keys) fs.writeFileSync(path.join(root, key), '');
  assert.deepEqual(await keysOf(store, ''), keys);
});

test('a folder that has gone is neither empty nor created again', async t => {
  const { root, store } = open(t);
  await store.put('a/1', BYTES);
  fs.rmSync(root, { recursive: true });
  for (const call of [store.get('a/1'), store.list(''), store.put('a/2', BYTES), store.delete(['a/1'])]) {
    assert.match(String(await call), /is gone/);
  }
  assert.ok(!fs.existsSync(root));
});

test('no key leads out of the folder', async t => {
  const { parent, store } = open(t);
  fs.writeFileSync(path.join(parent, 'other'), 'kept');
  for (const call of [
    store.get('../other'),
    store.list('../'),
    store.put('../other', BYTES),
    store.delete(['../other']),
  ]) {
    assert.equal(kindOf(await call), 'refused');
  }
  assert.equal(fs.readFileSync(path.join(parent, 'other'), 'utf8'), 'kept');
});

test('temporary files of a crashed writer are removed, and those of a live one stay', async t => {
  const { root, store } = open(t);
  const folder = path.join(root, '.odradek-uploads');
  fs.mkdirSync(folder, { recursive: true });
  for (const name of ['live', 'old']) fs.writeFileSync(path.join(folder, name), '');
  fs.utimesSync(path.join(folder, 'old'), 1, 1);
  await store.put('a', BYTES);
  assert.deepEqual(fs.readdirSync(folder), ['live']);
});

test('calls to a hung folder time out, and leave threads to others', {
  skip: process.platform === 'win32',
}, async t => {
  const { root, store } = open(t, 100);
  fs.mkdirSync(root);
  const pipe = path.join(root, 'hung');
  execFileSync('mkfifo', [pipe]);
  const results = await Promise.all(Array.from({ length: 20 }, () => store.get('hung')));
  for (const result of results) assert.match(String(result), /no answer within/);
  const writer = await fs.promises.open(pipe, 'r+');
  t.after(() => writer.close());
});

test('on Windows, a folder waits for files that another program has open', async t => {
  const { root, store } = open(t);
  const platform = Object.getOwnPropertyDescriptor(process, 'platform')!;
  Object.defineProperty(process, 'platform', { value: 'win32' });
  t.after(() => Object.defineProperty(process, 'platform', platform));
  for (const name of ['link', 'rename', 'unlink'] as const) {
    const call = fs.promises[name];
    let isLocked = false;
    t.mock.method(fs.promises, name, (from: string, to: string) => {
      isLocked = !isLocked;
      return isLocked
        ? Promise.reject(Object.assign(new Error('locked'), { code: 'EBUSY' }))
        : call(from, to);
    });
  }
  assert.equal(await store.put('a', BYTES), undefined);
  assert.equal(await store.put('b', BYTES, { ifAbsent: true }), undefined);
  assert.equal(await store.delete(['a']), undefined);
  assert.deepEqual(await keysOf(store, ''), ['b']);
  assert.deepEqual(fs.readdirSync(path.join(root, '.odradek-uploads')), []);
});
