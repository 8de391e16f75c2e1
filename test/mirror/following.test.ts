import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '../../src/client/admin/configs.ts';
import { deleteRecords } from '../../src/client/admin/records.ts';
import { addPartitions, deleteTopics } from '../../src/client/admin/topics.ts';
import { JoinGroup } from '../../src/messages/11_join_group.ts';
import { asOffset } from '../../src/model/ids.ts';
import { first, ok, SOURCE, TARGET, TwoClusters } from './two_clusters.ts';

const trim = (both: TwoClusters, topic: string, offset: bigint) =>
  both.run(deleteRecords(both.source, [{ ...first(topic), offset: asOffset(offset) }]));

test('topics, partitions, settings and log starts follow, and the copy refuses changes', async () => {
  const both = await TwoClusters.start({ ofSource: ['log.retention.hours=1000'] });
  for (const name of ['empty', 'taken', 'other']) await both.createTopic(name, { 'write.caching': 'true' });
  await both.createTopic('taken', {}, both.target);
  await both.write('empty', 4);
  await trim(both, 'empty', 4n);
  await trim(both, 'orders', 3n);
  const topicPattern = 'orders|empty|taken|later';
  const plan = ok(await both.call('create', { topicPattern, isDryRun: true }));
  assert.deepEqual(plan.topics, ['empty', 'orders']);
  assert.match(
    plan.warnings.join(),
    /these names: taken.*for empty: write.caching is true at the source, and false here/,
  );
  await both.mirror({ topicPattern });
  const bounds = (topic: string) => [
    both.replica(topic).log!.logStartOffset,
    both.replica(topic).log!.highWatermark,
  ];
  assert.deepEqual([...bounds('orders'), ...bounds('empty')], [3n, 10n, 4n, 4n]);
  assert.equal(both.replica('orders').config.retentionMs, 1000 * 3_600_000);
  assert.equal(both.replica('empty').config.writeCaching, false);
  assert.match(String(await both.write('orders', 1, { client: both.target })), /read-only, because mirror m/);
  assert.match(
    String(await both.run(addPartitions(both.target, { topic: 'orders', count: 3 }))),
    /at the source/,
  );

  await both.createTopic('later');
  await both.write('empty', 1);
  await trim(both, 'orders', 7n);
  ok(await both.run(addPartitions(both.source, { topic: 'orders', count: 2 })));
  ok(
    await both.run(
      alterConfigs(both.source, { type: 'topic', name: 'orders' }, [
        { key: 'retention.ms', operation: 'set', value: '-1' },
      ]),
    ),
  );
  await both.sync();
  assert.deepEqual([...bounds('orders'), ...bounds('empty')], [7n, 10n, 4n, 5n]);
  assert.equal(both.replica('orders').config.retentionMs, -1);
  const { problems, topics } = await both.status();
  assert.deepEqual(
    topics.map(each => `${each.name} ${each.partitionCount} ${each.state}`),
    ['empty 1 mirroring', 'later 1 mirroring', 'orders 2 mirroring'],
  );
  assert.match(problems.join(), /these names: taken/);
});

test('a source that does not continue the copy stops it with an alert, and a recopy starts it over', async () => {
  const both = await TwoClusters.start();

  const compacted = {
    'cleanup.policy': 'compact',
    'delete.retention.ms': '1000',
    'segment.ms': '100',
    'min.cleanable.dirty.ratio': '0',
  };
  for (const [name, configs] of Object.entries({
    deleted: {},
    recreated: {},
    shorter: {},
    rewritten: {},
    table: compacted,
  })) {
    await both.createTopic(name, configs);
  }
  for (const name of ['deleted', 'recreated', 'table']) await both.write(name, 5);
  const source = both.world.machine(SOURCE);
  const olderDisk = source.disk.copy();
  for (const name of ['shorter', 'rewritten']) await both.write(name, 5);
  await both.mirror();
  ok(await both.call('pause'));

  source.kill();
  source.disk = olderDisk;
  await both.world.start();
  await both.write('rewritten', 5);
  await both.write('orders', 5);
  await trim(both, 'orders', 11n);
  ok(await both.run(deleteTopics(both.source, ['deleted', 'recreated'])));
  await both.createTopic('recreated');
  await both.write('recreated', 9);
  for (let round = 0; round < 3; round++) {
    await both.write('table', 2);
    await both.world.time.advance(21_000);
  }
  ok(await both.call('resume'));
  await both.world.time.advance(20_000);
  const reasons = async () =>
    ok(await both.call('status')).mirrors[0]!.topics.map(
      ({ name, partitions: [only] }) => `${name} ${only!.stopReason} ${only!.endOffset}`,
    );
  const expected = [
    'deleted deleted 5',
    'orders overtaken 10',
    'recreated recreated 5',
    'rewritten diverged 5',
    'shorter truncated 5',
    'table compacted 5',
  ];
  assert.deepEqual(await reasons(), expected);
  assert.match(await both.http('/api/v1/alerts'), /The mirror m has stopped copying deleted-0/);
  assert.match(String(await both.switch('promote')), /deleted has stopped/);

  // The evidence of the divergence is gone, and the leader has forgotten it.
  await trim(both, 'rewritten', 5n);
  both.world.machine(TARGET).kill();
  await both.world.start();
  await both.sync();
  assert.deepEqual(await reasons(), expected);

  const plan = ok(await both.call('recopy', { isDryRun: true }));
  assert.deepEqual(await reasons(), expected);
  assert.deepEqual(ok(await both.call('recopy')), plan);
  assert.deepEqual(
    [plan.topics, plan.partitions],
    [['recreated'], ['orders-0', 'rewritten-0', 'shorter-0', 'table-0']],
  );
  assert.match(plan.warnings.join(), /no longer has deleted/);
  ok(await both.run(deleteTopics(both.target, ['deleted'])));
  await both.sync();
  assert.deepEqual(await reasons(), [
    'orders  15',
    'recreated  9',
    'rewritten  5',
    'shorter  0',
    'table  11',
  ]);
});

