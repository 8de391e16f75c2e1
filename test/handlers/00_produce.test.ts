import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Produce } from '../../src/messages/00_produce.ts';
import { ApiVersions } from '../../src/messages/18_api_versions.ts';
import { DeleteTopics } from '../../src/messages/20_delete_topics.ts';
import { ERROR_NAMES, type ErrorCode } from '../../src/model/error_codes.ts';
import { orThrow } from '../../src/model/failure.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { ClusterWorld } from '../support/cluster_world.ts';
import { batchOf, from } from '../support/log_world.ts';

const TOPIC = 'orders';

async function start(settings: readonly string[] = []): Promise<ClusterWorld> {
  const world = new ClusterWorld({ combined: 3, settings });
  await world.start();
  return world;
}

const topicAt = (world: ClusterWorld, id: number) =>
  world.machine(id).services?.metadata.image.topics.byName(TOPIC);
const replicaAt = (world: ClusterWorld, id: number) =>
  orThrow(world.machine(id).services!.replicas.partition(TOPIC, asPartitionIndex(0)));

/** Waits for a running leader. */
async function leaderOf(world: ClusterWorld): Promise<number> {
  const find = () =>
    world.all.find(({ services }) =>
      [...(services?.replicas.partitions() ?? [])].some(each => each.topic === TOPIC && each.isLeader),
    );
  await world.until(() => find() !== undefined);
  return find()!.id;
}

async function create(world: ClusterWorld): Promise<number> {
  await world.createTopic(1, TOPIC, { replicas: 3, configs: { 'min.insync.replicas': '2' } });
  return await leaderOf(world);
}

/** Sends a batch of producer 7. @returns the name of the error */
async function send(world: ClusterWorld, id: number, sequence: number, maxVersion = 12): Promise<string> {
  const timestamp = BigInt(world.machine(id).clock.nowMs());
  const partitionData = [{ index: 0, records: [batchOf('v', { ...from(7n, sequence), timestamp })] }];
  const topicData = [{ name: TOPIC, partitionData }];
  const { responses } = await world.ask(
    id,
    Produce,
    { transactionalId: null, acks: -1, timeoutMs: 20_000, topicData },
    { maxVersion },
  );
  return ERROR_NAMES.get(responses[0]!.partitionResponses[0]!.errorCode as ErrorCode)!;
}

async function sendAll(world: ClusterWorld, id: number, ...sequences: number[]): Promise<string[]> {
  const answers: string[] = [];
  for (const sequence of sequences) answers.push(await send(world, id, sequence));
  return answers;
}

const AGAIN = 'NOT_ENOUGH_REPLICAS';

test('the second batch waits for a first one that came before the topic existed', async () => {
  const world = await start();
  for (const { id } of world.all) assert.equal(await send(world, id, 0), 'UNKNOWN_TOPIC_OR_PARTITION');
  const leader = await create(world);
  assert.deepEqual(await sendAll(world, leader, 1, 2, 0, 1), [AGAIN, AGAIN, 'NONE', 'NONE']);
});

test('the second batch waits for a first one that the broker refused before it led', async () => {
  const world = await start();
  const old = await create(world);
  for (const { id } of world.all.filter(each => each.id !== old))
    assert.equal(await send(world, id, 0), 'NOT_LEADER_OR_FOLLOWER');
  await world.time.run(world.machine(old).stop());
  const leader = await leaderOf(world);
  assert.deepEqual(await sendAll(world, leader, 1, 2, 0, 1), [AGAIN, AGAIN, 'NONE', 'NONE']);
});

test('the second batch waits for a first one that another broker refused', async () => {
  const world = await start();
  const leader = await create(world);
  assert.equal(await send(world, (leader % 3) + 1, 0), 'NOT_LEADER_OR_FOLLOWER');
  assert.deepEqual(await sendAll(world, leader, 1, 2, 0, 1, 2), [AGAIN, AGAIN, 'NONE', 'NONE', 'NONE']);
  assert.equal(replicaAt(world, leader).log!.endOffset, 3n);
});

for (const [software, answer] of [
  ['librdkafka', AGAIN],
  ['confluent-kafka-python', AGAIN],
  ['apache-kafka-java', AGAIN],
  ['sarama', 'NONE'],
  ['unknown', 'NONE'],
] as const)
  test(`a second batch of ${software} gets ${answer} after another broker refused the first`, async () => {
    const world = await start();
    const leader = await create(world);
    await world.ask(leader, ApiVersions, { clientSoftwareName: software, clientSoftwareVersion: '1' });
    assert.equal(await send(world, (leader % 3) + 1, 0), 'NOT_LEADER_OR_FOLLOWER');
    assert.equal(await send(world, leader, 1), answer);
  });

for (const [client, version, answer] of [
  ['@platformatic/kafka', 11, AGAIN],
  ['kafkajs', 7, 'OUT_OF_ORDER_SEQUENCE_NUMBER'],
] as const)
  test(`${client}, which announces no name, gets ${answer} for a gap at a new leader`, async () => {
    const world = await start();
    const old = await create(world);
    assert.equal(await send(world, old, 0), 'NONE');
    await world.time.run(world.machine(old).stop());
    const leader = await leaderOf(world);
    await world.ask(leader, ApiVersions, { clientSoftwareName: 'unknown', clientSoftwareVersion: '1' });
    assert.equal(await send(world, leader, 2, version), answer);
  });

test('a producer whose state has expired continues at once, and at a new leader with its retry', async () => {
  const world = await start([
    'producer.id.expiration.ms=5000',
    'producer.id.expiration.check.interval.ms=1000',
  ]);
  const old = await create(world);
  for (const sequence of [0, 1]) {
    assert.equal(await send(world, old, sequence), 'NONE');
    await world.until(
      () => world.all.every(({ id }) => replicaAt(world, id).log!.producerCount === 0),
      60_000,
    );
  }
  await world.time.run(world.machine(old).stop());
  assert.deepEqual(await sendAll(world, await leaderOf(world), 2, 2, 3), [AGAIN, 'NONE', 'NONE']);
});

test('a producer continues in a topic that was deleted and created again', async () => {
  const world = await start();
  assert.equal(await send(world, await create(world), 0), 'NONE');
  await world.ask(1, DeleteTopics, { topics: [], topicNames: [TOPIC], timeoutMs: 20_000 }, { maxVersion: 5 });
  await world.until(() => world.all.every(({ id }) => topicAt(world, id) === undefined));
  assert.deepEqual(await sendAll(world, await create(world), 1, 1, 2), [AGAIN, 'NONE', 'NONE']);
});
