import assert from 'node:assert/strict';
import { after, beforeEach, test } from 'node:test';
import { type Chaos, useCluster } from '../../src/testing/index.ts';

const cluster = await useCluster(
  { beforeEach, after },
  { topics: ['t'], prepare: cluster => cluster.produce('t', ['prepared']) },
);
const values = async () => (await cluster.records('t')).map(({ value }) => value);
let chaos: Chaos;

test('a test leaves records, a topic, a chaos and a paused broker behind', async () => {
  await cluster.produce('t', ['left']);
  await cluster.createTopic('left');
  chaos = cluster.chaos({ seed: 1, interval: 20, faults: ['kill-leader', 'drop-response'] });
  await cluster.until(() => chaos.faults.length > 1);
  assert.deepEqual(await values(), ['prepared', 'left']);
  cluster.broker(1).pause();
});

test('the next test finds what was prepared, and no faults', async () => {
  const count = chaos.faults.length;
  assert.deepEqual(await values(), ['prepared']);
  await assert.rejects(cluster.records('left'), /left/);
  assert.equal(chaos.faults.length, count);
  await cluster.broker(1).kill();
});

test('a broker that the last test killed runs again', async () => {
  assert.deepEqual(await values(), ['prepared']);
});

test('the last hook stops the cluster, and so does a preparation that fails', async () => {
  const ends: (() => Promise<void>)[] = [];
  const hooks = { beforeEach: () => {}, afterAll: (work: () => Promise<void>) => ends.push(work) };
  const other = await useCluster(hooks);
  await ends[0]!();
  assert.equal(other.broker(1).isRunning, false);
  let prepared = cluster;
  const prepare = (given: typeof cluster) => {
    prepared = given;
    throw new Error('no data');
  };
  await assert.rejects(useCluster(hooks, { prepare }), /no data/);
  assert.equal(prepared.broker(1).isRunning, false);
  await assert.rejects(useCluster({ topics: ['t'] } as never), /needs the hooks of the test runner/);
});
