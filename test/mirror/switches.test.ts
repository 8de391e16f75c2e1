import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '../../src/client/admin/configs.ts';
import { groupPositions, moveGroup } from '../../src/client/admin/group_positions.ts';
import { listTrash } from '../../src/client/admin/trash.ts';
import type { ClusterClient } from '../../src/client/cluster_client.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { TransactionalProducer } from '../../src/client/transaction/transactional_producer.ts';
import { releaseProblem } from '../../src/controller/nodes/older_brokers.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { asOffset } from '../../src/model/ids.ts';
import { ShareStateShard } from '../../src/share/state/share_state_shard.ts';
import { first, ok, SOURCE, TARGET, TwoClusters } from './two_clusters.ts';

const RECORD = { ...first('orders'), key: null, value: null };

async function openTransaction(both: TwoClusters): Promise<TransactionalProducer> {
  const producer = new TransactionalProducer(both.source, { transactionalId: 't', timeoutMs: 600_000 });
  ok(await both.run(producer.begin()));
  ok(await both.run(producer.send(RECORD)));
  return producer;
}

test('a promotion waits for producers and transactions, and may take only some topics', async () => {
  const both = await TwoClusters.start();
  await both.createTopic('quiet');
  await both.mirror();
  const producer = new Producer(both.source);
  for (let second = 0; second < 12; second++)
    both.world.time.schedule(1000 * second, () => void producer.send(RECORD));
  assert.match(String(await both.switch('promote')), /Producers still write to orders-0/);
  assert.match(String(await both.switch('promote', { topicPattern: 'qui' })), /No topic .* matches/);
  assert.match(
    ok(await both.switch('promote', { topicPattern: 'quiet' })).warnings.join(),
    /Still mirrored: orders. A transaction/,
  );
  assert.deepEqual(await both.states(), { orders: 'mirroring', quiet: 'promoted' });
  const transaction = await openTransaction(both);
  assert.match(String(await both.switch('promote')), /Transactions are open in orders-0/);
  ok(await both.run(transaction.commit()));
  assert.match(String(await both.call('delete')), /still copies orders/);
  assert.deepEqual(ok(await both.switch('promote')).topics, ['orders']);
  ok(await both.switch('promote'));
  // The same sequence numbers as the source's first producer.
  assert.equal(
    ok(await both.write('orders', 10, { client: both.target })).offset,
    both.replica('orders', SOURCE).log!.endOffset + 9n,
  );
  ok(await both.call('delete'));
  ok(await both.write('orders', 1, { client: both.target }));
});

test('a promotion waits for a group that the source does not list, because its coordinator is down', async () => {
  const both = await TwoClusters.start({ brokers: 1, ofSource: ['offsets.topic.replication.factor=1'] });
  const groups = ['a', 'b'];
  for (const group of groups) await both.commit(group, 1n);
  await both.mirror();
  for (const group of groups) await both.commit(group, 8n);
  both.world.machine(3).kill();
  await both.world.time.advance(12_000);
  assert.match(String(await both.switch('promote')), /Cannot promote yet.*coordinator/);
  await both.world.start();
  ok(await both.switch('promote'));
  for (const group of groups) assert.equal(await both.copiedOffset(group), 8n);
});

test('a failover names its losses, and a reversal keeps them in the trash', async () => {
  const both = await TwoClusters.start();
  await both.createTopic('quiet');
  await both.write('quiet', 3);
  await openTransaction(both);
  await both.mirror();
  const reverse = () => both.switch('reverse', { servers: 'node2:9092' }, both.source);
  assert.match(String(await reverse()), /has not ended/);
  both.world.network.partition(['node1'], ['node2']);
  await both.write('orders', 5);
  assert.match(String(await both.switch('promote')), /Cannot read from the source/);
  assert.match(
    ok(await both.switch('failover')).warnings.join(),
    /in the last \d+ seconds may be missing.*aborted in orders-0.*torn/,
  );
  assert.equal(both.replica('orders').log!.lastStableOffset, 12n);
  // The source may still commit the aborted transaction, so the loss begins at its first record.
  assert.deepEqual(ok(await both.call('status')).mirrors[0]!.topics[0]!.switchOffsets, [10n]);
  both.world.network.heal();
  assert.deepEqual(ok(await reverse()).waitsFor, []);
  await both.sync();
  assert.deepEqual(await both.states(both.source), { orders: 'mirroring', quiet: 'mirroring' });
  assert.deepEqual(
    ok(await both.run(listTrash(both.source))).items.map(({ offsets, topic }) => `${topic} ${offsets}`),
    ['orders 16'],
  );
  ok(await both.switch('promote', {}, both.source));
  assert.match(String(await reverse()), /this cluster was switched to last/);
});

