import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Produce } from '../../src/messages/00_produce.ts';
import { Metadata } from '../../src/messages/03_metadata.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { DeleteTopics } from '../../src/messages/20_delete_topics.ts';
import { AlterPartitionReassignments } from '../../src/messages/45_alter_partition_reassignments.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { WORLD_START_MS } from '../../src/simulation/simulated_clock.ts';
import { SimulatedDisk } from '../../src/simulation/simulated_disk.ts';
import { ClusterWorld } from '../support/cluster_world.ts';

const { INVALID_TOPIC_EXCEPTION: REFUSED, NONE } = Errors;
const timeoutMs = 10_000;

/** A cluster in which only the disk of broker 2 ignores letter case. Node 1 is the controller. */
function mixedCluster(): ClusterWorld {
  const world = new ClusterWorld({ combined: 1, brokers: 1 });
  const { time, random } = world;
  world.machine(2).disk = new SimulatedDisk({ time, random: random.fork(), syncMs: 1, ignoresCase: true });
  return world;
}

function creation(names: readonly string[], brokerIds: number[], partitions = 1) {
  const assignments = Array.from({ length: partitions }, (_, partitionIndex) => ({
    partitionIndex,
    brokerIds,
  }));
  return {
    topics: names.map(name => ({ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] })),
    timeoutMs,
  };
}

const deletion = (name: string) => ({ topics: [{ name, topicId: ZERO_UUID }], topicNames: [], timeoutMs });

async function create(world: ClusterWorld, ...topics: Parameters<typeof creation>): Promise<number[]> {
  const response = await world.ask(1, CreateTopics, creation(...topics));
  await world.time.advance(1_000);
  return response.topics.map(({ errorCode }) => errorCode);
}

async function produce(world: ClusterWorld, leader: number, name: string): Promise<void> {
  const records = [buildBatch([{ timestamp: BigInt(WORLD_START_MS), key: null, value: null }]).buffer];
  const topicData = [{ name, topicId: ZERO_UUID, partitionData: [{ index: 0, records }] }];
  const { responses } = await world.ask(
    leader,
    Produce,
    { transactionalId: null, acks: -1, timeoutMs, topicData },
    { maxVersion: 12 },
  );
  assert.equal(responses[0]?.partitionResponses[0]?.errorCode, NONE);
}

/** The end offsets of a broker's replicas, after it had time to catch up. */
async function ends(world: ClusterWorld, id: number): Promise<Record<string, bigint | 'offline'>> {
  await world.time.advance(3_000);
  const partitions = [...world.machine(id).services!.replicas.partitions()];
  return Object.fromEntries(partitions.map(({ name, log }) => [name, log?.endOffset ?? 'offline']));
}

test('a second spelling is refused if the disk of any broker ignores letter case', async () => {
  const world = mixedCluster();
  await world.start();
  assert.deepEqual(await create(world, ['orders', 'Orders', 'Refunds'], [2]), [NONE, REFUSED, NONE]);
  await produce(world, 2, 'orders');
  for (const name of ['refunds', 'REFUNDS', '__Consumer_Offsets', '__CLUSTER_METADATA']) {
    assert.deepEqual(await create(world, [name], [1]), [REFUSED], name);
  }
  const { topics } = await world.ask(2, Metadata, {
    topics: [{ name: 'ORDERS' }],
    allowAutoTopicCreation: true,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: false,
  });
  assert.equal(topics[0]?.errorCode, REFUSED);
  await world.time.run(world.machine(2).stop());
  assert.match(
    (await world.createTopic(1, 'Orders')).errorMessage!,
    /from orders only in letter case.*broker 2/,
  );
  await world.start();
  assert.deepEqual(await ends(world, 2), { 'orders-0': 1n, 'Refunds-0': 0n });
});

for (const state of ['paused', 'down'] as const) {
  test(`a topic is deleted and created in another spelling while the broker is ${state}`, async () => {
    const world = mixedCluster();
    const broker = world.machine(2);
    await world.start();
    await create(world, ['orders'], [1, 2], 40);
    await produce(world, 1, 'orders');
    if (state === 'down') broker.kill();
    else broker.pause();
    await world.ask(1, DeleteTopics, deletion('orders'));
    assert.deepEqual(await create(world, ['Orders'], [1, 2], 40), [NONE]);
    if (state === 'down') await world.start();
    else broker.resume();
    assert.deepEqual(Object.values(await ends(world, 2)), Array(40).fill(0n));
    await produce(world, 1, 'Orders');
    assert.equal((await ends(world, 2))['Orders-0'], 1n);
  });
}

test('both spellings work on other disks, and a replica that moves to such a disk displaces no log', async () => {
  const world = mixedCluster();
  await world.time.run(world.machine(1).start());
  assert.deepEqual(await create(world, ['Orders', 'orders'], [1]), [NONE, NONE]);
  for (const name of ['orders', 'orders', 'Orders']) await produce(world, 1, name);
  assert.deepEqual(await ends(world, 1), { 'orders-0': 2n, 'Orders-0': 1n });
  await world.start();
  for (const name of ['orders', 'Orders']) {
    const topics = [{ name, partitions: [{ partitionIndex: 0, replicas: [2] }] }];
    await world.ask(1, AlterPartitionReassignments, { topics, timeoutMs });
    await world.time.advance(3_000);
  }
  for (let starts = 0; starts < 2; starts++) {
    assert.deepEqual(await ends(world, 2), { 'orders-0': 2n, 'Orders-0': 'offline' });
    assert.ok(
      world.machine(2).logger.lines.some(({ fields }) => /ignores letter case/.test(String(fields['error']))),
    );
    world.machine(2).kill();
    await world.start();
  }
  assert.deepEqual(await ends(world, 1), { 'Orders-0': 1n });
});