test('the throttle limits the rate, and the lag shows in records, in seconds and as an alert', async () => {
  const both = await TwoClusters.start();
  await both.write('orders', 100, { bytes: 10_000 });
  await both.commit('readers', 110n);
  await both.mirror({ throttle: 50_000n });
  const { lagRecords, lagSeconds } = await both.status();
  assert.ok(
    lagRecords! > 60 && lagRecords! < 75 && lagSeconds! > 5 && lagSeconds! < 8,
    `${lagRecords} ${lagSeconds}`,
  );
  assert.ok((await both.copiedOffset('readers'))! <= both.replica('orders').log!.highWatermark);
  ok(await both.call('alter', { throttle: 0n }));
  await both.sync();
  assert.match(
    await both.http('/metrics'),
    /^odradek_mirror_lag_records\{mirror="m",topic="orders",partition="0"\} 0$/m,
  );
  assert.equal(await both.copiedOffset('readers'), 110n);

  both.world.machine(SOURCE).kill();
  await both.world.time.advance(130_000);
  const [shown] = JSON.parse(await both.http('/api/v1/mirrors')).items;
  assert.deepEqual(
    [shown.topics[0].state, shown.lagRecords, Math.floor(shown.lagSeconds)],
    ['interrupted', null, 130],
  );
  const alerts = await both.http('/api/v1/alerts');
  assert.match(alerts, /seconds behind in orders-0/);
  assert.match(alerts, /The mirror m cannot copy all topics/);
  assert.equal(await both.http('/api/v1/mirrors/m/pause', { method: 'POST', body: '{}' }), '');
  assert.deepEqual(await both.states(), { orders: 'paused' });
});

test('offsets follow in both directions, but a group that has moved here keeps its progress', async () => {
  const both = await TwoClusters.start();
  for (const group of ['stays', 'moves', 'excluded']) await both.commit(group, 5n);
  await both.mirror({ groupPattern: 'stays|moves' });
  const join = {
    groupId: 'moves',
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    memberId: '',
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
  };
  assert.equal((await both.world.ask(TARGET, JoinGroup, join, { maxVersion: 3 })).errorCode, 0);
  await both.commit('moves', 6n);
  await both.commit('stays', 2n);
  await both.sync();
  assert.deepEqual(
    [await both.copiedOffset('stays'), await both.copiedOffset('moves'), await both.copiedOffset('excluded')],
    [2n, 5n, undefined],
  );
  await both.sync();
  await both.commit('moves', 9n, both.target);
  await both.sync();
  assert.match(
    ok(await both.switch('promote')).warnings.join(),
    /keep the offsets that they have here: moves/,
  );
  assert.equal(await both.copiedOffset('moves'), 9n);
});

test('a validation that is unset at the source ends at the copy', async () => {
  const both = await TwoClusters.start();
  const key = 'confluent.value.schema.validation';
  const orders = { type: 'topic', name: 'orders' } as const;
  ok(await both.run(alterConfigs(both.source, orders, [{ key, operation: 'set', value: 'true' }])));
  await both.mirror();
  assert.equal(both.replica('orders').config.confluentValueSchemaValidation, true);
  ok(await both.run(alterConfigs(both.source, orders, [{ key, operation: 'unset', value: null }])));
  await both.sync();
  assert.equal(both.replica('orders').config.confluentValueSchemaValidation, false);
});
