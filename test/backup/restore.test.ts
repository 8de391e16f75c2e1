import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planRestore } from '../../src/backup/restore/plan_restore.ts';
import { RestoreRun } from '../../src/backup/restore/run_restore.ts';
import { ALL_ACLS, createAcls, listAcls } from '../../src/client/admin/acls.ts';
import { alterConfigs, describeConfigs } from '../../src/client/admin/configs.ts';
import { callImports } from '../../src/client/admin/imports.ts';
import { alterQuotas, listQuotas } from '../../src/client/admin/quotas.ts';
import { setPassword } from '../../src/client/admin/users.ts';
import { GroupConsumer } from '../../src/client/group/group_consumer.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { IMPORT_CALLS } from '../../src/peers/calls/import_calls.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { sendCall } from '../support/private_calls.ts';
import { ADMIN, openClient, securitySettings } from '../support/secured_world.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { BackupWorld, copyBackup, restore } from './backup_world.ts';

const NO_BACKUP = ['backup.url='];

async function withOrders(settings: readonly string[] = []): Promise<BackupWorld> {
  const world = await BackupWorld.start(1, settings);
  await world.create('orders', { 'retention.bytes': '123456789' });
  await world.write('orders', 0, 10);
  await world.commit('orders', 7n);
  await world.saved();
  return world;
}

test('a larger cluster gets the log start, the settings and the offsets, and open transactions are aborted', async () => {
  const source = await withOrders(['log.retention.ms=-1']);
  for (const end of ['open', 'abort', 'commit'] as const) await source.transact('orders', end);
  await source.trim('orders', 3n);
  await source.saved();
  await source.saved();
  const target = copyBackup(source, await BackupWorld.start(3, NO_BACKUP));
  ok(await restore(target, { replicationFactor: 3 }));
  await target.kill(2, 3);
  assert.deepEqual(await target.read('orders'), [...numbered(3, 10), '15=commit', '16=commit']);
  await target.start();
  assert.deepEqual(await target.offsets(), { orders: 7n });
  const { config } = ok(target.machine(4).services!.replicas.partition('orders', asPartitionIndex(0)));
  assert.deepEqual([config.retentionMs, config.retentionBytes], [-1, 123456789]);
});

test('a restored topic validates its records as before, and a copy under another name gets a warning', async () => {
  const source = await withOrders();
  const change = { key: 'confluent.value.schema.validation', operation: 'set', value: 'true' } as const;
  ok(await source.use(client => alterConfigs(client, { type: 'topic', name: 'orders' }, [change])));
  await source.saved();
  await source.saved();
  const target = copyBackup(source, await BackupWorld.start(1, NO_BACKUP));
  const topics = new Map([['orders', 'copy']]);
  const { warnings } = ok(await target.use(client => planRestore(client, target.backup, { topics })));
  assert.match(warnings.join(), /validate new records of copy/);
  ok(await restore(target));
  assert.deepEqual(await target.read('orders'), numbered(0, 10));
  const [entries] = ok(
    await target.use(client => describeConfigs(client, [{ type: 'topic', name: 'orders' }])),
  );
  assert.equal(ok(entries!).find(({ name }) => name === change.key)?.value, 'true');
});

test('a damaged backup leaves the topic read-only, and the next run continues with the same restore point', async () => {
  const source = await withOrders();
  const target = copyBackup(source, await BackupWorld.start(1, NO_BACKUP));
  const { pack, position } = (await source.point()).topics[0]!.partitions[0]!.extents[0]!;
  const [url, object] = [...target.store.objects].find(([key]) => key.endsWith(pack))!;
  target.store.objects.set(url, {
    ...object,
    bytes: Buffer.from(object.bytes).fill(7, position, position + 1),
  });
  assert.match(String(await restore(target)), /Cannot restore orders-0: .*checksum/);
  await assert.rejects(target.write('orders', 0, 1), /read-only while it is restored/);
  await source.write('orders', 10, 12);
  const atMs = await source.saved();
  copyBackup(source, target);
  assert.match(String(await restore(target, { atMs })), /Continue that one with --point/);
  ok(await restore(target));
  assert.deepEqual(await target.read('orders'), numbered(0, 10));
});

