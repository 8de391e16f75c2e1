import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackupWorld } from '../backup/backup_world.ts';
import { numbered } from '../trash/trash_world.ts';
import { TIER_SETTINGS, TIERED } from './tier_world.ts';

test('a backup copies records that are only in the tier, and the metrics count the downloads', async () => {
  const world = new BackupWorld(1, TIER_SETTINGS);
  const metric = async (name: string) =>
    Number(
      new RegExp(`^kafka_server_brokertopicmetrics_remote${name}\\S* (\\d+)`, 'm').exec(
        await world.http('/metrics'),
      )?.[1],
    );
  world.machine(1).settings = ['backup.topics=other'];
  await world.start();
  await world.create('orders', TIERED);
  await world.transact('orders', 'abort');
  await world.write('orders', 3, 50);
  await world.time.advance(4_000);
  assert.deepEqual([await metric('logmetadatacount'), await metric('fetchrequests')], [3, 0]);
  await world.kill(1);
  world.machine(1).settings = [];
  await world.start();
  await world.time.advance(3_000);
  await world.saved();
  assert.deepEqual(await world.savedRecords('orders'), numbered(3, 50));
  assert.equal(await metric('fetchrequests'), 9);
});
