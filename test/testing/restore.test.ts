import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endConsumer } from '../../conformance/kafkajs/client.ts';
import { startCluster } from '../../src/testing/index.ts';
import { withSender } from './support/kafkajs.ts';
import { settings, startReading } from './support/reading.ts';

test('a member returns to the restored offset, and is named although its broker was down', async t => {
  const warned = t.mock.method(process, 'emitWarning', () => {});
  const cluster = await startCluster({ topics: ['t', 'other'], settings });
  const { consumer, got } = await startReading(cluster);
  t.after(() => endConsumer(consumer).then(() => cluster.stop()));
  const clean = cluster.snapshot();
  const [member] = (await cluster.group('g').describe())!.members;
  await cluster.produce('t', ['first']);
  await cluster.group('g').caughtUp();
  consumer.pause([{ topic: 't' }]);
  await cluster.broker(1).kill();
  for (let round = 0; round < 2; round++) {
    await cluster.restore(clean);
    assert.ok((await cluster.group('g').describe())!.members.every(({ id }) => id !== member!.id));
  }
  await cluster.produce('t', ['second']);
  consumer.resume([{ topic: 't' }]);
  await cluster.until(() => got.includes('second'));
  assert.equal(got.at(-1), 'second');
  assert.match(warned.mock.calls.map(each => each.arguments[0]).join(), /consumers were running: g\./);
});

test('an idempotent producer that has written before the snapshot goes on after each restore', async t => {
  const cluster = await startCluster({ brokers: 3, topics: { t: 1 } });
  t.after(() => cluster.stop());
  const write = async (send: (topic: string, value: string) => Promise<unknown>) => {
    await send('t', 'seed');
    const seeded = cluster.snapshot();
    for (const value of ['first', 'second', 'third']) {
      await send('t', value);
      assert.deepEqual(
        (await cluster.records('t')).map(each => String(each.value)),
        ['seed', value],
      );
      await cluster.restore(seeded);
    }
  };
  await withSender(cluster, write, { idempotent: true });
});
