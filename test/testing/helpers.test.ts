import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import kafkajs from 'kafkajs';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { compare } from '../../src/testing/chaos/compare.ts';
import { startCluster } from '../../src/testing/index.ts';
import { send, withSender } from './support/kafkajs.ts';

test('a record is as old as the advances since it was written', async t => {
  const cluster = await startCluster({ clock: 'cumulative', topics: ['t'] });
  t.after(() => cluster.stop());
  await cluster.clock.advance('30d');
  await send(cluster, 't', 'a');
  await cluster.clock.advance('6d');
  assert.equal((await cluster.records('t')).length, 1);
  await send(cluster, 't', 'b');
  await cluster.clock.advance('2d');
  assert.deepEqual(
    (await cluster.records('t')).map(each => each.value),
    ['b'],
  );
});

test('timeouts say what was there, and a stop rejects pending calls', async t => {
  const warned = once(process, 'warning');
  const cluster = await startCluster({ topics: [{ topic: 't', numPartitions: 2 }], ...{ brokerz: 1 } });
  t.after(() => cluster.stop());
  assert.match(String(await warned), /Did you mean "brokers"/);
  await cluster.produce('t', [{ value: { a: 1 }, partition: 1 }]);
  // On a busy machine, the timeout may come before the first read ends.
  await cluster.until(() =>
    assert
      .rejects(cluster.waitForRecords('t', { count: 2, timeout: 500 }), /1 of 2 records/)
      .then(() => true),
  );
  let calls = 0;
  await cluster.until(() => ++calls > 1 || assert.fail());
  const pending = [
    cluster.records('t'),
    cluster.until(() => false),
    cluster.group('g').caughtUp(),
    cluster.broker(1).restart(),
  ];
  await Promise.all([...pending.map(each => assert.rejects(each, /was stopped/)), cluster.stop()]);
});

test('a restore gives no producer id out twice, and a fault hits only its topic', async t => {
  const cluster = await startCluster({ topics: ['t', 'u'] });
  t.after(() => cluster.stop());
  const empty = cluster.snapshot();
  await withSender(
    cluster,
    async older => {
      await cluster.restore(empty);
      cluster.fault({ api: 'Produce', topic: 'u', error: 'MESSAGE_TOO_LARGE' });
      await older('t', 'old');
      await withSender(cluster, newer => newer('t', 'new'), { idempotent: true });
    },
    { idempotent: true },
  );
  assert.equal((await cluster.records('t')).length, 2);
  await assert.rejects(send(cluster, 'u', 'a'), /larger/);
});

test('a slow disk delays a write that needs a sync', async t => {
  const cluster = await startCluster({ topics: { t: { settings: { 'flush.messages': 1 } } } });
  t.after(() => cluster.stop());
  await cluster.produce('t', ['fast']);
  cluster.broker(1).slowDisk('300ms');
  const startMs = performance.now();
  await cluster.produce('t', ['slow']);
  // A lower bound holds on any machine.
  assert.ok(performance.now() - startMs >= 300);
});

test('a number in place of options is not ignored silently', async t => {
  const cluster = await startCluster();
  t.after(() => cluster.stop());
  const warned = t.mock.method(process, 'emitWarning', () => {});
  await cluster.createTopic('t', 3 as never);
  assert.match(String(warned.mock.calls[0]?.arguments[0]), /ignores 3: use an object/);
});

test('a data folder opens again with the same options', async t => {
  const data = await mkdtemp(path.join(tmpdir(), 'odradek-testing-'));
  t.after(() => rm(data, { recursive: true }));
  for (const expected of [['a'], ['a', 'a']]) {
    const cluster = await startCluster({ data, topics: ['t'] });
    try {
      await cluster.produce('t', [Buffer.from('a')]);
      assert.deepEqual(
        (await cluster.records('t')).map(each => each.value),
        expected,
      );
    } finally {
      await cluster.stop();
    }
  }
});

