import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Message } from '../../src/console/api/messages.ts';
import { startCluster } from '../../src/testing/index.ts';
import { EventReader } from '../support/event_reader.ts';

test('the live view misses no record after its answer, even if the leader is far away', async () => {
  const cluster = await startCluster({
    brokers: 3,
    console: true,
    topics: { orders: { partitions: 3, replicas: 1 } },
  });
  try {
    const partition = [0, 1, 2].find(each => cluster.leader('orders', each)!.id === 2)!;
    await cluster.produce('orders', [{ partition, value: 'before' }]);
    // Broker 1 serves the console.
    cluster.slowLink(1, 2, { delay: '50ms' });
    const tail = await EventReader.open(signal =>
      fetch(`${cluster.consoleUrl}/api/v1/topics/orders/tail`, { signal }),
    );
    await cluster.produce('orders', [{ partition, value: 'after' }]);
    const messages = await tail.next<readonly Message[]>('messages');
    tail.close();
    assert.deepEqual(
      messages.map(({ value }) => value?.text),
      ['after'],
    );
  } finally {
    await cluster.stop();
  }
});
