import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '../../src/client/admin/configs.ts';
import { deleteRecords } from '../../src/client/admin/records.ts';
import { addPartitions } from '../../src/client/admin/topics.ts';
import { listTrash, undeleteTopic } from '../../src/client/admin/trash.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import type { PartitionLog } from '../../src/log/partition_log.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { readRecords } from '../../src/records/read_records.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { first, ok, SOURCE, TARGET, TwoClusters } from './two_clusters.ts';

const THREE_BROKERS = {
  targetBrokers: 2,
  ofTarget: ['default.replication.factor=3', 'min.insync.replicas=2', 'log.segment.bytes=1048576'],
};
/** Four records fill a segment. */
const VALUE_BYTES = 300_000;
const TARGETS = [TARGET, 3, 4];

async function write(both: TwoClusters, index: number, values: readonly string[], client = both.source) {
  const producer = new Producer(client, { acks: -1, isIdempotent: true });
  const target = { topic: 'orders', partition: asPartitionIndex(index), key: null };
  for (const value of values)
    ok(await both.run(producer.send({ ...target, value: Buffer.from(value.padEnd(VALUE_BYTES)) })));
}

const numbered = (name: string, count: number) => Array.from({ length: count }, (_, at) => `${name}${at}`);

const logOf = (both: TwoClusters, id: number, index: number, topic = 'orders'): PartitionLog =>
  ok(both.world.machine(id).services!.replicas.partition(topic, asPartitionIndex(index))).log!;

/** The committed values of a log, each after its offset. */
async function contentOf(both: TwoClusters, log: PartitionLog): Promise<string[]> {
  const values: string[] = [];
  for (let offset = log.logStartOffset; offset < log.highWatermark; ) {
    const read = ok(
      await both.run(
        Promise.resolve(log.read(offset, { maxBytes: 0, upTo: log.highWatermark, minOneBatch: true })),
      ),
    );
    const [batch] = splitBatches(Buffer.concat([...read.chunks])).batches;
    for (const record of ok(readRecords(batch!, 1_000_000)))
      values.push(`${record.offset} ${record.value!.toString().trim()}`);
    offset = batch!.nextOffset;
  }
  return values;
}

/** A mirror whose partitions 1 and 2 have stopped, because the source has other records there by now. */
async function diverged(...options: Parameters<typeof TwoClusters.start>) {
  const both = await TwoClusters.start(...options);
  ok(await both.run(addPartitions(both.source, { topic: 'orders', count: 3 })));
  await both.run(both.source.refreshMetadata());
  await write(both, 1, numbered('common', 4));
  const source = both.world.machine(SOURCE);
  const olderDisk = source.disk.copy();
  await write(both, 1, numbered('old', 5));
  await write(both, 2, ['old']);
  await both.mirror();
  const earlier = await contentOf(both, logOf(both, TARGET, 1));
  assert.equal(earlier.length, 9);
  source.kill();
  source.disk = olderDisk;
  await both.world.start();
  await write(both, 1, numbered('new', 2));
  await write(both, 2, numbered('new', 2));
  await both.sync();
  assert.deepEqual(await reasonsOf(both), ['', 'truncated', 'diverged']);
  return { both, earlier };
}

const reasonsOf = async (both: TwoClusters) =>
  ok(await both.call('status')).mirrors[0]!.topics[0]!.partitions.map(({ stopReason }) => stopReason);

async function assertFollows(both: TwoClusters, index: number, ids: readonly number[]): Promise<void> {
  const expected = await contentOf(both, logOf(both, SOURCE, index));
  for (const id of ids)
    assert.deepEqual(await contentOf(both, logOf(both, id, index)), expected, `broker ${id}`);
}

async function earlierCopy(both: TwoClusters, options = {}): Promise<string[]> {
  const [item, ...others] = ok(await both.run(listTrash(both.target))).items;
  assert.deepEqual([item?.topic.replace(/\d+$/, ''), others], ['orders.branch-1-', []]);
  ok(await both.run(undeleteTopic(both.target, { topic: item!.topic, as: 'earlier', ...options })));
  await both.sync();
  return await contentOf(both, logOf(both, TARGET, 0, 'earlier'));
}

