import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConsoleNode } from '../../src/console/console_node.ts';
import { Refusal } from '../../src/console/refusal.ts';
import type { MetadataResponse } from '../../src/messages/03_metadata.ts';
import type { Monitor } from '../../src/monitor/monitor.ts';
import { ImageBuilder } from '../support/image_builder.ts';

/** A node that has still to read what `later` writes. */
function behind(later: (image: ImageBuilder) => unknown) {
  const builder = new ImageBuilder().broker(1).partition('orders', 0, { replicas: [1] });
  const channel = { caughtUp: async () => void later(builder) };
  const node = { current: { interBrokerListenerName: 'PLAINTEXT' } };
  const monitor = { parts: { metadata: { image: builder.image }, channel, node } } as unknown as Monitor;
  return new ConsoleNode({ monitor, ports: {} as never, httpAddresses: () => [] });
}

test('a topic that another broker has just created is there', async () => {
  const node = behind(image => image.partition('new', 0, { replicas: [1] }));
  const topic = await node.topic('new');
  assert.equal(topic.name, 'new');
  assert.deepEqual(await node.partition(topic, 0), { topic: 'new', partition: 0 });
});

test('so are partitions that were just added', async () => {
  const node = behind(image => image.partition('orders', 1, { replicas: [1] }));
  const topic = await node.topic('orders');
  assert.deepEqual(
    (await node.partitions(topic, [0, 1])).map(({ partition }) => partition),
    [0, 1],
  );
});

test('what the controller has not decided is refused', async () => {
  const node = behind(() => {});
  await assert.rejects(
    node.topic('typo'),
    new Refusal(404, 'There is no topic "typo"', 'UNKNOWN_TOPIC_OR_PARTITION'),
  );
  await assert.rejects(
    async () => node.partition(await node.topic('orders'), 7),
    /has no partition 7: the last one is 0/,
  );
});

test('the client forgets topics that others have deleted, and keeps the rest', () => {
  const node = behind(() => {});
  for (const name of ['orders', ...Array.from({ length: 1_000 }, (_, index) => `deleted-${index}`)]) {
    const topics = [{ name, topicId: name, errorCode: 0, partitions: [] }];
    node.client.metadata.apply({ brokers: [], controllerId: 1, topics } as unknown as MetadataResponse);
  }
  const { topics } = node.client.metadata;
  assert.ok(topics.size < 100, `it has ${topics.size} topics`);
  assert.ok(topics.has('orders'));
});
