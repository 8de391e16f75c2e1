import assert from 'node:assert/strict';
import { test } from 'node:test';
import { acceptLoss, listLosses } from '../../src/client/admin/losses.ts';
import { deleteTopics } from '../../src/client/admin/topics.ts';
import { readLogs } from '../../src/disaster_recovery/read_logs.ts';
import type { SurvivingDirectory } from '../../src/disaster_recovery/survivor.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { METADATA, ok, Ruins } from '../disaster_recovery/ruins.ts';
import { TIER_SETTINGS } from './tier_world.ts';

const CATALOG = '__remote_log_metadata';

const logOf = (ruins: Ruins, topic: string) =>
  ok(ruins.services().replicas.partition(topic, asPartitionIndex(0))).log!;
const objectCount = (ruins: Ruins, topic: string) =>
  [...ruins.world.store.objects.keys()].filter(url => url.includes(`/${topic}-`)).length;

/** A stopped node without these folders. The one record of `orders` and of `other` is only in the tier. */
async function without(...folders: string[]): Promise<Ruins> {
  const ruins = new Ruins(1, TIER_SETTINGS);
  await ruins.start(1);
  for (const topic of ['orders', 'other']) {
    await ruins.create(topic, [1], { 'remote.storage.enable': 'true', 'local.retention.ms': '1' });
    await ruins.until(() => logOf(ruins, topic).localLogStartOffset === 1n);
  }
  await ruins.world.time.advance(1_000);
  ruins.kill(1);
  for (const folder of folders) await ruins.onDisk(1, disk => disk.removeDirectory(folder));
  return ruins;
}

async function recovered(...folders: string[]): Promise<Ruins> {
  const ruins = await without(...folders);
  await ruins.recover(1, { emptiesLost: true });
  await ruins.start(1);
  await ruins.world.time.advance(5_000);
  return ruins;
}

test('a rebuilt topic is tiered again', async () => {
  const ruins = await recovered(METADATA);
  assert.equal(ruins.configs('orders')['remote.storage.enable'], 'true');
  assert.deepEqual(await ruins.read('orders'), ['orders']);
});

test('a topic that a recovery has forgotten keeps its objects, unlike one that is deleted', async () => {
  const ruins = await recovered(METADATA, '/data/other-0');
  ok(await ruins.world.time.run(deleteTopics(ruins.connect(), ['orders'], { purge: true })));
  await ruins.until(() => objectCount(ruins, 'orders') === 0);
  assert.equal(objectCount(ruins, 'other'), 3);
});

test('a rebuilt catalog keeps its partition count, by which segments are found', async () => {
  const ruins = await recovered(METADATA, `/data/${CATALOG}-1`);
  assert.equal(ruins.services().metadata.image.topics.byName(CATALOG)!.partitions.length, 2);
});

test('records that the catalog has lost are not skipped', async () => {
  const ruins = await without(`/data/${CATALOG}-0`, `/data/${CATALOG}-1`);
  await ruins.start(1);
  const client = ruins.connect();
  for (const loss of ok(await ruins.world.time.run(listLosses(client))))
    ok(await ruins.world.time.run(acceptLoss(client, loss)));
  await ruins.write('orders', 'later');
  await ruins.until(() => logOf(ruins, 'orders').localLogStartOffset === 2n);
  await ruins.world.time.advance(2_000);
  assert.equal(logOf(ruins, 'orders').logStartOffset, 0n);
});

test('a log without local records has an epoch, so a stale replica does not outrank it', async () => {
  const ruins = await without();
  const logs = await ruins.onDisk(1, disk => readLogs(disk, { path: '/data' } as SurvivingDirectory));
  assert.deepEqual(logs.find(({ topic }) => topic === 'orders')!.end, { offset: 1n, epoch: 0 });
});