test('one stopped partition is copied again on all replicas, alone, and its earlier copy is in the trash', async () => {
  const { both, earlier } = await diverged(THREE_BROKERS);
  const others = () => [0, 2].map(index => logOf(both, TARGET, index).truncationCount);
  const before = others();
  assert.deepEqual(ok(await both.call('recopy', { indexes: [0, 1] })).partitions, ['orders-1']);
  await both.sync();
  await write(both, 1, ['later']);
  await both.sync();
  await assertFollows(both, 1, TARGETS);
  assert.deepEqual([await reasonsOf(both), others()], [['', '', 'diverged'], before]);
  assert.deepEqual(await earlierCopy(both), earlier);

  assert.deepEqual(ok(await both.call('recopy')).partitions, ['orders-2']);
  await both.sync();
  assert.deepEqual(ok(await both.call('recopy')).partitions, []);
  ok(await both.switch('promote'));
  await write(both, 1, ['own'], both.target);
  for (const id of TARGETS) both.world.machine(id).kill();
  await both.world.start();
  await both.sync();
  for (const id of TARGETS)
    assert.deepEqual((await contentOf(both, logOf(both, id, 1))).slice(-2), ['6 later', '7 own']);
});

test('a replica that was down gives up its earlier copy, also after the switch', async () => {
  const { both } = await diverged(THREE_BROKERS);
  await both.run(both.world.machine(4).stop());
  await both.sync();
  await both.run(
    deleteRecords(both.source, [{ topic: 'orders', partition: asPartitionIndex(1), offset: asOffset(5n) }]),
  );
  ok(await both.call('recopy'));
  await both.sync();
  ok(await both.switch('promote'));
  await both.world.start();
  await both.sync();
  await assertFollows(both, 1, TARGETS);
  await assertFollows(both, 2, TARGETS);
});

for (let seed = 1; seed <= 12; seed++) {
  test(`power cuts during a recopy lose neither copy (seed ${seed})`, async () => {
    const { both, earlier } = await diverged({ ...THREE_BROKERS, seed });
    const { random, time } = both.world;
    const cut: number[] = [];
    for (const id of TARGETS) {
      const machine = both.world.machine(id);
      let left = Math.floor(random.fraction() * 60);
      machine.disk.faults = ({ path }) => {
        if (!/orders[-.]/.test(path) || left-- !== 0) return undefined;
        cut.push(id);
        machine.kill();
        machine.disk.crash({ random });
        return undefined;
      };
    }
    void both.beginSwitch('recopy', { indexes: [1] });
    await time.advance(3_000);
    assert.notDeepEqual(cut, []);
    for (const id of TARGETS) both.world.machine(id).disk.faults = undefined;
    await both.world.start();
    await time.advance(30_000);
    await assertFollows(both, 1, TARGETS);
    assert.deepEqual(await earlierCopy(both), earlier);
  });
}

for (const [count, options] of [
  [1, {}],
  [3, THREE_BROKERS],
] as const) {
  test(`a new copy without records keeps its offsets when its ${count} replicas restart`, async () => {
    const { both, earlier } = await diverged(options);
    const ids = TARGETS.slice(0, count);
    ok(await both.call('recopy', { indexes: [1] }));
    await both.sync();
    await both.run(
      deleteRecords(both.source, [{ topic: 'orders', partition: asPartitionIndex(1), offset: asOffset(6n) }]),
    );
    await both.sync();
    for (const id of ids) await both.run(logOf(both, id, 1).deleteOldSegments());
    ok(await both.call('pause'));
    for (const id of ids.toReversed()) await both.run(both.world.machine(id).stop());
    await both.world.start();
    await both.world.time.advance(20_000);
    for (const id of ids) assert.equal(logOf(both, id, 1).endOffset, 6n);
    assert.deepEqual(await earlierCopy(both), earlier);
  });
}

