import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Produce } from '../../src/messages/00_produce.ts';
import { ElectLeaders } from '../../src/messages/43_elect_leaders.ts';
import { impairmentsIn } from '../../src/metadata/impairments.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { ClusterWorld, type Machine } from '../support/cluster_world.ts';

async function cluster({
  settings = [] as string[],
  replicas = 3,
  minIsr = 1,
  combined = 3,
  count = 30,
} = {}) {
  const world = new ClusterWorld({ combined, settings });
  await world.start();
  await world.createTopic(1, 't', {
    partitions: count,
    replicas,
    configs: { 'min.insync.replicas': String(minIsr) },
  });
  const pass = (ms: number) => world.time.run(new Promise<void>(resolve => world.time.schedule(ms, resolve)));
  await pass(1_000);
  const sick = world.active!;
  // The sick node's own view, which it gives to clients.
  const partitions = () => sick.broker!.image.topics.byName('t')!.partitions;
  const led = () => partitions().flatMap(({ leader }, index) => (leader === sick.id ? index : []));
  const inSync = () => partitions().filter(({ isr }) => isr.some(id => id === sick.id)).length;
  const produce = async (id: number, indexes: readonly number[]) => {
    const records = [buildBatch([{ timestamp: 1n, key: null, value: Buffer.from('v') }], {}).buffer];
    const topicData = [{ name: 't', partitionData: indexes.map(index => ({ index, records })) }];
    const { responses } = await world.ask(
      id,
      Produce,
      { acks: -1, timeoutMs: 30_000, topicData },
      { maxVersion: 12 },
    );
    return responses[0]!.partitionResponses[0]!;
  };
  const hang = (forMs: number, below = '/', { disk }: Machine = sick) => {
    const untilMs = world.time.nowMs + forMs;
    disk.faults = ({ kind, path }) =>
      kind.startsWith('sync') && path.startsWith(below)
        ? { delayMs: Math.max(0, untilMs - world.time.nowMs) }
        : undefined;
  };
  const electPreferred = () =>
    world.ask(sick.id, ElectLeaders, { electionType: 0, topicPartitions: null, timeoutMs: 5_000 });
  return { world, sick, pass, partitions, led, inSync, produce, hang, electPreferred };
}

test('a controller whose disk hangs sends waiting clients on, resigns, and returns after its probation', async () => {
  const { world, sick, pass, led, inSync, produce, hang, electPreferred } = await cluster();
  const before = led();
  const startedMs = world.time.nowMs;
  hang(10_000);
  const { errorCode, currentLeader, index } = await produce(sick.id, before);
  assert.equal(errorCode, Errors.NOT_LEADER_OR_FOLLOWER);
  assert.equal((await produce(currentLeader.leaderId, [index])).errorCode, Errors.NONE);
  assert.ok(world.time.nowMs - startedMs < 4_000);
  await pass(3_000);
  assert.notEqual(world.active!.id, sick.id);
  await world.createTopic(sick.id, 'new', { partitions: 3, replicas: 3 });
  await pass(1_000);
  const { brokers, topics } = await world.metadata(sick.id, 'new');
  assert.equal(brokers.length, 3);
  assert.deepEqual(
    topics[0]!.partitions.map(({ leaderId }) => leaderId === sick.id),
    [false, false, false],
  );
  await pass(25_000);
  assert.equal(inSync(), 0);
  await world.until(() => inSync() === 30);
  await electPreferred();
  assert.deepEqual(led(), before);
});

test('health, alerts and metrics name the slow or stalled disk', async () => {
  const { world, sick, pass, hang } = await cluster();
  const { monitor } = world.all.find(machine => machine !== sick)!.node;
  const reason = (name: string) =>
    monitor.clusterHealth()!.reasons.find(({ what }) => what === name)?.text ?? '';
  const place = new RegExp(`disk of /data.*${sick.host}`);
  sick.disk.faults = ({ kind }) => (kind === 'sync' ? { delayMs: 800 } : undefined);
  await pass(13_000);
  assert.match(reason('DiskSlow'), place);
  assert.match(reason('BrokerDemoted'), place);
  hang(60_000);
  await pass(15_000);
  assert.match(reason('DiskStalled'), place);
  assert.ok(sick.node.monitor.alerting!.alerts.some(({ labels }) => labels['alertname'] === 'DiskStalled'));
  const families = [...sick.node.monitor.families()];
  const samples = (name: string) => [...families.find(each => each.name === name)!.samples];
  assert.ok(samples('odradek_disk_oldest_call_seconds')[0]!.value > 13);
  assert.equal(samples('odradek_broker_demoted').filter(({ value }) => value === 1).length, 1);
});

