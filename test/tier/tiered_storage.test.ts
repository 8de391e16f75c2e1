import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '../../src/client/admin/configs.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { TransactionalProducer } from '../../src/client/transaction/transactional_producer.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { findingsOf } from '../../src/monitor/alerts/rules/rule.ts';
import { TIER_RULES, tierView } from '../../src/monitor/alerts/rules/tier_rules.ts';
import { numbered, ok, TrashWorld } from '../trash/trash_world.ts';
import { ORDERS, TIERED, TierWorld } from './tier_world.ts';

const FIRST = { topic: 'orders', partition: asPartitionIndex(0), key: null };

/** The names and summaries of the alerts whose conditions hold. */
function alerts(world: TierWorld): string {
  const view = { nodeId: 1, tier: tierView(world.machine(1).services!) };
  return TIER_RULES.flatMap(({ find, name }) =>
    findingsOf(find(view, 0)).findings!.map(({ summary }) => `${name}: ${summary}`),
  ).join();
}

async function offloaded(brokers: 1 | 3 = 1, settings: readonly string[] = []): Promise<TierWorld> {
  const world = await TierWorld.tiered(brokers, settings);
  await world.write('orders', 0, 50);
  await world.offload();
  return world;
}

test('records and offsets are found in the tier, also after a power cut', async () => {
  const world = await TierWorld.tiered(1);
  assert.deepEqual([await world.offsetAt(-5n), await world.offsetAt(-6n)], [-1n, -1n]);
  await world.write('orders', 0, 20);
  await world.time.advance(100);
  const between = BigInt(world.machine(1).services!.clock.nowMs());
  await world.write('orders', 20, 50);
  await world.offload();
  await world.cutPower();
  const offsets = [];
  for (const timestamp of [-2n, -4n, -5n, -6n, 0n, between, between * 2n])
    offsets.push(await world.offsetAt(timestamp));
  assert.deepEqual(offsets, [0n, 42n, 41n, 42n, 0n, 20n, -1n]);
  assert.deepEqual(await world.read('orders'), numbered(0, 50));
});

for (const [where, after] of [
  ['local', 0],
  ['remote', 30],
] as const) {
  test(`an aborted record in the tier is hidden by a ${where} marker several segments later`, async () => {
    const world = await TierWorld.tiered(1);
    await world.use(async client => {
      const aborting = new TransactionalProducer(client, {
        transactionalId: 'a',
        timeoutMs: 60_000,
        protocol: 2,
        producer: { lingerMs: 0 },
      });
      const producer = new Producer(client, { lingerMs: 0 });
      ok(await aborting.begin());
      ok(await aborting.send({ ...FIRST, value: Buffer.from('aborted') }));
      for (let at = 1; at < 45; at++) ok(await producer.send({ ...FIRST, value: Buffer.from(`${at}`) }));
      ok(await aborting.abort());
    });
    await world.time.advance(200);
    await world.write('orders', 46, 46 + after);
    await world.offload();
    assert.deepEqual(await world.read('orders'), [...numbered(1, 45), ...numbered(46, 46 + after)]);
  });
}

test('a new replica copies only the local tail, and serves all records when it leads', async () => {
  const world = await offloaded(3);
  await world.kill(3);
  world.machine(3).loseDisk();
  await world.start();
  await world.until(() => world.replica().isr.length === 3);
  const { localLogStartOffset, logStartOffset } = world.replica(3).log!;
  assert.deepEqual([logStartOffset, localLogStartOffset], [0n, 42n]);
  await world.time.advance(2_000);
  await world.kill(2);
  await world.until(() => world.replica(3).isLeader);
  assert.deepEqual(await world.read('orders'), numbered(0, 50));
});

test('a tiered log moves to another directory without its remote records', async () => {
  const world = await offloaded(1, ['log.dirs=/data,/other']);
  const log = world.replica().log!;
  const target = log.directory.startsWith('/data') ? '/other' : '/data';
  ok(await world.time.run(world.machine(1).services!.directories.moveLog('orders', FIRST.partition, target)));
  await world.until(() => log.directory.startsWith(target));
  assert.equal(log.localLogStartOffset, 42n);
  assert.deepEqual(await world.read('orders'), numbered(0, 50));
});

