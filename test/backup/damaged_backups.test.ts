import assert from 'node:assert/strict';
import { test } from 'node:test';
import { manifestKey, PACKS } from '../../src/backup/format/backup_store.ts';
import { encodeFrame } from '../../src/backup/format/frames.ts';
import { loadRestorePoint } from '../../src/backup/read/restore_point.ts';
import { acceptLoss, listLosses } from '../../src/client/admin/losses.ts';
import { ManifestHeader } from '../../src/messages/backup/backup_manifest.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { BACKUP_URL, BackupWorld } from './backup_world.ts';

const urlOf = (sequence: number) => `${BACKUP_URL}/${manifestKey(sequence)}`;

/** A backup with one more record in each restore point. */
async function withPoints(count: number, settings: readonly string[] = []) {
  const world = await BackupWorld.start(1, settings);
  await world.create('orders');
  const headers: ManifestHeader[] = [];
  for (let offset = 0; offset < count; offset++) {
    await world.write('orders', offset, offset + 1);
    await world.saved();
    headers.push((await world.point()).header);
  }
  return { world, headers };
}

test('the restore points before a damaged manifest can be read, and the error names the last of them', async () => {
  const { headers, world } = await withPoints(6);
  await world.kill(1);
  const { objects } = world.store;
  for (let count = 1; count < headers.length; count++) {
    const header = headers[count]!;
    const intact = objects.get(urlOf(header.sequence))!;
    const { sequence, timeMs } = headers[count - 1]!;
    for (const bytes of [
      Buffer.alloc(0),
      intact.bytes.subarray(0, -1),
      encodeFrame(ManifestHeader, { ...header, baseSequence: -1e12 }),
    ]) {
      objects.set(urlOf(header.sequence), { ...intact, bytes });
      assert.deepEqual(await world.savedRecords('orders', { atMs: timeMs }), numbered(0, count));
      assert.deepEqual(await world.savedRecords('orders', { sequence }), numbered(0, count));
      assert.match(
        String(await world.time.run(loadRestorePoint(world.backup))),
        new RegExp(`manifests.*--at ${new Date(timeMs).toISOString()}`),
      );
    }
    objects.set(urlOf(header.sequence), intact);
  }
});

test('the brokers notice a deleted pack, and copy its records again', async () => {
  const { world } = await withPoints(3, ['backup.retention.ms=80000']);
  const { pack } = (await world.point()).topics[0]!.partitions[0]!.extents[1]!;
  world.store.objects.delete(`${BACKUP_URL}/${PACKS}${pack}`);
  await world.until(() => world.status.problem.includes(pack));
  assert.deepEqual(world.status.points, []);
  await world.saved();
  assert.deepEqual(await world.savedRecords('orders'), numbered(0, 3));
});

test('the loss of earlier restore points stays in the status, and alerts', async () => {
  const { world } = await withPoints(1);
  world.store.objects.clear();
  await world.write('orders', 1, 2);
  await world.saved();
  await world.kill(1);
  await world.start();
  await world.time.advance(20_000);
  for (const path of ['/api/v1/backup', '/api/v1/alerts'])
    assert.match(await world.http(path), /Restore points before .* are lost or damaged/);
});

test('a failed copy leaves no packs, and a store without room for them still expires restore points', async () => {
  const { world } = await withPoints(1);
  await world.delete('orders');
  await world.create('other');
  await world.kill(1);
  await world.start();
  await world.saved();
  const { objects } = world.store;
  const set = objects.set.bind(objects);
  objects.set = (url, object) =>
    set(url, url.includes(PACKS) ? { ...object, bytes: object.bytes.subarray(0, 1) } : object);
  await world.write('other', 0, 1);
  await world.until(() => world.status.problem !== '');
  const broker = { type: 'broker', name: '' } as const;
  await world.set(broker, 'backup.retention.ms', '1000');
  await world.until(() => ![...objects.keys()].some(url => url.includes(PACKS)));
});

test('a backup does not copy the gap of damaged records before their loss is accepted', async () => {
  const world = await BackupWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 40);
  await world.time.run(world.machine(1).stop());
  world.store.objects.clear();
  world.files(1).remove(`/data/orders-0/${'14'.padStart(20, '0')}.log`);
  await world.start();
  await world.time.advance(30_000);
  assert.deepEqual(world.status.points, []);
  for (const loss of ok(await world.use(listLosses))) ok(await world.use(client => acceptLoss(client, loss)));
  await world.saved(120_000);
  assert.deepEqual(await world.savedRecords('orders'), [...numbered(0, 14), ...numbered(28, 40)]);
});
