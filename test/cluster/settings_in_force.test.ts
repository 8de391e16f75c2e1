/* The effects of settings and quotas, which are changed by requests of an administrator, on requests of clients. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Produce } from '../../src/messages/00_produce.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { ListOffsets } from '../../src/messages/02_list_offsets.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { IncrementalAlterConfigs } from '../../src/messages/44_incremental_alter_configs.ts';
import { AlterClientQuotas } from '../../src/messages/49_alter_client_quotas.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { PeerClient } from '../../src/peers/peer_client.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { BROKER_PORT, ClusterWorld } from '../support/cluster_world.ts';

const TOPIC = 'kept';
/** The last version with topic names instead of topic ids. */
const BY_NAME = { maxVersion: 12 };
const ALL = -1;
const EARLIEST = -2n;
const SET = 0;
const TOPIC_RESOURCE = 2;
const BROKER_RESOURCE = 4;
/** The client id of all requests. */
const CLIENT = 'test';

async function started(settings: readonly string[] = []): Promise<ClusterWorld> {
  const world = new ClusterWorld({ combined: 3, settings });
  await world.start();
  await world.until(() => world.active !== undefined);
  return world;
}

async function leaderOf(world: ClusterWorld, topic = TOPIC): Promise<number> {
  return (await world.metadata(world.active!.id, topic)).topics[0]!.partitions[0]!.leaderId;
}

async function isrIs(world: ClusterWorld, size: number): Promise<void> {
  const isr = () => world.active?.broker?.image.topics.byName(TOPIC)?.partitions[0]?.isr;
  await world.until(() => isr()?.length === size);
}

async function alter(
  world: ClusterWorld,
  resource: readonly [type: number, name: string],
  name: string,
  value: string,
): Promise<void> {
  const [resourceType, resourceName] = resource;
  const configs = [{ name, configOperation: SET, value }];
  const request = { resources: [{ resourceType, resourceName, configs }], validateOnly: false };
  const { responses } = await world.ask(world.active!.id, IncrementalAlterConfigs, request);
  assert.equal(responses[0]!.errorCode, Errors.NONE, responses[0]!.errorMessage ?? '');
}

async function setQuota(world: ClusterWorld, key: string, value: number): Promise<void> {
  const entity = [{ entityType: 'client-id', entityName: CLIENT }];
  const request = { entries: [{ entity, ops: [{ key, value, remove: false }] }], validateOnly: false };
  const { entries } = await world.ask(world.active!.id, AlterClientQuotas, request);
  assert.equal(entries[0]!.errorCode, Errors.NONE, entries[0]!.errorMessage ?? '');
  await world.time.advance(500);
}

async function produce(world: ClusterWorld, { acks = ALL, sizeBytes = 1_000 } = {}) {
  const timestamp = BigInt(Math.round(world.machine(1).clock.nowMs()));
  const { buffer } = buildBatch([{ timestamp, key: null, value: Buffer.alloc(sizeBytes) }], {});
  const request = {
    transactionalId: null,
    acks,
    timeoutMs: 3_000,
    topicData: [{ name: TOPIC, partitionData: [{ index: 0, records: [buffer] }] }],
  };
  const answer = await world.ask(await leaderOf(world), Produce, request, BY_NAME);
  return { throttleTimeMs: answer.throttleTimeMs, ...answer.responses[0]!.partitionResponses[0]! };
}

async function startOffset(world: ClusterWorld): Promise<bigint> {
  const partitions = [{ partitionIndex: 0, timestamp: EARLIEST }];
  const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: TOPIC, partitions }] };
  const answer = await world.ask(await leaderOf(world), ListOffsets, request);
  return answer.topics[0]!.partitions[0]!.offset;
}

test('default.replication.factor and num.partitions apply to new topics', async () => {
  const world = await started(['default.replication.factor=2', 'num.partitions=5']);
  const topic = await world.createTopic(1, TOPIC, { partitions: -1, replicas: -1 });
  assert.equal(topic.errorCode, Errors.NONE);
  await world.time.advance(500);
  const { partitions } = (await world.metadata(1, TOPIC)).topics[0]!;
  assert.deepEqual(
    partitions.map(({ replicaNodes }) => replicaNodes.length),
    [2, 2, 2, 2, 2],
  );
});

