import assert from 'node:assert/strict';
import { test } from 'node:test';
import { electLeaders } from '../../../src/client/admin/cluster.ts';
import { acceptLoss, listLosses } from '../../../src/client/admin/losses.ts';
import { deleteRecords } from '../../../src/client/admin/records.ts';
import { ClusterClient } from '../../../src/client/cluster_client.ts';
import { commitOffsets } from '../../../src/client/group/group_offsets.ts';
import { Producer } from '../../../src/client/producer/producer.ts';
import { TransactionalProducer } from '../../../src/client/transaction/transactional_producer.ts';
import { CreateTopics } from '../../../src/messages/19_create_topics.ts';
import { failed } from '../../../src/model/failure.ts';
import { asOffset, asPartitionIndex } from '../../../src/model/ids.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../../src/simulation/simulated_logger.ts';
import { BROKER_PORT, ClusterWorld } from '../../support/cluster_world.ts';

const ORDERS = { topic: 'orders', partition: asPartitionIndex(0) };
const RECORD = { ...ORDERS, key: null, value: Buffer.from('order') };

/** Node 1 is the controller, 2 has the groups, and 3 and 4 have the topic. */
async function started() {
  const settings = ['offsets.topic', 'transaction.state.log'].flatMap(topic => [
    `${topic}.num.partitions=1`,
    `${topic}.replication.factor=1`,
  ]);
  const world = new ClusterWorld({
    controllers: 1,
    brokers: 3,
    settings: [...settings, 'transaction.state.log.min.isr=1', 'min.insync.replicas=1'],
  });
  const { random, time } = world;
  await time.run(Promise.all([1, 2].map(id => world.machine(id).start())));
  const clock = new SimulatedClock(time);
  const client = new ClusterClient({
    ports: {
      clock,
      random,
      network: world.network.host('app').open(clock),
      logger: new SimulatedLogger(clock),
    },
    bootstrapServers: [{ host: 'node2', port: BROKER_PORT }],
    clientId: 'app',
  });
  await time.run(
    commitOffsets(client, { groupId: 'first' }, [{ ...ORDERS, offset: asOffset(0n) }], { timeoutMs: 5_000 }),
  );
  for (const id of [3, 4]) await time.run(world.machine(id).start());
  const assignments = [{ partitionIndex: 0, brokerIds: [3, 4] }];
  const topic = { name: 'orders', numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
  await world.ask(2, CreateTopics, { topics: [topic], timeoutMs: 5_000, validateOnly: false });
  return {
    world,
    client,
    async write(count: number) {
      const producer = new Producer(client, {});
      const sent = Array.from({ length: count }, () => producer.send(RECORD));
      assert.ok(!(await time.run(Promise.all(sent))).some(failed));
      await time.run(producer.close());
    },
    async commit(offset: bigint, groupId = 'billing') {
      const offsets = [{ ...ORDERS, offset: asOffset(offset) }];
      assert.deepEqual(await time.run(commitOffsets(client, { groupId }, offsets)), new Map());
    },
    trim: (offset: bigint) => time.run(deleteRecords(client, [{ ...ORDERS, offset: asOffset(offset) }])),
    async alerts(afterMs = 20_000) {
      await time.advance(afterMs);
      return world
        .machine(1)
        .node.monitor.alerting!.alerts.filter(
          ({ labels, state }) => labels['alertname'] === 'GroupMissesRecords' && state === 'firing',
        )
        .map(({ annotations, value }) => [value, annotations['command']]);
    },
  };
}

test('an alert names a group that a trim has overtaken, until the group is moved', async () => {
  const { alerts, commit, trim, write } = await started();
  await write(20);
  await commit(5n);
  await commit(20n, 'caught-up');
  await commit(5n, 'console-consumer-4711');
  assert.deepEqual(await alerts(), []);
  await trim(20n);
  assert.deepEqual(await alerts(), [[15, 'odradek group seek -t orders:0 --to start billing']]);
  await commit(20n);
  assert.deepEqual(await alerts(60_000), []);
});

test('deleted markers and aborted records raise no alert, but a single record does', async () => {
  const { alerts, client, commit, trim, world, write } = await started();
  const producer = new TransactionalProducer(client, { transactionalId: 'shop', timeoutMs: 60_000 });
  for (const ending of ['commit', 'abort'] as const) {
    await world.time.run(producer.begin());
    await world.time.run(producer.send(RECORD));
    assert.equal(await world.time.run(producer[ending]()), undefined);
  }
  await commit(1n);
  assert.deepEqual(await alerts(), []);
  await trim(4n);
  assert.deepEqual(await alerts(60_000), []);
  await write(1);
  assert.deepEqual(await alerts(), []);
  await trim(5n);
  assert.deepEqual(await alerts(), [[1, 'odradek group seek -t orders:0 --to start billing']]);
});

test('an accepted loss raises no alert, because the leader skips the lost offsets', async () => {
  const { alerts, client, commit, world, write } = await started();
  await write(10);
  await commit(10n);
  assert.deepEqual(await alerts(), []);
  for (const id of [4, 3]) {
    await world.time.run(world.machine(id).stop());
    world.machine(id).disk.mount(new SimulatedClock(world.time)).removeDirectory('/data/orders-0');
  }
  await world.start();
  await world.time.advance(10_000);
  const losses = await world.time.run(listLosses(client));
  assert.ok(!failed(losses) && losses.length > 0);
  for (const loss of losses) await world.time.run(acceptLoss(client, loss));
  assert.deepEqual(await alerts(), []);
});

test('the alert about an unclean election outlasts new records and the controller', async () => {
  const { alerts, client, commit, world, write } = await started();
  await write(10);
  await world.time.run(world.machine(4).stop());
  await write(10);
  await commit(20n);
  await commit(10n, 'slow');
  assert.deepEqual(await alerts(), []);
  world.machine(3).kill();
  await world.time.advance(30_000);
  await world.time.run(world.machine(4).start());
  await world.time.run(electLeaders(client, [ORDERS], { isUnclean: true }));
  // Producers have waited, so the log passes the offset before the next poll.
  await write(15);
  const alert = [10, 'odradek group seek -t orders:0 --to 10 billing'];
  assert.deepEqual(await alerts(), [alert]);
  await world.time.run(world.machine(1).stop());
  await world.time.run(world.machine(1).start());
  assert.deepEqual(await alerts(60_000), [alert]);
  // The consumers read on before a poll sees the move.
  await commit(10n);
  await commit(25n);
  assert.deepEqual(await alerts(60_000), []);
});