test('wrong definitions are refused, and a mirror can be given up with its topics', async () => {
  const both = await TwoClusters.start();
  for (const [fields, message] of [
    [{ mirror: 'a b' }, /The name of a mirror/],
    [{ servers: 'node2:9092' }, /is this cluster/],
    [{ servers: 'node1:1' }, /Cannot read from the source at node1:1/],
    [{ servers: '' }, /must be addresses/],
    [{ topicPattern: '*' }, /must be a regular expression/],
  ] as const)
    assert.match(String(await both.call('create', fields)), message);
  assert.match(String(await both.call('pause')), /There is no mirror "m"/);
  await both.mirror();
  assert.match(String(await both.call('create')), /exists already/);
  assert.match(String(await both.call('alter', { servers: 'node2:9092' })), /belongs to the cluster/);
  ok(await both.call('delete', { deletesTopics: true }));
  await both.sync();
  assert.throws(() => both.replica('orders'), /no replica/);
});

test('brokers of older releases stay fenced until a mirror has ended, even if it has no topics', async () => {
  const both = await TwoClusters.start();
  const older = { features: new Map(), release: { version: '0.1.0', capabilities: ['transactions'] } };
  const problem = () => releaseProblem(both.world.machine(TARGET).services!.metadata.image, older);
  await both.mirror({ topicPattern: 'none' });
  assert.match(problem()!, /has the mirror m/);
  ok(await both.switch('promote'));
  assert.equal(problem(), undefined);
});

test('a share group goes on at its first unfinished record after a promotion, also if it was ahead here', async () => {
  const both = await TwoClusters.start();
  const group = { groupId: 'mailers', type: 'share' } as const;
  const move = async (client: ClusterClient, offset: bigint) =>
    assert.equal(
      ok(await both.run(moveGroup(client, group, [{ ...first('orders'), offset: asOffset(offset) }]))).size,
      0,
    );
  const here = async () => ok(await both.run(groupPositions(both.target, group))).get('orders-0')?.offset;
  await move(both.source, 3n);
  await both.mirror();
  await both.sync();
  assert.equal(await here(), 3n);
  await move(both.target, 5n);
  await both.sync();
  assert.equal(await here(), 3n);
  await move(both.source, 7n);
  assert.deepEqual(ok(await both.switch('promote')).groups, ['mailers']);
  assert.equal(await here(), 7n);
});

test("a promotion waits while the source cannot read a share group's state", async t => {
  const both = await TwoClusters.start();
  const start = [{ ...first('orders'), offset: asOffset(3n) }];
  ok(await both.run(moveGroup(both.source, { groupId: 'mailers', type: 'share' }, start)));
  t.mock.method(
    ShareStateShard.prototype,
    'summary',
    () => new Failure(Errors.UNKNOWN_SERVER_ERROR, 'broken'),
  );
  await both.mirror();
  assert.match(String((await both.status()).problems), /Not all offsets.*mailers/);
  await both.switch('promote');
  assert.deepEqual(await both.states(), { orders: 'mirroring' });
});

test('a mirror names a share group that would begin later here than at the source', async () => {
  const both = await TwoClusters.start();
  const start = [{ ...first('orders'), offset: asOffset(3n) }];
  ok(await both.run(moveGroup(both.source, { groupId: 'mailers', type: 'share' }, start)));
  const change = { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' } as const;
  const set = async (client: ClusterClient) =>
    ok(await both.run(alterConfigs(client, { type: 'group', name: 'mailers' }, [change])));
  await set(both.source);
  await both.mirror();
  const advice = /mailers would skip.*share.auto.offset.reset=earliest/;
  assert.match(String((await both.status()).problems), advice);
  assert.match(String(ok(await both.switch('promote', { isDryRun: true })).warnings), advice);
  await set(both.target);
  await both.sync();
  assert.deepEqual((await both.status()).problems, []);
});
