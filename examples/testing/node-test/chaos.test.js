import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as work } from 'node:timers/promises';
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
  const chaos = cluster.chaos({ seed: 1, interval: '100ms' });
  const rebalances = () => chaos.faults.filter(({ kind }) => kind === 'rebalance').length;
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
            // The work is slow until the consumer has lost its partition twice.
            if (rebalances() < 2) await work(200);
            await heartbeat();
            chaos.processed({ topic, partition, offset });
          }
          if (!commitsFirst) await commit();
        },
      });
    // kafkajs gives up after some errors, such as a coordinator that it cannot find.
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || run());
    await run();
    await cluster.until(() => rebalances() >= 2);
    await chaos.stop();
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
