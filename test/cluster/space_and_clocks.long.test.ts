import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Health } from '../../src/console/api/cluster.ts';
import { Produce } from '../../src/messages/00_produce.ts';
import { OffsetCommit } from '../../src/messages/08_offset_commit.ts';
import { FindCoordinator } from '../../src/messages/10_find_coordinator.ts';
import { DeleteTopics } from '../../src/messages/20_delete_topics.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { WORLD_START_MS } from '../../src/simulation/simulated_clock.ts';
import { ClusterWorld, type Machine } from '../support/cluster_world.ts';

const MB = 1_000_000;
const YEAR_MS = 365 * 86_400_000;
const SETTINGS = [
  'log.retention.check.interval.ms=500',
  'log.initial.task.delay.ms=0',
  'clock.doubt.ms=20000',
];

/** A cluster with the topic `t`. `machines` has its replicas, the leader first. */
async function start(combined: number, configs: Record<string, string> = {}) {
  const world = new ClusterWorld({ combined, settings: SETTINGS });
  await world.start();
  const { topicId } = await world.createTopic(1, 't', { replicas: combined, configs });
  await world.time.advance(2_000);
  const state = () => world.active!.broker!.image.topics.byName('t')!.partitions[0]!;
  let count = 0;
  const produce = async (sizeBytes = 50_000, aheadMs = 0) => {
    const timestamp = BigInt(Math.floor(WORLD_START_MS + world.time.nowMs + aheadMs));
    const { buffer } = buildBatch(
      [{ timestamp, key: Buffer.from(`${count++}`), value: Buffer.alloc(sizeBytes) }],
      {},
    );
    const topicData = [{ name: 't', topicId, partitionData: [{ index: 0, records: [buffer] }] }];
    const { responses } = await world.ask(state().leader, Produce, { acks: -1, timeoutMs: 5_000, topicData });
    return responses[0]!.partitionResponses[0]!;
  };
  const fill = async () => {
    for (;;) {
      const answer = await produce();
      await world.time.advance(20);
      if (answer.errorCode !== Errors.NONE) return answer;
    }
  };
  return { world, state, produce, fill, machines: state().replicas.map(id => world.machine(id)) };
}

const logOf = ({ services }: Machine) =>
  [...services!.directories.logs()].find(({ topic }) => topic === 't')!;

async function reasonOf({ node }: Machine, name: string) {
  const response = await (await node!.httpApp()).request('/api/v1/health');
  return ((await response.json()) as Health).reasons.find(({ what }) => what === name);
}

test('a full disk refuses records by name, and takes them again when it has room', async () => {
  const { fill, machines, produce, world } = await start(1);
  const machine = machines[0]!;
  machine.disk.capacityBytes = 12 * MB;
  const { errorCode, errorMessage } = await fill();
  assert.equal(errorCode, Errors.KAFKA_STORAGE_ERROR);
  assert.match(errorMessage!, /disk of \/data on broker 1 is full/);
  assert.ok(logOf(machine).sizeBytes > 10.6 * MB, 'the reserve is a tenth');
  await world.time.advance(6_000);
  assert.equal((await reasonOf(machine, 'DiskFull'))?.status, 'red');
  machine.disk.capacityBytes = 16 * MB;
  await world.time.advance(6_000);
  assert.equal((await produce()).errorCode, Errors.NONE);
  assert.equal(await reasonOf(machine, 'DiskFull'), undefined);
});

test('a full leader hands over, and a second full disk stops writes while both are in sync', async () => {
  const { fill, machines, produce, state, world } = await start(3, { 'min.insync.replicas': '2' });
  const [first, second, third] = machines as [Machine, Machine, Machine];
  first.disk.capacityBytes = 4 * MB;
  third.disk.capacityBytes = 8 * MB;
  await fill();
  await world.time.advance(6_000);
  assert.equal(state().leader, second.id);
  assert.equal((await produce()).errorCode, Errors.NONE);
  assert.equal((await reasonOf(first, 'DiskFull'))?.status, 'yellow');
  assert.match((await fill()).errorMessage!, new RegExp(`broker ${third.id} is full`));
  assert.equal(logOf(third).endOffset, logOf(second).endOffset);
  assert.deepEqual(
    machines.flatMap(({ failures }) => failures),
    [],
  );
});

test('a node survives when another program takes the last block in the middle of an append', async () => {
  const { machines, produce, world } = await start(1);
  const machine = machines[0]!;
  const { disk } = machine;
  await produce(10);
  disk.capacityBytes = disk.usedBytes + 20_000;
  assert.equal((await produce(500_000)).errorCode, Errors.KAFKA_STORAGE_ERROR);
  assert.equal(logOf(machine).segments[0]!.file.readNow(0, MB).length, logOf(machine).sizeBytes);
  disk.capacityBytes = disk.usedBytes;
  assert.equal((await world.createTopic(1, 'other')).errorCode, Errors.NONE);
  await world.time.advance(20_000);
  machine.kill();
  disk.capacityBytes = disk.usedBytes;
  await world.start();
  disk.capacityBytes = 100 * MB;
  await world.time.advance(2_000);
  assert.equal((await produce()).baseOffset, 1n);
  assert.deepEqual(machine.failures, []);
});

test('a start on a full disk removes deleted topics first', async () => {
  const { machines, produce, world } = await start(1);
  const machine = machines[0]!;
  await produce(900_000);
  await world.ask(1, DeleteTopics, {
    topics: [{ name: 't', topicId: ZERO_UUID }],
    topicNames: [],
    timeoutMs: 5_000,
  });
  await world.time.advance(1_000);
  machine.disk.mount(machine.clock).remove('/data/.reserve');
  machine.kill();
  machine.disk.capacityBytes = machine.disk.usedBytes;
  await world.start();
  assert.ok(machine.disk.usedBytes < 200_000);
});

