/* The connections of members to their coordinator: when they close, and when it shuts down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { FindCoordinator } from '../../src/messages/10_find_coordinator.ts';
import { ConsumerGroupHeartbeat } from '../../src/messages/68_consumer_group_heartbeat.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { PeerClient } from '../../src/peers/peer_client.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { BROKER_PORT, ClusterWorld } from '../support/cluster_world.ts';
import { ok } from '../support/log_world.ts';

const GROUP = 'group';
const LINGER_MS = 6_000;

/** A cluster, and a group with one member on a connection of its own. */
async function start(settings: readonly string[] = [], combined = 3) {
  const world = new ClusterWorld({ combined, settings: ['offsets.topic.num.partitions=1', ...settings] });
  await world.start();
  await world.createTopic(1, 'events', { partitions: 3, replicas: combined });
  const find = () => world.ask(1, FindCoordinator, { key: GROUP, coordinatorKeys: [] }, { maxVersion: 3 });
  await find();
  await world.time.advance(2_000);
  const coordinator = world.machine((await find()).nodeId);
  const clock = new SimulatedClock(world.time);
  const client = new PeerClient({
    network: world.network.host('member').open(clock),
    clock,
    clientId: 'member',
  });
  const endpoint = { host: coordinator.host, port: BROKER_PORT };
  const join = { groupId: GROUP, memberId: 'a', memberEpoch: 0, rebalanceTimeoutMs: 60_000 };
  const heartbeat = async () => {
    const request = { ...join, subscribedTopicNames: ['events'], topicPartitions: [] };
    const sent = client.send(endpoint, ConsumerGroupHeartbeat, request, { timeoutMs: 1_000 });
    return ok(await world.time.run(sent)).errorCode;
  };
  assert.equal(await heartbeat(), Errors.NONE);
  const memberCount = () => [...coordinator.services!.groups.shards[0]!.groups][0]!.memberCount;
  const stop = () => {
    const startedMs = world.time.nowMs;
    return coordinator.stop().then(() => world.time.nowMs - startedMs);
  };
  return { world, coordinator, client, heartbeat, memberCount, stop };
}

test('a member that closes its connection is removed only with the setting', async () => {
  for (const [settings, left] of [
    [[], 1],
    [['group.disconnect.timeout.ms=2000'], 0],
  ] as const) {
    const { client, memberCount, world } = await start(settings);
    client.close();
    await world.time.advance(1_900);
    assert.equal(memberCount(), 1);
    await world.time.advance(300);
    assert.equal(memberCount(), left);
  }
});

test('a member stays if the broker closes its idle connection', async () => {
  const { coordinator, memberCount, world } = await start([
    'group.disconnect.timeout.ms=2000',
    'connections.max.idle.ms=5000',
  ]);
  await world.time.advance(20_000);
  assert.deepEqual([...coordinator.broker!.parts.listeners.applications()], []);
  assert.equal(memberCount(), 1);
});

test('a coordinator that shuts down answers until its member has been sent on', async () => {
  const { coordinator, heartbeat, stop, world } = await start();
  await world.createTopic(1, 'unreplicated', { partitions: 3, replicas: 1 });
  const stopped = stop();
  await world.time.advance(3_000);
  const { brokers, topics } = await world.metadata(coordinator.id, 'events');
  assert.equal(brokers.length, 3);
  assert.ok(topics[0]!.partitions.every(({ leaderId }) => leaderId !== coordinator.id));
  assert.equal(await heartbeat(), Errors.NOT_COORDINATOR);
  await world.time.advance(800);
  assert.equal(await heartbeat(), Errors.NOT_COORDINATOR, 'it answers while the member rejoins');
  const tookMs = await world.time.run(stopped);
  assert.ok(tookMs < 5_000, `${tookMs} ms`);
});

test('a coordinator that shuts down does not wait for a member that has closed its connection', async () => {
  const { client, heartbeat, stop, world } = await start();
  const stopped = stop();
  await world.time.advance(3_000);
  assert.equal(await heartbeat(), Errors.NOT_COORDINATOR);
  client.close();
  const tookMs = await world.time.run(stopped);
  assert.ok(tookMs < 3_800, `${tookMs} ms`);
});

test('a silent member delays a shutdown by controlled.shutdown.linger.ms', async () => {
  for (const [settings, lingerMs] of [
    [[], LINGER_MS],
    [['controlled.shutdown.linger.ms=0'], 0],
  ] as const) {
    const { stop, world } = await start(settings);
    const tookMs = await world.time.run(stop());
    assert.ok(tookMs >= lingerMs && tookMs < lingerMs + 1_000, `${tookMs} ms`);
  }
});

test('a consumer can repeat a fetch at a broker that has just handed its partitions over', async () => {
  const { client, coordinator, stop, world } = await start();
  client.close();
  const { topics } = await world.metadata(coordinator.id, 'events');
  const { partitionIndex } = topics[0]!.partitions.find(({ leaderId }) => leaderId === coordinator.id)!;
  const partitions = [{ partition: partitionIndex, fetchOffset: 0n, partitionMaxBytes: 1_000 }];
  const request = {
    maxWaitMs: 5_000,
    minBytes: 1,
    forgottenTopicsData: [],
    topics: [{ topic: 'events', partitions }],
  };
  const fetch = async () =>
    (await world.ask(coordinator.id, Fetch, request, { maxVersion: 12 })).responses[0]!.partitions[0]!
      .errorCode;
  assert.equal(await fetch(), Errors.NONE);
  const stopped = stop();
  await world.time.advance(1_500);
  assert.equal(await fetch(), Errors.NONE);
  const tookMs = await world.time.run(stopped);
  assert.ok(tookMs < 3_000, `${tookMs} ms`);
});

test('a broker does not linger if it is the only one', async () => {
  const { stop, world } = await start([], 1);
  const tookMs = await world.time.run(stop());
  assert.ok(tookMs < 1_000, `${tookMs} ms`);
});

test('nodes that all stop at once do not linger', async () => {
  const { world } = await start();
  const startedMs = world.time.nowMs;
  await world.time.run(Promise.all(world.all.map(machine => machine.stop())));
  assert.ok(world.time.nowMs - startedMs < LINGER_MS / 2, `${world.time.nowMs - startedMs} ms`);
});
