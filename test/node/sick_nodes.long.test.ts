import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiVersions } from '../../src/messages/18_api_versions.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { RemoveRaftVoter } from '../../src/messages/81_remove_raft_voter.ts';
import { impairmentsIn } from '../../src/metadata/impairments.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { ClusterWorld, CONTROLLER_PORT, type Machine } from '../support/cluster_world.ts';

const QUESTION = { clientSoftwareName: 'test', clientSoftwareVersion: '0' };

const reasonsOf = ({ node }: Machine) => node.monitor.clusterHealth()?.reasons.map(({ what }) => what) ?? [];

async function started(options: ConstructorParameters<typeof ClusterWorld>[0]): Promise<ClusterWorld> {
  const world = new ClusterWorld(options);
  await world.start();
  return world;
}

test('a node whose reserve is used up stays up, says why, and serves when there is room', async () => {
  const world = await started({ combined: 1 });
  const machine = world.machine(1);
  await world.createTopic(1, 'kept');
  const first = machine.node;
  machine.disk.isStarved = true;
  await world.until(() => machine.node !== first, 600_000);
  await world.time.advance(10_000);
  const ready = await (await machine.node.httpApp()).request('/health/ready');
  assert.equal(ready.status, 503);
  assert.match(await ready.text(), /Make room or enlarge the disk/);
  machine.disk.isStarved = false;
  await world.until(() => machine.node.monitor.clusterHealth()?.status === 'green');
  assert.equal((await world.metadata(1, 'kept')).topics[0]!.partitions[0]!.leaderId, 1);
  assert.deepEqual(machine.failures, []);
});

test('a node without inodes reports a full disk, and creates its new replicas when there are some', async () => {
  const world = await started({ combined: 1 });
  const machine = world.machine(1);
  machine.disk.maxInodes = machine.disk.usedInodes + 200;
  await world.time.advance(2_000);
  assert.equal((await world.createTopic(1, 'wide', { partitions: 100 })).errorCode, Errors.NONE);
  await world.until(() => reasonsOf(machine).includes('DiskFull'));
  assert.match(machine.node.monitor.clusterHealth()!.reasons[0]!.text, /inodes/);
  const openLogs = () =>
    [...machine.services!.replicas.partitions()].filter(({ log }) => log !== undefined).length;
  assert.ok(openLogs() < 100);
  machine.disk.maxInodes = Infinity;
  await world.until(() => openLogs() === 100 && reasonsOf(machine).length === 1);
  assert.deepEqual([reasonsOf(machine), machine.failures], [['OpenToAll'], []]);
});

test('the last of three nodes names itself as the controller', async () => {
  const world = await started({ combined: 3 });
  const survivor = world.all.findLast(machine => machine !== world.active)!;
  // A broker serves a moment before its own metadata lists it.
  await world.until(() =>
    [...survivor.broker!.image.cluster.brokers.values()].every(({ fenced }) => !fenced),
  );
  for (const machine of world.all) if (machine !== survivor) machine.kill();
  await world.time.advance(5_000);
  assert.equal((await world.metadata(survivor.id)).controllerId, survivor.id);
});

test('an empty broker joins only the cluster whose id it was given', async () => {
  const world = await started({ combined: 1, brokers: 1, settings: ['initial.cluster.id=shop'] });
  const broker = world.machine(2);
  broker.kill();
  broker.loseDisk();
  broker.settings = ['initial.cluster.id=other'];
  let outcome: unknown;
  void broker.tryToStart().then(result => {
    outcome = result;
  });
  await world.until(() => outcome !== undefined || broker.failures.length > 0);
  const failure = broker.failures[0] ?? outcome;
  assert.ok(failed(failure));
  assert.match(failure.message, /meant for the cluster other .* belong to the cluster shop/);
  broker.kill();
  broker.settings = [];
  await world.start();
});