test('a long queue of fsyncs on a working disk moves nothing', async () => {
  const { world, sick, partitions, led, produce } = await cluster({ count: 240 });
  const before = [...partitions()];
  sick.disk.faults = ({ kind }) => (kind === 'sync' ? { delayMs: 300 } : undefined);
  assert.equal((await produce(sick.id, led())).errorCode, Errors.NONE);
  assert.equal(world.active!.id, sick.id);
  assert.deepEqual(partitions(), before);
});

test('a short stall of any disks moves nothing', async () => {
  const { world, sick, pass, partitions, led, produce, hang } = await cluster();
  const before = [...partitions()];
  hang(2_950);
  assert.equal((await produce(sick.id, led())).errorCode, Errors.NONE);
  await pass(5_000);
  assert.equal(world.active!.id, sick.id);
  for (const machine of world.all) hang(2_950, '/', machine);
  await pass(10_000);
  assert.deepEqual(partitions(), before);
});

for (const combined of [1, 3]) {
  test(`nothing moves while all disks of ${combined} nodes hang`, async () => {
    const { world, pass, partitions, hang } = await cluster({ combined, replicas: combined });
    const before = [...partitions()];
    for (const machine of world.all) hang(15_000, '/', machine);
    await pass(25_000);
    assert.deepEqual(partitions(), before);
  });
}

test('nothing moves while each fsync of all nodes takes three seconds', async () => {
  const { world, pass, partitions } = await cluster();
  const before = [...partitions()];
  for (const { disk } of world.all)
    disk.faults = ({ kind }) => (kind.startsWith('sync') ? { delayMs: 3_000 } : undefined);
  await pass(30_000);
  for (const { disk } of world.all) disk.faults = undefined;
  await pass(15_000);
  assert.deepEqual(partitions(), before);
});

for (const [why, options, leads] of [
  ['min.insync.replicas needs it', { minIsr: 3 }, 0],
  ['one replica would remain', { replicas: 2 }, 0],
  ['replica.lag.time.max.ms is set', { settings: ['replica.lag.time.max.ms=30000'] as string[] }, 0],
  ['it is the only replica', { replicas: 1 }, 10],
  ['demotion is off', { settings: ['broker.demotion.enable=false'] as string[] }, 10],
] as const) {
  test(`a stalled replica stays in sync if ${why}, and preferred elections change nothing`, async () => {
    const { pass, led, inSync, hang, electPreferred } = await cluster(options);
    const before = inSync();
    hang(60_000);
    await pass(7_000);
    await electPreferred();
    assert.deepEqual([led().length, inSync()], [leads, before]);
  });
}

test('the healthy directory of a broker goes on', async () => {
  const { sick, led, inSync, partitions, produce, hang } = await cluster({
    settings: ['log.dirs=/data,/other'],
  });
  const healthy = [...sick.services!.replicas.partitions()].filter(({ log }) =>
    log!.directory.startsWith('/data/'),
  );
  const kept = healthy.filter(({ isLeader }) => isLeader).map(({ index }) => Number(index));
  hang(60_000, '/other');
  await produce(sick.id, led());
  assert.deepEqual([led(), inSync()], [kept, healthy.length]);
  assert.ok(kept.length > 0 && healthy.length < partitions().length);
  assert.equal((await produce(sick.id, kept)).errorCode, Errors.NONE);
});

test('a broker on probation rejoins when another one is lost', async () => {
  const { world, sick, pass, inSync, hang } = await cluster({ minIsr: 2 });
  hang(5_000);
  await pass(8_000);
  assert.equal(inSync(), 0);
  world.all.find(machine => machine !== sick)!.kill();
  await world.until(() => inSync() === 30, 5_000);
  assert.equal(impairmentsIn(sick.broker!.image).length, 1);
});

test('a follower that reaches the controller but not its leader leaves the in-sync replicas', async () => {
  const { world, partitions, produce } = await cluster();
  const [leader, follower] = world.all.filter(machine => machine !== world.active);
  const startedMs = world.time.nowMs;
  world.network.partition([leader!.host], [follower!.host]);
  const index = partitions().findIndex(partition => partition.leader === leader!.id);
  assert.equal((await produce(leader!.id, [index])).errorCode, Errors.NONE);
  assert.ok(world.time.nowMs - startedMs < 5_000);
});
