import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '../../src/client/admin/configs.ts';
import { acceptLoss, listLosses } from '../../src/client/admin/losses.ts';
import { deleteRecords } from '../../src/client/admin/records.ts';
import { addPartitions, deleteTopics } from '../../src/client/admin/topics.ts';
import type { ClusterClient } from '../../src/client/cluster_client.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { InitProducerId } from '../../src/messages/22_init_producer_id.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { first, ok, SOURCE, TARGET, TwoClusters } from './two_clusters.ts';

/* Ways in which a mirror could lose records without saying so. */

const reverse = (both: TwoClusters) => both.switch('reverse', { servers: 'node2:9092' }, both.source);

async function configure(both: TwoClusters, client: ClusterClient, key: string, value: string) {
  ok(
    await both.run(
      alterConfigs(client, { type: 'topic', name: 'orders' }, [{ key, operation: 'set', value }]),
    ),
  );
}

for (const [topic, index] of [
  ['late', 0],
  ['orders', 1],
] as const) {
  test(`a promotion copies ${topic}-${index}, which the source gets while it waits`, async () => {
    const both = await TwoClusters.start();
    ok(await both.call('create'));
    // The promotion fits between two rounds of the sync.
    await both.world.time.advance(5_500);
    const promotion = both.beginSwitch('promote');
    await both.world.time.advance(500);
    if (index === 0) await both.createTopic(topic);
    else ok(await both.run(addPartitions(both.source, { topic, count: 2 })));
    const partition = asPartitionIndex(index);
    ok(await both.run(new Producer(both.connect(SOURCE)).send({ topic, partition, key: null, value: null })));
    ok(await both.run(promotion));
    const copy = ok(both.world.machine(TARGET).services!.replicas.partition(topic, partition));
    assert.equal(copy.log!.endOffset, 1n);
  });
}

test('a switch that goes on from an earlier one names the losses of that one too', async () => {
  const both = await TwoClusters.start();
  for (const name of ['lost', 'quiet']) await both.createTopic(name);
  await both.mirror();
  ok(await both.switch('failover', { topicPattern: 'lost' }));
  const repeated = ok(await both.switch('failover', { topicPattern: 'lost' }));
  ok(await both.switch('promote', { topicPattern: 'orders' }));
  await both.write('orders', 1);
  assert.match(ok(await both.switch('promote')).warnings.join(), /missing here: orders-0 from offset 10\./);
  assert.match(repeated.warnings.join(), /Failed over earlier: lost\..*missing/);
});

test('new producers do not get the ids of producers that the mirror has never seen', async () => {
  const both = await TwoClusters.start();
  const newIds = async (node: number) => {
    const request = { transactionalId: null, transactionTimeoutMs: 1000 };
    const ids: bigint[] = [];
    while (ids.length < 3) ids.push((await both.world.ask(node, InitProducerId, request)).producerId);
    return ids;
  };
  await both.mirror();
  const unseen = await newIds(SOURCE);
  ok(await both.switch('failover'));
  for (const id of await newIds(TARGET)) assert.ok(id > unseen.at(-1)!, `${id} after ${unseen}`);
});

test('a copy keeps the records that the source keeps, and has its own retention after the switch', async () => {
  const both = await TwoClusters.start();
  await both.mirror();
  ok(await both.call('pause'));
  await configure(both, both.target, 'retention.ms', '1');
  const log = both.replica('orders').log!;
  await both.run(log.deleteOldSegments());
  assert.equal(log.logStartOffset, 0n);
  ok(await both.switch('failover'));
  await both.run(log.deleteOldSegments());
  assert.equal(log.logStartOffset, 10n);
});

test('a late reversal copies topics again whose records or tombstones have expired, and names those that it leaves out', async () => {
  const both = await TwoClusters.start();
  await both.createTopic('table', {
    'cleanup.policy': 'compact',
    'delete.retention.ms': '1000',
    'segment.ms': '100',
    'min.cleanable.dirty.ratio': '0',
  });
  await both.write('table', 1);
  await both.createTopic('gone');
  await both.createTopic('idle', { 'cleanup.policy': 'compact', 'delete.retention.ms': '1000' });
  await both.write('idle', 1);
  await both.mirror();
  ok(await both.switch('promote'));
  const producer = new Producer(both.target);
  for (const key of ['k', 'a', 'b']) {
    ok(await both.run(producer.send({ ...first('table'), key: Buffer.from(key), value: null })));
    await both.world.time.advance(2_000);
  }
  ok(await both.write('orders', 1, { client: both.target }));
  await both.run(deleteRecords(both.target, [{ ...first('orders'), offset: asOffset(11n) }]));
  ok(await both.run(deleteTopics(both.target, ['gone'])));
  await both.createTopic('new');
  const names = ['idle', 'orders', 'table'];
  const before = names.map(name => both.replica(name, SOURCE).topicId);
  const { warnings } = ok(await reverse(both));
  await both.sync();
  assert.deepEqual(await both.states(both.source), {
    idle: 'mirroring',
    orders: 'mirroring',
    table: 'mirroring',
  });
  assert.deepEqual(
    names.filter(name => before.includes(both.replica(name, SOURCE).topicId)),
    ['idle'],
  );
  assert.match(warnings.join(), /tombstones of orders.* table .*Not reversed.*: gone.* new\./);
});

