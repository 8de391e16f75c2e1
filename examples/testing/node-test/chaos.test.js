import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Kafka, logLevel } from 'kafkajs';
import { startCluster } from 'odradek/testing';

/** Ships orders under faults, and checks that each was shipped at least once. */
async function shipOrders({ commitsFirst }) {
  const cluster = await startCluster({ topics: ['orders'] });
  await cluster.produce(
    'orders',
    Array.from({ length: 200 }, (_, index) => `order ${index}`),
  );
  const kafka = new Kafka({
    brokers: cluster.bootstrap,
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 20, retries: 20 },
  });
  const consumer = kafka.consumer({ groupId: 'shipping', heartbeatInterval: 20, maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  let chaos;
  let hasLostPartition = false;

  /** Starts the faults, and works until they cost the consumer its partition, however fast the machine is. */
  async function shipSlowly(heartbeat) {
    chaos = cluster.chaos({ seed: 1, interval: '100ms' });
    let error;
    await cluster.until(async () => {
      error = await heartbeat().catch(thrown => thrown);
      return error?.type === 'UNKNOWN_MEMBER_ID';
    });
    await chaos.stop();
    hasLostPartition = true;
    throw error;
  }

  try {
    const run = () =>
      consumer.run({
        autoCommit: false,
        eachBatch: async ({ batch: { messages, partition, topic }, heartbeat }) => {
          const commit = () =>
            consumer.commitOffsets([
              { topic, partition, offset: String(Number(messages.at(-1).offset) + 1) },
            ]);
          if (commitsFirst) await commit();
          for (const { offset } of messages) {
            if (!hasLostPartition) await shipSlowly(heartbeat);
            chaos.processed({ topic, partition, offset });
          }
          if (!commitsFirst) await commit();
        },
      });
    // kafkajs gives up after some errors, such as a coordinator that it cannot find.
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || run());
    await run();
    await cluster.until(() => hasLostPartition);
    await cluster.group('shipping').caughtUp();
    await chaos.check({ allow: ['repeated'] });
  } finally {
    await consumer.disconnect();
    await cluster.stop();
  }
}

test('a consumer that commits after its work misses nothing', () => shipOrders({ commitsFirst: false }));

test('a consumer that commits too early is caught', () =>
  assert.rejects(shipOrders({ commitsFirst: true }), /missed:\n {2}orders-0@\d+ "order \d+", after/));
