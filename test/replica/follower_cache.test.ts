import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { BufferPool } from '../../src/model/buffer_pool.ts';
import { SimulatedHandle } from '../../src/simulation/simulated_handle.ts';
import { BareReplicas, type BareReplicasOptions } from '../support/bare_replicas.ts';
import fc from '../support/properties.ts';

const MIB = 2 ** 20;
const SELECTOR = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';

/** Replicates 17 MB to one follower. @returns the parts of files that may leave the page cache, in MB */
async function uncached(options: BareReplicasOptions): Promise<number[][]> {
  const uncache = mock.method(SimulatedHandle.prototype, 'uncache');
  try {
    const world = await new BareReplicas({ brokers: 2, ...options }).start();
    await world.time.advance(1_000);
    for (let round = 0; round < 34; round++) {
      world.leader().produce('v', 0, { valueBytes: MIB / 2 });
      await world.time.advance(50);
    }
    assert.equal(world.machine(2).partition().log!.endOffset, 34n);
    return uncache.mock.calls.map(call => (call.arguments as number[]).map(bytes => bytes / MIB));
  } finally {
    uncache.mock.restore();
  }
}

test('only the follower lets older records leave the page cache, each part once', async () => {
  assert.deepEqual(await uncached({}), [
    [0, 4],
    [4, 4],
    [8, 4],
  ]);
  assert.deepEqual(await uncached({ settings: [`replica.page.cache.bytes=${10 * MIB}`] }), [[0, 4]]);
});

test('a follower keeps records in the page cache that are read, or not on the disk yet', async () => {
  for (const options of [
    { settings: ['replica.page.cache.bytes=-1'] },
    { settings: [`replica.selector.class=${SELECTOR}`] },
    { topic: { 'cleanup.policy': 'compact' } },
    { topic: { 'write.caching': 'true' } },
  ]) {
    assert.deepEqual(await uncached(options), [], JSON.stringify(options));
  }
});

/** Lets pools overwrite what they get back, as the next response would. @returns how often they got memory back */
async function withOverwrites(work: () => Promise<void>): Promise<number> {
  const { give } = BufferPool.prototype;
  let count = 0;
  const overwrite = mock.method(BufferPool.prototype, 'give', function (this: BufferPool, bytes: Buffer) {
    if (this.owns(bytes)) {
      Buffer.from(bytes.buffer).fill(0xdb);
      count++;
    }
    give.call(this, bytes);
  });
  try {
    await work();
    return count;
  } finally {
    overwrite.mock.restore();
  }
}

/** Produces rounds of batches with these sizes to two partitions, and compares the follower's records with them. */
async function replicate(
  rounds: readonly (readonly number[])[],
  options: BareReplicasOptions = {},
): Promise<void> {
  const world = await new BareReplicas({ brokers: 2, partitions: 2, ...options }).start();
  world.elect(1, 1);
  await world.time.advance(1_000);
  const expected: string[][] = [[], []];
  for (const [round, sizes] of rounds.entries()) {
    for (const [at, valueBytes] of sizes.entries()) {
      const [index, value] = [at % 2, `v${round}-${at}`];
      world.leader(index).produce(value, index, { valueBytes });
      expected[index]!.push(value);
    }
    await world.time.advance(100);
    for (const [index, values] of expected.entries()) {
      assert.deepEqual([...(await world.machine(2).values(index)).values()], values);
    }
  }
}

test('a follower has the right records, although the next response uses their memory', async () => {
  const size = fc.constantFrom(100, 10_000, 30_000, 200_000);
  const rounds = fc.array(fc.array(size, { minLength: 1, maxLength: 4 }), { minLength: 2, maxLength: 6 });
  const count = await withOverwrites(() =>
    fc.assert(
      fc.asyncProperty(rounds, each => replicate(each)),
      { numRuns: 25 },
    ),
  );
  assert.ok(count > 0);
});

test('a follower whose records are read keeps the memory of responses', async () => {
  const settings = [`replica.selector.class=${SELECTOR}`];
  assert.equal(await withOverwrites(() => replicate([[200_000], [200_000]], { settings })), 0);
});

test('a new replica of a log that starts inside a large batch gets the right records', async () => {
  const count = await withOverwrites(async () => {
    const world = await new BareReplicas({ brokers: 3 }).start();
    world.reassign([1, 2]);
    await world.time.advance(1_000);
    world.leader().produce('first', 0, { count: 20, valueBytes: 10_000 });
    await world.time.advance(100);
    await world.time.run(world.leader().deleteRecords(10n));
    world.reassign([1, 3]);
    await world.until(() => world.partition().isr.some(id => id === 3), 'broker 3 is in sync', 10_000);
    assert.deepEqual([...(await world.machine(3).values()).values()], ['first']);
  });
  assert.equal(count, 2);
});