test('a compaction without room waits for it', async () => {
  const { fill, machines, world } = await start(1, {
    'cleanup.policy': 'compact',
    'segment.bytes': '3000000',
  });
  const machine = machines[0]!;
  const count = (text: string) => machine.logger.lines.filter(({ message }) => message.includes(text)).length;
  machine.disk.capacityBytes = 4 * MB;
  await fill();
  await world.time.advance(60_000);
  assert.deepEqual(
    [count('compaction is postponed'), count('compacted a log'), machine.failures],
    [1, 0, []],
  );
  machine.disk.capacityBytes = 20 * MB;
  await world.until(() => count('compacted a log') > 0);
});

test('a leader whose clock is a year ahead deletes nothing, hands over and says so', async () => {
  const { machines, produce, state, world } = await start(3);
  const leader = machines[0]!;
  await produce();
  leader.clock.jumpWall(YEAR_MS);
  await world.time.advance(10_000);
  assert.deepEqual(
    machines.map(each => logOf(each).logStartOffset),
    [0n, 0n, 0n],
  );
  assert.notEqual(state().leader, leader.id);
  assert.match((await reasonOf(machines[1]!, 'ClockInDoubt'))!.text, /365 days ahead of the majority/);
  leader.clock.jumpWall(-YEAR_MS);
  await world.time.advance(10_000);
  assert.equal(await reasonOf(leader, 'ClockInDoubt'), undefined);
});

test('the only voter compares its clock with that of a broker, also when it starts', async () => {
  const world = new ClusterWorld({ combined: 1, brokers: 1, settings: SETTINGS });
  await world.start();
  await world.time.advance(2_000);
  const voter = world.machine(1);
  voter.kill();
  voter.wallSkewMs = 600_000;
  await world.start();
  await world.time.advance(10_000);
  assert.match((await reasonOf(voter, 'ClockInDoubt'))!.text, /clock of node 1/);
});

test('a follower deletes only what its leader has deleted', async () => {
  const { machines, produce, world } = await start(3, { 'retention.ms': '10000' });
  const follower = machines[1]!;
  follower.clock.jumpWall(20_000);
  await produce();
  await world.time.advance(5_000);
  assert.equal(logOf(follower).logStartOffset, 0n);
  await world.time.advance(8_000);
  assert.deepEqual([logOf(follower).logStartOffset, logOf(follower).sizeBytes], [1n, 0]);
});

test('when all clocks jump, writes go on at once, and retention when the nodes have compared', async () => {
  const { machines, produce, world } = await start(3, { 'segment.ms': '1000' });
  await produce();
  for (const { clock } of machines) clock.jumpWall(YEAR_MS);
  assert.equal((await produce(10, YEAR_MS)).errorCode, Errors.NONE);
  await world.until(() => machines.every(each => logOf(each).logStartOffset === 1n), 5_000);
});

for (const shape of [{ combined: 3 }, { controllers: 3 }]) {
  test(`the active controller steps down if its clock is wrong: ${Object.keys(shape)}`, async () => {
    const world = new ClusterWorld(shape);
    await world.start();
    await world.time.advance(3_000);
    const wrong = world.active!;
    wrong.clock.jumpWall(-YEAR_MS);
    await world.until(() => world.active !== undefined && world.active !== wrong, 6_000);
  });
}

for (const combined of [1, 3]) {
  test(`offset commits leave the end of the reserve to the metadata of ${combined} nodes`, async () => {
    const { fill, machines, world } = await start(combined);
    const commit = async () => {
      const found = await world.ask(1, FindCoordinator, { key: 'g', coordinatorKeys: [] }, { maxVersion: 3 });
      if (found.errorCode !== Errors.NONE) return false;
      const partitions = [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: 'm'.repeat(4_000) }];
      const request = { groupId: 'g', memberId: '', topics: [{ name: 't', partitions }] };
      const { topics } = await world.ask(found.nodeId, OffsetCommit, request, { maxVersion: 8 });
      return topics[0]!.partitions[0]!.errorCode === Errors.NONE;
    };
    await commit();
    await world.time.advance(2_000);
    for (const { disk } of machines) disk.capacityBytes = 4 * MB;
    await fill();
    let commits = 0;
    while (await commit()) commits++;
    assert.ok(commits > 50, `${commits} commits`);
    await world.time.advance(20_000);
    assert.deepEqual(
      machines.flatMap(({ failures }) => failures),
      [],
    );
    await world.ask(1, DeleteTopics, {
      topics: [{ name: 't', topicId: ZERO_UUID }],
      topicNames: [],
      timeoutMs: 5_000,
    });
    await world.time.advance(5_000);
    await world.createTopic(1, 't');
    await world.time.advance(1_000);
    assert.ok(await commit());
  });
}

test('new logs avoid a directory whose disk hangs', async () => {
  const world = new ClusterWorld({ combined: 1, settings: ['log.dirs=/data,/hung'] });
  await world.start();
  const machine = world.machine(1);
  machine.disk.faults = ({ kind, path }) =>
    kind.startsWith('sync') && path.startsWith('/hung') ? { delayMs: 600_000 } : undefined;
  await world.time.advance(15_000);
  await world.createTopic(1, 't', { partitions: 2 });
  await world.time.advance(1_000);
  assert.deepEqual(Array.from(machine.services!.directories.logs(), ({ directory }) => directory).sort(), [
    '/data/t-0',
    '/data/t-1',
  ]);
});