test('producers with acks=all fail below min.insync.replicas, and those with acks=1 do not', async () => {
  const world = await started();
  await world.createTopic(1, TOPIC, { replicas: 3, configs: { 'min.insync.replicas': '2' } });
  await isrIs(world, 3);
  const leader = await leaderOf(world);
  assert.equal((await produce(world)).errorCode, Errors.NONE);

  const others = world.all.filter(machine => machine.id !== leader);
  const gone = others.find(machine => machine !== world.active) ?? others[0]!;
  gone.kill();
  await isrIs(world, 2);
  assert.equal((await produce(world)).errorCode, Errors.NONE);

  await alter(world, [TOPIC_RESOURCE, TOPIC], 'min.insync.replicas', '3');
  await world.time.advance(500);
  assert.equal((await produce(world)).errorCode, Errors.NOT_ENOUGH_REPLICAS);
  const leaderOnly = await produce(world, { acks: 1 });
  assert.equal(leaderOnly.errorCode, Errors.NONE);
  assert.equal(leaderOnly.baseOffset, 2n);

  await world.start();
  await isrIs(world, 3);
  assert.equal((await produce(world)).errorCode, Errors.NONE);
});

test('changes of retention.bytes and retention.ms apply to existing records', async () => {
  const world = await started(['log.retention.check.interval.ms=1000', 'log.initial.task.delay.ms=1000']);
  await world.createTopic(1, TOPIC, {
    replicas: 3,
    configs: { 'segment.bytes': '1048576', 'retention.ms': '3600000' },
  });
  await isrIs(world, 3);
  for (let sent = 0; sent < 5; sent++) await produce(world, { sizeBytes: 600_000 });
  await world.time.advance(5_000);
  assert.equal(await startOffset(world), 0n);

  await alter(world, [TOPIC_RESOURCE, TOPIC], 'retention.bytes', '1300000');
  await world.time.advance(5_000);
  const bySize = await startOffset(world);
  assert.ok(bySize > 0n && bySize < 4n, `${bySize}`);

  await world.time.advance(60_000);
  await alter(world, [TOPIC_RESOURCE, TOPIC], 'retention.ms', '30000');
  await world.time.advance(5_000);
  assert.equal(await startOffset(world), 5n);
  assert.equal((await produce(world)).baseOffset, 5n);
});

test('a change of message.max.bytes applies to topics without max.message.bytes', async () => {
  const world = await started();
  await world.createTopic(1, TOPIC, { replicas: 3 });
  await isrIs(world, 3);
  assert.equal((await produce(world, { sizeBytes: 5_000 })).errorCode, Errors.NONE);
  await alter(world, [BROKER_RESOURCE, ''], 'message.max.bytes', '2000');
  await world.time.advance(500);
  assert.equal((await produce(world, { sizeBytes: 5_000 })).errorCode, Errors.MESSAGE_TOO_LARGE);
  await alter(world, [TOPIC_RESOURCE, TOPIC], 'max.message.bytes', '9000');
  await world.time.advance(500);
  assert.equal((await produce(world, { sizeBytes: 5_000 })).errorCode, Errors.NONE);
});

test('producers and consumers above their byte rate quotas are throttled', async () => {
  const world = await started();
  await world.createTopic(1, TOPIC, { replicas: 3 });
  await isrIs(world, 3);
  for (let sent = 0; sent < 20; sent++) {
    assert.equal((await produce(world, { sizeBytes: 100_000 })).throttleTimeMs, 0);
  }
  const leader = await leaderOf(world);
  const partition = { partition: 0, fetchOffset: 0n, partitionMaxBytes: 10_000_000 };
  const fetch = {
    maxWaitMs: 0,
    minBytes: 1,
    topics: [{ topic: TOPIC, partitions: [partition] }],
    forgottenTopicsData: [],
  };
  assert.equal((await world.ask(leader, Fetch, fetch, BY_NAME)).throttleTimeMs, 0);

  await setQuota(world, 'producer_byte_rate', 10_000);
  const produced = await produce(world, { sizeBytes: 500_000 });
  assert.equal(produced.errorCode, Errors.NONE);
  assert.ok(produced.throttleTimeMs > 1_000, `${produced.throttleTimeMs}`);
  const beforeMs = world.time.nowMs;
  await produce(world);
  assert.ok(world.time.nowMs - beforeMs >= produced.throttleTimeMs * 0.9);

  await setQuota(world, 'producer_byte_rate', 1e12);
  await setQuota(world, 'consumer_byte_rate', 10_000);
  let throttleTimeMs = 0;
  for (let asked = 0; asked < 3 && throttleTimeMs === 0; asked++) {
    throttleTimeMs = (await world.ask(leader, Fetch, fetch, BY_NAME)).throttleTimeMs;
  }
  assert.ok(throttleTimeMs > 0);
});

