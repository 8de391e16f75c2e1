import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readGroupOffsets } from '../../src/backup/read/group_offsets.ts';
import { loadRestorePoint } from '../../src/backup/read/restore_point.ts';
import { verifyPoint } from '../../src/backup/read/verify_point.ts';
import { createAcls } from '../../src/client/admin/acls.ts';
import { describeBackup } from '../../src/client/admin/backup.ts';
import { setPassword } from '../../src/client/admin/users.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { AlterClientQuotas } from '../../src/messages/49_alter_client_quotas.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { BACKUP_CALLS } from '../../src/peers/calls/backup_calls.ts';
import { aclOf } from '../support/acls.ts';
import { sendCall } from '../support/private_calls.ts';
import { ADMIN, openClient, securitySettings } from '../support/secured_world.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { BackupWorld } from './backup_world.ts';

async function offsetsIn(world: BackupWorld) {
  return ok(await world.time.run(readGroupOffsets(world.backup, await world.point()))).map(
    ({ offset, topic }) => `${topic}=${offset}`,
  );
}

test('an open transaction delays no restore point, and hides no later commit', async () => {
  const world = await BackupWorld.start(3);
  await world.create('orders');
  for (const end of ['open', 'abort', 'commit'] as const) await world.transact('orders', end);
  await world.saved(1_500);
  assert.deepEqual(await world.savedRecords('orders'), ['5=commit', '6=commit']);
});

test('earlier restore points keep deleted records and topics, and a new topic of the name is apart', async () => {
  const world = await BackupWorld.start(1, ['backup.topics=*,!logs.*']);
  for (const name of ['orders', 'logs.web']) await world.create(name);
  await world.write('orders', 0, 10);
  await world.commit('orders', 7n);
  const whole = await world.saved();
  assert.deepEqual(await offsetsIn(world), ['orders=7']);
  await world.trim('orders', 4n);
  const trimmed = await world.saved();
  await world.delete('orders');
  await world.create('orders');
  await world.write('orders', 0, 2);
  await world.saved();
  assert.deepEqual(
    (await world.point()).topics.map(({ name }) => name),
    ['orders'],
  );
  assert.deepEqual(await offsetsIn(world), []);
  assert.deepEqual(await world.savedRecords('orders'), numbered(0, 2));
  assert.deepEqual(await world.savedRecords('orders', { atMs: trimmed }), numbered(4, 10));
  assert.deepEqual(await world.savedRecords('orders', { atMs: whole + 1 }), numbered(0, 10));
  assert.match(
    String(await world.time.run(loadRestorePoint(world.backup, { atMs: 5 }))),
    /the oldest is from/,
  );
});

test('after an unclean election and a new coordinator, the backup has the new history', async () => {
  const world = await BackupWorld.start(3);
  await world.create('orders', { 'unclean.leader.election.enable': 'true' });
  await world.write('orders', 0, 3);
  await world.kill(3, 4);
  await world.write('orders', 3, 6);
  const atMs = await world.saved();
  world.store.faults = { isFull: true };
  await world.kill(2);
  await world.time.run(Promise.all([3, 4].map(id => world.machine(id).start())));
  await world.write('orders', 100, 105);
  world.store.faults = {};
  await world.saved();
  assert.deepEqual(await world.savedRecords('orders'), [
    ...numbered(0, 3),
    '3=100',
    '4=101',
    '5=102',
    '6=103',
    '7=104',
  ]);
  assert.deepEqual(await world.savedRecords('orders', { atMs }), numbered(0, 6));
});