test('a run succeeds if the seal of an interrupted run takes effect after its plan', async () => {
  const target = copyBackup(await withOrders(), await BackupWorld.start(1, NO_BACKUP));
  const plan = async () => ok(await target.use(client => planRestore(client, target.backup, {})));
  const { owner } = (await plan()).topics[0]!;
  const call = {
    operation: 'create',
    topic: 'orders',
    owner,
    partitionCount: 1,
    replicationFactor: 1,
  } as const;
  ok(await target.use(client => callImports(client, call)));
  const late = await plan();
  assert.equal(late.topics[0]!.state, 'unfinished');
  ok(await restore(target));
  await target.write('orders', 10, 12);
  const records = await target.read('orders');
  assert.equal(records.length, 12);
  const parts = { store: target.backup, watcher: { progress() {}, warn: assert.fail } };
  assert.equal(await target.use(client => new RestoreRun(late, { ...parts, client }).run()), undefined);
  assert.deepEqual(await target.read('orders'), records);
  assert.deepEqual(await target.offsets(), { orders: 7n });
});

test('an earlier state of a topic is restored beside it, and never over it', async () => {
  const world = await withOrders();
  const atMs = await world.saved();
  await world.write('orders', 10, 12);
  await world.commit('orders', 12n);
  await world.saved();
  assert.match(String(await restore(world, { atMs })), /overwrites nothing.* already has orders/);
  assert.match(String(ok(await restore(world, { atMs, skipsExisting: true }))), /keeps its own orders/);
  ok(await restore(world, { atMs, topics: new Map([['orders', 'earlier']]) }));
  assert.deepEqual(await world.read('earlier'), numbered(0, 10));
  assert.deepEqual(await world.read('orders'), numbered(0, 12));
  assert.deepEqual(await world.offsets(), { orders: 12n, earlier: 7n });
});

for (const protocol of ['classic', 'consumer'] as const) {
  test(`a ${protocol} group with members stops a restore before its topics are writable`, async () => {
    const target = copyBackup(await withOrders(), await BackupWorld.start(1, NO_BACKUP));
    await target.create('other');
    const member = new GroupConsumer(openClient(target, 'member', undefined), {
      groupId: 'group',
      protocol,
      topics: ['other'],
      commitsByItself: false,
    });
    ok(await target.time.run(member.poll({ timeoutMs: 6_000 })));
    assert.match(String(await restore(target)), /NON_EMPTY_GROUP.*Stop their consumers/);
    await assert.rejects(target.write('orders', 0, 1), /read-only/);
    await target.time.run(member.close());
    ok(await restore(target));
    assert.deepEqual(await target.offsets(), { orders: 7n });
  });
}

