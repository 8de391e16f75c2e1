import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeTopics } from '../../src/client/admin/configs.ts';
import { createTopics } from '../../src/client/admin/topics.ts';
import { purgeItem } from '../../src/client/admin/trash.ts';
import { fetchOffsets } from '../../src/client/group/group_offsets.ts';
import { PartitionLog } from '../../src/log/partition_log.ts';
import { OffsetFetch } from '../../src/messages/09_offset_fetch.ts';
import { DeleteTopics } from '../../src/messages/20_delete_topics.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { answerIn, carrierOf } from '../../src/peers/calls/call_codec.ts';
import { TRASH_CALLS } from '../../src/peers/calls/trash_calls.ts';
import { CONTROLLER_PORT } from '../support/cluster_world.ts';
import { openClient } from '../support/secured_world.ts';
import { numbered, ok, TrashWorld } from './trash_world.ts';

async function withOrders(brokers: 1 | 3, settings?: readonly string[]): Promise<TrashWorld> {
  const world = await TrashWorld.start(brokers, settings);
  await world.create('orders', { 'retention.ms': '123456789' });
  await world.write('orders', 0, 30);
  return world;
}

test('a topic comes back with its records, start, settings and offsets, after power cuts and with a broker down', async () => {
  const world = await withOrders(3);
  await world.commit('orders', 17n);
  await world.trim('orders', 3n);
  await world.delete('orders');
  assert.deepEqual(await world.offsets(), {});
  await world.cutPower();
  await world.kill(2);
  const { partitions } = ok(await world.undelete('orders'));
  assert.deepEqual(
    partitions.map(each => [each.startOffset, each.endOffset, each.problem]),
    [
      [3n, 30n, null],
      [0n, 0n, null],
    ],
  );
  assert.deepEqual(await world.offsets(), { orders: 17n });
  await world.write('orders', 30, 32);
  await world.cutPower();
  assert.deepEqual(await world.read('orders'), numbered(3, 32));
  const { topics } = await world.use(client => describeTopics(client, ['orders'], ['retention.ms']));
  assert.equal(topics.get('orders')![0]!.value, '123456789');
  await world.kill(3, 4);
  assert.deepEqual(await world.read('orders'), numbered(3, 32));
  assert.deepEqual(world.leftovers, []);
});

test('a name that is in use again needs another one, and each topic keeps its own records and offsets', async () => {
  const world = await withOrders(1);
  await world.commit('orders', 17n);
  await world.delete('orders');
  await world.create('orders');
  await world.write('orders', 0, 2);
  await world.commit('orders', 1n);
  assert.match(String(await world.undelete('orders')), /orders already exists/);
  assert.match(String(await world.undelete('orders', { as: 'a/b' })), /INVALID_TOPIC/);
  assert.match(String(await world.undelete('orders', { as: '__transaction_state' })), /internal topic/);
  ok(await world.undelete('orders', { as: 'old' }));
  assert.deepEqual([await world.read('old'), await world.read('orders')], [numbered(0, 30), numbered(0, 2)]);
  assert.deepEqual(await world.offsets(), { old: 17n, orders: 1n });
  assert.match(String(await world.undelete('orders', { as: 'again' })), /has nothing of this topic/);
});

test('aborted records stay aborted, and an open transaction is aborted and reported', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  for (const end of ['abort', 'open', 'commit'] as const) await world.transact('orders', end);
  await world.delete('orders');
  assert.equal(ok(await world.undelete('orders')).partitions[0]!.abortedTransactions, 1);
  assert.deepEqual(await world.read('orders'), ['5=commit', '6=commit']);
});

/** Broker 2, the preferred leader, has missed ten records and the deletion. */
async function withStaleReplica(): Promise<TrashWorld> {
  const world = await withOrders(3);
  await world.commit('orders', 1n);
  await world.kill(2);
  await world.write('orders', 30, 40);
  await world.commit('orders', 35n);
  await world.delete('orders');
  await world.start();
  return world;
}

