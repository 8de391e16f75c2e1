import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import type { ObjectStore, StoreFailure } from '../../src/model/object_store.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { checkStore } from '../../src/store/check_store.ts';

const MIB = 1024 * 1024;

export const kindOf = (result: unknown) => (result as StoreFailure | undefined)?.kind;

async function* chunksOf(...chunks: (Uint8Array | Failure | Error)[]) {
  for (const chunk of chunks) {
    if (chunk instanceof Error) throw chunk;
    yield chunk;
  }
}

export async function keysOf(store: ObjectStore, prefix: string, after?: string): Promise<string[]> {
  const page = await store.list(prefix, after);
  assert.ok(!failed(page), String(page));
  const keys = page.objects.map(({ key }) => key);
  return page.next === undefined ? keys : [...keys, ...(await keysOf(store, prefix, page.next))];
}

/** The behaviour of every object store. Each case gets an empty one. */
export const STORE_CONTRACT: Record<string, (store: ObjectStore) => Promise<void>> = {
  'passes the check, which leaves nothing': async store => {
    assert.equal(await checkStore(store, new SeededRandom(1), { conditionalPut: true }), undefined);
    assert.deepEqual(await keysOf(store, ''), []);
  },
  'reads objects and ranges': async store => {
    const key = 'a b/ü+%&.log';
    assert.equal(kindOf(await store.get(key)), 'missing');
    assert.equal(await store.put(key, Buffer.from('old')), undefined);
    assert.equal(await store.put(key, Buffer.from('-0123456789').subarray(1)), undefined);
    assert.equal(String(await store.get(key)), '0123456789');
    assert.equal(String(await store.get(key, { position: 2, length: 3 })), '234');
    assert.equal(String(await store.get(key, { position: 8, length: 5 })), '89');
    assert.equal(String(await store.get(key, { position: 10, length: 5 })), '');
    assert.deepEqual(await keysOf(store, ''), [key]);
  },
  'lets one of several conditional writers win': async store => {
    const results = await Promise.all(
      [0, 1, 2].map(writer => store.put('owner/1', Buffer.from([writer]), { ifAbsent: true })),
    );
    assert.deepEqual(results.map(kindOf).sort(), ['exists', 'exists', undefined]);
    assert.deepEqual(await store.get('owner/1'), Buffer.from([results.indexOf(undefined)]));
  },
  'lists by prefix, after a key, and deletes': async store => {
    const keys = ['a/1', 'a/2/x', 'a/2/y', 'a/3', 'ab/1', 'b'];
    for (const key of [...keys].reverse()) await store.put(key, Buffer.from(key));
    assert.deepEqual(await keysOf(store, ''), keys);
    assert.deepEqual(await keysOf(store, 'a/'), keys.slice(0, 4));
    assert.deepEqual(await keysOf(store, 'a', 'a/2/x'), keys.slice(2, 5));
    assert.deepEqual(await keysOf(store, 'a/', 'a/25'), ['a/3']);
    assert.deepEqual(await keysOf(store, 'none/'), []);
    assert.equal(await store.delete(['a/2/x', 'none/1', 'a/2/y', 'b']), undefined);
    assert.deepEqual(await keysOf(store, ''), ['a/1', 'a/3', 'ab/1']);
  },
  'uploads objects of any size': async store => {
    for (const size of [0, 100, 8 * MIB, 16 * MIB + 1]) {
      const bytes = randomBytes(size);
      assert.equal(await store.upload('big', chunksOf(bytes.subarray(0, 7), bytes.subarray(7))), undefined);
      const read = await store.get('big');
      assert.ok(!failed(read) && read.equals(bytes), `${size} bytes`);
    }
  },
  'keeps nothing of a cancelled upload': async store => {
    const failure = new Failure(Errors.NOT_LEADER_OR_FOLLOWER, 'The leader has changed');
    assert.equal(await store.upload('big', chunksOf(Buffer.alloc(9 * MIB), failure)), failure);
    await assert.rejects(store.upload('big', chunksOf(Buffer.alloc(9 * MIB), new Error('EIO'))), /EIO/);
    assert.deepEqual(await keysOf(store, ''), []);
  },
  'fails running and later calls when it is closed': async store => {
    const running = store.get('a');
    store.close();
    assert.deepEqual([await running, await store.get('a')].map(kindOf), ['unavailable', 'unavailable']);
  },
};
