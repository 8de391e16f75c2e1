import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Consumer } from '../../src/client/consumer/consumer.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { importBatches } from '../../src/imports/import_batches.ts';
import { lastBatchOf } from '../../src/imports/last_batch.ts';
import { sealLog } from '../../src/imports/seal_log.ts';
import { LogDirectories } from '../../src/log/directories/log_directories.ts';
import { encodeProducerSnapshot } from '../../src/log/producers/producer_snapshot.ts';
import { ProducerState } from '../../src/log/producers/producer_state.ts';
import { OffsetForLeaderEpoch } from '../../src/messages/23_offset_for_leader_epoch.ts';
import { WriteTxnMarkers } from '../../src/messages/27_write_txn_markers.ts';
import { AlterConfigs } from '../../src/messages/33_alter_configs.ts';
import { importOf } from '../../src/metadata/topic_import.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import {
  asLeaderEpoch,
  asOffset,
  asPartitionIndex,
  asProducerEpoch,
  asProducerId,
} from '../../src/model/ids.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { isImportSeal } from '../../src/records/import_seal.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';
import { RELEASE_0_2 } from '../controller/releases.ts';
import { numbered, ok, TrashWorld } from '../trash/trash_world.ts';

const TOPIC = { topic: 'orders', owner: 'mirror:east' };
const FIRST = asPartitionIndex(0);

async function importing(brokers: 1 | 3, configs = new Map<string, string>()) {
  const world = await TrashWorld.start(brokers);
  const running = () => world.brokers.flatMap(({ services }) => services ?? []);
  const replicas = () => running().map(each => ok(each.replicas.partition('orders', FIRST)));
  const leader = () => replicas().find(each => each.isLeader)!;
  ok(
    await world.time.run(
      running()[0]!.imports.create({ ...TOPIC, partitionCount: 2, replicationFactor: 3, configs }),
    ),
  );
  await world.time.advance(500);
  const batch = (offset: number, { producerId = 0n, isTransactional = false } = {}) =>
    buildBatch(
      [
        {
          timestamp: BigInt(Math.floor(running()[0]!.clock.nowMs())),
          key: null,
          value: Buffer.from(String(offset)),
        },
      ],
      {
        baseOffset: asOffset(BigInt(offset)),
        leaderEpoch: asLeaderEpoch(70),
        producerId: asProducerId(producerId),
        producerEpoch: asProducerEpoch(0),
        baseSequence: 0,
        isTransactional,
      },
    ).buffer;
  const append = (batches: Buffer[], options: Partial<Parameters<typeof importBatches>[1]> = {}) =>
    world.time.run(
      importBatches(leader(), { ...TOPIC, records: Buffer.concat(batches), fromOffset: 0n, ...options }),
    );
  const seal = async () =>
    ok(await world.time.run(running()[0]!.imports.seal({ ...TOPIC, sourceEpoch: 70 })));
  const opened = () =>
    world.until(() => running().every(each => importOf(each.metadata.image.configs, 'orders') === undefined));
  return { world, replicas, leader, batch, append, seal, opened };
}

for (const start of [5, 2 ** 33]) {
  test(`a log from offset ${start} on keeps its offsets and gaps through a failover and a power cut`, async () => {
    const { world, replicas, leader, batch, append } = await importing(3);
    ok(await append([batch(start), batch(start + 1)], { logStartOffset: BigInt(start + 1), isLast: true }));
    await world.kill(leader().leader);
    await world.until(() => leader() !== undefined);
    ok(await append([batch(start + 1), batch(2 * start), batch(3 * start).subarray(0, 40)]));
    await world.time.advance(1_000);
    assert.deepEqual(replicas()[0]!.log!.leaderEpochs, replicas()[1]!.log!.leaderEpochs);
    await world.cutPower();
    assert.deepEqual(
      await world.read('orders'),
      [start + 1, 2 * start].map(at => `${at}=${at}`),
    );
    const end = BigInt(4 * start);
    ok(await append([], { endOffset: end, logStartOffset: end, isLast: true }));
    await world.cutPower();
    await world.time.advance(1_000);
    for (const { log } of replicas()) assert.deepEqual([log!.logStartOffset, log!.endOffset], [end, end]);
  });
}

