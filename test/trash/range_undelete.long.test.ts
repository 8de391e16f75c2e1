import assert from 'node:assert/strict';
import { test } from 'node:test';
import { previewDeletions } from '../../src/admin/deletion_preview.ts';
import type { ConfigChange, ConfigResource } from '../../src/client/admin/configs.ts';
import { lossPath } from '../../src/log/damage/damage_files.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { numbered, ok, TrashWorld } from './trash_world.ts';

const ORDERS = { type: 'topic', name: 'orders' } as const;
const CLUSTER = { type: 'broker', name: '' } as const;

async function withOrders(brokers: 1 | 3, configs?: Record<string, string>): Promise<TrashWorld> {
  const world = await TrashWorld.start(brokers);
  await world.create('orders', configs);
  await world.write('orders', 0, 50);
  return world;
}

test('trimmed records come back at their offsets, from followers too, and the topic stays as it is', async () => {
  const world = await withOrders(3);
  await world.trim('orders', 10n);
  await world.trim('orders', 33n);
  await world.applyRetention();
  await world.cutPower();
  await world.time.advance(2_000);
  await world.kill(2);
  assert.deepEqual(
    (await world.items()).map(item => [item.kind, item.offsets]),
    [['records', 33]],
  );
  ok(await world.undelete('orders', { as: 'first' }));
  await world.start();
  assert.deepEqual(
    [await world.read('first'), await world.read('orders')],
    [numbered(0, 33), numbered(33, 50)],
  );
  await world.trim('orders', 36n);
  ok(await world.undelete('orders', { as: 'second' }));
  assert.deepEqual(await world.read('second'), numbered(33, 36));
  assert.deepEqual(world.leftovers, []);
});

for (const [resource, key, value] of [
  [ORDERS, 'retention.ms', '7'],
  [ORDERS, 'retention.bytes', '0'],
  [CLUSTER, 'log.retention.ms', '7'],
] as const) {
  test(`records deleted by ${key}=${value} come back, also later ones, and are not deleted again`, async () => {
    const world = await withOrders(1);
    await world.set(resource, key, value);
    await world.applyRetention();
    await world.write('orders', 50, 55);
    await world.cutPower();
    await world.applyRetention();
    assert.deepEqual(await world.read('orders'), []);
    ok(await world.undelete('orders', { as: 'saved' }));
    await world.applyRetention();
    assert.deepEqual(await world.read('saved'), numbered(0, 55));
    assert.deepEqual([await world.items(), world.leftovers], [[], []]);
  });
}

test('ordinary retention, a raised one, and trims of repartition topics fill no trash', async () => {
  const world = await withOrders(1, { 'retention.ms': '7' });
  await world.set(ORDERS, 'retention.ms', '8');
  await world.create('app-repartition');
  await world.write('app-repartition', 0, 30);
  await world.trim('app-repartition', 30n);
  await world.applyRetention();
  assert.deepEqual([await world.read('orders'), await world.items(), world.leftovers], [[], [], []]);
});

for (const [end, read, aborted] of [
  ['commit', ['0=commit'], 0],
  ['abort', [], 0],
  ['open', [], 1],
] as const) {
  test(`a transaction across the end of a deleted range keeps its outcome: ${end}`, async () => {
    const world = await TrashWorld.start(1);
    await world.create('orders');
    await world.transact('orders', end);
    await world.trim('orders', 1n);
    assert.equal(
      ok(await world.undelete('orders', { as: 'saved' })).partitions[0]!.abortedTransactions,
      aborted,
    );
    await world.write('saved', 2, 3);
    assert.deepEqual(await world.read('saved'), [...read, '2=2']);
  });
}

for (const isUndeleted of [false, true]) {
  test(`deleted ranges outlast the deletion ${isUndeleted ? 'and the undelete ' : ''}of their topic`, async () => {
    const world = await withOrders(1);
    await world.trim('orders', 33n);
    await world.applyRetention();
    const [range] = await world.items();
    await world.delete('orders');
    if (isUndeleted) ok(await world.undelete('orders', { as: 'renamed' }));
    ok(await world.undelete('orders', { id: range!.id, as: 'saved' }));
    assert.deepEqual(await world.read('saved'), numbered(0, 33));
  });
}

test('a deleted range whose segments gave way is undeleted only with consent', async () => {
  const world = await withOrders(1);
  await world.trim('orders', 33n);
  await world.applyRetention();
  world.giveWay(1);
  assert.match(
    String(await world.undelete('orders', { as: 'saved' })),
    /of the offsets 0 to 32, only 28 to 32 are left/,
  );
  ok(await world.undelete('orders', { as: 'saved', allowsIncomplete: true }));
  assert.deepEqual(await world.read('saved'), numbered(28, 33));
});

/** Flips a bit in a batch of the first segment of the deleted range. */
async function flipInRange(
  world: TrashWorld,
  id: number,
  [offset, byte, bit]: readonly [bigint, number, number],
) {
  const files = world.files(id);
  const folder = `/data/${files.list('/data').find(name => name.endsWith('-delete'))}`;
  const file = files.open(`${folder}/${files.list(folder).find(name => /^0-.*cut$/.test(name))}`, 'write');
  const bytes = await world.time.run(file.read(0, file.sizeBytes));
  const { batches } = splitBatches(bytes);
  batches.find(({ baseOffset }) => baseOffset === offset)!.buffer[byte]! ^= bit;
  file.write(
    0,
    batches.map(({ buffer }) => buffer),
  );
}

