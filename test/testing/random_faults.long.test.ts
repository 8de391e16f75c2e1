import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endConsumer } from '../../conformance/kafkajs/client.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { startCluster } from '../../src/testing/index.ts';
import { settings, startReading } from './support/reading.ts';

for (const [seed, brokers] of [
  [1, 1],
  [2, 3],
] as const) {
  test(`helpers settle and a consumer misses nothing through kills, restores and a stop: seed ${seed}`, async t => {
    t.mock.method(process, 'emitWarning', () => {});
    const random = new SeededRandom(seed);
    const pick = <T>(list: readonly T[]) => list[Math.floor(random.fraction() * list.length)]!;
    const cluster = await startCluster({ brokers, clock: 'cumulative', topics: ['t', 'other'], settings });
    t.after(() => cluster.stop());
    const { consumer, got } = await startReading(cluster);
    const clean = cluster.snapshot();
    let expected = ['kept'];
    const helpers: (() => Promise<unknown>)[] = [
      () => cluster.records('t'),
      () => cluster.produce('other', ['x']),
      () => cluster.waitForRecords('t'),
      () => cluster.groups(),
      () => cluster.group('g').caughtUp(),
      () => cluster.group('g').expire('g'),
      () => cluster.clock.advance('10ms'),
    ];
    const restore = async () => {
      await cluster.restore(clean);
      expected = ['kept'];
    };
    const steps: (() => Promise<unknown>)[] = [
      restore,
      () => Promise.all([restore(), restore()]),
      () => Promise.all([pick(cluster.brokers).kill(), restore()]),
      async () => {
        const broker = cluster.leader('t')!;
        await broker.kill();
        await broker.start();
      },
    ];
    try {
      while (steps.length > 0) {
        const [step] = steps.splice(steps.indexOf(pick(steps)), 1);
        // A call that a fault interrupts may reject, but must end.
        await Promise.all([Promise.allSettled([1, 2, 3].map(() => pick(helpers)())), step!()]);
        const value = `value ${steps.length}`;
        await cluster.produce('t', [value]);
        expected.push(value);
        assert.deepEqual(
          (await cluster.records('t')).map(each => each.value),
          expected,
        );
        await cluster.group('g').caughtUp();
        assert.ok(got.includes(value), `${value} is not in ${got}`);
      }
    } finally {
      await endConsumer(consumer);
    }
    const pending = [...helpers, restore].map(call => assert.rejects(call(), /was stopped/));
    await Promise.all([...pending, cluster.stop()]);
    assert.ok(cluster.brokers.every(each => !each.isRunning));
  });
}
