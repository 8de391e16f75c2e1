import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advanceChains } from '../../src/backup/write/plan_chains.ts';
import { asLeaderEpoch, asNodeId, asPartitionIndex } from '../../src/model/ids.ts';
import { Pacer } from '../../src/model/pacer.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

test('the chains of many partitions advance in steps', async () => {
  const time = new SimulatedTime();
  const partitions = Array.from({ length: 1_000 }, (_, index) => ({
    topic: 'orders',
    topicId: ZERO_UUID,
    index: asPartitionIndex(index),
    leader: asNodeId(1),
    leaderEpoch: asLeaderEpoch(0),
  }));
  const pacer = new Pacer(new SimulatedClock(time), { workMs: 0 });
  const { chains } = await time.run(advanceChains(new Map(), partitions, [], pacer));
  assert.equal(chains.size, partitions.length);
  assert.ok(time.executedCount >= 10, `${time.executedCount} pauses`);
});
