import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import confluent from '@confluentinc/kafka-javascript';
import { startCluster } from 'odradek/testing';

const { Kafka, logLevel } = confluent.KafkaJS;

const cluster = await startCluster({ brokers: 3 });
after(() => cluster.stop());
const kafka = new Kafka({
  'bootstrap.servers': cluster.bootstrapServers,
  kafkaJS: { brokers: cluster.bootstrap, logLevel: logLevel.NOTHING },
});

async function startProducer(options = {}, settings = {}) {
  const producer = kafka.producer({ ...settings, kafkaJS: options });
  await producer.connect();
  return producer;
}

/** Calls `work` with each record of a topic, as a member of a group. */
async function startConsumer(groupId, topic, work, options = {}) {
  const consumer = kafka.consumer({
    kafkaJS: { groupId, fromBeginning: true, heartbeatInterval: 200, sessionTimeout: 6_000, ...options },
  });
  await consumer.connect();
  await consumer.subscribe({ topic });
  await consumer.run({ eachMessage: work });
  return consumer;
}

const numbers = Array.from({ length: 30 }, (_, index) => String(index));
const toMessages = values => values.map(value => ({ value }));

test('every parcel is read although the leader and the coordinator are killed', async () => {
  await cluster.createTopic('parcels');
  const seen = new Set();
  const consumer = await startConsumer('vans', 'parcels', async ({ message }) => {
    seen.add(String(message.value));
  });
  const producer = await startProducer();
  for (const parcel of numbers) {
    if (parcel === '10') await cluster.leader('parcels').kill();
    await producer.send({ topic: 'parcels', messages: toMessages([parcel]) });
  }
  for (const broker of cluster.brokers) if (!broker.isRunning) await broker.start();
  await cluster.until(() => seen.size === numbers.length, { what: 'every parcel is read' });
  await producer.disconnect();
  await consumer.disconnect();
});

test('a parcel that fails three times goes to the dead-letter topic', async () => {
  await cluster.createTopic('returns');
  await cluster.createTopic('returns.dead');
  const producer = await startProducer();
  const stored = [];
  const store = parcel => {
    if (parcel === 'broken') throw new Error('It does not fit');
    stored.push(parcel);
  };
  const consumer = await startConsumer('returns', 'returns', async ({ message }) => {
    const parcel = String(message.value);
    for (let attempt = 1; attempt <= 3; attempt++) {
      try {
        return store(parcel);
      } catch {
        // The next attempt may do better.
      }
    }
    await producer.send({ topic: 'returns.dead', messages: [message] });
  });
  await producer.send({ topic: 'returns', messages: toMessages(['one', 'broken', 'two']) });
  await cluster.until(
    async () => stored.length === 2 && (await cluster.records('returns.dead')).length === 1,
  );
  await consumer.disconnect();
  await producer.disconnect();
  assert.deepEqual(stored, ['one', 'two']);
  assert.equal((await cluster.records('returns.dead'))[0].value, 'broken');
});

test('a refused record is sent again, and stored once', async () => {
  await cluster.createTopic('stock');
  const producer = await startProducer({ idempotent: true });
  cluster.fault({ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS', times: 2 });
  await producer.send({ topic: 'stock', messages: toMessages(['7 chairs']) });
  cluster.heal();
  await producer.disconnect();
  assert.deepEqual(
    (await cluster.records('stock')).map(({ value }) => value),
    ['7 chairs'],
  );
});

test('each order is invoiced exactly once while brokers are restarted', async () => {
  await cluster.createTopic('orders');
  await cluster.createTopic('invoices');
  const source = await startProducer();
  await source.send({ topic: 'orders', messages: toMessages(numbers) });
  await source.disconnect();
  // After a restart of the group's coordinator, sendOffsets can hang until a connection closes (librdkafka#5511).
  const producer = await startProducer(
    { transactionalId: 'invoices', idempotent: true },
    { 'connections.max.idle.ms': 3_000 },
  );
  const consumer = await startConsumer(
    'invoicing',
    'orders',
    async ({ message, partition, topic }) => {
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'invoices', messages: [{ value: message.value }] });
      const offset = String(Number(message.offset) + 1);
      await transaction.sendOffsets({ consumer, topics: [{ topic, partitions: [{ partition, offset }] }] });
      await transaction.commit();
    },
    { autoCommit: false },
  );
  const invoices = async () => (await cluster.records('invoices')).map(({ value }) => value);
  for (const broker of cluster.brokers) {
    const before = (await invoices()).length;
    await cluster.until(async () => (await invoices()).length > Math.min(before, numbers.length - 1));
    await broker.restart();
  }
  await cluster.until(async () => (await invoices()).length >= numbers.length, { timeout: '60s' });
  await consumer.disconnect();
  await producer.disconnect();
  assert.deepEqual(await invoices(), numbers);
});

test('a service goes on where it was before its restart', async () => {
  await cluster.createTopic('labels');
  const producer = await startProducer();
  const printed = [];
  const print = async ({ message }) => {
    printed.push(String(message.value));
  };
  for (const labels of [['a', 'b'], ['c']]) {
    await producer.send({ topic: 'labels', messages: toMessages(labels) });
    const printer = await startConsumer('printer', 'labels', print);
    await cluster.until(() => printed.includes(labels.at(-1)));
    await printer.disconnect();
  }
  await producer.disconnect();
  assert.deepEqual(printed, ['a', 'b', 'c']);
});
