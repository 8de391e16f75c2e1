import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { Kafka, logLevel, type SASLOptions } from 'kafkajs';
import { NodeRandom } from '../../src/io/node_random.ts';
import { startCluster } from '../../src/testing/index.ts';
import { consume, send } from './support/kafkajs.ts';

test('clients log in when the cluster has users', async () => {
  const users = { alice: 'a "quoted" secret' };
  const cluster = await startCluster({ brokers: 3, users, topics: { orders: {} } });
  after(() => cluster.stop());
  const topics = async (mechanism: 'plain' | 'scram-sha-256' | 'scram-sha-512', password: string) => {
    const kafka = new Kafka({
      brokers: [...cluster.bootstrap],
      sasl: { mechanism, username: 'alice', password } as SASLOptions,
      logLevel: logLevel.NOTHING,
    });
    const admin = kafka.admin({ retry: { retries: 0 } });
    try {
      await admin.connect();
      return await admin.listTopics();
    } finally {
      await admin.disconnect();
    }
  };
  for (const mechanism of ['plain', 'scram-sha-256', 'scram-sha-512'] as const) {
    assert.deepEqual(await topics(mechanism, users.alice), ['orders']);
  }
  await assert.rejects(topics('scram-sha-512', 'guessed'), /invalid credentials/);
});

describe('a cluster of three in the test', async () => {
  const cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 6 } } });
  after(() => cluster.stop());

  test('clients produce and consume records, and the test can read them', async () => {
    await cluster.createTopic('greetings');
    await send(cluster, 'greetings', 'hello', 'world');
    assert.deepEqual(await consume(cluster, 'readers', 'greetings', 2), ['hello', 'world']);
    const records = await cluster.records('greetings');
    assert.deepEqual(
      records.map(({ key, offset, value }) => [key, offset, value]),
      [
        ['k', 0, 'hello'],
        ['k', 1, 'world'],
      ],
    );
    const group = await cluster.group('readers').describe();
    assert.deepEqual(group?.offsets, [{ topic: 'greetings', partition: 0, offset: 2, lag: 0 }]);
    assert.ok((await cluster.groups()).some(({ id }) => id === 'readers'));
  });

  test('a killed leader is replaced, and clients continue', async () => {
    const victim = cluster.leader('orders')!;
    await victim.kill();
    assert.notEqual(cluster.leader('orders')?.id, victim.id);
    await send(cluster, 'orders', 'after the loss');
    await victim.start();
    assert.equal((await cluster.records('orders')).length, 1);
  });

  test('a test can choose the leader of a partition', async () => {
    for (const id of [1, 2, 3]) {
      await cluster.moveLeader('orders', 3, id);
      assert.equal(cluster.leader('orders', 3)?.id, id);
    }
  });

  test('a fault refuses the given number of requests without an effect', async () => {
    await cluster.createTopic('unlucky', { replicas: 1 });
    const fault = cluster.fault({ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS', times: 3 });
    await send(cluster, 'unlucky', 'once');
    assert.equal(fault.count, 3);
    assert.equal((await cluster.records('unlucky')).length, 1);
    const produced = cluster.requests({ api: 'Produce', clientId: 'orders-service' });
    assert.ok(produced.length >= 4);
  });

  test('a request whose answer is dropped has its effect, so a retry stores the record twice', async () => {
    await cluster.createTopic('doubled', { replicas: 1 });
    cluster.fault({ api: 'Produce', drop: true, times: 1 });
    await send(cluster, 'doubled', 'twice');
    assert.equal((await cluster.records('doubled')).length, 2);
  });

  test('advancing the date deletes old records', async () => {
    await cluster.createTopic('short', { settings: { 'retention.ms': 86_400_000 } });
    await send(cluster, 'short', 'old');
    await cluster.clock.advance('1h');
    assert.equal((await cluster.records('short')).length, 1);
    await cluster.clock.advance('8d');
    assert.equal((await cluster.records('short')).length, 0);
    assert.ok(Math.abs(cluster.clock.now().getTime() - Date.now()) < 1000);
  });

  test('a leader in a network partition is replaced, and can lead again after it', async () => {
    await cluster.moveLeader('orders', 0, 1);
    cluster.partition([1], [2, 3]);
    await cluster.until(() => cluster.leader('orders', 0)?.id !== 1);
    cluster.heal();
    await cluster.moveLeader('orders', 0, 1);
  });

  test('records come from the leader though a broker that hung still takes itself for it', async context => {
    const active = cluster.log().findLast(({ message }) => message === 'this node is the active controller')!;
    await cluster.createTopic('calls');
    await cluster.moveLeader('calls', 0, active.broker);
    const hung = cluster.broker(active.broker);
    hung.pause();
    await cluster.until(() => ![undefined, hung.id].includes(cluster.leader('calls')?.id));
    const others = cluster.brokers.filter(broker => broker !== hung);
    await send({ bootstrap: others.map(({ address }) => address) }, 'calls', 'hello');
    // The reader shuffles the brokers before it asks them. These numbers put broker 1, 2 or 3 first.
    const fraction = [0.999, 0.3, 0.4][hung.id - 1]!;
    context.mock.method(NodeRandom.prototype, 'fraction', () => fraction);
    hung.resume();
    assert.equal((await cluster.records('calls')).length, 1);
  });

  test('restoring a snapshot resets topics and records', async () => {
    await cluster.createTopic('kept');
    await send(cluster, 'kept', 'before');
    const snapshot = cluster.snapshot();
    await send(cluster, 'kept', 'after');
    await cluster.createTopic('later');
    await cluster.restore(snapshot);
    assert.deepEqual(
      (await cluster.records('kept')).map(({ value }) => value),
      ['before'],
    );
    await assert.rejects(cluster.records('later'), /later/);
  });
});

test('an error about an invalid setting names it', async () => {
  await assert.rejects(startCluster({ settings: { 'log.retention.hour': 1 } }), /log\.retention\.hour/);
  await assert.rejects(startCluster({ brokers: 0 }), /brokers is 0/);
});

test('API versions can be limited to those of an older Kafka', async () => {
  const cluster = await startCluster({ versions: { Produce: 5, Fetch: 7 }, topics: { t: {} } });
  try {
    await send(cluster, 't', 'v');
    assert.deepEqual(
      cluster.requests({ api: 'Produce' }).map(({ version }) => version),
      [5],
    );
  } finally {
    await cluster.stop();
  }
});
