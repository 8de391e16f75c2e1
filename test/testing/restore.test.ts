import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endConsumer } from '../../conformance/kafkajs/client.ts';
import { startCluster } from '../../src/testing/index.ts';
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