test('an import does not end while a replica that lacks its log start could still be elected', async () => {
  const { world, leader, batch, append } = await importing(3, new Map([['min.insync.replicas', '3']]));
  ok(await append([batch(5), batch(6)]));
  await world.kill(leader().replicas.find(id => id !== leader().leader)!);
  await world.until(() => leader()?.isr.length === 2);
  const failure = await append([], { logStartOffset: 6n, isLast: true });
  assert.equal(failure?.code, Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
});

test('only the owner changes an imported log, and only with intact batches that continue it', async () => {
  const { world, leader, batch, append } = await importing(1);
  await world.ask(1, AlterConfigs, {
    resources: [{ resourceType: 2, resourceName: 'orders', configs: [] }],
    validateOnly: false,
  });
  const sent = await world.use(client =>
    new Producer(client, {}).send({ topic: 'orders', key: null, value: null }),
  );
  assert.ok(failed(sent));
  assert.match(sent.message, /read-only, because mirror east/);
  await assert.rejects(world.trim('orders', 0n), /POLICY_VIOLATION/);
  const topics = [{ name: 'orders', partitionIndexes: [0] }];
  const { markers } = await world.ask(1, WriteTxnMarkers, {
    markers: [{ producerId: 0n, producerEpoch: 0, transactionResult: false, coordinatorEpoch: 0, topics }],
  });
  assert.equal(markers[0]!.topics[0]!.partitions[0]!.errorCode, Errors.NONE);
  assert.equal((await append([batch(0)], { owner: 'mirror:west' }))?.code, Errors.POLICY_VIOLATION);
  assert.equal((await append([batch(3)], { fromOffset: 3n }))?.code, Errors.OFFSET_OUT_OF_RANGE);
  assert.equal((await append([batch(3), batch(2)]))?.code, Errors.OFFSET_OUT_OF_RANGE);
  assert.equal((await append([batch(0).fill(1, 66)]))?.code, Errors.CORRUPT_MESSAGE);
  assert.equal(leader().log!.endOffset, 0n);
});

test('a seal outlives its leader, aborts open transactions, and frees the producer ids for good', async () => {
  const { world, replicas, leader, batch, append, seal, opened } = await importing(3);
  ok(await append([batch(0), batch(1, { producerId: 7n, isTransactional: true })]));
  await seal();
  await world.until(() => leader().log!.endOffset === 3n);
  assert.equal((await append([batch(3)]))?.code, Errors.POLICY_VIOLATION);
  await world.kill(leader().leader);
  await opened();
  await world.cutPower();
  for (const { log } of replicas()) assert.equal(log!.producerCount, 0);
  await world.write('orders', 3, 5);
  assert.deepEqual(
    [...leader().log!.producers].map(each => each.producerId),
    [0n],
  );
  assert.deepEqual(await world.read('orders'), ['0=0', ...numbered(3, 5)]);
  assert.ok(leader().leaderEpoch > 70);
  for (const leaderEpoch of [0, 70]) {
    const { topics } = await world.ask(leader().leader, OffsetForLeaderEpoch, {
      replicaId: -1,
      topics: [{ topic: 'orders', partitions: [{ partition: 0, leaderEpoch }] }],
    });
    assert.equal(topics[0]!.partitions[0]!.endOffset, 3n);
    const offsets = await world.use(async client => {
      const consumer = new Consumer(client, { offsetReset: 'none' });
      consumer.assign([
        {
          topic: 'orders',
          partition: FIRST,
          start: { offset: asOffset(3n), leaderEpoch: asLeaderEpoch(leaderEpoch) },
        },
      ]);
      return ok(await consumer.poll({ timeoutMs: 5_000 })).map(({ offset }) => offset);
    });
    assert.deepEqual(offsets, [3n, 4n]);
  }
});

test('the boundary survives compaction, and holds when the producer state is rebuilt from the log', async () => {
  const { world, leader, batch, append, seal, opened } = await importing(1);
  ok(await append([batch(0, { producerId: 7n })]));
  await seal();
  await opened();
  for (const [key, value] of [
    ['internal.segment.bytes', '1024'],
    ['cleanup.policy', 'compact'],
  ] as const)
    await world.set({ type: 'topic', name: 'orders' }, key, value);
  await world.write('orders', 1, 40, Buffer.from('key'));
  await world.time.advance(120_000);
  assert.ok((await world.read('orders')).length < 20);
  await world.kill(1);
  const files = world.files(1);
  for (const name of files.list('/data/orders-0'))
    if (name.endsWith('.snapshot')) files.remove(`/data/orders-0/${name}`);
  await world.start();
  assert.deepEqual(
    [...leader().log!.producers].map(each => each.producerId),
    [0n],
  );
});

test('an imported topic comes back from the trash sealed', async () => {
  const { world, batch, append, opened } = await importing(1);
  ok(await append([batch(0)]));
  await world.delete('orders');
  ok(await world.undelete('orders'));
  await opened();
  await world.write('orders', 1, 2);
  assert.deepEqual(await world.read('orders'), ['0=0', '1=1']);
});

test("the source's producers in a snapshot of 0.2.0 are forgotten", async () => {
  const { world, leader, batch, append, seal, opened } = await importing(1);
  ok(await append([batch(0)]));
  await seal();
  await opened();
  const kept = new ProducerState(asOffset(0n));
  kept.apply(new RecordBatch(batch(0)));
  await world.time.run(world.machine(1).stop());
  const file = world.files(1).open(`/data/orders-0/${'1'.padStart(20, '0')}.snapshot`, 'create');
  file.truncate(0);
  file.write(0, [encodeProducerSnapshot(kept.producers)]);
  file.close();
  await world.start();
  assert.equal(leader().log!.producerCount, 0);
});

test('a log gets one control record while a node needs it, however often it is sealed', async () => {
  const { world, leader, batch, append, seal, opened } = await importing(1);
  ok(await append([batch(0)]));
  const { cluster } = world.machine(1).services!.metadata.image;
  for (const broker of cluster.brokers.values()) {
    Object.assign(broker, { release: { ...broker.release, ...RELEASE_0_2 } });
  }
  await seal();
  await world.until(() => leader().log!.endOffset === 2n);
  const { clock } = world.machine(1).services!;
  await world.time.run(sealLog(leader(), { clock, needsRecord: true }));
  await opened();
  assert.ok(isImportSeal(ok(await world.time.run(lastBatchOf(leader().log!)))!));
  await world.write('orders', 2, 3);
  assert.deepEqual(await world.read('orders'), ['0=0', '2=2']);
});

test('a log that opens while its import ends gets the new settings', async t => {
  const { world, replicas, leader, batch, append, seal, opened } = await importing(3);
  ok(await append([batch(0)]));
  const id = leader().replicas.find(each => each !== leader().leader)!;
  await world.kill(id);
  const { openLog } = LogDirectories.prototype;
  let finishOpening = () => {};
  const isAllowed = new Promise<void>(resolve => {
    finishOpening = resolve;
  });
  t.mock.method(
    LogDirectories.prototype,
    'openLog',
    async function (this: LogDirectories, ...args: Parameters<typeof openLog>) {
      const log = await openLog.apply(this, args);
      if (args[0].topic === 'orders') await isAllowed;
      return log;
    },
  );
  void world.machine(id).start();
  await world.time.advance(5_000);
  await seal();
  await opened();
  await world.time.advance(1_000);
  finishOpening();
  await world.until(() => replicas().every(({ log }) => log !== undefined));
  for (const { log } of replicas()) assert.equal(log!.config.importStatus, undefined);
  await world.write('orders', 1, 2);
  await world.until(() => leader().isr.length === 3);
  assert.deepEqual(
    replicas().map(({ log }) => log!.producerCount),
    [1, 1, 1],
  );
});
