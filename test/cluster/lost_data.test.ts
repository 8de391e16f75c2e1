import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LostData } from '../../src/broker/membership/lost_data.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { ClusterWorld, type Machine } from '../support/cluster_world.ts';

const REPORT = /^This broker restarted without its log directories/;

function partition(world: ClusterWorld, topic: string) {
  return world.active!.broker!.image.topics.byName(topic)!.partitions[0]!;
}

/** Starts a machine whose volumes are not mounted. @returns its disk */
function startWithoutVolume(machine: Machine): Machine['disk'] {
  const { disk } = machine;
  machine.loseDisk();
  void machine.tryToStart();
  return disk;
}

const isWaiting = (machine: Machine) => machine.broker?.waitsFor !== undefined;

test('a broker without its volume does not join while it has the only in-sync replica of a partition', async () => {
  const world = new ClusterWorld({ combined: 3 });
  await world.start();
  for (const name of ['a', 'b', 'c']) await world.createTopic(1, name, { replicas: 1 });
  await world.time.advance(1_000);
  const alone = ['a', 'b', 'c'].find(name => partition(world, name).leader !== world.active!.id)!;
  const machine = world.machine(partition(world, alone).leader);
  await world.time.run(machine.stop());
  const volume = startWithoutVolume(machine);
  await world.until(() => isWaiting(machine));
  await world.time.advance(15_000);
  assert.ok(isWaiting(machine));
  assert.match(
    machine.broker!.waitsFor!,
    new RegExp(`no other broker has an in-sync replica of .*${alone}-0`),
  );
  const reports = machine.logger.lines.filter(({ message }) => REPORT.test(message));
  assert.equal(reports.length, 2, 'the broker did not log the reason every ten seconds');
  assert.ok((reports[0]!.fields!['partitions'] as string[]).includes(`${alone}-0`));
  const { isr, elr } = partition(world, alone);
  assert.deepEqual([...isr, ...elr], [machine.id], 'the broker is no longer the last in-sync replica');
  // The next start finds the directories that this one has created, which are still empty.
  machine.kill();
  void machine.tryToStart();
  await world.until(() => isWaiting(machine));
  machine.kill();
  machine.disk = volume;
  await world.time.run(machine.start(), { limitMs: 30_000 });
  await world.until(() => partition(world, alone).leader === machine.id);
});

test('the controller refuses a broker without its volume whose metadata does not show its last copies yet', async context => {
  const world = new ClusterWorld({ controllers: 1, brokers: 2 });
  await world.start();
  await world.createTopic(2, 'alone', { replicas: 1 });
  await world.time.advance(1_000);
  const machine = world.machine(partition(world, 'alone').leader);
  await world.time.run(machine.stop());
  const unaware = context.mock.method(LostData.prototype, 'whenReplaced', async () => {});
  const volume = startWithoutVolume(machine);
  await world.time.advance(15_000);
  const { isr, elr } = partition(world, 'alone');
  assert.deepEqual([...isr, ...elr], [machine.id]);
  unaware.mock.restore();
  await world.until(() => isWaiting(machine));
  machine.kill();
  machine.disk = volume;
  await world.time.run(machine.start(), { limitMs: 30_000 });
  await world.until(() => partition(world, 'alone').leader === machine.id);
});

test('a broker that is stopped while it waits for its volume does not go on to register', async () => {
  const world = new ClusterWorld({ controllers: 1, brokers: 2 });
  await world.start();
  await world.createTopic(2, 'alone', { replicas: 1 });
  await world.time.advance(1_000);
  const { broker, logger } = world.machine(1);
  const lostData = new LostData({
    nodeId: partition(world, 'alone').leader,
    isAccepted: false,
    rivals: { rivalOf: async () => undefined },
    fatal: failure => assert.fail(failure.message),
    directories: [],
    image: () => broker!.image,
    clock: broker!.clock,
    logger,
  });
  let goesOn = false;
  void lostData.whenReplaced().then(() => {
    goesOn = true;
  });
  await world.time.advance(1_000);
  assert.deepEqual(lostData.missing, ['alone-0']);
  lostData.stop();
  await world.time.advance(1_000);
  assert.equal(goesOn, false);
});

