import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Kafka, logLevel } from 'kafkajs';
import { startCluster } from 'odradek/testing';

/** The service under test: an invoice for each order, and a dead-letter topic for orders that nobody can bill. */
async function startBilling(kafka) {
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100 });
  await Promise.all([producer.connect(), consumer.connect()]);
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      const order = String(message.value);
      const topic = /^\d+ €$/.test(order) ? 'invoices' : 'orders.dead';
      await producer.send({ topic, messages: [{ key: message.key, value: order }] });
    },
  });
  return async () => {
    // kafkajs blocks forever if it disconnects while it adapts to a lost broker.
    await new Promise(resolve => consumer.on(consumer.events.FETCH_START, resolve));
    await consumer.disconnect();
    await producer.disconnect();
  };
}

const topics = { orders: { partitions: 6 }, invoices: {}, 'orders.dead': {} };
const cluster = await startCluster({ brokers: 3, topics });
after(() => cluster.stop());
const kafka = new Kafka({ brokers: cluster.bootstrap, logLevel: logLevel.NOTHING });

test('billing goes on when a broker dies, and sets bad orders aside', async () => {
  const stopBilling = await startBilling(kafka);
  const shop = kafka.producer();
  await shop.connect();
  const order = (key, value) => shop.send({ topic: 'orders', messages: [{ key, value }] });
  const billed = order => cluster.waitForRecords('invoices', { where: ({ key }) => key === order });

  await order('first', '10 €');
  await billed('first');
  await cluster.leader('invoices').kill();
  await order('second', '20 €');
  await order('third', 'free');
  await billed('second');
  await cluster.waitForRecords('orders.dead');

  await shop.disconnect();
  await stopBilling();
  assert.equal((await cluster.records('orders.dead'))[0].key, 'third');
});
