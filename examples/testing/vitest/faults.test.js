/* Producers and consumers while brokers fail. */
import assert from 'node:assert/strict';
import { Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka';
import { startCluster } from 'odradek/testing';
import { afterAll, describe, test } from 'vitest';

const RETRIES = { retries: 50, retryDelay: 50 };
const connect = cluster => ({ clientId: 'shop', bootstrapBrokers: cluster.bootstrap, ...RETRIES });

async function send(cluster, topic, ...values) {
  const producer = new Producer({
    ...connect(cluster),
    serializers: stringSerializers,
    idempotent: true,
  });
  try {
    for (const value of values) await producer.send({ messages: [{ topic, key: 'k', value }] });
  } finally {
    await producer.close();
  }
}

/** Reads in a group until `count` records came, and commits them. */
async function read(cluster, groupId, topic, count) {
  const consumer = new Consumer({ ...connect(cluster), groupId, deserializers: stringDeserializers });
  const values = [];
  const stream = await consumer.consume({
    topics: [topic],
    mode: 'committed',
    fallbackMode: 'earliest',
    autocommit: false,
    maxWaitTime: 100,
  });
  for await (const message of stream) {
    await message.commit();
    if (values.push(message.value) === count) break;
  }
  await consumer.close(true);
  return values;
}

const textsOf = async (cluster, topic) => (await cluster.records(topic)).map(({ value }) => value);

describe('services that use @platformatic/kafka', { timeout: 120_000 }, async () => {
  const cluster = await startCluster({ brokers: 3 });
  afterAll(() => cluster.stop());

  test('a consumer continues at its offset after a change of the coordinator', async () => {
    await cluster.createTopic('orders');
    await send(cluster, 'orders', 'one', 'two', 'three');
    assert.deepEqual(await read(cluster, 'billing', 'orders', 2), ['one', 'two']);
    for (const broker of cluster.brokers) {
      await broker.kill();
      await broker.start();
    }
    assert.deepEqual(await read(cluster, 'billing', 'orders', 1), ['three']);
  });

  test('an idempotent producer stores a record once if the answer is lost', async () => {
    await cluster.createTopic('payments');
    const lost = cluster.fault({ api: 'Produce', drop: true, times: 2 });
    await send(cluster, 'payments', '10 €');
    assert.equal(lost.count, 2);
    assert.deepEqual(await textsOf(cluster, 'payments'), ['10 €']);
  });

  test('a producer finds the new leader when its own is cut off', async () => {
    await cluster.createTopic('parcels');
    await send(cluster, 'parcels', 'one');
    const lonely = cluster.leader('parcels').id;
    cluster.partition(
      [lonely],
      cluster.brokers.map(({ id }) => id).filter(id => id !== lonely),
    );
    await cluster.until(() => ![undefined, lonely].includes(cluster.leader('parcels')?.id));
    cluster.heal();
    await send(cluster, 'parcels', 'two');
    assert.deepEqual(await textsOf(cluster, 'parcels'), ['one', 'two']);
  });

  test('a table keeps the latest value of a key', async () => {
    await cluster.createTopic('prices', { settings: { 'cleanup.policy': 'compact' } });
    await send(cluster, 'prices', '1 €', '2 €', '3 €');
    await cluster.clock.advance('8d');
    assert.deepEqual(await textsOf(cluster, 'prices'), ['3 €']);
  });

  test('a producer waits for late answers', async () => {
    await cluster.createTopic('letters');
    const late = cluster.fault({ api: 'Produce', delay: '200ms' });
    const startedMs = performance.now();
    await send(cluster, 'letters', 'hello');
    late.remove();
    assert.ok(performance.now() - startedMs >= 200);
    assert.deepEqual(await read(cluster, 'readers', 'letters', 1), ['hello']);
  });
});
