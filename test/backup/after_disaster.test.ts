import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ruins } from '../disaster_recovery/ruins.ts';

async function withBackup() {
  const ruins = new Ruins(3, ['backup.url=s3://bucket/backup', 'backup.interval.ms=1000']);
  await ruins.start(1, 2, 3);
  await ruins.create('orders', [1, 2, 3]);
  await ruins.write('orders', 'early');
  await ruins.world.time.advance(5_000);
  return { ruins, status: () => ruins.services().backup!.status };
}

test('the backup goes on after a disaster recovery', async () => {
  const { ruins, status } = await withBackup();
  const before = status().points[0]!;
  ruins.kill(1, 2, 3);
  await ruins.recover(1);
  await ruins.start(1);
  await ruins.write('orders', 'late');
  await ruins.until(() => (status().points[0]?.sizeBytes ?? 0) > before.sizeBytes);
  assert.deepEqual([status().problem, status().differences], ['', []]);
});

test('a backup with records that the survivor lacks stays as it is, and the status says what to do', async () => {
  const { ruins, status } = await withBackup();
  ruins.kill(1);
  await ruins.write('orders', 'missed');
  await ruins.world.time.advance(30_000);
  ruins.kill(2, 3);
  const manifests = () => [...ruins.world.store.objects.keys()].filter(url => url.includes('/manifests/'));
  const before = manifests();
  await ruins.recover(1);
  await ruins.start(1);
  await ruins.until(() =>
    /has records of orders-0 that this cluster lacks.*set backup.url/.test(status().problem),
  );
  await ruins.world.time.advance(30_000);
  assert.deepEqual(manifests(), before);
});
