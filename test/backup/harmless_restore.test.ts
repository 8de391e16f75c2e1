import assert from 'node:assert/strict';
import { test } from 'node:test';
import { narrowedTo } from '../../src/backup/restore/narrow_state.ts';
import { planRestore } from '../../src/backup/restore/plan_restore.ts';
import { RestoreRun } from '../../src/backup/restore/run_restore.ts';
import { describeConfigs } from '../../src/client/admin/configs.ts';
import { groupPositions, moveGroup } from '../../src/client/admin/group_positions.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { aclText, PATTERN_TYPES, PERMISSION_TYPES } from '../../src/security/acl/acl.ts';
import { OPERATIONS, RESOURCE_TYPES } from '../../src/security/operations.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { BackupWorld, copyBackup, restore, targetOf } from './backup_world.ts';

const CLUSTER = { type: 'broker', name: '' } as const;
const FIRST = { topic: 'orders', partition: asPartitionIndex(0) };

async function withOrders(configs: Record<string, string> = {}): Promise<BackupWorld> {
  const world = await BackupWorld.start(1);
  await world.create('orders', configs);
  await world.write('orders', 0, 10);
  await world.saved();
  return world;
}

const retentionOf = (world: BackupWorld, topic: string) =>
  ok(world.machine(1).services!.replicas.partition(topic, FIRST.partition)).config.retentionMs;

/** A cluster in which the restore of `orders` has stopped before its first record. */
async function halfRestored(source: BackupWorld): Promise<BackupWorld> {
  const target = await targetOf(source);
  for (const url of [...target.store.objects.keys()])
    if (url.includes('/packs/')) target.store.objects.delete(url);
  assert.match(String(await restore(target)), /Cannot restore orders-0/);
  return copyBackup(source, target);
}

test('cluster-wide settings reach a cluster in use only on request, and an empty one always', async () => {
  const source = await withOrders();
  await source.set(CLUSTER, 'log.retention.ms', '86400000');
  await source.saved();
  const used = await targetOf(source, 1, ['log.retention.ms=-1']);
  await used.create('ledger');
  assert.match(String(ok(await restore(used))), /leaves out .*log\.retention\.ms=86400000.*--cluster-wide/);
  assert.deepEqual([retentionOf(used, 'ledger'), retentionOf(used, 'orders')], [-1, 86_400_000]);
  ok(await restore(used, { isClusterWide: true }));
  await used.time.advance(500);
  assert.equal(retentionOf(used, 'ledger'), 86_400_000);

  const empty = await targetOf(source);
  ok(await restore(empty));
  await empty.create('later');
  await empty.time.advance(500);
  assert.equal(retentionOf(empty, 'later'), 86_400_000);
});

test('ACLs and quotas for a cluster in use cover the new names as before, and nothing else', async () => {
  const { metadata } = await (await withOrders()).point();
  const acl = (
    type: keyof typeof RESOURCE_TYPES,
    resourceName: string,
    patternType: number = PATTERN_TYPES.LITERAL,
  ) => ({
    resourceType: RESOURCE_TYPES[type],
    resourceName,
    patternType,
    principal: 'User:eve',
    host: '*',
    operation: OPERATIONS.READ,
    permissionType: PERMISSION_TYPES.DENY,
  });
  const quota = (entityType: string, entityName: string | null) => ({
    entity: [{ entityType, entityName }],
    values: [{ key: 'producer_byte_rate', value: 1 }],
  });
  const narrowed = narrowedTo(
    { topics: new Set(['orders', 'logs']), groups: new Set(['billing', '*']), users: new Set(['eve']) },
    {
      ...metadata,
      acls: [
        acl('Topic', 'ord', PATTERN_TYPES.PREFIXED),
        acl('Topic', 'ledger'),
        acl('Group', '*'),
        acl('Cluster', 'kafka-cluster'),
      ],
      quotas: [quota('user', 'eve'), quota('user', 'bob'), quota('user', null), quota('client-id', 'eve')],
    },
  );
  assert.deepEqual(
    narrowed.acls.map(each => aclText(each)),
    [acl('Topic', 'orders'), acl('Group', 'billing')].map(each => aclText(each)),
  );
  assert.deepEqual(narrowed.quotas, [quota('user', 'eve')]);
});

test('a resumed restore applies new settings, and a finished one refuses them', async () => {
  const target = await halfRestored(await withOrders({ 'retention.ms': '3600000' }));
  ok(await restore(target, { configs: new Map([['retention.ms', '-1']]) }));
  assert.equal(retentionOf(target, 'orders'), -1);
  assert.deepEqual(await target.read('orders'), numbered(0, 10));
  ok(await restore(target, { configs: new Map([['retention.ms', '-1']]) }));
  const refused = await restore(target, { configs: new Map([['retention.ms', '5']]) });
  assert.match(String(refused), /restored already, with another retention\.ms/);
});

