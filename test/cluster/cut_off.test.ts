import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { partitionOf } from '../../src/coordinator/partition_of.ts';
import { Produce } from '../../src/messages/00_produce.ts';
import { ListOffsets } from '../../src/messages/02_list_offsets.ts';
import { OffsetFetch } from '../../src/messages/09_offset_fetch.ts';
import { FindCoordinator } from '../../src/messages/10_find_coordinator.ts';
import { ApiVersions } from '../../src/messages/18_api_versions.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { GROUP_OFFSETS_TOPIC } from '../../src/model/topic_name.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { ClusterWorld, type Machine } from '../support/cluster_world.ts';

const GROUP = 'workers';
const NOBODY = -1;

async function findCoordinator(world: ClusterWorld, { id }: Machine) {
  const request = { key: '', keyType: 0, coordinatorKeys: [GROUP] };
  return (await world.ask(id, FindCoordinator, request)).coordinators[0]!;
}

async function produce(world: ClusterWorld, { id }: Machine) {
  const batch = buildBatch([{ timestamp: 0n, key: null, value: Buffer.from('a') }], {});
  const request = {
    transactionalId: null,
    acks: -1,
    timeoutMs: 20_000,
    topicData: [{ name: 'led', partitionData: [{ index: 0, records: [batch.buffer] }] }],
  };
  return (await world.ask(id, Produce, request, { maxVersion: 12 })).responses[0]!.partitionResponses[0]!;
}

async function endOffset(world: ClusterWorld, { id }: Machine) {
  const partition = { partitionIndex: 0, currentLeaderEpoch: -1, timestamp: -1n };
  const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: 'led', partitions: [partition] }] };
  const found = (await world.ask(id, ListOffsets, { ...request, timeoutMs: 1_000 })).topics[0]!
    .partitions[0]!;
  return [found.errorCode, found.offset] as [errorCode: number, offset: bigint];
}

test('a leader that is isolated from the other brokers does not send clients to itself', async () => {
  const world = new ClusterWorld({
    combined: 3,
    settings: ['offsets.topic.num.partitions=3', 'offsets.topic.replication.factor=3'],
  });
  await world.start();
  await world.createTopic(1, 'led', { replicas: 3 });
  const { leaderId } = (await world.metadata(1, 'led')).topics[0]!.partitions[0]!;
  const leader = world.machine(leaderId);
  await world.until(() => leader.broker!.image.topics.byName('led')!.partitions[0]!.isr.length === 3);
  const others = world.all.filter(machine => machine !== leader);
  world.network.partition(
    [leader.host],
    others.map(({ host }) => host),
  );

  const refused = await produce(world, leader);
  assert.equal(refused.errorCode, Errors.NOT_LEADER_OR_FOLLOWER);
  assert.equal(refused.currentLeader?.leaderId ?? NOBODY, NOBODY);
  const again = await produce(world, leader);
  assert.equal(again.errorCode, Errors.NOT_LEADER_OR_FOLLOWER);
  assert.equal(again.currentLeader?.leaderId ?? NOBODY, NOBODY);

  const told = (await world.metadata(leader.id, 'led')).topics[0]!.partitions[0]!;
  assert.equal(told.errorCode, Errors.LEADER_NOT_AVAILABLE);
  const next = (await world.metadata(others[0]!.id, 'led')).topics[0]!.partitions[0]!;
  assert.ok(others.some(({ id }) => id === next.leaderId));
});

