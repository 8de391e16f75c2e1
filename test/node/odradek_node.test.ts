import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Health } from '../../src/console/api/cluster.ts';
import { FEATURES } from '../../src/node/features/all_features.ts';
import { QUOTAS } from '../../src/node/features/quotas.ts';
import { BrokerProcess } from '../../src/simulation/broker_process.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedDisk } from '../../src/simulation/simulated_disk.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedNetwork } from '../../src/simulation/simulated_network.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

/** A machine whose processes share a disk and ports. */
function machine(...properties: string[]) {
  const time = new SimulatedTime();
  const random = new SeededRandom(1);
  const host = new SimulatedNetwork({ time, random }).host('node');
  const disk = new SimulatedDisk({ time, random, syncMs: 1 });
  const newNode = (...own: string[]) =>
    new BrokerProcess({
      host,
      disk,
      random,
      properties: [
        'listeners=PLAINTEXT://node:9092,CONTROLLER://node:9093',
        'controller.quorum.voters=1@node:9093',
        'node.id=1',
        'log.dirs=/data',
        ...properties,
        ...own,
      ],
      logger: ({ clock }) => new SimulatedLogger(clock),
      fatal: failure => assert.fail(failure.message),
    }).node;
  return { time, newNode };
}

test('the HTTP routes of a simulated node follow its start and its shutdown', async () => {
  const { time, newNode } = machine();
  const node = newNode();
  const app = await node.httpApp();
  const readiness = async () => await (await app.request('/health/ready')).text();
  assert.match(await readiness(), /the node is starting/);
  assert.equal(await time.run(node.start()), undefined);
  assert.match(await readiness(), /"ready"/);
  assert.equal(((await (await app.request('/api/v1/health')).json()) as Health).status, 'green');
  const stopped = node.stop();
  assert.match(await readiness(), /the node is shutting down/);
  await time.run(stopped);
});

test('a cluster keeps its initial id, and its node is caught up only while it runs', async () => {
  const { time, newNode } = machine();
  for (const id of ['shop', 'other']) {
    const node = newNode(`initial.cluster.id=${id}`);
    const app = await node.httpApp();
    const status = async () => (await app.request('/health/caught-up')).status;
    assert.equal(await status(), 503);
    assert.equal(await time.run(node.start()), undefined);
    assert.deepEqual([node.broker.clusterId, await status()], ['shop', 200]);
    const stopped = node.stop();
    assert.equal(await status(), 503);
    await time.run(stopped);
  }
});

test('a node that is stopped at any event of its start frees its ports and directories', async () => {
  let interrupted = 0;
  for (let events = 0; ; events++) {
    const { time, newNode } = machine();
    const node = newNode();
    const started = node.start();
    await time.runUntil(() => time.executedCount >= events);
    await time.run(node.stop());
    // The first process is not killed, so only its shutdown can have freed them.
    assert.equal(await time.run(newNode().start()), undefined, `stopped after ${events} events`);
    const failure = await started;
    if (failure === undefined) break;
    assert.equal(failure.message, 'The node was stopped');
    interrupted++;
  }
  assert.ok(interrupted > 5, `${interrupted} starts were interrupted`);
});

test('a node that was stopped before its start opens nothing', async () => {
  const { time, newNode } = machine();
  const node = newNode();
  await time.run(node.stop());
  assert.equal((await time.run(node.start()))?.message, 'The node was stopped');
  assert.deepEqual(node.broker.listeners, []);
  await time.advance(60_000);
  assert.equal(time.nextEventMs, undefined);
});

test('a missing file of alert rules ends the start before a port is open', async () => {
  const { time, newNode } = machine('alerts.rules.file=/rules.yaml');
  const node = newNode();
  assert.match((await time.run(node.start()))!.message, /rules\.yaml/);
  assert.deepEqual(node.broker.listeners, []);
});

test('two features cannot serve the same API', () => {
  assert.throws(() => FEATURES.with(QUOTAS), /two features serve DescribeClientQuotas/);
});
