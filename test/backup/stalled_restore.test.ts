import assert from 'node:assert/strict';
import { test } from 'node:test';
import { callImports } from '../../src/client/admin/imports.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import type { ImportCall } from '../../src/peers/calls/import_calls.ts';
import { ok } from '../trash/trash_world.ts';
import { BackupWorld } from './backup_world.ts';

test('health and an alert name the topics of an interrupted restore, but not of a slow one', async () => {
  const world = await BackupWorld.start(3, [
    'backup.url=',
    'alert.restore.stalled.threshold=8000',
    'metrics.poll.interval.ms=1000',
  ]);
  const owner = 'restore:1';
  const topics = ['orders', 'waiting'];
  const call = async (request: ImportCall, options: Parameters<typeof callImports>[2] = {}) =>
    ok(await world.use(client => callImports(client, request, options)));
  for (const topic of topics)
    await call({ operation: 'create', topic, owner, partitionCount: 1, replicationFactor: 1 });
  const target = { leaderOf: { topic: 'orders', partition: asPartitionIndex(0) } };
  for (let endOffset = 1n; endOffset <= 5n; endOffset++) {
    await call({ operation: 'append', topic: 'orders', owner, endOffset }, { target });
    await world.time.advance(5_000);
    assert.doesNotMatch(await world.http('/api/v1/health'), /RestoreStalled/);
  }
  await world.time.advance(20_000);
  assert.match(await world.http('/api/v1/health'), /"status":"yellow","what":"RestoreStalled"/);
  assert.match(
    await world.http('/api/v1/alerts', world.machine(1)),
    /no progress of a restore for \d+ s. Read-only topics: orders.*waiting/,
  );
  await call({ operation: 'seal', topic: 'orders', owner });
  await world.delete('waiting');
  await world.time.advance(20_000);
  assert.doesNotMatch(await world.http('/api/v1/health'), /RestoreStalled/);
});
