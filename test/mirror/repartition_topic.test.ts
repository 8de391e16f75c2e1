import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deleteRecords } from '../../src/client/admin/records.ts';
import { Consumer } from '../../src/client/consumer/consumer.ts';
import { TransactionalProducer } from '../../src/client/transaction/transactional_producer.ts';
import { asOffset } from '../../src/model/ids.ts';
import { first, ok, TwoClusters } from './two_clusters.ts';

const TOPICS = [
  { name: 'app-partly-repartition', retention: '-1', start: 9n, state: 'mirroring' },
  {
    name: 'app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic',
    retention: '-1',
    start: 12n,
    state: 'mirroring',
  },
  { name: 'expiring-repartition', retention: '3600000', start: 9n, state: 'stopped' },
  { name: 'ledger', retention: '-1', start: 9n, state: 'stopped' },
];

test('a mirror skips the records that Kafka Streams has purged, and no others', async () => {
  const both = await TwoClusters.start();
  // The copies get the record of this transaction, and never its marker.
  const producer = new TransactionalProducer(both.source, { transactionalId: 't', timeoutMs: 600_000 });
  ok(await both.run(producer.begin()));
  for (const { name, retention } of TOPICS) {
    await both.createTopic(name, { 'retention.ms': retention });
    ok(await both.run(producer.send({ ...first(name), key: null, value: Buffer.from('v') })));
  }
  await both.mirror();
  ok(await both.call('pause'));
  await both.sync();
  ok(await both.run(producer.commit()));
  await both.sync();
  for (const { name, start } of TOPICS) {
    ok(await both.write(name, 10));
    await both.run(deleteRecords(both.source, [{ ...first(name), offset: asOffset(start) }]));
  }
  ok(await both.call('resume'));
  await both.sync();
  const states = await both.states();
  for (const { name, state } of TOPICS) assert.equal(states[name], state, name);

  ok(await both.switch('promote', { topicPattern: 'app-.*' }));
  for (const { name, start } of TOPICS.slice(0, 2)) {
    const { offset } = ok(await both.write(name, 1, { client: both.target }));
    const consumer = new Consumer(both.target, { isolationLevel: 'read_committed' });
    consumer.assign([{ ...first(name), start: 'earliest' }]);
    const records = ok(await both.run(consumer.poll({ timeoutMs: 5_000 })));
    assert.deepEqual(
      records.map(each => each.offset),
      [9n, 10n, 11n, offset].filter(each => each >= start),
    );
    consumer.close();
  }
});
