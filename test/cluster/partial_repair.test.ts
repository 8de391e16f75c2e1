import assert from 'node:assert/strict';
import { test } from 'node:test';
import { splitBatches } from '../../src/records/split_batches.ts';
import { numbered, TrashWorld } from '../trash/trash_world.ts';
import { acceptAll, diskOf, FOLDER, lossesIn, partitionOf, start, stateOf, stop } from './stopped_brokers.ts';

const segment = (baseOffset: number) => `${FOLDER}/${String(baseOffset).padStart(20, '0')}`;
const HELD = [...numbered(0, 15), ...numbered(18, 20)];

/** Stopped brokers. The followers end at offset 20, after an aborted transaction, and the leader has lost its records from 14 on. */
async function leaderWithoutLastSegments(policy = 'delete'): Promise<TrashWorld> {
  const world = await TrashWorld.start(3);
  await world.create('orders', { 'min.compaction.lag.ms': '3600000' });
  await world.write('orders', 0, 15);
  await world.transact('orders', 'abort');
  await world.write('orders', 18, 20);
  await stop(world, 3, 4);
  await world.write('orders', 20, 35);
  await world.set({ type: 'topic', name: 'orders' }, 'cleanup.policy', policy);
  await stop(world, 2);
  const disk = diskOf(world, 2);
  for (const name of disk.list(FOLDER)) if (Number.parseInt(name, 10) >= 14) disk.remove(`${FOLDER}/${name}`);
  return world;
}

for (const policy of ['delete', 'compact']) {
  test(`followers that end inside their leader's damage supply their part, with cleanup.policy=${policy}`, async () => {
    const world = await leaderWithoutLastSegments(policy);
    await start(world, 2, 3, 4);
    await world.until(() => stateOf(world).isr.length === 3);
    assert.match((await lossesIn(world)).join(), /2: offsets 20 to/);
    await acceptAll(world);
    await stop(world, 3, 4);
    assert.deepEqual(await world.read('orders'), HELD);
  });
}

test('accept-loss without a leader keeps the records of a running replica', async () => {
  const world = await leaderWithoutLastSegments();
  await start(world, 2, 3);
  await world.time.advance(20_000);
  assert.equal(stateOf(world).hasLeader, false);
  await acceptAll(world);
  await world.until(() => stateOf(world).isr.length === 2);
  assert.deepEqual(await world.read('orders'), HELD);
});

test('aborted records stay hidden after a crash between the repair of a part and its replay', async () => {
  const world = await leaderWithoutLastSegments();
  await start(world, 2);
  await world.time.advance(2_000);
  await stop(world, 2);
  const part = diskOf(world, 3).open(`${segment(14)}.log`, 'read');
  diskOf(world, 2)
    .open(`${segment(14)}.log`, 'write')
    .write(0, [part.readNow(0, part.sizeBytes)]);
  await start(world, 2, 3, 4);
  await world.until(() => stateOf(world).isr.length === 3);
  await stop(world, 3, 4);
  assert.deepEqual(await world.read('orders'), HELD);
});

test('no committed records are served between the repair of a part and its replay', async () => {
  const world = await leaderWithoutLastSegments();
  await start(world, 2);
  await world.time.advance(1_000);
  const { damage, repair } = partitionOf(world, 2).log!;
  const part = diskOf(world, 3).open(`${segment(14)}.log`, 'read');
  const { batches } = splitBatches(part.readNow(0, part.sizeBytes));
  assert.equal(damage.transactionsRefusal, undefined);
  assert.equal(await world.time.run(repair.overwrite(damage.places[0]!, batches)), true);
  assert.notEqual(damage.transactionsRefusal, undefined);
});

test('a place that readers skip takes no part, whose transaction would stay open', async () => {
  const world = await leaderWithoutLastSegments();
  await start(world, 2);
  await world.time.advance(330_000);
  await start(world, 3);
  await world.time.advance(5_000);
  await acceptAll(world);
  await world.until(() => stateOf(world).hasLeader);
  assert.deepEqual(await world.read('orders'), numbered(0, 14));
});

test('a skipped place gets an abort marker when the repair of an earlier place opens a transaction', async () => {
  const world = await TrashWorld.start(3, ['log.damage.wait.ms=10000']);
  await world.create('orders');
  await world.write('orders', 0, 17);
  await world.transact('orders', 'open');
  await world.write('orders', 19, 30);
  await stop(world, 3, 4);
  await world.write('orders', 30, 50);
  await stop(world, 2);
  const disk = diskOf(world, 2);
  for (const name of disk.list(FOLDER)) if (Number.parseInt(name, 10) >= 14) disk.remove(`${FOLDER}/${name}`);
  await start(world, 2);
  await world.time.advance(20_000);
  await start(world, 3, 4);
  await world.time.advance(30_000);
  const { highWatermark, lastStableOffset } = partitionOf(world, 2).log!;
  assert.deepEqual([highWatermark, lastStableOffset], [50n, 50n]);
});
