import assert from 'node:assert/strict';
import { test } from 'node:test';
import { manifestKey } from '../../src/backup/format/backup_store.ts';
import { loadRestorePoint } from '../../src/backup/read/restore_point.ts';
import { verifyPoint } from '../../src/backup/read/verify_point.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { BACKUP_URL, BackupWorld } from './backup_world.ts';

async function withRecords(settings: readonly string[] = []): Promise<BackupWorld> {
  const world = await BackupWorld.start(1, settings);
  await world.create('orders', { 'retention.bytes': '1' });
  await world.write('orders', 0, 5);
  await world.saved();
  return world;
}

const RARE_RETENTION = 'log.initial.task.delay.ms=1000000';

test('a dead store holds retention up to the limit; then a gap is recorded, and alerts tell both', async () => {
  const world = await withRecords([
    'backup.hold.max.ms=30000',
    'alert.backup.behind.threshold=5000',
    RARE_RETENTION,
  ]);
  world.store.faults = { refusal: 'ExpiredToken' };
  await world.write('orders', 5, 60);
  await world.applyRetention();
  assert.deepEqual(await world.read('orders'), numbered(0, 60));
  await world.time.advance(35_000);
  assert.match(
    await world.http('/api/v1/alerts'),
    /The newest restore point at s3:\/\/bucket\/backup is \d+ s old.*ExpiredToken/,
  );
  assert.ok(Number(/^odradek_backup_age_seconds (.*)/m.exec(await world.http('/metrics'))?.[1]) > 35);
  await world.applyRetention();
  const left = await world.read('orders');
  world.store.faults = {};
  await world.time.advance(20_000);
  assert.deepEqual(await world.savedRecords('orders'), left);
  const { gaps, problems } = JSON.parse(await world.http('/api/v1/backup'));
  assert.deepEqual(
    [problems, gaps.length, gaps[0].startOffset, gaps[0].endOffset],
    [[], 1, '5', String(60 - left.length)],
  );
  assert.match(await world.http('/api/v1/alerts'), /Offsets 5 to \d+ of orders-0 were deleted/);
});

test('a gap that a wrong clock has dated is dated again when the clock is corrected', async () => {
  const world = await withRecords(['backup.hold.max.ms=5000']);
  const yearMs = 365 * 86_400_000;
  world.store.faults = { refusal: 'ExpiredToken' };
  await world.write('orders', 5, 10);
  await world.trim('orders', 8n);
  await world.time.advance(10_000);
  world.machine(1).kill();
  const again = world.machine(1).start();
  world.machine(1).clock.jumpWall(yearMs);
  await world.time.run(again);
  await world.time.advance(10_000);
  world.store.faults = {};
  await world.saved();
  assert.ok(world.status.gaps[0]!.timeMs > world.machine(1).clock.nowMs() - yearMs / 2);
  world.machine(1).clock.jumpWall(-yearMs);
  await world.time.advance(2_000);
  await world.write('orders', 10, 11);
  await world.saved();
  assert.ok(world.status.gaps[0]!.timeMs <= world.machine(1).clock.nowMs());
});

test('retention goes on as soon as a restore point has the records', async () => {
  const world = await withRecords();
  await world.write('orders', 5, 60);
  const atMs = await world.saved();
  await world.time.advance(50);
  await world.applyRetention();
  assert.ok((await world.read('orders')).length < 20);
  assert.deepEqual(await world.savedRecords('orders', { atMs }), numbered(0, 60));
  assert.deepEqual(world.status.gaps, []);
});

test('a long first copy goes on after a restart, and is no restore point until it ends', async () => {
  const world = new BackupWorld(1);
  world.store.faults = { refusal: 'NoSuchBucket' };
  await world.start();
  await world.createTopic(1, 'large');
  const record = {
    topic: 'large',
    partition: asPartitionIndex(0),
    key: null,
    value: Buffer.alloc(1_000_000),
  };
  await world.use(async client => {
    const producer = new Producer(client, { lingerMs: 0 });
    for (let count = 0; count < 32; count++) ok(await producer.send(record));
  });
  world.store.faults = {
    delayMs: (operation, key) => (operation === 'put' && key.startsWith('packs') ? 21_000 : 0),
  };
  await world.until(() => world.status.problem.includes('catching up'));
  await world.kill(1);
  assert.match(String(await world.time.run(loadRestorePoint(world.backup))), /first copy has not finished/);
  world.store.faults = {};
  await world.start();
  await world.saved();
  assert.ok(world.storedBytes < 33_000_000);
  assert.equal(
    Math.floor(ok(await world.time.run(verifyPoint(world.backup, await world.point()))).checkedBytes / 1e6),
    32,
  );
});

test('another cluster writes nothing to the prefix, even with the same id', async () => {
  const world = await withRecords();
  const machine = world.machine(1);
  const { clusterId } = machine.services!;
  for (const [id, problem] of [
    [clusterId, /same id, but other disks/],
    ['MkU3OEVBNTcwNTJENDM2Qg', /another cluster/],
  ] as const) {
    await world.kill(1);
    const { put } = world.store.requestCounts;
    machine.loseDisk();
    machine.settings = [`initial.cluster.id=${id}`];
    await world.start();
    await world.time.advance(10_000);
    assert.match(world.status.problem, problem);
    assert.equal(world.store.requestCounts.put, put);
  }
});

test('a manifest is never overwritten, and an emptied bucket is filled again', async () => {
  const world = await withRecords();
  const { header } = await world.point();
  assert.match(
    String(
      await world.time.run(
        world.backup.putManifest({ ...header, id: header.previousId }, Buffer.from('late')),
      ),
    ),
    /Another broker has written/,
  );
  world.store.objects.clear();
  await world.write('orders', 5, 6);
  await world.saved();
  assert.deepEqual(await world.savedRecords('orders'), numbered(0, 6));
});

test('the status names a store without conditions, and a broker with another location or none', async () => {
  const world = new BackupWorld(3);
  world.store.faults = { ignoresConditions: true };
  world.machine(4).settings = ['backup.url=file:///elsewhere'];
  await world.start();
  await world.createTopic(2, 'orders', { partitions: 3 });
  await world.until(() => world.status.problem.includes('ignores conditional writes'));
  world.store.faults = {};
  await world.until(() =>
    world.status.problem.includes('Broker 4: it does not find the backup at file:///elsewhere'),
  );
  await world.kill(4);
  world.machine(4).settings = ['backup.url='];
  await world.start();
  await world.until(() => world.status.problem.includes('Broker 4: backup.url is not set'));
  assert.deepEqual(world.status.points, []);
});

test('damaged and missing objects are named', async () => {
  const world = await withRecords();
  const point = await world.point();
  await world.kill(1);
  const { objects } = world.store;
  const problem = async () =>
    ok(await world.time.run(verifyPoint(world.backup, point))).damages[0]?.problem ?? '';
  const pack = [...objects.keys()].find(key => key.includes('packs'))!;
  // The base offset of a batch is outside the batch's own checksum.
  objects.get(pack)!.bytes[7]! ^= 1;
  assert.match(await problem(), /packs.* fails its checksum/);
  objects.delete(pack);
  assert.match(await problem(), /packs.* does not exist/);
  const key = `${BACKUP_URL}/${manifestKey(point.header.sequence)}`;
  objects.set(key, { bytes: objects.get(key)!.bytes.subarray(0, -1), modifiedMs: 0 });
  assert.match(String(await world.time.run(loadRestorePoint(world.backup))), /manifests.* is incomplete/);
});