for (const [brokers, id] of [
  [1, 1],
  [3, 2],
  [3, 3],
  [3, 4],
] as const) {
  test(`a flipped leader epoch in a deleted range at node ${id} loses nothing, and is no fork`, async () => {
    const world = await withOrders(brokers);
    await world.trim('orders', 33n);
    await world.applyRetention();
    await flipInRange(world, id, [5n, 14, 4]);
    ok(await world.undelete('orders', { as: 'saved' }));
    await world.time.advance(3_000);
    const saved = ok(world.machine(id).services!.replicas.partition('saved', asPartitionIndex(0)));
    assert.deepEqual([saved.isr.length, saved.log!.damage.losses, await world.items()], [brokers, [], []]);
    assert.deepEqual(await world.read('saved'), numbered(0, 33));
  });
}

test('a deleted range is not complete if the offset of one of its batches has a flipped bit', async () => {
  for (const flip of [
    [0n, 7, 4],
    [5n, 7, 4],
    [5n, 6, 1],
  ] as const) {
    const world = await withOrders(1);
    await world.trim('orders', 33n);
    await world.applyRetention();
    await flipInRange(world, 1, flip);
    assert.match(String(await world.undelete('orders', { as: 'saved' })), /no longer has all records/);
  }
});

test('a deleted range is not complete if a filler stands for some of its records', async () => {
  const world = await withOrders(1);
  const log = ok(world.machine(1).services!.replicas.partition('orders', asPartitionIndex(0))).log!;
  const segment = log.segments[0]!;
  world.machine(1).disk.flipBit(segment.file.path, segment.sizeBytes - 1, 1);
  await world.kill(1);
  await world.start();
  const { damage, segments } = ok(
    world.machine(1).services!.replicas.partition('orders', asPartitionIndex(0)),
  ).log!;
  await world.time.run(damage.inspect(segments[0]!));
  await world.time.advance(1_000);
  world.files(1).remove(lossPath(log.directory, damage.losses[0]!));
  await world.until(() => !damage.needsCare);
  await world.trim('orders', 33n);
  await world.applyRetention();
  assert.match(
    String(await world.undelete('orders', { as: 'saved' })),
    /some records of the offsets 0 to 32 are missing/,
  );
  ok(await world.undelete('orders', { as: 'saved', allowsIncomplete: true }));
  assert.equal((await world.read('saved')).length, 32);
});

test('DeleteRecords works without a controller, which lists the deleted range when it is back', async () => {
  const world = await withOrders(3);
  await world.kill(1);
  await world.trim('orders', 33n);
  await world.applyRetention();
  await world.start();
  await world.time.advance(3_000);
  ok(await world.undelete('orders', { as: 'saved' }));
  assert.deepEqual(await world.read('saved'), numbered(0, 33));
});

test('a preview counts what a change deletes', async () => {
  const world = await withOrders(1);
  await world.time.advance(10_000);
  await world.write('orders', 50, 60);
  const preview = async (
    resource: ConfigResource,
    key: string,
    value: string | null,
    operation: ConfigChange['operation'] = 'set',
  ) =>
    ok(await world.use(client => previewDeletions(client, resource, [{ key, value, operation }]))).map(
      each => [each.records, each.totalRecords, each.startsCompaction],
    );
  assert.deepEqual(await preview(ORDERS, 'retention.ms', '8000'), [[50, 60, false]]);
  assert.deepEqual(await preview(ORDERS, 'retention.ms', '-1'), []);
  assert.deepEqual(await preview(ORDERS, 'retention.ms', 'soon'), []);
  assert.deepEqual(await preview(ORDERS, 'retention.bytes', '2100'), [[30, 60, false]]);
  assert.deepEqual(await preview(ORDERS, 'cleanup.policy', 'compact', 'append'), [[0, 60, true]]);
  assert.deepEqual(await preview(CLUSTER, 'log.retention.ms', '8000'), [[50, 60, false]]);
  await world.set(ORDERS, 'retention.ms', '-1');
  assert.deepEqual(await preview(CLUSTER, 'log.retention.ms', '8000'), []);
  assert.deepEqual(await preview(ORDERS, 'retention.ms', null, 'unset'), [[0, 60, false]]);
  await world.set(CLUSTER, 'log.retention.ms', '8000');
  assert.deepEqual(await preview(ORDERS, 'retention.ms', null, 'unset'), [[50, 60, false]]);
});

test('records that retention deletes from an undeleted topic go to the trash', async () => {
  const world = await withOrders(1, { 'retention.ms': '7' });
  await world.delete('orders');
  await world.time.advance(2_000);
  ok(await world.undelete('orders'));
  await world.applyRetention();
  assert.deepEqual(await world.read('orders'), []);
  ok(await world.undelete('orders', { as: 'saved' }));
  assert.deepEqual(await world.read('saved'), numbered(0, 50));
});