for (const [who, distance] of [
  ['a leader', 1],
  ['a leader and active controller', 0],
] as const) {
  test(`${who} that hung and was replaced does not answer with old offsets`, async () => {
    const world = new ClusterWorld({ combined: 3 });
    await world.start();
    const brokerIds = [0, 1, 2].map(step => 1 + ((world.active!.id - 1 + distance + step) % 3));
    const assignments = [{ partitionIndex: 0, brokerIds }];
    const topics = [{ name: 'led', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
    await world.ask(1, CreateTopics, { topics, timeoutMs: 5_000 });
    const { leaderId } = (await world.metadata(1, 'led')).topics[0]!.partitions[0]!;
    const hung = world.machine(leaderId);
    await world.until(() => hung.broker!.image.topics.byName('led')!.partitions[0]!.isr.length === 3);
    const [witness] = world.all.filter(machine => machine !== hung) as [Machine];
    const leader = () => witness.broker!.image.topics.byName('led')!.partitions[0]!.leader;
    hung.pause();
    await world.until(() => leader() !== leaderId);
    assert.equal((await produce(world, world.machine(leader()))).errorCode, Errors.NONE);

    hung.resume();
    const told: [errorCode: number, offset: bigint][] = [];
    while (hung.broker!.image.topics.byName('led')!.partitions[0]!.leader === leaderId) {
      told.push(await endOffset(world, hung));
    }
    for (const [errorCode, offset] of told) {
      assert.deepEqual([errorCode, offset], [Errors.NOT_LEADER_OR_FOLLOWER, -1n]);
    }
    assert.ok(told.length > 0);
  });
}

test('a coordinator that is isolated from the other brokers does not send clients to itself', async () => {
  const world = new ClusterWorld({
    combined: 3,
    settings: ['offsets.topic.num.partitions=3', 'offsets.topic.replication.factor=3'],
  });
  await world.start();
  await world.until(() => world.active !== undefined);
  let found = await findCoordinator(world, world.machine(1));
  while (found.errorCode !== Errors.NONE) {
    await world.time.advance(100);
    found = await findCoordinator(world, world.machine(1));
  }
  const coordinator = world.machine(found.nodeId);
  const index = partitionOf(GROUP, 3);
  const isr = () => coordinator.broker!.image.topics.byName(GROUP_OFFSETS_TOPIC)!.partitions[index]!.isr;
  await world.until(() => isr().length === 3);
  const others = world.all.filter(machine => machine !== coordinator);
  world.network.partition(
    [coordinator.host],
    others.map(({ host }) => host),
  );
  await world.time.advance(5_000);

  const offsets = await world.ask(coordinator.id, OffsetFetch, {
    groupId: '',
    topics: [],
    groups: [{ groupId: GROUP, topics: null }],
    requireStable: false,
  });
  assert.equal(offsets.groups[0]!.errorCode, Errors.NOT_COORDINATOR);
  assert.equal((await findCoordinator(world, coordinator)).errorCode, Errors.COORDINATOR_NOT_AVAILABLE);
  const next = await findCoordinator(world, others[0]!);
  assert.equal(next.errorCode, Errors.NONE);
  assert.notEqual(next.nodeId, coordinator.id);
});

for (const [software, role, isClosed] of [
  ['librdkafka', 'consumer', true],
  ['kafka-python', 'consumer', false],
  ['kafka-python', 'producer', true],
] as const) {
  test(`an isolated broker ${isClosed ? 'closes' : 'keeps'} the connection of ${software}'s ${role}`, async () => {
    const world = new ClusterWorld({ combined: 3, settings: ['offsets.topic.num.partitions=1'] });
    await world.start();
    await world.createTopic(1, GROUP_OFFSETS_TOPIC, { replicas: 3 });
    await world.time.advance(1_000);
    const { topics } = world.machine(1).broker!.image;
    const survivor = world.machine(topics.byName(GROUP_OFFSETS_TOPIC)!.partitions[0]!.leader);
    for (const machine of world.all) if (machine !== survivor) machine.kill();
    await world.time.advance(5_000);
    const closings = () =>
      survivor.logger.lines.filter(line => inspect(line).includes('this broker is isolated'));
    for (const ask of [
      ...(role === 'consumer' ? [() => findCoordinator(world, survivor)] : []),
      () => world.metadata(survivor.id, GROUP_OFFSETS_TOPIC),
    ]) {
      await world.ask(survivor.id, ApiVersions, { clientSoftwareName: software, clientSoftwareVersion: '1' });
      const before = closings().length;
      await ask();
      await world.time.advance(1_000);
      assert.equal(closings().length > before, isClosed);
    }
  });
}