test('a restore point has users, ACLs, quotas and settings, and its calls need ACLs', async () => {
  const world = new BackupWorld(1, ['log.retention.hours=1000']);
  world.machine(1).settings = securitySettings(world.machine(1), 'with rights', { hasSecureQuorum: true });
  await world.start();
  const run = <T>(work: Promise<T>) => world.time.run(work);
  const admin = openClient(world, 'admin', ADMIN);
  const acl = aclOf('ALLOW User:alice READ on Topic:PREFIXED:orders from *');
  const entity = [{ entityType: 'user', entityName: 'alice' }];
  const quota = { key: 'producer_byte_rate', value: 5 };
  ok(await run(setPassword(admin, 'alice', ADMIN.password)));
  ok(await run(createAcls(admin, [acl])));
  ok(
    await run(
      admin.request('any', AlterClientQuotas, {
        entries: [{ entity, ops: [{ ...quota, remove: false }] }],
        validateOnly: false,
      }),
    ),
  );
  await world.saved();
  const { acls, clusterSettings, quotas, topicDefaults, users } = (await world.point()).metadata;
  assert.deepEqual(
    acls.filter(({ principal }) => principal === 'User:alice'),
    [acl],
  );
  assert.deepEqual(quotas, [{ entity, values: [quota] }]);
  assert.ok(users.some(({ name }) => name === 'alice'));
  assert.equal(topicDefaults.find(({ name }) => name === 'retention.ms')?.value, '3600000000');
  assert.deepEqual(
    clusterSettings.filter(({ name }) => name !== 'min.insync.replicas'),
    [],
  );
  assert.equal(ok(await run(describeBackup(admin)))?.problem, '');
  const alice = openClient(world, 'alice', { ...ADMIN, username: 'alice' });
  assert.match(String(await run(describeBackup(alice))), /DESCRIBE/);
  assert.match(String(await run(sendCall(alice, BACKUP_CALLS, { operation: 'hold' }))), /CLUSTER_ACTION/);
});

test('requests do not grow with partitions, and an idle cluster writes nothing', async () => {
  const world = await BackupWorld.start(3);
  await world.createTopic(2, 'wide', { partitions: 90 });
  await world.saved();
  const counts = world.store.requestCounts;
  const before = counts.put;
  await world.use(client => {
    const producer = new Producer(client, {});
    return Promise.all(
      Array.from({ length: 90 }, (_, index) =>
        producer.send({
          topic: 'wide',
          partition: asPartitionIndex(index),
          key: null,
          value: Buffer.from('x'),
        }),
      ),
    );
  });
  await world.saved();
  assert.equal(counts.put - before, 4);
  assert.equal((await world.savedRecords('wide')).length, 90);
  const idle = { ...counts };
  await world.time.advance(20_000);
  assert.deepEqual(counts, idle);
  assert.ok(world.status.ageMs < 1_100);
});

test('small extents are merged, and the backup of a compacted topic stops growing', async () => {
  const world = await BackupWorld.start(1, [
    'backup.retention.ms=8000',
    // Compaction keeps the last batch of each producer.
    'producer.id.expiration.ms=1000',
    'producer.id.expiration.check.interval.ms=1000',
    'log.cleaner.backoff.ms=500',
    'log.initial.task.delay.ms=0',
  ]);
  await world.create('table', { 'cleanup.policy': 'compact', 'segment.ms': '500' });
  await world.create('slow');
  const sizes: number[] = [];
  for (let round = 0; round < 80; round++) {
    await world.write('table', round * 20, round * 20 + 20, Buffer.from('key'));
    if (round < 18) await world.write('slow', round, round + 1);
    await world.saved();
    sizes.push(world.storedBytes);
  }
  const { topics } = await world.point();
  assert.ok(topics[0]!.partitions[0]!.extents.length < 5);
  assert.ok(Math.max(...sizes.slice(60)) < 1.2 * Math.max(...sizes.slice(0, 40)), String(sizes));
  assert.deepEqual(await world.savedRecords('slow'), numbered(0, 18));
  assert.equal((await world.savedRecords('table')).at(-1), '1599=1599');
  const oldest = await world.point({ atMs: world.machine(1).clock.nowMs() - 8_000 });
  assert.deepEqual(ok(await world.time.run(verifyPoint(world.backup, oldest))).damages, []);

  for (const topic of ['table', 'slow']) await world.delete(topic);
  await world.time.advance(15_000);
  assert.deepEqual(
    [...world.store.objects.keys()].filter(key => key.includes('packs')),
    [],
  );
});

test('an application that deletes each record at once does not starve the backup', async () => {
  const world = await BackupWorld.start(1);
  await world.create('queue');
  await world.saved();
  world.store.faults = { delayMs: () => 200 };
  for (let offset = 0; offset < 60; offset++) {
    await world.write('queue', offset, offset + 1);
    await world.trim('queue', BigInt(offset));
    await world.time.advance(100);
    assert.equal(world.status.problem, '');
  }
  assert.notDeepEqual(await world.savedRecords('queue'), []);
});
