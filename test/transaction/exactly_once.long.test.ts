import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import kafkajs, { type Kafka, type Producer } from 'kafkajs';
import { endConsumer, keepRunning } from '../../conformance/kafkajs/client.ts';
import { type Cluster, startCluster } from '../../src/testing/index.ts';

const { Kafka: Client, logLevel } = kafkajs;

const clientOf = (cluster: Cluster): Kafka =>
  new Client({
    clientId: 'worker',
    brokers: cluster.bootstrap,
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 20, retries: 20 },
  });

async function producerOf(cluster: Cluster, transactionalId: string): Promise<Producer> {
  const producer = clientOf(cluster).producer({ transactionalId, idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  return producer;
}

const valuesOf = async (cluster: Cluster, topic: string) =>
  (await cluster.records(topic)).map(({ value }) => value);

describe('transactions of kafkajs', async () => {
  const cluster = await startCluster({
    brokers: 3,
    topics: { in: { partitions: 2 }, out: { partitions: 3 } },
  });
  after(() => cluster.stop());

  test('consumers read committed records and no aborted ones', async () => {
    const producer = await producerOf(cluster, 'writer');
    const committed = await producer.transaction();
    for (const partition of [0, 1, 2]) {
      await committed.send({ topic: 'out', messages: [{ value: `committed ${partition}`, partition }] });
    }
    await committed.commit();
    const aborted = await producer.transaction();
    await aborted.send({ topic: 'out', messages: [{ value: 'aborted', partition: 0 }] });
    await aborted.abort();
    await producer.disconnect();
    await cluster.until(async () => (await valuesOf(cluster, 'out')).length >= 3);
    assert.deepEqual(await valuesOf(cluster, 'out'), ['committed 0', 'committed 1', 'committed 2']);
  });

  test('a new producer fences the previous one with the same transactional id', async () => {
    const first = await producerOf(cluster, 'twice');
    const open = await first.transaction();
    await open.send({ topic: 'out', messages: [{ value: 'of the first', partition: 1 }] });
    const second = await producerOf(cluster, 'twice');
    const next = await second.transaction();
    await next.send({ topic: 'out', messages: [{ value: 'of the second', partition: 1 }] });
    await assert.rejects(open.commit());
    await next.commit();
    await first.disconnect();
    await second.disconnect();
    await cluster.until(async () => (await valuesOf(cluster, 'out')).includes('of the second'));
    assert.ok(!(await valuesOf(cluster, 'out')).includes('of the first'));
  });

  test('offsets of a transaction take effect only when it commits', async () => {
    const producer = await producerOf(cluster, 'with offsets');
    const offsets = (offset: string) => ({
      consumerGroupId: 'group',
      topics: [{ topic: 'in', partitions: [{ partition: 0, offset }] }],
    });
    const aborted = await producer.transaction();
    await aborted.sendOffsets(offsets('5'));
    await aborted.abort();
    const committed = await producer.transaction();
    await committed.sendOffsets(offsets('7'));
    await committed.commit();
    await producer.disconnect();
    await cluster.until(async () => (await cluster.group('group').describe())?.offsets.length === 1);
    assert.equal((await cluster.group('group').describe())?.offsets[0]?.offset, 7);
  });

  test('a transaction is aborted after its timeout', async () => {
    const producer = await producerOf(cluster, 'late');
    const open = await producer.transaction();
    await open.send({ topic: 'out', messages: [{ value: 'too late', partition: 2 }] });
    await cluster.clock.advance('1h');
    await assert.rejects(open.commit());
    await producer.disconnect();
  });

  test('every record is processed once while brokers are killed', async () => {
    const source = clientOf(cluster).producer();
    await source.connect();
    const count = 60;
    const numbers = Array.from({ length: count }, (_, index) => String(index));
    await source.send({
      topic: 'in',
      messages: numbers.map(value => ({ value, partition: Number(value) % 2 })),
    });
    await source.disconnect();
    await cluster.createTopic('processed', { partitions: 3 });
    let producer = await producerOf(cluster, 'processor');
    const consumer = clientOf(cluster).consumer({ groupId: 'processors', maxWaitTimeInMs: 100 });
    await consumer.connect();
    await consumer.subscribe({ topic: 'in', fromBeginning: true });
    await keepRunning(consumer, {
      autoCommit: false,
      eachMessage: async ({ message, partition }) => {
        const transaction = await producer.transaction();
        try {
          const processed = { value: message.value, partition: Number(message.value) % 3 };
          await transaction.send({ topic: 'processed', messages: [processed] });
          const next = { partition, offset: String(BigInt(message.offset) + 1n) };
          await transaction.sendOffsets({
            consumerGroupId: 'processors',
            topics: [{ topic: 'in', partitions: [next] }],
          });
          await transaction.commit();
        } catch (error) {
          // The transaction may be committed although the response was lost. A new producer ends it either way.
          await producer.disconnect();
          producer = await producerOf(cluster, 'processor');
          await (await producer.transaction()).abort();
          const committed = (await cluster.group('processors').describe())?.offsets;
          const place = committed?.find(each => each.partition === partition);
          consumer.seek({ topic: 'in', partition, offset: String(place?.offset ?? 0) });
          throw error;
        }
      },
    });
    for (const id of [1, 2, 3]) {
      const before = (await valuesOf(cluster, 'processed')).length;
      await cluster.until(async () => (await valuesOf(cluster, 'processed')).length > before + 5, {
        what: 'more processed records',
      });
      await cluster.broker(id).kill();
      await cluster.broker(id).start();
    }
    await cluster.until(async () => (await valuesOf(cluster, 'processed')).length >= count, {
      timeout: '60s',
    });
    await endConsumer(consumer);
    await producer.disconnect();
    const processed = (await valuesOf(cluster, 'processed')).map(Number).sort((one, other) => one - other);
    assert.deepEqual(processed, numbers.map(Number));
  });
});
