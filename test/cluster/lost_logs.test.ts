import assert from 'node:assert/strict';
import { test } from 'node:test';
import { acceptLoss, listLosses } from '../../src/client/admin/losses.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { batchOf } from '../support/log_world.ts';
import { numbered, ok, TrashWorld } from '../trash/trash_world.ts';

const FOLDER = '/data/orders-0';

const partitionOf = (world: TrashWorld, id: number) =>
  ok(world.machine(id).services!.replicas.partition('orders', asPartitionIndex(0)));
const stateOf = (world: TrashWorld) =>
  world.active!.services!.metadata.image.topics.byName('orders')!.partitions[0]!;
const diskOf = (world: TrashWorld, id: number) =>
  world.machine(id).disk.mount(new SimulatedClock(world.time));
const lossesIn = async (world: TrashWorld) =>
  ok(await world.use(listLosses)).map(({ broker, offsets }) => `${broker}: ${offsets}`);

async function stop(world: TrashWorld, ...ids: number[]): Promise<void> {
  await world.time.advance(1_000);
  for (const id of ids) await world.time.run(world.machine(id).stop());
}

async function start(world: TrashWorld, ...ids: number[]): Promise<void> {
  await world.time.run(Promise.all(ids.map(id => world.machine(id).start())), { limitMs: 60_000 });
}

async function acceptAll(world: TrashWorld): Promise<void> {
  for (const loss of ok(await world.use(listLosses))) ok(await world.use(client => acceptLoss(client, loss)));
}

/** 40 records on the brokers 2 to 4, which are stopped. Broker 2 was the last leader. */
async function stopped(configs: Record<string, string> = {}): Promise<TrashWorld> {
  const world = await TrashWorld.start(3);
  await world.create('orders', configs);
  await world.write('orders', 0, 40);
  await stop(world, 4, 3, 2);
  return world;
}

/** Removes files of broker 2 with everything that could tell it of them. */
function loseSilently(world: TrashWorld, isLost: (name: string) => boolean = () => true): void {
  const disk = diskOf(world, 2);
  for (const name of disk.list(FOLDER))
    if (isLost(name) || name === '.synced') disk.remove(`${FOLDER}/${name}`);
  for (const name of ['.inventory', 'replication-offset-checkpoint', 'recovery-point-offset-checkpoint'])
    disk.remove(`/data/${name}`);
}

async function assertWhole(world: TrashWorld, records: readonly string[]): Promise<void> {
  await world.until(() => stateOf(world).isr.length === 3);
  await world.time.advance(2_000);
  assert.deepEqual(await world.read('orders'), records);
  for (const id of [2, 3, 4]) {
    assert.equal(partitionOf(world, id).log!.endOffset, BigInt(records.length));
    assert.deepEqual(world.machine(id).failures, []);
  }
}

for (const minIsr of ['1', '2']) {
  const configs = { 'min.insync.replicas': minIsr };

  test(`a last leader without its folder waits for the others, with min.insync.replicas=${minIsr}`, async () => {
    const world = await stopped(configs);
    diskOf(world, 2).removeDirectory(FOLDER);
    await start(world, 2);
    await world.time.advance(120_000);
    assert.equal(stateOf(world).hasLeader, false);
    assert.deepEqual(await lossesIn(world), ['2: offsets 0 to 39']);
    await start(world, 3, 4);
    await assertWhole(world, numbered(0, 40));
    assert.deepEqual(await lossesIn(world), []);
    assert.equal(world.machine(2).services!.directories.damagedFiles[0]?.path, FOLDER);
  });

  test(`followers object to a leader that does not know of its loss, with min.insync.replicas=${minIsr}`, async () => {
    const world = await stopped(configs);
    loseSilently(world);
    await start(world, 2);
    await world.until(() => partitionOf(world, 2).isLeader);
    await start(world, 3, 4);
    await assertWhole(world, numbered(0, 40));
    assert.deepEqual([await world.items(), await lossesIn(world)], [[], []]);
  });
}

test('an emptied leader does not win by an append that was never committed', async () => {
  const world = await stopped({ 'min.insync.replicas': '2' });
  loseSilently(world);
  await start(world, 2);
  await world.until(() => partitionOf(world, 2).isLeader);
  ok(partitionOf(world, 2).append(new RecordBatch(batchOf('stray')), { requiredAcks: 1, origin: 'client' }));
  await stop(world, 2);
  await start(world, 2);
  await world.until(() => partitionOf(world, 2).isLeader);
  await start(world, 3, 4);
  await assertWhole(world, numbered(0, 40));
});

