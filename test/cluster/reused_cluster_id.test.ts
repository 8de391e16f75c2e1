import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterWorld } from '../support/cluster_world.ts';

const settings = ['initial.cluster.id=shop'];

test('a broker does not join an empty cluster that has its cluster id, and keeps its data', async () => {
  const world = new ClusterWorld({ controllers: 1, brokers: 1, settings });
  await world.start();
  await world.createTopic(2, 'orders');
  const [controller, broker] = [world.machine(1), world.machine(2)];
  const { disk } = controller;
  for (const machine of world.all) machine.kill();
  controller.loseDisk();
  await world.time.run(controller.start());
  void broker.tryToStart();
  await world.time.advance(20_000);
  assert.equal(
    broker.logger.lines.filter(({ fields }) => fields.error === 'INCONSISTENT_CLUSTER_ID').length,
    1,
  );
  assert.ok(broker.disk.namespace.find('/data/orders-0'));
  for (const machine of world.all) machine.kill();
  controller.disk = disk;
  await world.start();
  assert.equal((await world.metadata(2, 'orders')).topics[0]!.partitions.length, 1);
});

test('each node of a cluster with a given id can lose its disk and join again', async () => {
  const world = new ClusterWorld({ combined: 3, settings });
  await world.start();
  for (const machine of world.all) {
    machine.kill();
    machine.loseDisk();
    await world.start();
    await world.time.advance(10_000);
  }
  assert.equal((await world.createTopic(1, 'orders', { replicas: 3 })).errorCode, 0);
  assert.deepEqual(
    world.all.flatMap(({ failures }) => failures),
    [],
  );
});