test("a stopped copy does not take the source's settings", async () => {
  const both = await TwoClusters.start();
  const source = both.world.machine(SOURCE);
  const olderDisk = source.disk.copy();
  await both.write('orders', 5);
  await both.mirror();
  source.kill();
  source.disk = olderDisk;
  await both.world.start();
  await both.sync();
  await configure(both, both.source, 'cleanup.policy', 'compact');
  await both.sync();
  assert.equal(both.replica('orders').config.cleanupPolicy.compact, false);
  assert.match(String(await both.switch('promote')), /mirror failover m --topics orders/);
});

test('an old reversal, repeated by mistake, leaves the primary alone even if its own mirror is deleted', async () => {
  const both = await TwoClusters.start();
  await both.mirror();
  ok(await both.switch('promote'));
  ok(await reverse(both));
  ok(await both.switch('promote', {}, both.source));
  ok(await both.call('delete', {}, both.source));
  assert.match(String(await reverse(both)), /this cluster was switched to last/);
  ok(await both.write('orders', 1));
});

test('leader epochs rise in a failover that comes right after a reversal', async () => {
  const both = await TwoClusters.start();
  await both.mirror();
  ok(await both.switch('promote'));
  ok(await both.call('reverse', { servers: 'node2:9092' }, both.source));
  ok(await both.switch('failover', {}, both.source));
  assert.ok(both.replica('orders', SOURCE).leaderEpoch > both.replica('orders').leaderEpoch);
});

test('the lag grows while an empty copy cannot be written', async t => {
  const both = await TwoClusters.start();
  await both.createTopic('empty');
  await both.mirror({ topicPattern: 'empty' });
  t.mock.method(both.replica('empty'), 'underMinIsr', () => 'Too few replicas are in sync');
  await both.write('empty', 1);
  await both.world.time.advance(20_000);
  assert.ok((await both.status()).lagSeconds! >= 19);
});

test('a record from the future does not hide the lag from a new leader', async () => {
  const both = await TwoClusters.start();
  const timestamp = BigInt(both.source.ports.clock.nowMs() + 1_800_000);
  ok(
    await both.run(new Producer(both.source).send({ ...first('orders'), key: null, value: null, timestamp })),
  );
  await both.mirror();
  ok(await both.call('pause'));
  both.world.machine(TARGET).kill();
  await both.world.time.advance(30_000);
  await both.world.start();
  await both.sync();
  assert.ok((await both.status()).lagSeconds! >= 37);
});

test("a mirror waits at the gap of its source's damaged records until their loss is accepted", async () => {
  const both = await TwoClusters.start();
  await both.createTopic('damaged', { 'internal.segment.bytes': '1024' });
  for (let count = 0; count < 30; count++) ok(await both.write('damaged', 1));
  const source = both.world.machine(SOURCE);
  await both.run(source.stop());
  source.disk.mount(new SimulatedClock(both.world.time)).remove(`/data/damaged-0/${'0'.repeat(20)}.log`);
  await both.run(source.start());
  await both.mirror();
  const copiedEnd = () =>
    ok(both.world.machine(TARGET).services!.replicas.partition('damaged', asPartitionIndex(0))).log!
      .endOffset;
  assert.deepEqual([(await both.states())['damaged'], copiedEnd()], ['interrupted', 0n]);
  for (const loss of ok(await both.run(listLosses(both.source))))
    ok(await both.run(acceptLoss(both.source, loss)));
  await both.world.until(() => copiedEnd() === 30n);
});

/** A mirror whose copy has lost its first segment, with offset 0. */
async function copyWithHole(): Promise<TwoClusters> {
  const both = await TwoClusters.start();
  await both.createTopic('damaged', { 'segment.ms': '1000' });
  await both.mirror();
  for (let count = 0; count < 3; count++) {
    ok(await both.write('damaged', 1));
    await both.world.time.advance(2_000);
  }
  const target = both.world.machine(TARGET);
  await both.run(target.stop());
  target.disk.mount(new SimulatedClock(both.world.time)).remove(`/data/damaged-0/${'0'.repeat(20)}.log`);
  await both.run(target.start());
  await both.world.time.advance(20_000);
  return both;
}

test('a promotion waits while the copy has a hole, until its loss is accepted', async () => {
  const both = await copyWithHole();
  assert.equal((await both.states())['damaged'], 'interrupted');
  assert.match(ok(await both.call('promote')).waitsFor.join(), /damaged-0: the copy .* has lost offset 0/);
  for (const loss of ok(await both.run(listLosses(both.target))))
    ok(await both.run(acceptLoss(both.target, loss)));
  ok(await both.switch('promote'));
});

test('a failover names a hole in the copy, also while the source is down', async () => {
  const both = await copyWithHole();
  await both.run(both.world.machine(SOURCE).stop());
  await both.world.time.advance(20_000);
  assert.match(ok(await both.call('failover')).warnings.join(), /copy has lost .*damaged-0 \(offset 0\)/);
});
