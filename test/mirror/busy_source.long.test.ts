import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '../../src/client/admin/configs.ts';
import { findImports } from '../../src/client/admin/imports.ts';
import { deleteRecords } from '../../src/client/admin/records.ts';
import { addPartitions, createTopics } from '../../src/client/admin/topics.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { TransactionalProducer } from '../../src/client/transaction/transactional_producer.ts';
import { summarize } from '../../src/mirror/sync/store_progress.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { RELEASE_0_2 } from '../controller/releases.ts';
import { first, ok, SOURCE, TARGET, TwoClusters } from './two_clusters.ts';

const trim = async (both: TwoClusters, offset: bigint) =>
  await both.run(deleteRecords(both.source, [{ ...first('orders'), offset: asOffset(offset) }]));

async function restartTarget(both: TwoClusters, meanwhile: () => Promise<unknown>): Promise<void> {
  both.world.machine(TARGET).kill();
  await meanwhile();
  await both.world.start();
  await both.sync();
}

test('a first copy goes on where the source has deleted records, and names them; a later one stops', async () => {
  const both = await TwoClusters.start();
  for (let count = 0; count < 30; count++) ok(await both.write('orders', 1, { bytes: 10_000 }));
  await both.commit('billing', 12n);
  await both.commit('shipping', 38n);
  await both.mirror({ throttle: 5_000n });
  const copiedEnd = both.replica('orders').log!.endOffset;
  await trim(both, 35n);
  await both.world.until(() => both.replica('orders').log!.endOffset > 35n);
  await restartTarget(both, async () => {});
  ok(await both.call('alter', { throttle: 0n }));
  await both.sync();
  const [{ skippedCount, state, unreadBy } = assert.fail()] = (await both.status()).topics;
  assert.deepEqual([state, skippedCount, unreadBy], ['mirroring', Number(35n - copiedEnd), ['billing']]);
  const { endOffset, logStartOffset } = both.replica('orders').log!;
  assert.deepEqual([logStartOffset, endOffset], [35n, 40n]);
  const { warnings } = ok(await both.switch('promote', { isDryRun: true }));
  assert.match(String(warnings), /orders passed over \d+ offsets.*Not read by billing/);
  await restartTarget(both, async () => [await both.write('orders', 5), await trim(both, 43n)]);
  assert.deepEqual(await both.states(), { orders: 'stopped' });
});

/** A topic whose records are a year old, and whose standby has been level for two minutes. */
async function withOldRecords(configs: Record<string, string>) {
  const both = await TwoClusters.start();
  await both.createTopic('table', {
    'delete.retention.ms': '60000',
    'internal.segment.bytes': '1024',
    'min.cleanable.dirty.ratio': '0',
    'retention.ms': '-1',
    ...configs,
  });
  const producer = new Producer(both.source, { lingerMs: 0 });
  const timestamp = BigInt(Math.floor(both.source.ports.clock.nowMs()) - 365 * 86_400_000);
  const update = async (count: number) => {
    for (let left = count; left > 0; left--)
      ok(
        await both.run(
          producer.send({ ...first('table'), key: Buffer.from('k'), value: Buffer.alloc(200), timestamp }),
        ),
      );
  };
  await update(1);
  await both.mirror({ topicPattern: 'table' });
  await both.world.time.advance(120_000);
  return { both, update };
}

for (const [awayMs, state] of [
  [20_000, 'mirroring'],
  [90_000, 'stopped'],
] as const) {
  test(`a compacted topic is ${state} after its standby was away for ${awayMs} ms, whatever its timestamps`, async () => {
    const { both, update } = await withOldRecords({ 'cleanup.policy': 'compact' });
    await restartTarget(both, () => update(20).then(() => both.world.time.advance(awayMs)));
    assert.deepEqual(await both.states(), { table: state });
  });
}

test('missing offsets stop a late copy only if the source compacts', async () => {
  const { both, update } = await withOldRecords({});
  const setPolicy = async (value: string) =>
    ok(
      await both.run(
        alterConfigs(both.source, { type: 'topic', name: 'table' }, [
          { key: 'cleanup.policy', operation: 'set', value },
        ]),
      ),
    );
  const makeGaps = async () => {
    await setPolicy('compact');
    await update(20);
    await both.world.time.advance(90_000);
  };
  await restartTarget(both, () => makeGaps().then(() => setPolicy('delete')));
  assert.deepEqual(await both.states(), { table: 'mirroring' });
  await restartTarget(both, makeGaps);
  assert.deepEqual(await both.states(), { table: 'stopped' });
});

