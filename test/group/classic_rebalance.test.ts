import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_PENDING_MEMBER_IDS } from '../../src/model/limits.ts';
import { ClassicConsumer } from './classic_consumer.ts';
import { errorOf, GROUP, GroupWorld, MINUTE_MS, REBALANCE_MS, SESSION_MS } from './group_world.ts';

test('a new group waits for more members, up to the rebalance timeout', async () => {
  const world = await GroupWorld.start();
  const first = await world.join({ rebalanceMs: 7_000 });
  await world.time.advance(2_999);
  const second = await world.join({ rebalanceMs: 7_000 });
  await world.time.advance(1);
  assert.ok(first.isWaiting, 'a new member did not extend the wait');
  await world.time.advance(2_999);
  const third = await world.join({ rebalanceMs: 7_000 });
  await world.time.advance(1);
  assert.ok(first.isWaiting, 'a third member did not extend the wait');
  // The rebalance timeout of 7 s has 1 s left.
  const fourth = await world.join({ rebalanceMs: 7_000 });
  await world.time.advance(999);
  assert.ok(first.isWaiting);
  await world.time.advance(1);
  for (const each of [first, second, third, fourth]) assert.equal(each.value?.generationId, 1);
  assert.equal(first.value?.members.length, 4);
  assert.equal(first.value?.leader, first.value?.memberId);
});

test('the first member gets its generation at once if the initial delay is 0', async () => {
  const world = await GroupWorld.start({ groupInitialRebalanceDelayMs: 0 });
  const only = await world.join();
  assert.deepEqual(
    [errorOf(only.value!), only.value?.generationId, only.value?.protocolName],
    ['NONE', 1, 'range'],
  );
});

test('all members rejoin when a new one joins, and are in the next generation', async () => {
  const world = await GroupWorld.start();
  const [one, two] = await world.stable({}, {});
  assert.equal(await world.state(), 'Stable');
  const third = await world.join();
  assert.equal(await world.heartbeat(one!), 'REBALANCE_IN_PROGRESS');
  const again = [await world.join({ memberId: one!.memberId })];
  assert.ok(third.isWaiting);
  again.push(await world.join({ memberId: two!.memberId }));
  assert.deepEqual(
    [...again, third].map(({ value }) => value?.generationId),
    [2, 2, 2],
  );
  await world.syncAll([again[0]!.value!, again[1]!.value!, third.value!]);
  assert.equal(await world.heartbeat(third.value!), 'NONE');
  assert.equal(await world.heartbeat(one!), 'ILLEGAL_GENERATION');
});

test('a member that does not rejoin within the longest rebalance timeout is removed', async () => {
  const world = await GroupWorld.start();
  const [one, two] = await world.stable({ rebalanceMs: 40_000, sessionMs: 60_000 }, { sessionMs: 60_000 });
  const third = await world.join({ sessionMs: 60_000 });
  await world.join({ memberId: two!.memberId, sessionMs: 60_000 });
  await world.time.advance(39_999);
  assert.ok(third.isWaiting);
  await world.time.advance(1);
  assert.equal(third.value?.generationId, 2);
  assert.equal(third.value?.leader, two!.memberId, 'the removed member is still leader');
  assert.equal(await world.heartbeat(one!), 'UNKNOWN_MEMBER_ID');
});

test('a static member that does not rejoin stays in the group until its session times out', async () => {
  const world = await GroupWorld.start();
  const members = [{ instance: 'i1', sessionMs: 60_000 }, { sessionMs: 60_000 }];
  const [, two] = await world.stable(...members);
  const third = await world.join({ sessionMs: 60_000 });
  const again = await world.join({ memberId: two!.memberId, sessionMs: 60_000 });
  await world.time.advance(REBALANCE_MS);
  assert.equal(third.value?.generationId, 2);
  assert.equal((await world.describe()).members.length, 3);
  await world.syncAll([again.value!, third.value!]);
  // The static member is removed since it has not sent SyncGroup.
  await world.time.advance(REBALANCE_MS);
  assert.equal((await world.describe()).members.length, 2);
});

test('a rebalance that no member joined in time waits again', async () => {
  const world = await GroupWorld.start();
  const members = [
    { instance: 'i1', sessionMs: 5 * MINUTE_MS },
    { instance: 'i2', sessionMs: 5 * MINUTE_MS },
  ];
  const [one, two] = await world.stable(...members);
  await world.join({ instance: 'i3' });
  const third = [{ memberId: '', groupInstanceId: 'i3', reason: null }];
  await world.time.run(world.coordinator.leave(GROUP, third));
  await world.time.advance(REBALANCE_MS);
  assert.equal(await world.state(), 'PreparingRebalance');
  assert.equal(await world.heartbeat(one!, { instance: 'i1' }), 'REBALANCE_IN_PROGRESS');
  const again = await world.join({ memberId: two!.memberId, instance: 'i2', sessionMs: 5 * MINUTE_MS });
  await world.time.advance(REBALANCE_MS - 1);
  assert.ok(again.isWaiting);
  await world.time.advance(1);
  assert.deepEqual([again.value?.generationId, again.value?.leader], [2, two!.memberId]);
});