test('chaos checks expired records, and names an open transaction', async t => {
  const cluster = await startCluster({ topics: ['t'] });
  const producer = new kafkajs.Kafka({ brokers: cluster.bootstrap, logLevel: 0 }).producer({
    transactionalId: 'x',
  });
  t.after(() => producer.disconnect().then(() => cluster.stop()));
  const chaos = cluster.chaos({ interval: '1h' });
  await cluster.produce('t', ['a']);
  await cluster.clock.advance('8d');
  assert.deepEqual(await cluster.records('t'), []);
  await assert.rejects(chaos.check(), /1 missed/);
  chaos.processed({ topic: 't', partition: 0, offset: 0 });
  await assert.rejects(chaos.check(), /0 faults took effect, but the check needs 1/);
  await chaos.check({ minFaults: 0 });
  await producer.connect();
  await (await producer.transaction()).send({ topic: 't', messages: [{ value: 'open' }] });
  await assert.rejects(chaos.check(), /open transaction hides t-0 from offset 1/);
});

test('the check of chaos finds each kind, with the fault before it', () => {
  const fault = { kind: 'rebalance', description: 'x', atMs: 1 } as const;
  const at = (offset: number) => ({ topic: 't', partition: 0, offset, value: null, fault });
  assert.deepEqual(compare([0, 1, 2, 3].map(at), [0, 3, 2, 0, 9].map(at), undefined), {
    missed: [at(1)],
    repeated: [at(0)],
    reordered: [at(2)],
    unknown: [at(9)],
  });
});

for (const seed of [1, 2]) {
  test(`concurrent helpers in random order give no stale answer: seed ${seed}`, async t => {
    const random = new SeededRandom(seed);
    const cluster = await startCluster({ brokers: 3, clock: 'cumulative', topics: ['plain', 'atomic'] });
    const kafka = new kafkajs.Kafka({
      brokers: cluster.bootstrap,
      logLevel: 0,
      retry: { initialRetryTime: 10, retries: 20 },
    });
    const [plain, atomic] = [kafka.producer(), kafka.producer({ transactionalId: 'x' })];
    t.after(async () => {
      await Promise.all([plain.disconnect(), atomic.disconnect()]);
      await cluster.stop();
    });
    await Promise.all([plain.connect(), atomic.connect()]);
    const acknowledged: string[] = [];
    const sees = async (...added: string[]) => {
      acknowledged.push(...added);
      const before = [...acknowledged];
      const found = new Set((await cluster.records('plain')).map(each => each.value));
      assert.deepEqual(
        before.filter(each => !found.has(each)),
        [],
      );
    };
    const steps: ((value: string) => unknown)[] = [
      value => cluster.produce('plain', [value]).then(() => sees(value)),
      value => plain.send({ topic: 'plain', acks: 1, messages: [{ value }] }).then(() => sees(value)),
      name => cluster.createTopic(name).then(() => cluster.records(name)),
      () => cluster.waitForRecords('plain', { count: acknowledged.length }),
      () => cluster.clock.advance('10ms'),
      () => cluster.groups(),
      () => cluster.snapshot(),
      () => cluster.broker(2).slowDisk(3),
      () => cluster.heal(),
    ];
    const lanes = ['a', 'b', 'c'].map(async lane => {
      const plan = Array.from({ length: 12 }, () => steps[Math.floor(random.fraction() * steps.length)]!);
      for (const [index, step] of plan.entries()) await step(lane + index);
    });
    for (let round = 1; round <= 5; round++) {
      const transaction = await atomic.transaction();
      const [sent] = await transaction.send({ topic: 'atomic', messages: [{ value: 'a' }] });
      const offset = Number(sent!.baseOffset) + 1;
      await transaction.sendOffsets({
        consumerGroupId: 'g',
        topics: [{ topic: 'atomic', partitions: [{ partition: 0, offset: String(offset) }] }],
      });
      await transaction.commit();
      const [records, group] = await Promise.all([cluster.records('atomic'), cluster.group('g').describe()]);
      assert.equal(records.length, round);
      assert.deepEqual(group?.offsets, [{ topic: 'atomic', partition: 0, offset, lag: 0 }]);
    }
    await Promise.all([...lanes, cluster.group('g').caughtUp()]);
  });
}