test('a restarted standby knows since when it is behind, and that its source is down', async () => {
  const { both } = await withOldRecords({});
  both.world.machine(SOURCE).kill();
  both.world.machine(TARGET).kill();
  const lostMs = both.world.time.nowMs;
  await both.run(both.world.machine(TARGET).start());
  await both.world.time.advance(15_000);
  const { lagSeconds, state } = await both.status();
  const excess = lagSeconds! - (both.world.time.nowMs - lostMs) / 1000;
  assert.ok(excess > -1 && excess < 15, String(excess));
  assert.equal(state, 'interrupted');
});

test('the stored time of a topic is never later than its own', () => {
  const levels = Array.from({ length: 300 }, (_, at) => ({
    topicId: String(at),
    levelMs: 1_000_000n - BigInt(at * 1_000),
    isCatchingUp: at % 2 === 0,
  }));
  const { levelMs, topics } = summarize(levels, 1_000_000n);
  assert.equal(topics.length, 100);
  for (const own of levels.filter(({ isCatchingUp }) => !isCatchingUp))
    assert.ok((topics.find(({ topicId }) => topicId === own.topicId)?.levelMs ?? levelMs) <= own.levelMs);
});

test('the age of the offsets is that of a partition that gets none', async () => {
  const both = await TwoClusters.start();
  await both.commit('billing', 3n);
  await both.mirror();
  await both.sync();
  assert.ok((await both.status()).offsetsAgeSeconds! < 6);
  ok(await both.call('pause'));
  await both.write('orders', 5);
  await trim(both, 13n);
  await both.commit('billing', 14n);
  ok(await both.call('resume'));
  await both.world.time.advance(30_000);
  assert.deepEqual([await both.states(), await both.copiedOffset('billing')], [{ orders: 'stopped' }, 3n]);
  assert.ok(((await both.status()).offsetsAgeSeconds ?? Infinity) >= 30);
});

test('quiet partitions cost the source little traffic, and their settings still follow', async () => {
  const both = await TwoClusters.start();
  const topics = Array.from({ length: 30 }, (_, at) => ({
    name: `quiet${at}`,
    partitionCount: 10,
    replicationFactor: 1,
    configs: {},
  }));
  ok(await both.run(createTopics(both.source, topics)));
  await both.mirror();
  await both.sync();
  const change = { key: 'retention.ms', operation: 'set', value: '123456789' } as const;
  ok(await both.run(alterConfigs(both.source, { type: 'topic', name: 'quiet29' }, [change])));
  let sentBytes = 0;
  both.world.network.onSend = (from, to, bytes) => {
    if (from === 'node1' && to === 'node2') sentBytes += bytes.length;
  };
  for (let second = 0; second < 60; second++) {
    ok(await both.write('orders', 1));
    await both.world.time.advance(1_000);
  }
  assert.ok(sentBytes < 300_000, `${sentBytes} bytes`);
  assert.deepEqual([(await both.status()).lagRecords, both.replica('orders').log!.endOffset], [0, 70n]);
  assert.equal(both.replica('quiet29').config.retentionMs, 123_456_789);
});

test('an excluded topic is left out, and a mirrored one is marked as read-only', async () => {
  const both = await TwoClusters.start();
  await both.createTopic('audit');
  await both.createTopic('audit', {}, both.target);
  await both.mirror({ excludePattern: 'audit' });
  const { excludePattern, problems } = await both.status();
  assert.deepEqual([excludePattern, problems, await both.states()], ['audit', [], { orders: 'mirroring' }]);
  const importOf = await both.run(findImports(both.target, ['audit', 'orders']));
  assert.deepEqual([importOf('audit').mirror, importOf('orders').mirror], [null, 'm']);
  assert.match(await both.http('/api/v1/topics'), /"name":"orders"[^}]*"mirror":"m"/);
});

