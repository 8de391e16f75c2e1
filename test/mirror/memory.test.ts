import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import v8 from 'node:v8';
import vm from 'node:vm';
import { TwoClusters } from './two_clusters.ts';

v8.setFlagsFromString('--expose-gc');
const collectGarbage = vm.runInNewContext('gc') as () => void;

test("a partition that waits for its followers does not keep the source's responses in memory", async () => {
  const both = await TwoClusters.start();
  await both.mirror();
  const replica = both.replica('orders');
  const append = replica.appendImported.bind(replica);
  const responses: WeakRef<object>[] = [];
  const waiters: unknown[] = [];
  Object.assign(replica, {
    whenCommitted: (_: bigint, done: unknown) => waiters.push(done),
    appendImported: (records: Buffer) => {
      responses.push(new WeakRef(records.buffer));
      return append(Buffer.from(records));
    },
  });
  for (let round = 0; round < 8; round++) {
    await both.write('orders', 1, { bytes: 100_000 });
    await both.world.time.advance(600);
  }
  await setImmediate();
  collectGarbage();
  assert.equal(waiters.length, 8);
  assert.equal(responses.slice(0, -1).filter(each => each.deref() !== undefined).length, 0);
});
