import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endConsumer } from '../../conformance/kafkajs/client.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { startCluster } from '../../src/testing/index.ts';
import { realPorts } from '../support/real_broker.ts';
import { withSender } from './support/kafkajs.ts';
import { settings, startReading } from './support/reading.ts';

test('a member returns to the restored offset, and is named although its broker was down', async t => {
  const warned = t.mock.method(process, 'emitWarning', () => {});
  const cluster = await startCluster({ topics: ['t', 'other'], settings });
  const { consumer, got } = await startReading(cluster);
  t.after(() => endConsumer(consumer).then(() => cluster.stop()));
  const clean = cluster.snapshot();
  const [member] = (await cluster.group('g').describe())!.members;
  await cluster.produce('t', ['first']);
  await cluster.group('g').caughtUp();
  consumer.pause([{ topic: 't' }]);
  await cluster.broker(1).kill();
  for (let round = 0; round < 2; round++) {
    await cluster.restore(clean);
    assert.ok((await cluster.group('g').describe())!.members.every(({ id }) => id !== member!.id));
  }
  await cluster.produce('t', ['second']);
  consumer.resume([{ topic: 't' }]);
  await cluster.until(() => got.includes('second'));
  assert.equal(got.at(-1), 'second');
  assert.match(warned.mock.calls.map(each => each.arguments[0]).join(), /consumers were running: g\./);
});

test('an idempotent producer that has written before the snapshot goes on after each restore', async t => {
  const cluster = await startCluster({ brokers: 3, topics: { t: 1 } });
  t.after(() => cluster.stop());
  const write = async (send: (topic: string, value: string) => Promise<unknown>) => {
    await send('t', 'seed');
    const seeded = cluster.snapshot();
    for (const value of ['first', 'second', 'third']) {
      await send('t', value);
      assert.deepEqual(
        (await cluster.records('t')).map(each => String(each.value)),
        ['seed', value],
      );
      await cluster.restore(seeded);
    }
  };
  await withSender(cluster, write, { idempotent: true });
});

test('a client that has seen several elections finds the leader after a restore', async t => {
  t.mock.method(process, 'emitWarning', () => {});
  const cluster = await startCluster({ brokers: 3, topics: { t: 1 } });
  const [host, port] = cluster.bootstrap[0]!.split(':');
  const bootstrapServers = [{ host: host!, port: Number(port) }];
  const client = new ClusterClient({ ports: realPorts, bootstrapServers, clientId: 'shop' });
  t.after(() => {
    client.close();
    return cluster.stop();
  });
  const untilLeaderIsKnown = () =>
    cluster.until(async () => {
      await client.refreshAllTopics();
      return client.metadata.topic('t')?.partitions[0]?.leader === cluster.leader('t')!.id;
    });
  const clean = cluster.snapshot();
  for (const isDown of [false, true]) {
    for (const id of [1, 2, 3, 1, 2, 3, 1, 2, 3]) await cluster.moveLeader('t', 0, id);
    await untilLeaderIsKnown();
    if (isDown) for (const id of [1, 2, 3]) await cluster.broker(id).kill();
    await cluster.restore(clean);
    await cluster.produce('t', ['next']);
    await cluster.moveLeader('t', 0, 2);
    await untilLeaderIsKnown();
    assert.equal((await cluster.records('t')).length, 1);
  }
});
