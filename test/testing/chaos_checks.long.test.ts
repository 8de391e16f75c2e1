import assert from 'node:assert/strict';
import { test } from 'node:test';
import kafkajs from 'kafkajs';
import { compareOutput } from '../../src/testing/chaos/compare_output.ts';
import { type ChaosReport, type StoredRecord, startCluster } from '../../src/testing/index.ts';

for (const [seed, brokers] of [
  [1, 1],
  [2, 3],
] as const) {
  test(`helpers wait for brokers that are killed and start again: seed ${seed}`, async t => {
    const cluster = await startCluster({ brokers, topics: { t: 3 } });
    t.after(() => cluster.stop());
    const chaos = cluster.chaos({ seed, interval: 150, faults: ['kill-leader'] });
    const written: string[] = [];
    const repeat = async (call: () => unknown) => {
      while (chaos.faults.length < 5) {
        await call();
        await new Promise(resolve => setImmediate(resolve));
      }
    };
    await Promise.all([
      repeat(async () => {
        await cluster.produce('t', [String(written.length)]);
        written.push(String(written.length));
      }),
      repeat(async () => {
        const count = written.length;
        assert.ok((await cluster.records('t')).length >= count);
      }),
      repeat(async () => assert.deepEqual(await cluster.groups(), [])),
      repeat(() => cluster.leader('t')),
    ]);
    await chaos.stop();
    assert.deepEqual((await cluster.records('t')).map(({ value }) => value).sort(), written.sort());
  });
}

test('waitForRecords counts and returns the records that match', async t => {
  const cluster = await startCluster({ topics: ['t'] });
  t.after(() => cluster.stop());
  const where = async ({ value }: StoredRecord) => value!.startsWith('b');
  await cluster.produce('t', ['a', 'b1', 'c']);
  await assert.rejects(
    cluster.waitForRecords('t', { where, count: 2, timeout: 500 }),
    /has 1 of 2 matching records among 3/,
  );
  const waiting = cluster.waitForRecords('t', { where, count: 2 });
  await cluster.produce('t', ['b2']);
  assert.deepEqual(
    (await waiting).map(({ value }) => value),
    ['b1', 'b2'],
  );
});

test('a fault that no request meets does not count', async t => {
  const cluster = await startCluster({ topics: ['t'] });
  t.after(() => cluster.stop());
  const chaos = cluster.chaos({ interval: 10, faults: ['fail-commit', 'drop-response'] });
  await cluster.until(() => chaos.faults.length > 2);
  await assert.rejects(chaos.check(), /0 faults took effect/);
});

test('checkOutput waits for the group, and names the input without an output', async t => {
  const cluster = await startCluster({ topics: ['in', 'out', 'dead'] });
  t.after(() => cluster.stop());
  const keyed = (...keys: string[]) => keys.map(key => ({ key, value: key }));
  await cluster.produce('in', keyed('a', 'b', 'c'));
  await cluster.produce('out', keyed('a', 'c'));
  const chaos = cluster.chaos({ interval: 10, faults: ['kill-leader'] });
  await cluster.until(() => chaos.faults.length > 0);
  const options = { input: 'in', output: ['out', 'dead'], group: 'g' };
  await assert.rejects(chaos.checkOutput({ ...options, timeout: 100 }), /"g" has not caught up/);
  const admin = new kafkajs.Kafka({ brokers: cluster.bootstrap, logLevel: 0 }).admin();
  await admin.setOffsets({ groupId: 'g', topic: 'in', partitions: [{ partition: 0, offset: '3' }] });
  await admin.disconnect();
  await assert.rejects(chaos.checkOutput(options), /1 missed:\n {2}in-0@1 "b", before any fault/);
  await cluster.produce('dead', keyed('b'));
  await chaos.checkOutput(options);
  await cluster.produce('out', keyed('c'));
  await assert.rejects(chaos.checkOutput(options), /1 repeated:\n {2}in-0@2 "c", after broker 1 was killed/);
  await chaos.checkOutput({ ...options, allow: ['repeated'] });
  await assert.rejects(chaos.checkOutput({ ...options, output: 'in' }), /both input and output/);
});

/** Each word is a partition, and each letter the key of a record. */
const recordsOf = (topic: string, text: string) =>
  text
    .split(' ')
    .flatMap((keys, partition) =>
      [...keys].map(
        (key, offset) => ({ topic, partition, offset, timestamp: 0, key, value: key }) as StoredRecord,
      ),
    );

function findings(inputs: string, outputs: string): Partial<Record<keyof ChaosReport, string>> {
  const id = ({ key }: StoredRecord) => (key === '-' ? undefined : key);
  const report = compareOutput({
    inputs: recordsOf('in', inputs),
    outputs: recordsOf('out', outputs),
    id,
    outputId: id,
    faultBefore: () => undefined,
    lastFault: undefined,
  });
  const found = Object.entries(report).filter(([, list]) => list.length > 0);
  return Object.fromEntries(found.map(([kind, list]) => [kind, list.map(({ value }) => value).join('')]));
}

test('outputs are compared with inputs by id, and by order only where there is one', () => {
  assert.deepEqual(findings('abcd', 'adcax'), { missed: 'b', repeated: 'a', reordered: 'c', unknown: 'x' });
  assert.deepEqual(findings('ab cd', 'cadb'), {});
  assert.deepEqual(findings('abcd', 'cd ab'), {});
  assert.deepEqual(findings('ab', 'ba a'), { repeated: 'a' });
  assert.deepEqual(findings('a--b', 'a-b'), {});
  assert.throws(() => findings('aba', 'aba'), /in-0@0 and in-0@2 have the same id "a"/);
  assert.throws(() => findings('--', ''), /nothing to check/);
});