for (const isEmptied of [true, false]) {
  test(`after a fork the leader stays, and the other branch can be restored${isEmptied ? '' : ' from within a segment'}`, async () => {
    const world = await stopped();
    const disk = diskOf(world, 2);
    const bases = disk.list(FOLDER).filter(name => name.endsWith('.log'));
    loseSilently(world, name => isEmptied || (/^\d/.test(name) && name >= bases[1]!.slice(0, 20)));
    if (!isEmptied) disk.open(`${FOLDER}/${bases[0]}`, 'write').truncate(5 * 69);
    const kept = isEmptied ? 0 : 5;
    await start(world, 2);
    await world.write('orders', 100, 102);
    await start(world, 3, 4);
    await assertWhole(world, [...numbered(0, kept), `${kept}=100`, `${kept + 1}=101`]);
    assert.equal(stateOf(world).leader, 2);

    await stop(world, 3);
    await start(world, 3);
    assert.ok((await lossesIn(world)).includes(`3: offsets ${kept} to 39`));
    const [item, ...others] = await world.items();
    assert.deepEqual([item?.topic.replace(/\d+$/, 'N'), others], ['orders.branch-0-N', []]);
    ok(await world.restore(item!.topic, { as: 'saved' }));
    assert.deepEqual(await world.read('saved'), numbered(kept, 40));
    await acceptAll(world);
    assert.deepEqual(await lossesIn(world), []);
  });
}

test('a fork blocks nothing without a trash', async () => {
  const world = await TrashWorld.start(3, ['trash.retention.ms=0']);
  await world.create('orders');
  await world.write('orders', 0, 40);
  await stop(world, 4, 3, 2);
  loseSilently(world);
  await start(world, 2);
  await world.write('orders', 100, 101);
  await start(world, 3, 4);
  await assertWhole(world, ['0=100']);
  assert.notDeepEqual(await lossesIn(world), []);
});

test('an unclean election voids the objections of a replica that returns later', async () => {
  const world = await TrashWorld.start(3);
  await world.create('orders');
  await world.write('orders', 0, 10);
  await stop(world, 4, 3);
  await world.write('orders', 10, 20);
  await stop(world, 2);
  await start(world, 3, 4);
  await world.set({ type: 'topic', name: 'orders' }, 'unclean.leader.election.enable', 'true');
  await world.until(() => stateOf(world).hasLeader);
  await start(world, 2);
  await assertWhole(world, numbered(0, 10));
  assert.deepEqual(await lossesIn(world), []);
  assert.equal((await world.items()).length, 1);
});

test('a partition whose best log lacks committed records waits until the operator accepts that', async () => {
  const world = await TrashWorld.start(3);
  await world.create('orders');
  await world.write('orders', 0, 10);
  await stop(world, 4, 3);
  await world.write('orders', 10, 20);
  await stop(world, 2);
  diskOf(world, 2).removeDirectory(FOLDER);
  await start(world, 2, 3, 4);
  await world.time.advance(120_000);
  assert.equal(stateOf(world).hasLeader, false);
  await acceptAll(world);
  await assertWhole(world, numbered(0, 10));
});

test('the only replica takes no writes without its folder, also after restarts, until that is accepted', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 10);
  await stop(world, 1);
  diskOf(world, 1).removeDirectory(FOLDER);
  for (let count = 0; count < 2; count++) {
    await start(world, 1);
    await world.time.advance(5_000);
    assert.equal(partitionOf(world, 1).isLeader, false);
    assert.deepEqual(await lossesIn(world), ['1: offsets 0 to 9']);
    await (count === 0 ? stop(world, 1) : acceptAll(world));
  }
  await world.write('orders', 0, 1);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(0, 1), []]);
});

test('a folder that is put back makes the only replica whole', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 40);
  await stop(world, 1);
  diskOf(world, 1).rename(FOLDER, '/data/found');
  await start(world, 1);
  await stop(world, 1);
  diskOf(world, 1).removeDirectory(FOLDER);
  diskOf(world, 1).rename('/data/found', FOLDER);
  await start(world, 1);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(0, 40), []]);
});

test('a folder that is removed under its leader is repaired, and no node exits', async () => {
  const world = await TrashWorld.start(3);
  await world.create('orders');
  await world.write('orders', 0, 40);
  diskOf(world, 2).removeDirectory(FOLDER);
  await world.write('orders', 40, 60);
  await world.time.advance(15_000);
  await assertWhole(world, numbered(0, 60));
  await stop(world, 4, 3, 2);
  await start(world, 2);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(0, 60), []]);
});

test('the scrub goes on after restarts that are more frequent than its interval', async () => {
  const world = await TrashWorld.start(1, [
    'log.scrub.interval.ms=60000',
    'log.scrub.max.bytes.per.second=1024',
  ]);
  await world.create('orders');
  await world.write('orders', 0, 300);
  const last = diskOf(world, 1)
    .list(FOLDER)
    .findLast(name => name.endsWith('.log'));
  await stop(world, 1);
  world.machine(1).disk.flipBit(`${FOLDER}/${last}`, 65, 1);
  // A round reads for 20 s, and begins 6 s after a start at the earliest.
  for (let count = 0; count < 12; count++) {
    await start(world, 1);
    await world.time.advance(11_000);
    if ((await lossesIn(world)).length > 0) return assert.ok(count > 5);
    await stop(world, 1);
  }
  assert.fail('the damage was not found');
});
