import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asNodeId, asPartitionIndex } from '../../src/model/ids.ts';
import { REMOTE_METADATA_TOPIC } from '../../src/model/topic_name.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { RELEASE_0_2 } from '../controller/releases.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { TIERED, TierWorld } from './tier_world.ts';

const SPARE_RECORDS = 20;
/** A snapshot of the few segments that live at a time, and the spare records. */
const BOUND = 50n;

/** The topic `orders` keeps its two remote segments for ever. Those of `churn` come and go. */
async function start(brokers: 1 | 3): Promise<TierWorld> {
  const world = await TierWorld.tiered(brokers, [
    'rlmm.config.remote.log.metadata.topic.num.partitions=1',
    `rlmm.config.remote.log.metadata.topic.replication.factor=${brokers}`,
    'rlmm.config.remote.log.metadata.topic.min.isr=1',
    `internal.remote.log.metadata.spare.records=${SPARE_RECORDS}`,
  ]);
  await world.create('churn', { ...TIERED, 'retention.bytes': '2048' });
  await world.write('orders', 0, 35);
  await world.offload();
  return world;
}

/** Each round uploads and deletes a few segments. */
async function churn(world: TierWorld, rounds: number): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    await world.write('churn', 0, 42);
    await world.time.advance(2_000);
  }
}

const catalogs = (world: TierWorld) =>
  world.brokers
    .filter(({ isRunning }) => isRunning)
    .map(({ id }) => world.replica(id, REMOTE_METADATA_TOPIC));
const leaderOf = (world: TierWorld) => catalogs(world).find(({ isLeader }) => isLeader)!;
const lengthOf = (world: TierWorld) => leaderOf(world).log!.endOffset - leaderOf(world).log!.logStartOffset;

test('the catalog follows the live segments, also on the disks, and a trim leaves no trash', async () => {
  const world = await start(3);
  await churn(world, 15);
  await world.applyRetention();
  for (const { log } of catalogs(world)) {
    assert.ok(log!.endOffset > 3n * BOUND);
    assert.ok(log!.endOffset - log!.logStartOffset <= BOUND);
    assert.ok(log!.endOffset - log!.segments[0]!.baseOffset <= 2n * BOUND);
  }
  assert.deepEqual(await world.items(), []);
  assert.deepEqual(world.leftovers, []);
  const kept = await world.read('churn');
  await world.cutPower();
  assert.deepEqual(await world.read('orders'), numbered(0, 35));
  assert.deepEqual(await world.read('churn'), kept);
});

test('a broker whose position was trimmed away loads the catalog again', async () => {
  const world = await start(3);
  const slow = world.brokers.find(({ id }) =>
    [REMOTE_METADATA_TOPIC, 'churn'].every(topic => !world.replica(id, topic).isLeader),
  )!;
  const remoteOf = (id: number) => world.replica(id, 'churn').log!.tiering.remote!;
  const basesAt = (id: number) => remoteOf(id).files.map(({ baseOffset }) => baseOffset);
  await churn(world, 1);
  const [firstBase] = basesAt(slow.id);
  // The broker reads no news of the catalog, while its replicas go on.
  const remotes = [...slow.services!.replicas.partitions()].flatMap(({ log }) => log!.tiering.remote ?? []);
  for (const remote of remotes) Object.assign(remote, { refresh: () => new Promise(() => {}) });
  await churn(world, 8);
  assert.equal(basesAt(slow.id)[0], firstBase);
  for (const remote of remotes) Reflect.deleteProperty(remote, 'refresh');
  assert.ok(leaderOf(world).log!.logStartOffset > BOUND);
  ok(await world.time.run(Promise.resolve(remoteOf(slow.id).tieredEnd())));
  assert.deepEqual(basesAt(slow.id), basesAt(world.brokers.find(each => each !== slow)!.id));
  assert.notEqual(basesAt(slow.id)[0], firstBase);
});

test('deleted topics leave nothing in the catalog', async () => {
  const world = await start(1);
  for (let count = 0; count < 20; count++) {
    await world.create(`brief${count}`, TIERED);
    await world.write(`brief${count}`, 0, 15);
    await world.offload(`brief${count}`);
    await world.delete(`brief${count}`, { purge: true });
  }
  await world.time.advance(3_000);
  assert.ok(leaderOf(world).log!.endOffset >= 80n);
  assert.ok(lengthOf(world) <= 4n + BigInt(SPARE_RECORDS));
  await world.cutPower();
  assert.deepEqual(await world.read('orders'), numbered(0, 35));
});