test('a half-restored topic is shown as such, and leaves the trash only as incomplete', async () => {
  const target = await halfRestored(await withOrders());
  assert.match(await target.http('/api/v1/topics'), /"isHalfRestored":true/);
  await target.delete('orders');
  assert.match(
    String(await target.undelete('orders')),
    /incomplete, because it was deleted during its restore/,
  );
  const { partitions } = ok(await target.undelete('orders', { allowsIncomplete: true }));
  assert.match(String(partitions[0]!.problem), /restore from a backup was unfinished/);
});

test('a restore goes on with the new leader after its broker has died', async () => {
  const source = await withOrders();
  const target = await targetOf(source, 3);
  const client = target.connect();
  const plan = ok(await target.time.run(planRestore(client, target.backup, { replicationFactor: 3 })));
  let victim: number | undefined;
  const progress = (step: string) => {
    if (step !== 'records' || victim !== undefined) return;
    victim = client.metadata.partition(FIRST)!.leader;
    target.machine(victim).kill();
  };
  const run = new RestoreRun(plan, {
    client,
    store: target.backup,
    watcher: { progress, warn: assert.fail },
  });
  assert.equal(await target.time.run(run.run(), { limitMs: 120_000 }), undefined);
  assert.notEqual(victim, undefined);
  await target.start();
  assert.deepEqual(await target.read('orders'), numbered(0, 10));
});

test('a share group goes on at its first unfinished record', async () => {
  const source = await withOrders();
  const group = { groupId: 'mailers', type: 'share' } as const;
  assert.equal(
    ok(await source.use(client => moveGroup(client, group, [{ ...FIRST, offset: asOffset(4n) }]))).size,
    0,
  );
  await source.saved();
  assert.deepEqual(
    (await source.point()).topics.map(({ name }) => name),
    ['orders'],
  );
  const target = await targetOf(source);
  assert.deepEqual(await restore(target), []);
  assert.equal(ok(await target.use(client => groupPositions(client, group))).get('orders-0')?.offset, 4n);
});

test('a value that compaction had removed does not come back', async () => {
  const source = await BackupWorld.start(1, ['log.cleaner.backoff.ms=500']);
  await source.create('people', { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0' });
  for (let key = 0; key < 100; key++) await source.write('people', key, key + 1, Buffer.from(`key ${key}`));
  const before = await source.saved();
  await source.write('people', 100, 101, Buffer.from('key 0'));
  for (let key = 101; key < 130; key++) await source.write('people', key, key + 1, Buffer.from(`key ${key}`));
  await source.time.advance(5_000);
  const live = await source.read('people');
  assert.equal(live[0], '1=1');
  await source.saved();
  assert.equal((await source.point()).topics[0]!.partitions[0]!.extents[0]!.startOffset, 0n);
  const target = await targetOf(source);
  ok(await restore(target));
  assert.deepEqual(await target.read('people'), live);
  assert.equal((await source.savedRecords('people', { atMs: before }))[0], '0=0');
});

test('a repeated restore leaves the settings of a group that the cluster had', async () => {
  const source = await withOrders();
  await source.commit('orders', 2n);
  const group = { type: 'group', name: 'group' } as const;
  await source.set(group, 'consumer.session.timeout.ms', '55000');
  await source.saved();
  const target = await targetOf(source);
  await target.create('ledger');
  await target.commit('ledger', 0n);
  for (const run of [1, 2])
    assert.match(String(await restore(target)), /leaves out .*timeout.ms=55000/, `run ${run}`);
  const [entries] = ok(await target.use(client => describeConfigs(client, [group])));
  assert.deepEqual(
    ok(entries!).filter(({ source: from }) => from === 'group'),
    [],
  );
});

test('a restore pauses before it takes the room of the trash, and goes on when there is more', async () => {
  const MIB = 1024 ** 2;
  const fill = async (world: BackupWorld, topic: string, sizeBytes: number) => {
    await world.create(topic, { 'internal.segment.bytes': String(MIB) });
    await world.use(async client => {
      const producer = new Producer(client, { lingerMs: 0 });
      for (let sent = 0; sent < sizeBytes; sent += MIB / 2)
        ok(await producer.send({ ...FIRST, topic, key: null, value: Buffer.alloc(MIB / 2) }));
    });
  };
  const source = await BackupWorld.start(1);
  await fill(source, 'orders', 10 * MIB);
  await source.saved();
  const target = await targetOf(source, 1, [`log.dir.reserve.bytes=${MIB}`]);
  const { disk } = target.machine(1);
  disk.capacityBytes = disk.usedBytes + 18 * MIB;
  await fill(target, 'precious', 8 * MIB);
  await target.delete('precious');
  await target.time.advance(5_000);
  const client = target.connect();
  const plan = ok(await target.time.run(planRestore(client, target.backup, {})));
  assert.ok(plan.isInUse && plan.space.neededBytes > plan.space.freeBytes);
  const pauses: string[] = [];
  const watcher = { progress() {}, warn: assert.fail, paused: (text: string) => pauses.push(text) };
  const running = new RestoreRun(plan, { client, store: target.backup, watcher }).run();
  await target.time.advance(20_000);
  assert.match(String(pauses), /waits for room in \/data on broker 1/);
  disk.capacityBytes += 20 * MIB;
  assert.equal(await target.time.run(running), undefined);
  ok(await target.undelete('precious'));
});
