import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { SimulatedHandle } from '../../src/simulation/simulated_handle.ts';
import { ReplicaWorld, type ReplicaWorldOptions } from '../support/replica_world.ts';

const MIB = 2 ** 20;

/** Replicates 17 MB to one follower. @returns the parts of files that may leave the page cache, in MB */
async function uncached(options: ReplicaWorldOptions): Promise<number[][]> {
  const uncache = mock.method(SimulatedHandle.prototype, 'uncache');
  try {
    const world = await new ReplicaWorld({ brokers: 2, ...options }).start();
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
  const selector = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';
  for (const options of [
    { settings: ['replica.page.cache.bytes=-1'] },
    { settings: [`replica.selector.class=${selector}`] },
    { topic: { 'cleanup.policy': 'compact' } },
    { topic: { 'write.caching': 'true' } },
  ]) {
    assert.deepEqual(await uncached(options), [], JSON.stringify(options));
  }
});
