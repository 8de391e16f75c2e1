import assert from 'node:assert/strict';
import { test } from 'node:test';
import { numbered } from '../trash/trash_world.ts';
import { BackupWorld } from './backup_world.ts';

/** The topic `orders` has five records, of which the backup had room for three. */
async function atLimit(): Promise<BackupWorld> {
  const world = await BackupWorld.start(1, ['internal.backup.max.extents=3']);
  await world.create('orders');
  await world.saved();
  for (let at = 0; at < 5; at++) {
    await world.write('orders', at, at + 1);
    await world.time.advance(2_000);
  }
  return world;
}

test('a backup at its limit of extents uploads nothing, and goes on when records are deleted', async () => {
  const world = await atLimit();
  const { storedBytes } = world;
  await world.time.advance(10_000);
  assert.equal(world.storedBytes, storedBytes);
  assert.match(world.status.problem, /limit of 3 extents/);
  assert.deepEqual(await world.savedRecords('orders'), numbered(0, 3));
  await world.trim('orders', 2n);
  await world.saved();
  assert.deepEqual(await world.savedRecords('orders'), numbered(2, 5));
});

test('a backup at its limit of extents goes on when records beyond its end are deleted', async () => {
  const world = await atLimit();
  await world.trim('orders', 4n);
  await world.saved();
  assert.deepEqual(await world.savedRecords('orders'), numbered(4, 5));
});

test('a backup at its limit of extents goes on when a topic is excluded', async () => {
  const world = await atLimit();
  await world.create('small');
  await world.write('small', 0, 2);
  await world.set({ type: 'broker', name: '' }, 'backup.topics', '!orders');
  await world.saved();
  assert.deepEqual(await world.savedRecords('small'), numbered(0, 2));
});