test('a leader whose port is closed to its followers is replaced within 10 s', async () => {
  const world = await started({ combined: 3 });
  await world.createTopic(1, 'orders', { replicas: 3, partitions: 3 });
  await world.time.advance(2_000);
  for (const host of ['node2', 'node3']) world.network.link(host, 'node1').closedPort = 9092;
  const image = () => world.machine(2).services!.metadata.image;
  await world.until(
    () =>
      image()
        .topics.byName('orders')!
        .partitions.every(({ leader }) => leader > 1),
    10_000,
  );
  assert.deepEqual(
    impairmentsIn(image()).map(({ brokerId, reason }) => `${brokerId} ${reason}`),
    ['1 unreachable'],
  );
});

test('a restarted controller is not green before it has heard from the brokers', async () => {
  const world = await started({ controllers: 1, brokers: 2 });
  await world.time.advance(3_000);
  for (const machine of world.all) machine.kill();
  const controller = world.machine(1);
  await world.time.run(controller.start());
  for (let step = 0; step < 50; step++) {
    assert.notEqual(controller.node.monitor.clusterHealth()!.status, 'green');
    await world.time.advance(100);
  }
});

test('a restarted controller is not green before it knows which of its metadata is committed', async () => {
  const world = await started({ controllers: 3, brokers: 1, syncMs: 50 });
  await world.time.advance(3_000);
  for (const machine of world.all) machine.kill();
  const controllers = [world.machine(1), world.machine(2)];
  await world.time.run(Promise.all(controllers.map(each => each.start())));
  for (let step = 0; step < 500; step++) {
    for (const { node } of controllers) assert.notEqual(node.monitor.clusterHealth()!.status, 'green');
    await world.time.advance(10);
  }
  for (const each of controllers) assert.ok(!reasonsOf(each).includes('MetadataStale'));
});

test('the last of three nodes keeps serving reads of the partitions that it alone has in sync', async () => {
  const world = await started({ combined: 3 });
  await world.createTopic(1, 'orders', { replicas: 3, configs: { 'min.insync.replicas': '2' } });
  for (const id of [3, 2]) await world.time.run(world.machine(id).stop());
  await world.time.advance(10_000);
  assert.equal((await world.metadata(1, 'orders')).topics[0]!.partitions[0]!.leaderId, 1);
});

test('a leader with only one follower is replaced if no broker can reach it', async () => {
  const world = await started({ combined: 3 });
  await world.createTopic(1, 'orders', { replicas: 2 });
  await world.time.advance(2_000);
  const leaderOf = () =>
    world.machine(1).services!.metadata.image.topics.byName('orders')!.partitions[0]!.leader;
  const first = leaderOf();
  for (const { host } of world.all)
    if (host !== `node${first}`) world.network.link(host, `node${first}`).closedPort = 9092;
  await world.until(() => leaderOf() !== first, 10_000);
});

test('a single node without room says so at once', async () => {
  const world = await started({ combined: 1 });
  const machine = world.machine(1);
  const first = machine.node;
  machine.disk.isStarved = true;
  await world.until(() => first.broker.parts.state === 'stopping', 600_000);
  await world.until(() => machine.node !== first, 2_000);
});

test('the broker of an active controller that loses its vote is not fenced', async () => {
  const world = await started({ combined: 3 });
  await world.time.advance(2_000);
  const { id, services } = world.active!;
  const { directoryId } = services!.directories.identity;
  const answer = await world.ask(id, RemoveRaftVoter, {
    clusterId: null,
    voterId: id,
    voterDirectoryId: directoryId,
  });
  assert.equal(answer.errorCode, Errors.NONE);
  for (let step = 0; step < 100; step++) {
    await world.time.advance(50);
    assert.equal(
      world.active?.services?.metadata.image.cluster.brokers.get(asNodeId(id))?.fenced ?? false,
      false,
    );
  }
});

