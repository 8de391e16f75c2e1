import assert from 'node:assert/strict';
import { test } from 'node:test';
import kafkajs from 'kafkajs';
import { endConsumer } from '../../conformance/kafkajs/client.ts';
import { partitionOf } from '../../src/coordinator/partition_of.ts';
import { startCluster } from '../../src/testing/index.ts';

test('kafkajs with its defaults follows a coordinator that shuts down and leads none of its partitions', async () => {
  const cluster = await startCluster({
    brokers: 3,
    settings: { 'controlled.shutdown.linger.ms': 6_000 },
    topics: { orders: { partitions: 1 } },
  });
  const kafka = new kafkajs.Kafka({ brokers: cluster.bootstrap, logLevel: kafkajs.logLevel.NOTHING });
  const admin = kafka.admin();
  await admin.describeGroups(['any']);
  const [offsets] = (await admin.fetchTopicMetadata({ topics: ['__consumer_offsets'] })).topics;
  await admin.disconnect();
  const coordinatorOf = (group: string) =>
    offsets!.partitions.find(each => each.partitionId === partitionOf(group, offsets!.partitions.length))!
      .leader;
  const groupId = [...'abcdefghij'].find(each => coordinatorOf(each) !== cluster.leader('orders')!.id)!;
  const consumer = kafka.consumer({ groupId });
  const crashes: Error[] = [];
  consumer.on(consumer.events.CRASH, ({ payload }) => crashes.push(payload.error));
  try {
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({ eachMessage: async () => {} });
    await cluster.broker(coordinatorOf(groupId)).stop();
    await cluster.produce('orders', ['first']);
    await cluster.group(groupId).caughtUp({ timeout: '60s' });
    assert.deepEqual(crashes, []);
  } finally {
    await endConsumer(consumer);
    await cluster.stop();
  }
});
