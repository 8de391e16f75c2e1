import assert from 'node:assert/strict';
import { test } from 'node:test';
import { manifestKey, PACKS } from '../../src/backup/format/backup_store.ts';
import { ClusterComparison } from '../../src/backup/read/compare_cluster.ts';
import { verifyPoint } from '../../src/backup/read/verify_point.ts';
import { acceptLoss, listLosses } from '../../src/client/admin/losses.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { BACKUP_URL, BackupWorld, restore, targetOf } from './backup_world.ts';

const PATIENCE_MS = 600_000;

/** The topic `orders` has an extent for each of three times fourteen records, which is also a segment. */
async function withOrders(brokers: 1 | 3 = 1, settings: readonly string[] = []): Promise<BackupWorld> {
  const world = await BackupWorld.start(brokers, settings);
  await world.create('orders');
  for (let from = 0; from < 42; from += 14) {
    await world.write('orders', from, from + 14);
    await world.saved();
  }
  return world;
}

const extentsOf = async (world: BackupWorld) => (await world.point()).topics[0]!.partitions[0]!.extents;

function flip(world: BackupWorld, key: string, position: number): void {
  const url = `${BACKUP_URL}/${key}`;
  const object = world.store.objects.get(url)!;
  const bytes = Buffer.from(object.bytes);
  bytes[position]! ^= 1;
  world.store.objects.set(url, { ...object, bytes });
}

async function compare(world: BackupWorld, point: Awaited<ReturnType<BackupWorld['point']>>) {
  return ok(
    await world.use(async client => {
      ok(await client.refreshAllTopics());
      const comparison = new ClusterComparison(client);
      return await verifyPoint(world.backup, point, {
        compare: (place, batches) => comparison.compare(place, batches),
      });
    }),
  );
}

test('the brokers prove a restore point, and keep the proof through a change of the coordinator', async () => {
  const world = await withOrders(3);
  const { timeMs } = (await world.point()).header;
  await world.until(() => world.status.provenMs >= timeMs, PATIENCE_MS);
  const { provenMs } = world.status;
  assert.match(
    await world.http('/metrics'),
    new RegExp(`^odradek_backup_proven_timestamp_seconds ${provenMs / 1000}$`, 'm'),
  );
  await world.write('orders', 42, 43);
  await world.saved();
  await world.kill(2);
  await world.saved();
  assert.ok(world.status.provenMs >= provenMs);
  assert.deepEqual(world.status.differences, []);
});

test('a flipped bit in a pack is found, and only its extent is copied again', async () => {
  const world = await withOrders();
  const before = await extentsOf(world);
  flip(world, PACKS + before[1]!.pack, before[1]!.position + 70);
  await world.until(() => world.status.lostMs > 0, PATIENCE_MS);
  assert.equal(world.status.provenMs, 0);
  await world.until(() => world.status.provenMs > 0, PATIENCE_MS);
  const after = await extentsOf(world);
  assert.deepEqual(after.toSpliced(1, 1), before.toSpliced(1, 1));
  assert.deepEqual(await world.savedRecords('orders'), numbered(0, 42));
});

test('a damaged manifest is found, and later restore points do without it', async () => {
  const world = await withOrders();
  flip(world, manifestKey((await world.point()).header.baseSequence), 20);
  await world.until(() => world.status.lostMs > 0, PATIENCE_MS);
  await world.saved();
  assert.deepEqual(await world.savedRecords('orders'), numbered(0, 42));
});

test('records that the log has lost stay in the backup through merges, and an alert names them', async () => {
  const world = await withOrders();
  await world.time.run(world.machine(1).stop());
  world.files(1).remove(`/data/orders-0/${'14'.padStart(20, '0')}.log`);
  await world.start();
  await world.read('orders');
  for (const loss of ok(await world.use(listLosses))) ok(await world.use(client => acceptLoss(client, loss)));
  for (let from = 42; from < 42 + 20 * 14; from += 14) {
    await world.write('orders', from, from + 14);
    await world.saved();
  }
  assert.deepEqual(await world.savedRecords('orders'), numbered(0, 322));
  await world.until(() => world.status.differences.length > 0, PATIENCE_MS);
  await world.time.advance(20_000);
  assert.match(
    await world.http('/api/v1/alerts'),
    /BackupDiffers.*orders-0 has lost records that the backup has at offsets 14 to 27/,
  );
  const { mismatches } = await compare(world, await world.point());
  assert.deepEqual(
    [mismatches[0]?.kind, mismatches[0]?.startOffset, mismatches.at(-1)?.endOffset],
    ['lost', 14n, 28n],
  );
});

test('a compacted log that went back to a snapshot is not mixed with its undone records', async () => {
  const world = await BackupWorld.start(1);
  const machine = world.machine(1);
  const write = async (from: number, to: number) => {
    for (let at = from; at < to; at++) await world.write('accounts', at, at + 1, Buffer.from(`key ${at}`));
  };
  const restart = async (meanwhile = () => {}) => {
    await world.time.run(machine.stop());
    meanwhile();
    await world.start();
  };
  await world.create('accounts', { 'cleanup.policy': 'compact' });
  await write(0, 5);
  let snapshot = machine.disk;
  await restart(() => {
    snapshot = machine.disk.copy();
  });
  await write(100, 105);
  await world.saved();
  const undone = await world.point();
  await restart(() => machine.disk.fillFrom(snapshot));
  await write(200, 210);
  for (let count = 0; count < 5; count++) await world.create(`new${count}`);
  await restart();
  await world.saved();
  assert.deepEqual(await world.savedRecords('accounts'), await world.read('accounts'));
  const [difference] = world.status.differences;
  assert.deepEqual([difference?.topic, difference?.pointSequence], ['accounts', undone.header.sequence]);
  assert.deepEqual((await compare(world, await world.point())).mismatches, []);
  assert.equal((await compare(world, undone)).mismatches[0]?.kind, 'rewritten');
});

