import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { failed } from '../../src/model/failure.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { BROKER_PORT, ClusterWorld } from '../support/cluster_world.ts';

const DEAD_MS = 20_000;
const PARTITIONS = 20;
const PARTITION_BYTES = 400_000;
const USAGE = 0.82;

/** Five brokers whose disks are 82 % full with partitions of three replicas each. */
async function fullCluster(settings: readonly string[]): Promise<ClusterWorld> {
  const healing = [`self.healing.dead.ms=${DEAD_MS}`, 'self.healing.interval.ms=1000'];
  const world = new ClusterWorld({ combined: 3, brokers: 2, settings: [...healing, ...settings] });
  await world.start();
  await world.createTopic(1, 't', { partitions: PARTITIONS, replicas: 3 });
  const clock = new SimulatedClock(world.time);
  const client = new ClusterClient({
    ports: {
      clock,
      network: world.network.host('producer').open(clock),
      random: world.random,
      logger: new SimulatedLogger(clock),
    },
    bootstrapServers: [{ host: 'node1', port: BROKER_PORT }],
    clientId: 'test',
  });
  const producer = new Producer(client);
  for (let index = 0; index < PARTITIONS; index++) {
    const value = Buffer.alloc(PARTITION_BYTES, index);
    const record = { topic: 't', partition: asPartitionIndex(index), key: null, value };
    const delivered = await world.time.run(producer.send(record));
    assert.ok(!failed(delivered), String(delivered));
  }
  client.close();
  await world.time.advance(1_000);
  for (const { disk } of world.all) disk.capacityBytes = Math.ceil(disk.usedBytes / USAGE);
  return world;
}

function offlineOf(world: ClusterWorld): number {
  const { partitions } = world.active!.broker!.image.topics.byName('t')!;
  return partitions.filter(({ hasLeader }) => !hasLeader).length;
}

test('self-healing does not fill disks that are almost full', async () => {
  const world = await fullCluster([]);
  world.machine(5).kill();
  await world.time.advance(5 * DEAD_MS);
  assert.equal(offlineOf(world), 0);
  for (const { id, failures, disk } of world.all) {
    assert.deepEqual(failures, [], `node ${id} stopped`);
    assert.ok(disk.usedBytes / disk.capacityBytes < 0.86, `disk ${id}`);
  }
  const told = world.active!.logger.lines.find(
    ({ message }) => message === 'self-healing cannot rebuild replicas',
  );
  assert.match(String(told?.fields['why']), /to more than 85 %/);
  // With room on one disk the replicas are rebuilt there.
  world.machine(4).disk.capacityBytes *= 10;
  await world.until(() => {
    const { partitions } = world.active!.broker!.image.topics.byName('t')!;
    return partitions.some(({ isReassigning }) => isReassigning);
  }, 120_000);
});

test('self-healing fills disks up to their reserve if self.healing.max.disk.usage is 1', async () => {
  const world = await fullCluster(['self.healing.max.disk.usage=1']);
  world.machine(5).kill();
  const full = () => world.all.filter(({ services }) => services?.directories.space.describe()[0]?.isFull);
  await world.until(() => full().length >= 2, 5 * DEAD_MS);
  await world.time.advance(DEAD_MS);
  assert.deepEqual(
    world.all.flatMap(({ failures }) => failures),
    [],
  );
});