test('the catalog stays whole while a broker of an older release is registered', async () => {
  const world = await start(3);
  const { metadata } = world.brokers.find(({ id }) => world.replica(id, REMOTE_METADATA_TOPIC).isLeader)!
    .services!;
  const older = () => metadata.image.cluster.brokers.get(asNodeId(4))!;
  const release = older().release!;
  Object.assign(older(), { release: { ...release, ...RELEASE_0_2 } });
  await churn(world, 6);
  assert.equal(leaderOf(world).log!.logStartOffset, 0n);
  assert.ok(lengthOf(world) > BOUND);
  Object.assign(older(), { release });
  await world.until(() => lengthOf(world) <= BOUND);
});

test('the catalog stays whole while one of its replicas is out of sync', async () => {
  const world = await start(3);
  const away = world.brokers.find(({ id }) => !world.replica(id, REMOTE_METADATA_TOPIC).isLeader)!;
  await world.kill(away.id);
  await world.until(() => leaderOf(world).isr.length === 2);
  await churn(world, 6);
  assert.equal(leaderOf(world).log!.logStartOffset, 0n);
  await world.start();
  await world.until(() => lengthOf(world) <= BOUND);
  assert.deepEqual(await world.read('orders'), numbered(0, 35));
});

test('a snapshot that a power cut interrupts changes nothing, and the next one trims', async () => {
  const world = await start(1);
  const catalog = () =>
    ok(world.machine(1).services!.replicas.partition(REMOTE_METADATA_TOPIC, asPartitionIndex(0)));
  const partition = catalog();
  const append = partition.append.bind(partition);
  let batches = 0;
  // The snapshot needs several batches, and only the first is ever answered.
  partition.config = { ...partition.config, maxMessageBytes: 800 };
  partition.append = (batch, options) => {
    if (options.origin === 'coordinator' && ++batches === 2) partition.whenCommitted = () => {};
    return append(batch, options);
  };
  await churn(world, 6);
  assert.equal(batches, 2);
  assert.equal(partition.log!.logStartOffset, 0n);
  await world.cutPower();
  await world.until(() => catalog().log!.logStartOffset > 0n);
  await world.cutPower();
  assert.deepEqual(await world.read('orders'), numbered(0, 35));
});

const refusals = (world: TierWorld) =>
  world.machine(1).logger.lines.filter(({ message }) => message.startsWith('Cannot trim the catalog'));

test('segments come and go between the batches of a snapshot', async () => {
  const world = await start(1);
  const partition = leaderOf(world);
  const append = partition.append.bind(partition);
  const whenCommitted = partition.whenCommitted.bind(partition);
  let origins = '';
  partition.config = { ...partition.config, maxMessageBytes: 800 };
  partition.append = (batch, options) => {
    if (partition.log!.logStartOffset === 0n) origins += options.origin === 'coordinator' ? 'S' : '.';
    return append(batch, options);
  };
  partition.whenCommitted = (offset, done) => {
    if (!origins.endsWith('S')) whenCommitted(offset, done);
    else world.time.schedule(2_500, () => whenCommitted(offset, done));
  };
  await churn(world, 12);
  assert.match(origins, /S\.+S/);
  assert.ok(partition.log!.logStartOffset > 0n);
  assert.deepEqual(refusals(world), []);
  const kept = await world.read('churn');
  await world.cutPower();
  assert.deepEqual([await world.read('orders'), await world.read('churn')], [numbered(0, 35), kept]);
});

test('a snapshot that gives another state trims nothing', async () => {
  const world = await start(1);
  const partition = leaderOf(world);
  const append = partition.append.bind(partition);
  const empty = () => buildBatch([{ key: null, value: null, timestamp: 0n }]);
  partition.append = (batch, options) => append(options.origin === 'coordinator' ? empty() : batch, options);
  await churn(world, 6);
  assert.match(String(refusals(world)[0]?.fields.error), /another state/);
  assert.equal(partition.log!.logStartOffset, 0n);
});