test("an undeleted earlier copy does not take a new producer for the source's", async () => {
  const both = await TwoClusters.start();
  await both.mirror();
  ok(await both.call('pause'));
  await both.write('orders', 5);
  await both.run(deleteRecords(both.source, [{ ...first('orders'), offset: asOffset(11n) }]));
  ok(await both.call('resume'));
  await both.sync();
  ok(await both.call('recopy'));
  await both.sync();
  ok(await both.run(undeleteTopic(both.target, { topic: 'orders.branch-0-1', as: 'earlier' })));
  await both.sync();
  ok(await both.write('earlier', 10, { client: both.target }));
  assert.equal(both.replica('earlier').log!.endOffset, 20n);
});

test('a recopy passes over what the source deletes meanwhile, until it has caught up', async () => {
  const { both } = await diverged();
  const trim = (offset: bigint) =>
    both.run(
      deleteRecords(both.source, [
        { topic: 'orders', partition: asPartitionIndex(1), offset: asOffset(offset) },
      ]),
    );
  await write(both, 1, numbered('more', 30));
  ok(await both.call('alter', { throttle: 20_000n }));
  ok(await both.call('recopy', { indexes: [1] }));
  await both.sync();
  both.world.machine(TARGET).kill();
  await trim(30n);
  await both.world.start();
  assert.match(
    ok(await both.switch('failover', { isDryRun: true })).warnings.join(),
    /being copied again.*orders-1/,
  );
  ok(await both.call('alter', { throttle: 0n }));
  await both.world.time.advance(15_000);
  await assertFollows(both, 1, [TARGET]);
  assert.ok((await both.status()).topics[0]!.skippedCount > 20);

  both.world.machine(TARGET).kill();
  await write(both, 1, numbered('last', 2));
  await trim(37n);
  await both.world.start();
  await both.sync();
  assert.deepEqual(await reasonsOf(both), ['', 'overtaken', 'diverged']);
});

test('no copied offset lies beyond the end of a new copy, and groups that keep theirs are named', async () => {
  const both = await TwoClusters.start();
  await both.commit('billing', 10n);
  await both.mirror();
  ok(await both.call('pause'));
  await both.write('orders', 5);
  await both.run(deleteRecords(both.source, [{ ...first('orders'), offset: asOffset(11n) }]));
  await both.commit('billing', 13n);
  assert.match(String(await both.call('recopy')), /paused/);
  ok(await both.call('resume'));
  await both.sync();
  assert.equal(await both.copiedOffset('billing'), 10n);
  await both.commit('analytics', 9n, both.target);
  assert.deepEqual(ok(await both.call('recopy', { isDryRun: true })).groups, ['analytics']);
  assert.equal(await both.copiedOffset('billing'), 10n);
  assert.deepEqual(ok(await both.call('recopy')).groups, ['analytics']);
  assert.equal(await both.copiedOffset('billing'), 0n);
  await both.sync();
  assert.equal(await both.copiedOffset('billing'), 13n);
});

test('a recopy is refused if the earlier copy could not be kept, or the source does not answer', async () => {
  const { both, earlier } = await diverged();
  const setTrash = async (value: string) =>
    ok(
      await both.run(
        alterConfigs(both.target, { type: 'broker', name: '' }, [
          { key: 'trash.retention.ms', operation: 'set', value },
        ]),
      ),
    );
  await setTrash('0');
  assert.match(String(await both.call('recopy')), /trash is off/);
  await setTrash('3600000');
  assert.match(String(await both.call('recopy', { topicPattern: 'order' })), /no topic .* matches/);
  assert.match(String(await both.call('recopy', { indexes: [7] })), /has a partition 7/);
  both.world.machine(SOURCE).kill();
  assert.match(String(await both.call('recopy')), /Cannot read from the source/);
  assert.deepEqual(await contentOf(both, logOf(both, TARGET, 1)), earlier);
});