test('a controller with a slow disk catches up with what others have applied, and tells them how far to read', async () => {
  const world = await started({ combined: 3 });
  const active = world.active!;
  const other = world.all.find(machine => machine !== active)!;
  const knows = ({ services }: Machine) => services!.metadata.image.topics.byName('new') !== undefined;
  active.disk.faults = ({ kind }) => (kind === 'sync' ? { delayMs: 500 } : undefined);
  const topics = [{ name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
  void world.tryToAsk(other.id, CreateTopics, { topics });
  await world.until(() => knows(other));
  const asked = { ...QUESTION, asksForHighWatermark: true };
  const told = await world.ask(active.id, ApiVersions, asked, { port: CONTROLLER_PORT, maxVersion: 4 });
  assert.ok(told.highWatermark > other.services!.metadata.image.lastOffset);
  assert.ok(!knows(active));
  assert.ok(await world.time.run(active.services!.controller.caughtUp()));
  assert.ok(knows(active));
});

test('a node whose names led to the wrong machines for a while reaches the right ones again', async () => {
  const world = await started({ combined: 3 });
  await world.createTopic(1, 'orders', { partitions: 3, replicas: 3 });
  const active = world.active!;
  const [misled, other] = world.all.filter(machine => machine !== active) as [Machine, Machine];
  const { staleNames } = world.network.host(misled.host);
  staleNames.set(active.host, other.host).set(other.host, active.host);
  misled.dropConnections();
  await world.time.advance(20_000);
  staleNames.clear();
  const { partitions } = active.services!.metadata.image.topics.byName('orders')!;
  assert.ok(partitions.every(({ isr }) => !isr.includes(asNodeId(misled.id))));
  const faults = () =>
    misled.node.monitor
      .clusterHealth()!
      .reasons.flatMap(({ status, what }) => (status === 'green' ? [] : what));
  await world.until(() => faults().join() === 'PreferredReplicaImbalance');
});

test('brokers that restart during an outage of the quorum are not taken for unreachable', async () => {
  const world = await started({ combined: 3 });
  await world.createTopic(1, 'orders', { partitions: 6, replicas: 3 });
  await world.time.advance(5_000);
  for (const id of [1, 2]) world.machine(id).kill();
  await world.time.advance(5_000);
  await world.start();
  await world.time.advance(10_000);
  assert.deepEqual(impairmentsIn(world.active!.services!.metadata.image), []);
});

test('a broker that slept through its session is isolated until it has applied what it missed', async () => {
  const world = await started({ controllers: 1, brokers: 2 });
  await world.createTopic(2, 'orders', { partitions: 2, replicas: 2 });
  const sleeper = world.machine(2);
  await world.time.advance(1_000);
  sleeper.disk.faults = ({ kind }) => (kind === 'sync' ? { delayMs: 100 } : undefined);
  const [led] = [...sleeper.services!.replicas.partitions()].filter(({ isLeader }) => isLeader);
  sleeper.pause();
  await world.time.advance(15_000);
  sleeper.resume();
  await world.until(() => {
    assert.ok(!led!.isLeader || led!.isolationFailure() !== undefined);
    return !led!.isLeader;
  });
});

test('requests for a dead node do not disturb those for its successor at the same address', async () => {
  const world = await started({ combined: 1 });
  const ask = (nodeId: number) =>
    world.client.send({ host: 'node1', port: CONTROLLER_PORT, nodeId }, ApiVersions, QUESTION, {
      timeoutMs: 1_000,
      maxVersion: 4,
    });
  const [dead, successor] = await world.time.run(Promise.all([ask(3), ask(1)]));
  assert.match(String(dead), /Node 1 answers at node1:9093, which is the address of node 3/);
  assert.ok(!failed(successor));
});

test('a new node stores its trusted time at once, before its disk can fill', async () => {
  const world = await started({ combined: 1 });
  await world.time.advance(200);
  assert.ok(world.machine(1).disk.namespace.find('/data/.trusted-time') !== undefined);
});