test('a slow object delays no other partition, and local records do not starve remote ones', async () => {
  const world = await offloaded();
  for (const [topic, configs] of [
    ['quick', TIERED],
    ['local', {}],
  ] as const) {
    await world.create(topic, configs);
    await world.write(topic, 0, 20);
  }
  await world.offload('quick');
  world.store.faults = { delayMs: (_, key) => (key.startsWith('orders') ? 3_000 : 0) };
  const [startedMs, gets] = [world.time.nowMs, world.store.requestCounts.get];
  assert.deepEqual(await world.fetch('orders', 'quick'), ['quick']);
  assert.deepEqual(await world.fetch('orders', 'local'), ['local']);
  assert.ok(world.time.nowMs - startedMs < 200);
  await world.time.advance(10_000);
  assert.deepEqual(await world.fetch('local', 'orders'), ['local', 'orders']);
  assert.equal(world.store.requestCounts.get - gets, 6, 'readers share their downloads');
});

test('without the store, segments stay on the disk and the catalog does not grow', async () => {
  const world = await TierWorld.tiered(1);
  await world.time.advance(3_000);
  world.store.faults = { refusal: 'ExpiredToken' };
  await world.write('orders', 0, 50);
  await world.time.advance(5_000);
  const log = world.replica().log!;
  assert.equal(log.localLogStartOffset, 0n);
  assert.match(alerts(world), /^TierStalled: .*orders-0: .*ExpiredToken/);
  const catalog = [...world.machine(1).services!.replicas.partitions()].filter(({ topic }) =>
    topic.startsWith('__remote'),
  );
  assert.deepEqual(catalog.map(each => each.log!.endOffset).sort(), [0n, 1n]);
  world.store.faults = {};
  await world.offload();
  assert.equal(alerts(world), '');
});

test('a flipped bit in any object is named, and never reaches a consumer', async () => {
  const world = await offloaded();
  for (const suffix of ['.rsm-manifest', '.indexes', '.log']) {
    const [url, { bytes }] = [...world.store.objects].find(([each]) => each.endsWith(suffix))!;
    bytes[7]! ^= 1;
    assert.deepEqual(await world.fetch('orders'), []);
    assert.match(alerts(world), new RegExp(`^TierUnreadable: .*${url.slice('s3://tier/'.length)}`));
    bytes[7]! ^= 1;
    await world.time.advance(1_000);
  }
  assert.deepEqual(await world.read('orders'), numbered(0, 50));
});

test('a deleted topic comes back from the trash with its tier, and a purge empties the store', async () => {
  const world = await offloaded();
  for (const end of [80, 110]) {
    await world.delete('orders');
    await world.time.advance(2_000);
    ok(await world.undelete('orders'));
    await world.write('orders', end - 30, end);
    await world.offload();
    assert.deepEqual(await world.read('orders'), numbered(0, end));
  }
  await world.delete('orders', { purge: true });
  await world.until(() => world.store.objects.size === 0);
});

test('a deleted topic whose records are all in the tier does not count as empty', async () => {
  const world = await offloaded();
  await world.trim('orders', 5n);
  await world.set(ORDERS, 'local.retention.ms', '1000');
  await world.time.advance(10_000);
  await world.delete('orders');
  const [newest] = await world.items();
  assert.deepEqual([newest!.kind, newest!.sizeBytes], ['topic', 0]);
  assert.equal(ok(await world.undelete('orders')).item.kind, 'topic');
  assert.deepEqual(await world.read('orders'), numbered(5, 50));
});

for (const [how, deleteRange] of [
  ['DeleteRecords', (world: TierWorld) => world.trim('orders', 28n)],
  ['a lowered retention', (world: TierWorld) => world.set(ORDERS, 'retention.bytes', '1000')],
] as const) {
  test(`remote records that ${how} has deleted can be undeleted`, async () => {
    const world = await offloaded();
    await deleteRange(world);
    await world.time.advance(3_000);
    assert.deepEqual(await world.read('orders'), numbered(28, 50));
    ok(await world.undelete('orders', { as: 'saved' }));
    assert.deepEqual(await world.read('saved'), numbered(0, 28));
    await world.until(
      () => [...world.store.objects.keys()].filter(url => url.includes('/orders-')).length === 3,
    );
  });
}

