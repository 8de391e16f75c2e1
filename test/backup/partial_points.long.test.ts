import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupPositions, moveGroup } from '../../src/client/admin/group_positions.ts';
import { createTopics } from '../../src/client/admin/topics.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { TIER_SETTINGS, TIERED } from '../tier/tier_world.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { BackupWorld, restore, targetOf } from './backup_world.ts';

test('while a partition has no leader, the others are copied into partial restore points', async () => {
  const source = await BackupWorld.start(3);
  await source.create('orders');
  const lonely = {
    name: 'lonely',
    partitionCount: -1,
    replicationFactor: -1,
    assignments: [[4]],
    configs: {},
  };
  ok(await source.use(client => createTopics(client, [lonely])));
  await source.write('orders', 0, 3);
  await source.transact('orders', 'commit', 'early');
  await source.commit('orders', 2n);
  await source.saved();
  const complete = await source.savedRecords('orders');
  await source.kill(4);
  await source.time.advance(15_000);
  await source.transact('orders', 'commit', 'late');
  await source.write('orders', 9, 12);
  await source.commit('orders', 11n);
  await source.time.advance(5_000);
  assert.match(source.status.problem, /lonely-0 has no leader/);
  assert.ok(source.status.partialMs > source.status.points[0]!.timeMs);

  const usual = await targetOf(source);
  assert.match(String(ok(await restore(usual))), /partial restore point of .* has newer records/);
  assert.deepEqual(await usual.read('orders'), complete);
  const target = await targetOf(source);
  const { sequence } = (await source.point({ allowsPartial: true })).header;
  assert.match(String(await restore(target, { sequence })), /add --partial/);
  assert.match(
    String(ok(await restore(target, { allowsPartial: true }))),
    /partial: it may lack the last records of lonely-0/,
  );
  assert.deepEqual(await target.read('orders'), [...complete, ...numbered(9, 12)]);
  assert.deepEqual(await target.offsets(), { orders: 2n });

  await source.start();
  await source.saved();
  assert.equal(source.status.partialMs, 0);
  assert.deepEqual(await source.savedRecords('orders'), await source.read('orders'));
});

/** Broker 4 has the only replica of `lonely`. The broker 2 coordinates the backup, and has that of `first`. */
async function withLonelyTopics(): Promise<BackupWorld> {
  const world = await BackupWorld.start(3);
  const alone = (name: string, id: number) => ({
    name,
    partitionCount: -1,
    replicationFactor: -1,
    assignments: [[id]],
    configs: {},
  });
  ok(await world.use(client => createTopics(client, [alone('first', 2), alone('lonely', 4)])));
  await world.create('orders');
  for (const topic of ['first', 'lonely', 'orders']) await world.write(topic, 0, 3);
  await world.saved();
  return world;
}

for (const [id, topic] of [
  [2, 'first'],
  [4, 'lonely'],
] as const) {
  test(`the unchanged partition that broker ${id} leaves without a leader stops no restore point`, async () => {
    const world = await withLonelyTopics();
    await world.time.run(world.machine(id).stop());
    await world.write('orders', 3, 5);
    await world.saved();
    assert.deepEqual(await world.savedRecords('orders'), numbered(0, 5));
    assert.deepEqual(await world.savedRecords(topic), numbered(0, 3));
    await world.start();
    await world.write(topic, 3, 4);
    await world.kill(id);
    await world.time.advance(20_000);
    assert.match(world.status.problem, new RegExp(`${topic}-0 has no leader`));
  });
}

test('a partition that changed just before the shutdown of its only broker makes restore points partial', async () => {
  const world = await withLonelyTopics();
  world.store.faults = { refusal: 'down' };
  await world.write('lonely', 3, 4);
  await world.time.run(world.machine(4).stop());
  world.store.faults = {};
  await world.write('orders', 3, 5);
  await world.time.advance(20_000);
  assert.match(world.status.problem, /lonely-0 has no leader/);
  assert.deepEqual(await world.savedRecords('orders'), numbered(0, 3));
});

test('a share group gets all of a partition that it began after the last complete restore point', async () => {
  const source = await withLonelyTopics();
  const group = { groupId: 'mailers', type: 'share' } as const;
  const move = async (topic: string, offset: bigint) =>
    ok(
      await source.use(client =>
        moveGroup(client, group, [{ topic, partition: asPartitionIndex(0), offset: asOffset(offset) }]),
      ),
    );
  await move('orders', 1n);
  await source.saved();
  await source.kill(4);
  await source.time.advance(20_000);
  await move('orders', 2n);
  await move('first', 2n);
  await source.time.advance(5_000);
  const target = await targetOf(source);
  ok(await restore(target, { allowsPartial: true }));
  const positions = ok(await target.use(client => groupPositions(client, group)));
  assert.deepEqual([positions.get('orders-0')?.offset, positions.get('first-0')?.offset], [1n, 0n]);
});

test('a quiet topic whose tier is down stops no restore point after a restart', async () => {
  const world = await BackupWorld.start(1, TIER_SETTINGS);
  await world.create('archive', { ...TIERED, 'local.retention.ms': '1' });
  await world.create('orders');
  await world.write('archive', 0, 30);
  await world.until(
    () =>
      ok(world.machine(1).services!.replicas.partition('archive', asPartitionIndex(0))).log!
        .localLogStartOffset === 30n,
    120_000,
  );
  await world.saved();
  for (const url of [...world.store.objects.keys()])
    if (!url.includes('/backup/')) world.store.objects.delete(url);
  await world.kill(1);
  await world.start();
  await world.write('orders', 0, 2);
  await world.saved();
  assert.deepEqual(await world.savedRecords('orders'), numbered(0, 2));
  assert.deepEqual(await world.savedRecords('archive'), numbered(0, 30));
});

test('an entry of backup.topics without a topic is named while topics are left out', async () => {
  const world = await BackupWorld.start(1, ['backup.topics=.*']);
  await world.saved();
  assert.equal(world.status.topicsProblem, '');
  await world.create('orders');
  await world.time.advance(20_000);
  assert.match(
    await world.http('/api/v1/alerts'),
    /BackupLacksTopics.*No topic matches .*has no topic at all/,
  );
  await world.set({ type: 'broker', name: '' }, 'backup.topics', 'ord*,future');
  await world.saved();
  assert.equal(world.status.topicsProblem, '');
});