test('no records are lost when all brokers restart without volumes, since the last one waits', async () => {
  const world = new ClusterWorld({ controllers: 1, brokers: 3 });
  await world.start();
  await world.createTopic(2, 'kept', { replicas: 3 });
  await world.time.advance(1_000);
  const brokers = world.all.slice(1);
  // No broker can copy the records to its new directory.
  world.network.partition(['node2'], ['node3', 'node4']);
  world.network.partition(['node3'], ['node4']);
  const volumes = new Map<Machine, Machine['disk']>();
  for (const machine of brokers) {
    await world.time.run(machine.stop());
    volumes.set(machine, startWithoutVolume(machine));
    await world.time.advance(5_000);
  }
  world.network.heal();
  const last = brokers[2]!;
  await world.until(() => isWaiting(last));
  await world.time.advance(5_000);
  assert.equal(partition(world, 'kept').leader, -1);
  last.kill();
  last.disk = volumes.get(last)!;
  await world.time.run(last.start(), { limitMs: 30_000 });
  await world.until(() => partition(world, 'kept').isr.length === 3);
});

test('a broker joins without its old data if empty.log.dirs=accept', async () => {
  const world = new ClusterWorld({ controllers: 1, brokers: 2 });
  await world.start();
  const machine = world.machine(3);
  for (const name of ['a', 'b']) await world.createTopic(2, name, { replicas: 1 });
  await world.time.advance(1_000);
  machine.kill();
  startWithoutVolume(machine);
  await world.until(() => isWaiting(machine));
  machine.kill();
  machine.settings = ['empty.log.dirs=accept'];
  await world.time.run(machine.start(), { limitMs: 30_000 });
  assert.equal(world.active!.broker!.image.cluster.brokers.get(asNodeId(3))!.fenced, false);
});

test('a node does not start without data if empty.log.dirs=refuse', async () => {
  const world = new ClusterWorld({ combined: 1, settings: ['empty.log.dirs=refuse'] });
  const [machine] = world.all;
  assert.match(
    String(await world.time.run(machine!.tryToStart())),
    /\/data has no data of this node, and empty.log.dirs=refuse does not allow that/,
  );
  machine!.settings = ['empty.log.dirs=check'];
  await world.start();
  machine!.kill();
  machine!.settings = [];
  await world.start();
});

test('a broker without its volume is not judged by the snapshot with which it catches up', async () => {
  const world = new ClusterWorld({
    controllers: 1,
    brokers: 2,
    settings: [
      'metadata.log.max.record.bytes.between.snapshots=5000',
      'internal.metadata.log.segment.bytes=2048',
      'metadata.max.retention.bytes=1',
    ],
  });
  await world.start();
  await world.time.advance(130_000);
  const { lines } = world.active!.logger;
  const snapshotCount = () => lines.filter(({ message }) => message === 'snapshot written').length;
  const before = snapshotCount();
  await world.until(() => snapshotCount() > before, 60_000);
  for (const name of ['a', 'b']) await world.createTopic(2, name, { replicas: 1 });
  const machine = world.machine(3);
  await world.time.run(machine.stop());
  // The records after the snapshot arrive late.
  machine.loseDisk();
  machine.disk.faults = ({ kind, path }) =>
    kind === 'sync' && path.endsWith('.log') ? { delayMs: 500 } : undefined;
  void machine.tryToStart();
  await world.time.advance(5_000);
  assert.ok(machine.logger.lines.some(({ message }) => message === 'restarted the log after a snapshot'));
  assert.match(machine.broker!.waitsFor ?? '', /no other broker has an in-sync replica/);
});