test('an administrator restores the users, ACLs, quotas and settings that the cluster lacks; others may not', async () => {
  const secured = async (settings: readonly string[]) => {
    const world = new BackupWorld(1, settings);
    world.machine(1).settings = securitySettings(world.machine(1), 'with rights');
    await world.start();
    const done = async <T>(step: Promise<T | Failure>) => ok(await world.time.run(step));
    return { world, done, admin: openClient(world, 'admin', ADMIN) };
  };
  const source = await secured([]);
  const target = await secured(NO_BACKUP);
  const entity = [{ entityType: 'user', entityName: 'alice' }];
  const acl = {
    resourceType: 2,
    resourceName: '*',
    patternType: 3,
    principal: 'User:alice',
    host: '*',
    operation: 2,
    permissionType: 3,
  };
  const settings = [
    [{ type: 'broker', name: '' }, 'log.retention.ms'],
    [{ type: 'group', name: 'group' }, 'consumer.session.timeout.ms'],
  ] as const;
  for (const name of ['alice', 'bob']) await source.done(setPassword(source.admin, name, 'old'));
  await source.done(createAcls(source.admin, [acl]));
  await source.done(
    alterQuotas(source.admin, entity, {
      changes: ['producer_byte_rate', 'consumer_byte_rate'].map(key => ({ key, value: 1_000 })),
    }),
  );
  for (const [resource, key] of settings)
    await source.done(alterConfigs(source.admin, resource, [{ key, value: '50000', operation: 'set' }]));
  await source.world.saved();
  const { admin, done, world } = target;
  await done(setPassword(admin, 'bob', 'new'));
  await done(alterQuotas(admin, entity, { changes: [{ key: 'producer_byte_rate', value: 2_000 }] }));
  ok(await restore(copyBackup(source.world, world), {}, admin));
  assert.deepEqual(await done(listAcls(admin, { ...ALL_ACLS, principal: 'User:alice' })), [acl]);
  assert.deepEqual(
    (await done(listQuotas(admin)))[0]!.values.map(({ value }) => value).sort(),
    [1_000, 2_000],
  );
  for (const [resource, key] of settings)
    assert.equal(
      ok((await done(describeConfigs(admin, [resource], { keys: [key] })))[0]!)[0]!.value,
      '50000',
    );
  await done(openClient(world, 'bob', { ...ADMIN, username: 'bob', password: 'new' }).connect(5_000));
  const alice = openClient(world, 'alice', { ...ADMIN, username: 'alice', password: 'old' });
  for (const operation of ['list', 'create', 'append', 'seal', 'sealLogs', 'addUsers', 'open'] as const) {
    const answer = await world.time.run(
      sendCall(alice, IMPORT_CALLS, { operation, topic: 'orders', owner: 'restore:1' }),
    );
    assert.equal(failed(answer) && answer.code, Errors.CLUSTER_AUTHORIZATION_FAILED);
  }
  const open = copyBackup(source.world, await BackupWorld.start(1, NO_BACKUP));
  assert.match(String(ok(await restore(open))), /no authorizer/);
});

test('the defaults of the new brokers delete no restored records', async () => {
  const defaults = ['log.retention.ms=1000', 'log.cleanup.policy=compact'];
  const target = copyBackup(await withOrders(), await BackupWorld.start(1, [...NO_BACKUP, ...defaults]));
  ok(await restore(target));
  const { config } = ok(target.machine(1).services!.replicas.partition('orders', asPartitionIndex(0)));
  assert.deepEqual([config.retentionMs, config.cleanupPolicy.compact], [604_800_000, false]);
});

test('a restored topic keeps its retention if one broker has another default, and inherits what all share', async () => {
  const target = new BackupWorld(3, NO_BACKUP);
  target.machine(4).settings = ['log.retention.hours=1'];
  await target.start();
  ok(await restore(copyBackup(await withOrders(), target)));
  const own = target
    .machine(1)
    .services!.metadata.image.configs.of({ type: ConfigResourceType.TOPIC, name: 'orders' });
  assert.deepEqual(
    ['retention.ms', 'cleanup.policy'].map(name => own.get(name)),
    ['604800000', undefined],
  );
});

test('with consent, a restore leaves out what a lost pack had, and names it', async () => {
  const source = await withOrders();
  await source.write('orders', 10, 12);
  await source.commit('orders', 11n);
  await source.saved();
  await source.write('orders', 12, 14);
  await source.saved();
  const { pack } = (await source.point()).offsetLogs[0]!.extents.at(-1)!;
  const target = copyBackup(source, await BackupWorld.start(1, NO_BACKUP));
  target.store.objects.delete([...target.store.objects.keys()].find(key => key.endsWith(pack))!);
  assert.match(String(await restore(target)), /does not exist.*--skip-damaged/);
  assert.match(
    String(ok(await restore(target, { skipsDamaged: true }))),
    /__consumer_offsets-0.*Offsets 10 to 11 of orders-0/,
  );
  assert.deepEqual(await target.read('orders'), [...numbered(0, 10), ...numbered(12, 14)]);
  assert.deepEqual(await target.offsets(), { orders: 7n });
});

test('a restore warns of a topic that was itself still being restored', async () => {
  const world = await BackupWorld.start(1);
  const topic = { topic: 'half', owner: 'restore:1', partitionCount: 1, replicationFactor: 1 };
  ok(await world.use(client => callImports(client, { operation: 'create', ...topic })));
  await world.saved();
  assert.match(
    String(ok(await restore(world, { topics: new Map([['half', 'copy']]) }))),
    /still copying half\./,
  );
});