test('replicas that were behind or lost their trash do not lead, even with consent, while a better copy is away', async () => {
  const world = await withStaleReplica();
  world.giveWay(3);
  await world.kill(4);
  assert.match(
    String(await world.undelete('orders', { allowsIncomplete: true })),
    /Broker 4 may have the only complete copy of partition 0/,
  );
  await world.start();
  ok(await world.undelete('orders'));
  assert.deepEqual(await world.read('orders'), numbered(0, 40));
  await world.kill(3, 4);
  assert.deepEqual(await world.read('orders'), numbered(0, 40));
});

test('an incomplete undelete needs consent, says what is missing, and lowers offsets beyond the end', async () => {
  const world = await withStaleReplica();
  world.giveWay(3);
  world.giveWay(4);
  assert.match(String(await world.undelete('orders')), /partition 0 \(.*from offset 30 on may be missing/);
  assert.match(
    ok(await world.undelete('orders', { allowsIncomplete: true })).partitions[0]!.problem!,
    /offset 30/,
  );
  assert.deepEqual(await world.read('orders'), numbered(0, 30));
  assert.deepEqual(await world.offsets(), { orders: 30n });
});

for (const damage of ['a missing segment', 'a short segment'] as const) {
  test(`a copy with ${damage} is not complete`, async () => {
    const world = await withOrders(1);
    await world.delete('orders');
    const files = world.files(1);
    const folder = `/data/${world.leftovers[0]}`;
    const segments = files.list(folder).filter(name => name.endsWith('.log'));
    if (damage === 'a missing segment') files.remove(`${folder}/${segments[0]}`);
    else files.open(`${folder}/${segments.at(-1)}`, 'write').truncate(70);
    assert.match(String(await world.undelete('orders')), /no longer has all records of partition 0/);
  });
}

test('copies that an undelete holds do not give way, also after a restart, until it is abandoned', async () => {
  const world = await withOrders(1);
  await world.delete('orders');
  const entryId = (await world.items())[0]!.id;
  const begin = ok(carrierOf(TRASH_CALLS, { operation: 'begin', entryId, target: 'orders' }));
  const { targetId } = ok(
    answerIn(TRASH_CALLS, await world.ask(1, DeleteTopics, begin, { port: CONTROLLER_PORT })),
  );
  ok(
    answerIn(
      TRASH_CALLS,
      await world.ask(
        1,
        DeleteTopics,
        ok(carrierOf(TRASH_CALLS, { operation: 'prepare', entryId, targetId })),
      ),
    ),
  );
  await world.cutPower();
  world.giveWay(1);
  assert.match(String(await world.undelete('orders', { as: 'other' })), /under way/);
  await world.time.advance(65_000);
  assert.equal(world.leftovers.length, 2);
  world.giveWay(1);
  await world.time.advance(100);
  assert.deepEqual(world.leftovers, []);
});

test('a purge erases at once, with deleted ranges, and on a broker that returns later', async () => {
  const world = await withOrders(3);
  await world.trim('orders', 20n);
  await world.applyRetention();
  await world.kill(4);
  await world.delete('orders', { purge: true });
  await world.start();
  await world.time.advance(500);
  assert.deepEqual([await world.items(), world.leftovers], [[], []]);
});

const ENDS: Record<string, (world: TrashWorld) => Promise<unknown>> = {
  'its time is over': world => world.time.advance(10_000),
  'it is turned off': world => world.set({ type: 'broker', name: '' }, 'trash.retention.ms', '0'),
  'it is purged': async world => {
    const [item] = await world.items();
    ok(await world.use(client => purgeItem(client, item!)));
  },
};
for (const [when, end] of Object.entries(ENDS)) {
  test(`the trash lets go of files and offsets when ${when}`, async () => {
    const world = await withOrders(1, ['trash.retention.ms=10000']);
    await world.commit('orders', 1n);
    await world.delete('orders');
    assert.deepEqual(
      (await world.items()).map(item => [item.topic, item.offsets]),
      [['orders', 30]],
    );
    await end(world);
    await world.time.advance(1_500);
    const { groups } = world.machine(1).services!;
    await world.time.run(groups.expireOffsets());
    assert.deepEqual([await world.items(), world.leftovers, groups.shards[0]!.offsetCount], [[], [], 0]);
  });
}

test('above trash.max.bytes the oldest logs go, and the list says so', async () => {
  const world = await withOrders(1, ['trash.max.bytes=80000']);
  await world.create('later');
  await world.delete('orders');
  await world.delete('later');
  assert.deepEqual(
    (await world.items()).map(item => [item.topic, item.missingPartitions]),
    [
      ['later', 0],
      ['orders', 2],
    ],
  );
});

test('a malformed call is refused', async () => {
  const world = await TrashWorld.start(1);
  const request = { topics: [], timeoutMs: 0, trashCall: Buffer.from([0, 0, 9]) };
  assert.match(String(answerIn(TRASH_CALLS, await world.ask(1, DeleteTopics, request))), /INVALID_REQUEST/);
});

test('offsets that could not be written at the undelete move when a consumer asks for them', async () => {
  const world = await withOrders(3);
  await world.commit('orders', 17n);
  await world.set({ type: 'topic', name: '__consumer_offsets' }, 'min.insync.replicas', '3');
  await world.delete('orders');
  const { leader, replicas } = world.machine(1).services!.metadata.image.topics.byName('__consumer_offsets')!
    .partitions[0]!;
  await world.kill(replicas.find(id => id !== leader)!);
  ok(await world.undelete('orders'));
  await world.start();
  assert.deepEqual(await world.offsets(), { orders: 17n });
});

test('a coordinator that may have missed an undelete does not report that there are no offsets', async () => {
  const world = await withOrders(3);
  await world.commit('orders', 17n);
  await world.delete('orders');
  const { leader } = world.machine(1).services!.metadata.image.topics.byName('__consumer_offsets')!
    .partitions[0]!;
  const groups = [{ groupId: 'group', topics: [{ name: 'orders', partitionIndexes: [0] }] }];
  const ask = async () =>
    (await world.ask(leader, OffsetFetch, { groupId: '', topics: [], groups }, { maxVersion: 8 })).groups[0]!
      .errorCode;
  assert.equal(await ask(), Errors.NONE);
  world.network.partition([world.machine(leader).host], [world.machine(1).host]);
  assert.equal(await ask(), Errors.NOT_COORDINATOR);
});

test('a client that knows the topic by its former id gets the undeleted offsets', async () => {
  const world = await withOrders(1);
  await world.commit('orders', 17n);
  const client = openClient(world, 'user', undefined);
  ok(await world.time.run(client.waitForTopic('orders')));
  await world.delete('orders');
  ok(await world.undelete('orders'));
  const fetching = fetchOffsets(client, 'group', [{ topic: 'orders', partition: asPartitionIndex(0) }]);
  assert.equal(ok(await world.time.run(fetching)).get('orders-0')?.offset, 17n);
  client.close();
});

test('the logs of a wide topic are undeleted a few at a time', async context => {
  const world = await TrashWorld.start(1);
  const topic = { name: 'wide', partitionCount: 40, replicationFactor: 1, configs: {} };
  ok(await world.use(client => createTopics(client, [topic])));
  await world.write('wide', 0, 3);
  await world.delete('wide');
  const open = PartitionLog.open.bind(PartitionLog);
  let opening = 0;
  let most = 0;
  context.mock.method(PartitionLog, 'open', (...args: Parameters<typeof open>) => {
    if (args[1].topic !== '(trash)') return open(...args);
    most = Math.max(most, ++opening);
    return open(...args).finally(() => opening--);
  });
  ok(await world.undelete('wide'));
  assert.deepEqual(await world.read('wide'), numbered(0, 3));
  assert.deepEqual(world.leftovers, []);
  assert.equal(most, 16);
});
