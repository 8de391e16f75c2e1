import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertOffsetOrder } from '../../src/log/offset_order.ts';
import { asLeaderEpoch, asNodeId, asOffset } from '../../src/model/ids.ts';
import type { RecordGuardians } from '../../src/replica/followed_partition.ts';
import { FollowedPartition } from '../../src/replica/followed_partition.ts';
import { ok } from '../support/log_world.ts';
import { NODE, PartitionWorld, producerBatch, stateOf } from '../support/partition_world.ts';

const OTHER = asNodeId(2);
const ALL = { requiredAcks: -1, origin: 'client' } as const;

/** A former leader with the committed offsets 0 to 2 and the uncommitted offset 3, which follows broker 2. */
async function follower(isr = [OTHER, NODE]) {
  const world = new PartitionWorld({ syncMs: 5 });
  const partition = await world.leading();
  ok(partition.append(producerBatch({ count: 3 }), ALL));
  await world.time.advance(20);
  ok(partition.append(producerBatch(), ALL));
  partition.apply(
    stateOf({
      leader: OTHER,
      leaderEpoch: asLeaderEpoch(2),
      partitionEpoch: 1,
      replicas: [NODE, OTHER],
      isr,
    }),
  );
  return { world, partition };
}

test('an in-sync follower truncates uncommitted records', async () => {
  const { world, partition } = await follower();
  await world.time.run(partition.asFollower.truncateTo(partition.role, asOffset(3n)));
  assert.equal(world.log.endOffset, 3n);
});

test('an in-sync follower stops instead of truncating committed records', async () => {
  const { world, partition } = await follower();
  await assert.rejects(
    partition.asFollower.truncateTo(partition.role, asOffset(0n)),
    /committed offsets 0 to 2 without an unclean election/,
  );
  assert.equal(world.log.endOffset, 4n);
});

test('a follower truncates committed records after an unclean election', async () => {
  const { world, partition } = await follower([OTHER]);
  await world.time.run(partition.asFollower.truncateTo(partition.role, asOffset(0n)));
  assert.equal(world.log.endOffset, 0n);
});

test('a follower does not start over inside its log, and a leader truncates nothing', async () => {
  const { partition } = await follower();
  await assert.rejects(
    new FollowedPartition(partition, {} as RecordGuardians).startOverAt(asOffset(1n)),
    /before its end 4/,
  );
  const leader = await new PartitionWorld().leading();
  await assert.rejects(leader.asFollower.truncateTo(leader.role, asOffset(0n)), /truncated by its leader/);
});

test('leader epochs only rise, and each has one leader', async () => {
  const { world, partition } = await follower();
  for (const epoch of [1, 2]) {
    const state = stateOf({ leaderEpoch: asLeaderEpoch(epoch), partitionEpoch: 2 });
    assert.throws(() => partition.apply(state), /after leader 2 in epoch 2/);
  }
  world.log.beginLeaderEpoch(asLeaderEpoch(3));
  assert.throws(
    () =>
      world.log.appendAsLeader(producerBatch().buffer, { leaderEpoch: asLeaderEpoch(2), origin: 'client' }),
    /in leader epoch 2, after 3/,
  );
});

test('log start, last stable offset, high watermark and end keep their order', () => {
  const at = asOffset(5n);
  const log = {
    name: 'events-0',
    logStartOffset: at,
    lastStableOffset: at,
    highWatermark: at,
    endOffset: at,
  };
  assertOffsetOrder(log);
  for (const key of ['logStartOffset', 'lastStableOffset', 'highWatermark']) {
    assert.throws(() => assertOffsetOrder({ ...log, [key]: 6n }), /out of order/, key);
  }
});