// An interrupted compaction leaves no offset of the cleaner either.
test('a log that was compacted while the store was down does not differ, without the offset of the cleaner', async () => {
  const world = await BackupWorld.start(1, ['log.cleaner.backoff.ms=500']);
  const write = async (from: number, to: number) => {
    for (let at = from; at < to; at++) await world.write('accounts', at, at + 1, Buffer.from('key'));
  };
  await world.create('accounts', { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0' });
  await write(0, 5);
  await world.saved();
  world.store.faults = { refusal: 'down' };
  await write(5, 40);
  await world.time.advance(5_000);
  await world.set({ type: 'topic', name: 'accounts' }, 'cleanup.policy', 'delete');
  await world.time.run(world.machine(1).stop());
  world.files(1).remove('/data/cleaner-offset-checkpoint');
  world.store.faults = {};
  await world.start();
  await world.saved();
  assert.ok((await world.read('accounts')).length < 40);
  assert.deepEqual(world.status.differences, []);
});

test('a rehearsal that is too slow raises an alert, and one that is turned off reads nothing', async () => {
  const world = await withOrders(1, [
    'backup.rehearsal.bytes.per.second=100',
    'alert.backup.unproven.threshold=30000',
  ]);
  await world.time.advance(40_000);
  await world.write('orders', 42, 43);
  await world.time.advance(20_000);
  assert.match(await world.http('/api/v1/alerts'), /BackupUnproven.*Raise backup\.rehearsal/);
  const off = await withOrders(1, ['backup.rehearsal.bytes.per.second=0']);
  await off.time.advance(120_000);
  assert.deepEqual([off.status.provenMs, off.status.unprovenMs], [0, 0]);
});

test('a copy that ends inside a hole of the log goes on after the hole, and can be restored', async () => {
  const world = await BackupWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 18);
  await world.saved();
  world.store.faults = { refusal: 'down' };
  await world.write('orders', 18, 42);
  await world.time.run(world.machine(1).stop());
  world.files(1).remove(`/data/orders-0/${'14'.padStart(20, '0')}.log`);
  world.store.faults = {};
  await world.start();
  await world.read('orders');
  for (const loss of ok(await world.use(listLosses))) ok(await world.use(client => acceptLoss(client, loss)));
  await world.saved();
  const target = await targetOf(world);
  ok(await restore(target));
  assert.deepEqual(await target.read('orders'), [...numbered(0, 18), ...numbered(28, 42)]);
});

test('a compacted log with a loss does not continue a chain that it cannot vouch for', async () => {
  const world = await BackupWorld.start(1, ['log.cleaner.backoff.ms=500']);
  const machine = world.machine(1);
  const write = async (from: number, to: number, firstKey = from) => {
    for (let at = from; at < to; at++)
      await world.write('accounts', at, at + 1, Buffer.from(`key ${firstKey + at - from}`));
  };
  const restart = async (meanwhile: () => void) => {
    await world.time.run(machine.stop());
    meanwhile();
    await world.start();
  };
  await world.create('accounts', { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0' });
  await write(0, 5);
  let snapshot = machine.disk;
  await restart(() => {
    snapshot = machine.disk.copy();
  });
  await write(100, 105);
  await world.saved();
  world.store.faults = { refusal: 'down' };
  await restart(() => machine.disk.fillFrom(snapshot));
  await write(200, 205);
  await write(300, 305, 200);
  await write(400, 440);
  await world.time.advance(5_000);
  for (let count = 0; count < 5; count++) await world.create(`new${count}`);
  await restart(() => {
    const segments = world
      .files(1)
      .list('/data/accounts-0')
      .filter(name => name.endsWith('.log'));
    world.files(1).remove(`/data/accounts-0/${segments.sort().at(-2)}`);
  });
  world.store.faults = {};
  await world.until(() => /has lost records/.test(world.status.problem), 60_000);
  await world.read('accounts');
  for (const loss of ok(await world.use(listLosses))) ok(await world.use(client => acceptLoss(client, loss)));
  await world.saved();
  assert.deepEqual(await world.savedRecords('accounts'), await world.read('accounts'));
});

test("damage to the groups' offsets after their extent was checked is repaired too", async () => {
  const world = await withOrders(1, ['backup.rehearsal.bytes.per.second=0']);
  await world.commit('orders', 2n);
  await world.saved();
  const [extent] = (await world.point()).offsetLogs[0]!.extents;
  await world.set({ type: 'broker', name: '' }, 'backup.rehearsal.bytes.per.second', '32768');
  for (let at = 42; ((await world.point()).header.rehearsal[0]?.checkedExtents ?? 0) === 0; at++) {
    await world.write('orders', at, at + 1);
    await world.saved();
  }
  flip(world, PACKS + extent!.pack, extent!.position + 70);
  await world.until(() => world.status.lostMs > 0, PATIENCE_MS);
  await world.set({ type: 'broker', name: '' }, 'backup.rehearsal.bytes.per.second', '4194304');
  await world.until(() => world.status.provenMs > 0, PATIENCE_MS);
  const target = await targetOf(world);
  ok(await restore(target));
  assert.deepEqual(await target.offsets(), { orders: 2n });
});
