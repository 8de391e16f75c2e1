import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeWithLag } from '../../../src/cli/cluster/group_with_lag.ts';
import { deleteRecords } from '../../../src/client/admin/records.ts';
import { ClusterClient } from '../../../src/client/cluster_client.ts';
import { commitOffsets } from '../../../src/client/group/group_offsets.ts';
import { listOffsets } from '../../../src/client/list_offsets.ts';
import { TransactionalProducer } from '../../../src/client/transaction/transactional_producer.ts';
import { groupView } from '../../../src/console/group_views.ts';
import { LATEST_TIMESTAMP } from '../../../src/messages/02_list_offsets.ts';
import { failed } from '../../../src/model/failure.ts';
import { asOffset, asPartitionIndex } from '../../../src/model/ids.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../../src/simulation/simulated_logger.ts';
import { BROKER_PORT, ClusterWorld } from '../../support/cluster_world.ts';

const partition = asPartitionIndex(0);
const ORDERS = { topic: 'orders', partition };

async function started() {
  const settings = [
    'offsets.topic.num.partitions=1',
    'transaction.state.log.num.partitions=1',
    'metrics.poll.interval.ms=1000',
  ];
  const world = new ClusterWorld({ controllers: 1, brokers: 1, settings });
  await world.start();
  await world.createTopic(2, 'orders');
  const { random, time } = world;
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
  const producer = new TransactionalProducer(client, { transactionalId: 'shop', timeoutMs: 60_000 });
  const { monitor } = world.machine(1).node;
  return {
    world,
    client,
    monitor,
    producer,
    async write(ending: 'commit' | 'abort' | 'open', records = 1) {
      assert.equal(await time.run(producer.begin()), undefined);
      for (let count = 0; count < records; count++)
        assert.ok(
          !failed(await time.run(producer.send({ ...ORDERS, key: null, value: Buffer.alloc(20_000) }))),
        );
      if (ending !== 'open') assert.equal(await time.run(producer[ending]()), undefined);
    },
    /** Commits often enough for a verdict. */
    async commit(offset: bigint, topics = ['orders']) {
      const offsets = topics.map(topic => ({ topic, partition, offset: asOffset(offset) }));
      for (let count = 0; count < 10; count++)
        assert.deepEqual(await time.run(commitOffsets(client, { groupId: 'billing' }, offsets)), new Map());
    },
    /** The alerts about the group, also pending ones. */
    async alerts() {
      await time.advance(5_000);
      return monitor
        .alerting!.alerts.filter(
          ({ labels, state }) => labels['consumergroup'] === 'billing' && state !== 'resolved',
        )
        .map(({ labels }) => labels['alertname']);
    },
  };
}

test('only records that a consumer can get raise an alert', async () => {
  const { alerts, client, commit, producer, world, write } = await started();
  await write('commit');
  await commit(1n);
  assert.deepEqual(await alerts(), [], 'a marker');
  await write('abort', 10);
  assert.deepEqual(await alerts(), [], 'aborted records');
  await write('open');
  assert.deepEqual(await alerts(), [], 'an open transaction');
  await world.time.run(producer.commit());
  assert.deepEqual(await alerts(), ['ConsumerGroupStopped']);
  await world.time.run(deleteRecords(client, [{ ...ORDERS, offset: asOffset(-1n) }]));
  assert.deepEqual(await alerts(), ['GroupMissesRecords'], 'deleted records');
});

test('the alert names the next record, behind markers and aborted records and offsets', async () => {
  const { alerts, commit, monitor, producer, world, write } = await started();
  await write('commit');
  await write('abort', 2);
  await write('commit', 3);
  await commit(1n);
  await world.time.run(producer.begin());
  await world.time.run(producer.sendOffsets({ groupId: 'billing' }, [{ ...ORDERS, offset: asOffset(7n) }]));
  await world.time.run(producer.abort());
  assert.deepEqual(await alerts(), ['ConsumerGroupStopped']);
  const { annotations } = monitor.alerting!.alerts.find(({ labels }) => labels['topic'] === 'orders')!;
  assert.equal(annotations['command'], 'odradek group skip -t orders:0 --offset 5 --wait 5m billing');
});

test('the lag is unknown while its broker is silent, and the alert stays', async () => {
  const { alerts, commit, monitor, world, write } = await started();
  const lags = () =>
    Array.from(
      [...monitor.families()].find(({ name }) => name === 'kafka_consumergroup_lag_sum')!.samples,
      each => each.value,
    );
  await write('commit');
  await commit(0n);
  assert.deepEqual([await alerts(), lags()], [['ConsumerGroupStopped'], [2n]]);
  world.machine(2).kill();
  assert.deepEqual([await alerts(), lags()], [['ConsumerGroupStopped'], []]);
  const { offsets } = monitor;
  const shown = groupView(offsets.groups.get('billing')!, offsets, { statuses: new Map(), topic: undefined });
  assert.deepEqual([shown.status, shown.isLagUnknown], ['unknown', true]);
});

test('the topics of a group share their Metadata requests', async () => {
  const { client, commit, world } = await started();
  const topics = Array.from({ length: 30 }, (_, index) => `table-${index}`);
  for (const topic of topics) await world.createTopic(2, topic);
  await commit(0n, topics);
  const startedMs = world.time.nowMs;
  const group = await world.time.run(describeWithLag(client, 'billing'));
  assert.ok(!failed(group) && group.partitions.every(({ lag }) => lag === 0n));
  assert.ok(world.time.nowMs - startedMs < 500, 'each request is followed by a pause of simulated time');
});

test('a missing topic does not hide the offsets of the others', async () => {
  const { client, world } = await started();
  const queries = ['gone', 'orders'].map(topic => ({ topic, partition, timestamp: LATEST_TIMESTAMP }));
  const found = await world.time.run(
    listOffsets(client, queries, { isolationLevel: 'read_uncommitted', timeoutMs: 3_000 }),
  );
  assert.deepEqual([failed(found.get('gone-0')), failed(found.get('orders-0'))], [true, false]);
});