test('pipelined produce requests wait for the throttle time of the one before', async () => {
  const world = await started();
  await world.createTopic(1, TOPIC, { replicas: 3 });
  await isrIs(world, 3);
  await setQuota(world, 'producer_byte_rate', 1000);
  const leader = await leaderOf(world);
  const clock = new SimulatedClock(world.time);
  const client = new PeerClient({
    network: world.network.host('another').open(clock),
    clock,
    clientId: CLIENT,
  });
  const send = async (sizeBytes: number) => {
    const records = [
      buildBatch(
        [{ key: null, value: Buffer.alloc(sizeBytes), timestamp: BigInt(Math.round(clock.nowMs())) }],
        {},
      ).buffer,
    ];
    const request = {
      transactionalId: null,
      acks: ALL,
      timeoutMs: 30_000,
      topicData: [{ name: TOPIC, partitionData: [{ index: 0, records }] }],
    };
    const endpoint = { host: world.machine(leader).host, port: BROKER_PORT };
    const answer = await client.send(endpoint, Produce, request, { ...BY_NAME, timeoutMs: 30_000 });
    assert.ok(!failed(answer), String(answer));
    assert.equal(answer.responses[0]!.partitionResponses[0]!.errorCode, Errors.NONE);
    return { atMs: world.time.nowMs, throttleTimeMs: answer.throttleTimeMs };
  };
  const [first, second] = await world.time.run(Promise.all([send(13_000), send(10)]));
  assert.ok(first.throttleTimeMs > 1000);
  assert.ok(second.atMs - first.atMs >= first.throttleTimeMs * 0.9, `${second.atMs - first.atMs} ms`);
});

test('creating more partitions than controller_mutation_rate allows is refused', async () => {
  const world = await started();
  await setQuota(world, 'controller_mutation_rate', 1);
  const request = (name: string) => ({
    topics: [{ name, numPartitions: 50, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 5_000,
  });
  const first = await world.ask(world.active!.id, CreateTopics, request('first'));
  assert.equal(first.topics[0]!.errorCode, Errors.NONE);
  assert.ok(first.throttleTimeMs > 1_000, `${first.throttleTimeMs}`);
  // The first connection is throttled, but another one of the same client is not.
  const clock = new SimulatedClock(world.time);
  const network = world.network.host('another').open(clock);
  const client = new PeerClient({ network, clock, clientId: CLIENT });
  const endpoint = { host: world.active!.host, port: BROKER_PORT };
  const sent = client.send(endpoint, CreateTopics, request('second'), { timeoutMs: 5_000 });
  const second = await world.time.run(sent);
  assert.ok(!failed(second), String(second));
  assert.equal(second.topics[0]!.errorCode, Errors.THROTTLING_QUOTA_EXCEEDED);
  assert.match(second.topics[0]!.errorMessage!, /controller_mutation_rate/);
});

test('brokers can connect to each other while clients use all of max.connections', async () => {
  const world = await started(['max.connections=2']);
  await world.createTopic(world.active!.id, TOPIC, { replicas: 3 });
  const network = world.network.host('crowd').open(new SimulatedClock(world.time));
  let ended = 0;
  const handler = { data() {}, drained() {}, closed: () => void ended++ };
  for (const { host } of world.all) {
    for (let count = 0; count < 5; count++) {
      await world.time.run(network.connect(host, BROKER_PORT, 1000, () => handler));
    }
  }
  // A restart opens all connections from and to this broker again.
  const restarted = world.machine(world.active!.id);
  restarted.kill();
  await isrIs(world, 2);
  assert.equal(ended, 5);
  await world.time.run(restarted.start());
  await isrIs(world, 3);
  assert.equal(ended, 5);
});
