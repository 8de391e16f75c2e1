import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PACKS } from '../../src/backup/format/backup_store.ts';
import { TIER_SETTINGS, TIERED } from '../tier/tier_world.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { BACKUP_URL, BackupWorld, restore, targetOf } from './backup_world.ts';

const SEGMENT_RECORDS = 14;

const extentsOf = async (world: BackupWorld) => (await world.point()).topics[0]!.partitions[0]!.extents;

/** Writes a segment in each of these rounds. It soon is only in the tier. */
async function grow(world: BackupWorld, from: number, to: number): Promise<void> {
  for (let round = from; round < to; round++) {
    await world.write('archive', round * SEGMENT_RECORDS, (round + 1) * SEGMENT_RECORDS);
    await world.saved();
  }
}

async function withArchive(): Promise<BackupWorld> {
  const world = await BackupWorld.start(1, [...TIER_SETTINGS, 'backup.rehearsal.bytes.per.second=0']);
  await world.create('archive', { ...TIERED, 'local.retention.ms': '1' });
  await grow(world, 0, 3);
  return world;
}

test('extents whose records have left the local log are merged from their packs', async () => {
  const world = await withArchive();
  await grow(world, 3, 20);
  assert.ok((await extentsOf(world)).length < 8);
  const target = await targetOf(world);
  ok(await restore(target, { configs: new Map([['remote.storage.enable', 'false']]) }));
  assert.deepEqual(await target.read('archive'), numbered(0, 20 * SEGMENT_RECORDS));
});

test('a merge that finds a pack missing reports it, and its records are copied again', async () => {
  const world = await withArchive();
  const before = await extentsOf(world);
  world.store.objects.delete(`${BACKUP_URL}/${PACKS}${before[1]!.pack}`);
  await grow(world, 3, 22);
  await world.until(() => world.status.lostMs > 0, 30_000);
  await world.saved();
  assert.deepEqual(await world.savedRecords('archive'), numbered(0, 22 * SEGMENT_RECORDS));
  assert.ok((await extentsOf(world)).length < 10);
});

test('a pack whose downloads hang stops no restore point, and later extents are merged without it', async () => {
  const world = await withArchive();
  const before = await extentsOf(world);
  world.store.faults = { delayMs: (_, key) => (key.endsWith(before[1]!.pack) ? 40_000 : 0) };
  await grow(world, 3, 22);
  const after = await extentsOf(world);
  assert.deepEqual(after.slice(0, 2), before.slice(0, 2));
  assert.ok(after.length < 10);
  assert.equal(world.status.lostMs, 0);
});