test('local retention closes an idle segment, and retention then empties the tier', async () => {
  const world = await TierWorld.tiered(1);
  await world.create('brief', { ...TIERED, 'local.retention.ms': '1000', 'retention.ms': '6000' });
  await world.write('brief', 0, 5);
  const log = world.replica(1, 'brief').log!;
  await world.until(() => log.localLogStartOffset === 5n);
  assert.equal(log.logStartOffset, 0n);
  await world.until(() => world.store.objects.size === 0);
  assert.equal(log.logStartOffset, 5n);
});

test('an object that arrives after the timeout of its upload does not outlive its topic', async () => {
  const world = await TierWorld.tiered(1);
  const objects = () => [...world.store.objects.keys()].filter(url => url.includes('/orders-'));
  world.store.faults = {
    delayMs: (operation, key) => (operation === 'put' && /manifest$/.test(key) ? 33_000 : 0),
  };
  await world.write('orders', 0, 20);
  await world.until(() => objects().length > 0);
  await world.delete('orders', { purge: true });
  await world.time.advance(60_000);
  assert.deepEqual(objects(), []);
});

test('tiering is turned off only together with the deletion of the tier', async () => {
  const world = await offloaded();
  const refusal = async (name: string, key: string, value: string) =>
    String(
      await world.use(client =>
        alterConfigs(client, { type: 'topic', name }, [{ key, value, operation: 'set' }]),
      ),
    );
  assert.match(await refusal('orders', 'remote.storage.enable', 'false'), /delete.on.disable/);
  assert.match(await refusal('orders', 'cleanup.policy', 'compact'), /compacted/);
  assert.match(await refusal('orders', 'local.retention.ms', '-1'), /must not keep more/);
  assert.match(await refusal('orders', 'remote.log.copy.disable', 'true'), /must be -2/);
  assert.match(await refusal('__remote_log_metadata', 'retention.ms', '1000'), /lists all remote segments/);
  await assert.rejects(world.delete('__remote_log_metadata'), /topic orders is tiered/);
  await assert.rejects(world.trim('__remote_log_metadata', 0n), /POLICY_VIOLATION/);
  await world.set(ORDERS, 'remote.log.delete.on.disable', 'true');
  await world.set(ORDERS, 'remote.storage.enable', 'false');
  await world.until(() => world.store.objects.size === 0);
  assert.deepEqual(await world.read('orders'), numbered(42, 50));
});

test('a cluster without a store refuses a tiered topic, and names the setting', async () => {
  const world = await TrashWorld.start(1, ['remote.log.storage.system.enable=true']);
  await assert.rejects(world.create('orders', TIERED), /remote.log.storage.url is not set/);
});

test('tiered records that an unclean election has lost are not read again', async () => {
  const world = await TierWorld.tiered(3);
  await world.set(ORDERS, 'unclean.leader.election.enable', 'true');
  await world.write('orders', 0, 20);
  await world.offload();
  await world.kill(3);
  await world.write('orders', 60, 90);
  await world.offload();
  await world.kill(2, 4);
  await world.time.run(world.machine(3).start());
  await world.until(() => world.replica(3).isLeader);
  await world.start();
  await world.until(() => world.replica(3).isr.length === 3);
  await world.write('orders', 20, 60);
  await world.offload();
  assert.deepEqual(await world.read('orders'), numbered(0, 60));
  for (const { id } of world.brokers) assert.equal(world.replica(id).log!.logStartOffset, 0n);
});

test('a disk that is almost full deletes its local copies early', async () => {
  const world = await TierWorld.tiered(1);
  await world.create('kept', { 'remote.storage.enable': 'true' });
  await world.write('kept', 0, 50);
  await world.until(() => world.store.objects.size === 9);
  await world.time.advance(2_000);
  assert.equal(world.replica(1, 'kept').log!.localLogStartOffset, 0n);
  const { disk } = world.machine(1);
  disk.capacityBytes = Math.round(disk.usedBytes * 1.15);
  await world.offload('kept');
  assert.deepEqual(await world.read('kept'), numbered(0, 50));
});

test('a doubted clock expires nothing in the tier', async () => {
  const world = await offloaded();
  world.machine(1).clock.jumpWall(365 * 86_400_000);
  await world.time.advance(5_000);
  assert.deepEqual([world.replica().log!.logStartOffset, world.store.objects.size], [0n, 9]);
});