test('a member without heartbeats is removed after its session timeout, and the others rebalance', async () => {
  const world = await GroupWorld.start();
  const [one, two] = await world.stable({}, { sessionMs: 20_000 });
  for (let beats = 0; beats < 3; beats++) {
    await world.time.advance(SESSION_MS - 1);
    assert.equal(await world.heartbeat(one!), 'NONE');
    assert.equal(await world.heartbeat(two!), 'NONE');
  }
  await world.time.advance(SESSION_MS - 1);
  assert.equal(await world.state(), 'Stable');
  await world.time.advance(1);
  assert.equal(await world.heartbeat(one!), 'UNKNOWN_MEMBER_ID');
  assert.equal(await world.heartbeat(two!), 'REBALANCE_IN_PROGRESS');
  const again = await world.join({ memberId: two!.memberId });
  assert.equal(again.value?.generationId, 2);
});

test('an offset commit restarts the session timeout of its member', async () => {
  const world = await GroupWorld.start();
  const [one] = await world.stable({});
  for (let commits = 0; commits < 3; commits++) {
    await world.time.advance(SESSION_MS - 1);
    assert.equal(await world.commit({ member: one! }), 'NONE');
  }
});

test('a waiting member needs no heartbeats, but a new one times out after five minutes', async () => {
  const world = await GroupWorld.start();
  const [one, two] = await world.stable({ rebalanceMs: 20 * MINUTE_MS }, { sessionMs: 20 * MINUTE_MS });
  const again = await world.join({ memberId: one!.memberId, rebalanceMs: 20 * MINUTE_MS });
  const third = await world.join({ rebalanceMs: 20 * MINUTE_MS });
  await world.time.advance(5 * MINUTE_MS - 1);
  assert.ok(third.isWaiting);
  await world.time.advance(1);
  assert.equal(errorOf(third.value!), 'UNKNOWN_MEMBER_ID');
  assert.ok(again.isWaiting);
  await world.join({ memberId: two!.memberId });
  assert.equal(again.value?.generationId, 2);
});

test('a rebalance waits for clients that were assigned an id, until their session times out', async () => {
  const world = await GroupWorld.start({ groupInitialRebalanceDelayMs: 0 });
  const only = await world.join({ sessionMs: 60_000 });
  await world.syncAll([only.value!]);
  const pending = await world.join({ version: 4, sessionMs: 7_000 });
  assert.equal(errorOf(pending.value!), 'MEMBER_ID_REQUIRED');
  assert.match(pending.value!.memberId, /^client-[0-9a-f]{8}-/);
  const again = await world.join({ memberId: only.value!.memberId, sessionMs: 60_000 });
  assert.ok(again.isWaiting, 'the rebalance did not wait for the pending client');
  await world.time.advance(7_000);
  assert.equal(again.value?.generationId, 2);
  const late = await world.join({ version: 4, memberId: pending.value!.memberId });
  assert.equal(errorOf(late.value!), 'UNKNOWN_MEMBER_ID');
});

test('the number of assigned ids whose clients have not joined is limited', async () => {
  const world = await GroupWorld.start();
  const requestId = async () => errorOf((await world.join({ version: 4, sessionMs: 6_000 })).value!);
  for (let assigned = 0; assigned < MAX_PENDING_MEMBER_IDS; assigned++) {
    assert.equal(await requestId(), 'MEMBER_ID_REQUIRED');
  }
  assert.equal(await requestId(), 'COORDINATOR_NOT_AVAILABLE');
  await world.time.advance(6_000);
  assert.equal(await requestId(), 'MEMBER_ID_REQUIRED');
});

test('a member that sends no SyncGroup within the rebalance timeout is removed', async () => {
  const world = await GroupWorld.start({ groupInitialRebalanceDelayMs: 1_000 });
  const joins = [await world.join({ sessionMs: 60_000 }), await world.join({ sessionMs: 60_000 })];
  await world.time.advance(2_000);
  const [one, two] = joins.map(({ value }) => value!);
  const waits = await world.sync(two!);
  await world.time.advance(REBALANCE_MS - 1_000);
  assert.ok(waits.isWaiting);
  assert.equal(await world.state(), 'CompletingRebalance');
  await world.time.advance(1_000);
  assert.equal(errorOf(waits.value!), 'REBALANCE_IN_PROGRESS');
  assert.equal(await world.heartbeat(one!), 'UNKNOWN_MEMBER_ID');
  assert.equal((await world.join({ memberId: two!.memberId })).value?.leader, two!.memberId);
});

test('a group is empty after its last member left, and has the initial delay again', async () => {
  const world = await GroupWorld.start();
  const [one] = await world.stable({});
  await world.leave(one!.memberId);
  assert.equal(await world.state(), 'Empty');
  const next = await world.join();
  await world.time.advance(2_999);
  assert.ok(next.isWaiting);
  await world.time.advance(1);
  assert.equal(next.value?.generationId, 3);
});

