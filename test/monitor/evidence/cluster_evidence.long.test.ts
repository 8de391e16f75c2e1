import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeHealth } from '../../../src/cli/cluster/health_verdict.ts';
import { readHealthFacts } from '../../../src/cli/cluster/read_health.ts';
import { ClusterClient } from '../../../src/client/cluster_client.ts';
import type { Cluster } from '../../../src/console/api/cluster.ts';
import { Produce } from '../../../src/messages/00_produce.ts';
import { DescribeCluster } from '../../../src/messages/60_describe_cluster.ts';
import { failed } from '../../../src/model/failure.ts';
import { buildBatch } from '../../../src/records/build_batch.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../../src/simulation/simulated_logger.ts';
import { BROKER_PORT, ClusterWorld, CONTROLLER_PORT, type Machine } from '../../support/cluster_world.ts';

const healthOf = ({ node }: Machine) => node.monitor.clusterHealth()!;
const reasonOf = (machine: Machine, name: string) =>
  healthOf(machine).reasons.find(({ what }) => what === name);
const hasSent = ({ logger }: Machine, name: string) =>
  logger.lines.some(({ fields, message }) => message === 'Alert firing' && fields['alertname'] === name);
const samplesOf = ({ node }: Machine, name: string) =>
  Array.from([...node.monitor.families()].find(each => each.name === name)!.samples, ({ value }) => value);
const isGreen = (world: ClusterWorld) => world.all.every(machine => healthOf(machine).status === 'green');
const DESCRIBE = { includeClusterAuthorizedOperations: false, includeFencedBrokers: false };

async function started(options: ClusterWorld['options']): Promise<ClusterWorld> {
  const settings = ['alert.out.of.space.threshold=0', ...(options.settings ?? [])];
  const world = new ClusterWorld({ ...options, settings });
  await world.start();
  await world.time.advance(3_300);
  assert.ok(isGreen(world));
  return world;
}

for (const fault of ['kill', 'pause'] as const) {
  for (const survivor of ['follower', 'leader']) {
    test(`after a ${fault} of two voters, the ${survivor} and a broker are red in 5 s and alert in 30 s`, async () => {
      const world = await started({ combined: 3, brokers: 1 });
      const voters = world.all.slice(0, 3);
      const voter = voters.findLast(each => (each === world.active) === (survivor === 'leader'))!;
      for (const each of voters) if (each !== voter) each[fault]();
      const left = [voter, world.machine(4)];
      await world.time.advance(4_000);
      for (let second = 5; second <= 30; second++) {
        await world.time.advance(1_000);
        for (const each of left)
          assert.equal(reasonOf(each, 'NoActiveController')?.status, 'red', `${second} s`);
      }
      for (const each of left) {
        assert.ok(hasSent(each, 'NoActiveController'));
        assert.deepEqual(samplesOf(each, 'odradek_health_status'), [2]);
        assert.deepEqual(samplesOf(each, 'kafka_controller_kafkacontroller_offlinepartitionscount'), []);
        const response = await (await each.node.httpApp()).request('/api/v1/cluster');
        const { controller, counts, isStale } = (await response.json()) as Cluster;
        assert.deepEqual([controller, counts.activeBrokers, isStale], [null, 1, true]);
      }
    });
  }
}

test('an idle cluster stays green, even without empty metadata records', async () => {
  const world = await started({ controllers: 3, brokers: 1, settings: ['metadata.max.idle.interval.ms=0'] });
  await world.createTopic(4, 'idle');
  for (let second = 0; second < 30; second++) {
    await world.time.advance(1_000);
    assert.ok(isGreen(world));
  }
});

test('a silent voter is unknown to all other nodes until it returns', async () => {
  const world = await started({ controllers: 3, brokers: 1 });
  const silent = world.all.find(each => each !== world.active)!;
  silent.pause();
  await world.time.advance(5_100);
  for (const each of world.all.filter(each => each !== silent))
    assert.deepEqual(reasonOf(each, 'NodeStateUnknown')?.subjects, [String(silent.id)]);
  await world.time.advance(1_000);
  silent.resume();
  await world.time.advance(3_000);
  for (const each of world.all) assert.equal(reasonOf(each, 'Recovering')?.status, 'yellow');
  await world.until(() => isGreen(world), 6_000);
});

const TWO_DISKS = { controllers: 1, brokers: 2, settings: ['metadata.log.dir=/meta'] };

