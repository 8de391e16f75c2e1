import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RemoteLog } from '../../src/tier/remote_log.ts';
import { numbered } from '../trash/trash_world.ts';
import { ORDERS, TierWorld } from './tier_world.ts';

const problemAt = (world: TierWorld, id: number) =>
  world.replica(id).log!.tiering.remote!.status.work.problem ?? '';

test('a broker with another store than its leader keeps its local copies', async () => {
  const world = await TierWorld.tiered(3);
  await world.kill(3);
  world.machine(3).settings = ['rsm.config.key.prefix=other/'];
  await world.start();
  await world.write('orders', 0, 50);
  await world.time.advance(4_000);
  assert.deepEqual(
    [2, 3, 4].map(id => world.replica(id).log!.localLogStartOffset),
    [42n, 0n, 42n],
  );
  assert.match(problemAt(world, 3), /other\/orders.*does not exist/);
});

test('a local copy stays if the store has lost its object since the upload', async () => {
  const world = await TierWorld.tiered(1);
  await world.set(ORDERS, 'local.retention.bytes', '-2');
  await world.write('orders', 0, 50);
  await world.time.advance(4_000);
  const [url, object] = [...world.store.objects].find(([each]) => /0014-.*\.log$/.test(each))!;
  world.store.objects.set(url, { ...object, bytes: object.bytes.subarray(0, -1) });
  await world.set(ORDERS, 'local.retention.bytes', '1');
  assert.equal(world.replica().log!.localLogStartOffset, 14n);
  assert.match(problemAt(world, 1), /0014-.*too short/);
  world.store.objects.set(url, object);
  await world.offload();
  assert.deepEqual(await world.read('orders'), numbered(0, 50));
});

test('retention waits for log.initial.task.delay.ms', async () => {
  const world = await TierWorld.tiered(1);
  await world.set(ORDERS, 'retention.ms', '20000');
  await world.write('orders', 0, 50);
  await world.offload();
  await world.kill(1);
  await world.time.advance(30_000);
  world.machine(1).settings = ['log.initial.task.delay.ms=15000'];
  await world.start();
  await world.time.advance(4_000);
  assert.equal(world.replica().log!.logStartOffset, 0n);
  await world.until(() => world.replica().log!.logStartOffset === 50n);
});

test('a tiered log is not compacted when that becomes the default', async () => {
  const world = await TierWorld.tiered(1, ['log.cleaner.backoff.ms=500']);
  await world.write('orders', 0, 20);
  await world.offload();
  await world.set(ORDERS, 'local.retention.bytes', '-2');
  await world.write('orders', 20, 60, Buffer.from('k'));
  await world.set({ type: 'broker', name: '' }, 'log.cleanup.policy', 'compact');
  await world.time.advance(3_000);
  assert.deepEqual(await world.read('orders'), numbered(0, 60));
});

test('all requests stay below the key prefix, to which credentials may be limited', async () => {
  const world = await TierWorld.tiered(1, ['rsm.config.key.prefix=ours/']);
  const folders = new Set<string>();
  world.store.faults = {
    delayMs: (_, key) => {
      folders.add(key.split('/')[0]!);
      return 0;
    },
  };
  await world.cutPower();
  await world.write('orders', 0, 20);
  await world.offload();
  assert.deepEqual([...folders], ['ours']);
});

test('a log loses its mark when its tier is deleted', async () => {
  const world = await TierWorld.tiered(1);
  await world.write('orders', 0, 20);
  await world.offload();
  const isMarked = () => world.files(1).exists('/data/orders-0/.tiered');
  assert.ok(isMarked());
  await world.set(ORDERS, 'remote.log.delete.on.disable', 'true');
  await world.set(ORDERS, 'remote.storage.enable', 'false');
  assert.ok(!isMarked());
});

test('a log that has lost its stored start finds it in the catalog', async () => {
  const world = await TierWorld.tiered(1);
  await world.create('late', { 'local.retention.bytes': '1' });
  await world.write('late', 0, 50);
  await world.trim('late', 20n);
  await world.set({ type: 'topic', name: 'late' }, 'remote.storage.enable', 'true');
  await world.offload('late');
  await world.kill(1);
  world.files(1).remove('/data/log-start-offset-checkpoint');
  await world.start();
  await world.time.advance(3_000);
  assert.deepEqual(await world.read('late'), numbered(20, 50));
});

test('a wrong size in a manifest without checksums, as from Kafka, skips no records', async () => {
  const world = await TierWorld.tiered(1);
  await world.write('orders', 0, 20);
  await world.offload();
  const remote = world.replica().log!.tiering.remote as RemoteLog;
  remote.copied[0]!.manifestCrc = -1;
  const [url, object] = [...world.store.objects].find(([each]) => each.endsWith('.rsm-manifest'))!;
  const { remoteLogSegmentMetadata: _, ...manifest } = JSON.parse(object.bytes.toString());
  const store = () =>
    world.store.objects.set(url, { ...object, bytes: Buffer.from(JSON.stringify(manifest)) });
  manifest.chunkIndex.originalFileSize = 0;
  store();
  assert.deepEqual(await world.read('orders'), []);
  assert.match(remote.status.readProblem!, /describes 0 bytes/);
  manifest.chunkIndex.originalFileSize = remote.copied[0]!.sizeBytes;
  store();
  assert.deepEqual(await world.read('orders'), numbered(0, 20));
});

test('nothing is uploaded to a store that was swapped for an empty one', async () => {
  const world = await TierWorld.tiered(1);
  await world.write('orders', 0, 20);
  await world.offload();
  const real = [...world.store.objects];
  world.store.objects.clear();
  await world.write('orders', 20, 50);
  await world.time.advance(2_000);
  assert.equal(world.store.objects.size, 0);
  assert.match(problemAt(world, 1), /earlier segments.*does not exist/);
  for (const [url, object] of real) world.store.objects.set(url, object);
  await world.offload();
  assert.deepEqual(await world.read('orders'), numbered(0, 50));
});

test('a follower with fewer local records than its leader stops offering a deleted tier', async () => {
  const world = await TierWorld.tiered(3);
  await world.kill(3);
  world.machine(3).settings = ['log.local.retention.bytes=1'];
  await world.start();
  await world.create('uneven', { 'remote.storage.enable': 'true', 'remote.log.delete.on.disable': 'true' });
  await world.write('uneven', 0, 20);
  const log = world.replica(3, 'uneven').log!;
  await world.until(() => log.localLogStartOffset === 14n);
  await world.set({ type: 'topic', name: 'uneven' }, 'remote.storage.enable', 'false');
  assert.equal(log.logStartOffset, 14n);
});