test('a client with an assigned id joins just when the last member has left', async () => {
  const world = await GroupWorld.start();
  const [last] = await world.stable({});
  const { memberId } = (await world.join({ version: 4 })).value!;
  const left = world.coordinator.leave(GROUP, [
    { memberId: last!.memberId, groupInstanceId: null, reason: null },
  ]);
  const next = await world.join({ version: 4, memberId });
  await left;
  assert.deepEqual(
    [errorOf(next.value!), next.value?.generationId, next.value?.leader],
    ['NONE', 2, memberId],
  );
});

test('a member joins after the only other one has left during the initial delay', async () => {
  const world = await GroupWorld.start();
  const { memberId } = (await world.join({ version: 4 })).value!;
  await world.join({ version: 4, memberId });
  await world.leave(memberId);
  assert.equal(await world.state(), 'PreparingRebalance');
  const next = await world.join({ offers: { roundrobin: ['events'] } });
  await world.time.advance(6_000);
  assert.deepEqual([errorOf(next.value!), next.value?.protocolName], ['NONE', 'roundrobin']);
});

test('a rebalance completes when the only missing member leaves', async () => {
  const world = await GroupWorld.start();
  const [one, two] = await world.stable({}, {});
  const third = await world.join();
  await world.join({ memberId: two!.memberId });
  assert.ok(third.isWaiting);
  await world.leave(one!.memberId);
  assert.equal(third.value?.generationId, 2);
});

test('a repeated JoinGroup fails the waiting one of the same member', async () => {
  const world = await GroupWorld.start();
  const [one, two] = await world.stable({}, {});
  const first = await world.join({ memberId: one!.memberId });
  const second = await world.join({ memberId: one!.memberId });
  assert.equal(errorOf(first.value!), 'REBALANCE_IN_PROGRESS');
  await world.join({ memberId: two!.memberId });
  assert.equal(second.value?.generationId, 2);
});

test('a full group refuses new members and lets its members rejoin', async () => {
  const world = await GroupWorld.start({ groupMaxSize: 2 });
  const [one, two] = await world.stable({}, {});
  assert.equal(errorOf((await world.join()).value!), 'GROUP_MAX_SIZE_REACHED');
  const again = [
    await world.join({ memberId: one!.memberId }),
    await world.join({ memberId: two!.memberId }),
  ];
  assert.deepEqual(
    again.map(({ value }) => value?.generationId),
    [2, 2],
  );
});

test('a restarted static member gets its assignment without a rebalance', async () => {
  const world = await GroupWorld.start();
  const [leader, follower] = await world.stable({ instance: 'i1' }, { instance: 'i2' });
  const back = await world.join({ instance: 'i2', version: 9 });
  assert.deepEqual(
    [back.value?.generationId, back.value?.leader, back.value?.skipAssignment ?? false, back.value?.members],
    [1, leader!.memberId, false, []],
  );
  const synced = await world.sync(back.value!, { instance: 'i2' });
  assert.equal(synced.value?.assignment.toString(), `to ${follower!.memberId}`);
  assert.equal(await world.heartbeat(follower!, { instance: 'i2' }), 'FENCED_INSTANCE_ID');
  assert.equal(await world.heartbeat(leader!, { instance: 'i1' }), 'NONE');

  const leads = await world.join({ instance: 'i1', version: 9 });
  assert.deepEqual([leads.value?.skipAssignment, leads.value?.members.length], [true, 2]);
  assert.equal(await world.state(), 'Stable');
});

test('a restarted static member causes a rebalance only if it has other topics', async () => {
  const world = await GroupWorld.start({ groupInitialRebalanceDelayMs: 0 });
  const deploy = async (...topics: string[]) => {
    const consumer = new ClassicConsumer(world, { name: 'app', instance: 'pod-0', topics }, assert.fail);
    for (let step = 0; step < 4; step++) await consumer.step();
    return [consumer.generation, ...[...consumer.owned].filter(name => name.endsWith('-0')).sort()];
  };
  assert.deepEqual(await deploy('orders'), [1, 'orders-0']);
  assert.deepEqual(await deploy('orders', 'refunds'), [2, 'orders-0', 'refunds-0']);
  assert.deepEqual(await deploy('refunds', 'orders'), [2, 'orders-0', 'refunds-0']);
  assert.deepEqual(await deploy('refunds'), [3, 'refunds-0']);
  assert.deepEqual(await deploy('returns'), [4, 'returns-0']);
});

test('the waiting JoinGroup of a replaced static member is fenced', async () => {
  const world = await GroupWorld.start();
  const first = await world.join({ instance: 'i1' });
  const second = await world.join({ instance: 'i1' });
  assert.equal(errorOf(first.value!), 'FENCED_INSTANCE_ID');
  await world.time.advance(6_000);
  assert.equal(second.value?.generationId, 1);
  assert.equal(second.value?.members.length, 1);
});