for (const fault of [{ delayMs: 40_000 }, { code: 'EIO' }]) {
  test(`every node names an unused directory whose fsync has ${JSON.stringify(fault)}`, async () => {
    const world = await started(TWO_DISKS);
    const { disk } = world.machine(2);
    disk.faults = ({ kind, path }) => (kind === 'sync' && path === '/data/.probe' ? fault : undefined);
    await world.time.advance(18_000);
    for (const each of world.all)
      assert.match(reasonOf(each, 'ProbeFailing')!.text, /\/data on node 2 .* runs on node2/);
    const { healthReasons } = await world.ask(3, DescribeCluster, { ...DESCRIBE, includeHealth: true });
    assert.ok(healthReasons.some(({ what }) => what === 'ProbeFailing'));
    disk.faults = undefined;
    await world.until(() => world.all.every(each => reasonOf(each, 'ProbeFailing') === undefined), 45_000);
  });
}

test('every node is red while a record waits for a hung fsync', async () => {
  const world = await started({ ...TWO_DISKS, brokers: 1 });
  await world.createTopic(2, 'orders');
  await world.time.advance(500);
  const broker = world.machine(2);
  broker.disk.faults = ({ kind, path }) =>
    kind === 'sync' && path.includes('orders') ? { delayMs: 40_000 } : undefined;
  const { buffer } = buildBatch([
    { key: null, value: Buffer.from('a'), timestamp: BigInt(broker.clock.nowMs()) },
  ]);
  const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: [buffer] }] }];
  void world.tryToAsk(2, Produce, { acks: -1, timeoutMs: 1_000, topicData }, { maxVersion: 12 });
  await world.time.advance(2_900);
  assert.equal(reasonOf(broker, 'WritesStalled'), undefined);
  await world.time.advance(3_000);
  for (const each of world.all) assert.equal(reasonOf(each, 'WritesStalled')?.status, 'red');
  await world.time.advance(24_000);
  assert.ok(hasSent(broker, 'WritesStalled'));
});

test("reports count only at a controller's listener, and only for nodes of the cluster", async () => {
  const world = await started({ combined: 1 });
  const conditions = [{ name: 'Invented', isRed: true, text: '', command: '' }];
  const from = (nodeId: number) => ({
    ...DESCRIBE,
    healthReports: [{ nodeId, ageMs: 0, isLeader: false, conditions }],
  });
  assert.deepEqual((await world.ask(1, DescribeCluster, from(1))).healthReports, []);
  await world.ask(1, DescribeCluster, { ...from(9), endpointType: 2 }, { port: CONTROLLER_PORT });
  assert.ok(isGreen(world));
});

test('topics that are less safe than a new one get advice that stays green', async () => {
  const world = await started({ combined: 3 });
  await world.createTopic(1, 'new', { replicas: -1 });
  await world.createTopic(1, 'two', { replicas: 2 });
  await world.createTopic(1, 'low', { replicas: 3, configs: { 'min.insync.replicas': '1' } });
  await world.time.advance(500);
  assert.deepEqual(reasonOf(world.machine(2), 'FewReplicas')?.subjects, ['two']);
  assert.deepEqual(reasonOf(world.machine(2), 'LowMinIsr')?.subjects, ['low']);
  assert.ok(isGreen(world));
});

for (const fault of ['kill', 'pause'] as const) {
  test(`after a ${fault} of the majority, the command is red soon and advises no unclean election`, async () => {
    const world = await started({ combined: 3 });
    await world.createTopic(1, 'orders', { partitions: 3, replicas: 3 });
    await world.time.advance(500);
    for (const id of [1, 2]) world.machine(id)[fault]();
    await world.time.advance(6_000);
    const { random, time } = world;
    const clock = new SimulatedClock(time);
    const client = new ClusterClient({
      ports: {
        clock,
        random,
        network: world.network.host('app').open(clock),
        logger: new SimulatedLogger(clock),
      },
      bootstrapServers: [{ host: 'node3', port: BROKER_PORT }],
      clientId: 'app',
    });
    await time.run(client.connect(5_000));
    const facts = await time.run(readHealthFacts(client), { limitMs: 6_000 });
    assert.ok(!failed(facts));
    const { reasons, verdict } = judgeHealth(facts);
    assert.equal(verdict, 'red');
    assert.ok(reasons.some(({ what }) => what === 'NodeStateUnknown'));
    assert.ok(reasons.every(({ text }) => !text.includes('--unclean')));
  });
}

test('a voter with a new disk is not green until it votes again', async () => {
  const world = await started({ combined: 3 });
  const wiped = world.all.find(each => each !== world.active)!;
  wiped.kill();
  wiped.loseDisk();
  await world.start();
  assert.equal(reasonOf(wiped, 'VoterReplacing')?.status, 'yellow');
  await world.until(() => isGreen(world));
  const controller = world.active!;
  controller.kill();
  await world.until(() => world.active !== undefined && world.active !== controller);
});