test('a dry run tells the size of the topics, and the settings that will differ', async () => {
  const both = await TwoClusters.start({ ofSource: ['log.roll.ms=5000000'] });
  const { sourceBytes, warnings } = ok(await both.call('create', { isDryRun: true }));
  assert.equal(sourceBytes, BigInt(both.replica('orders', SOURCE).log!.sizeBytes));
  assert.deepEqual(warnings, [
    'Not copied for all topics: segment.ms is 5000000 at the source, and 604800000 here.',
  ]);
});

test('a mirror with a large trust store is stored whole, and can become a small one', async () => {
  const both = await TwoClusters.start();
  const security = Array.from({ length: 30 }, () => ({
    name: 'ssl.truststore.certificates',
    value: 'x'.repeat(8_000),
  }));
  await both.mirror({ security });
  await restartTarget(both, async () => {});
  const definitions = () => both.world.machine(TARGET).services!.metadata.image.configs.mirrors.definitions;
  assert.deepEqual(
    definitions()
      .all()
      .map(each => each.security),
    [security],
  );
  assert.match(
    String(await both.call('alter', { security: [...security, ...security] })),
    /larger than 380 KB/,
  );
  ok(await both.switch('promote'));
  assert.deepEqual([definitions().small.size, definitions().large.size], [1, 0]);
});

test('a partition that is added after a switch remembers its producers, also after a restart', async () => {
  const both = await TwoClusters.start();
  await both.mirror();
  ok(await both.switch('promote'));
  ok(await both.run(addPartitions(both.target, { topic: 'orders', count: 2 })));
  await both.sync();
  const partitions = [0, 1].map(asPartitionIndex);
  const producer = new Producer(both.connect(TARGET), { isIdempotent: true });
  for (const partition of partitions)
    ok(await both.run(producer.send({ topic: 'orders', partition, key: null, value: null })));
  const counts = () =>
    partitions.map(
      index =>
        ok(both.world.machine(TARGET).services!.replicas.partition('orders', index)).log!.producerCount,
    );
  assert.deepEqual(counts(), [1, 1]);
  const { partitions: states } = both.world.machine(TARGET).services!.metadata.image.topics.byName('orders')!;
  assert.equal(states[1]!.leaderEpoch, states[0]!.leaderEpoch);
  await restartTarget(both, async () => {});
  assert.deepEqual(counts(), [1, 1]);
});

test('a transaction whose marker is passed over does not stay open', async () => {
  const both = await TwoClusters.start();
  const producer = new TransactionalProducer(both.connect(SOURCE), {
    transactionalId: 'clerk',
    timeoutMs: 60_000,
  });
  ok(await both.run(producer.begin()));
  ok(await both.run(producer.send({ ...first('orders'), key: null, value: Buffer.alloc(10_000) })));
  for (let count = 0; count < 30; count++) ok(await both.write('orders', 1, { bytes: 10_000 }));
  ok(await both.run(producer.commit()));
  ok(await both.write('orders', 3));
  await both.mirror({ throttle: 5_000n });
  assert.equal(both.replica('orders').log!.lastStableOffset, 10n);
  await trim(both, 42n);
  await both.world.time.advance(20_000);
  assert.equal(both.replica('orders').log!.lastStableOffset, 45n);
});

test('a copy stops compacting as soon as its source does, however many topics the mirror has', async () => {
  const both = await TwoClusters.start();
  const configs = { 'cleanup.policy': 'compact' };
  const names = Array.from({ length: 20 }, (_, at) => `table${at}`);
  ok(
    await both.run(
      createTopics(
        both.source,
        names.map(name => ({ name, partitionCount: 1, replicationFactor: 1, configs })),
      ),
    ),
  );
  await both.mirror();
  const change = { key: 'cleanup.policy', operation: 'set', value: 'delete' } as const;
  for (const name of names) ok(await both.run(alterConfigs(both.source, { type: 'topic', name }, [change])));
  await both.sync();
  assert.deepEqual(
    names.filter(name => both.replica(name).config.cleanupPolicy.compact),
    [],
  );
});

test('a broker refuses exclusions while another node would ignore them', async () => {
  const both = await TwoClusters.start();
  for (const broker of both.world.machine(TARGET).services!.metadata.image.cluster.brokers.values()) {
    Object.assign(broker, { release: { ...broker.release, ...RELEASE_0_2 } });
  }
  assert.match(String(await both.call('create', { excludePattern: 'audit' })), /upgrade it first/);
});
