import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CreatePartitionsRequest } from '../../src/messages/37_create_partitions.ts';
import { AlterPartitionReassignmentsRequest } from '../../src/messages/45_alter_partition_reassignments.ts';
import { BROKER_SHARES } from '../../src/metadata/broker_shares.ts';
import { OWN_RELEASE } from '../../src/metadata/capabilities.ts';
import { type BrokerOptions, Harness, request } from './harness.ts';
import { RELEASE_0_3 } from './releases.ts';

const DEAD_MS = 10_000;

const join = (harness: Harness, id: number, options: BrokerOptions = {}) =>
  harness.start([id], { release: OWN_RELEASE, ...options });

/** @param racks one letter for each broker from 1 on; `-` for none */
async function clusterOf(racks: string, replicas: readonly number[][], ...more: string[]): Promise<Harness> {
  const settings = [
    `self.healing.dead.ms=${DEAD_MS}`,
    'self.healing.interval.ms=1000',
    'auto.leader.rebalance.enable=false',
  ];
  const harness = await new Harness({ settings: [...settings, ...more] }).lead();
  for (const [at, rack] of [...racks].entries()) await join(harness, at + 1, rack === '-' ? {} : { rack });
  await harness.createAssigned('a', replicas);
  return harness;
}

/** Partitions whose replicas take turns on the first brokers. */
const inTurns = (count: number, factor: number, brokers: number) =>
  Array.from({ length: count }, (_, at) =>
    Array.from({ length: factor }, (_, next) => 1 + ((at + next) % brokers)),
  );

/** Lets all copies end at once, for long enough that nothing more is due. */
async function settle(harness: Harness, ms = 4 * DEAD_MS): Promise<void> {
  for (let passed = 0; passed < ms; passed += 1000) {
    await harness.pass(1000);
    for (const { name } of harness.image.topics.all()) await harness.catchUp(name);
  }
}

const replicasOf = (harness: Harness, name = 'a'): number[][] =>
  harness.topic(name).partitions.map(({ replicas }) => [...replicas]);
const countOf = (harness: Harness, id: number, name = 'a') =>
  replicasOf(harness, name).filter(replicas => replicas.includes(id)).length;
const ledBy = (harness: Harness, id: number) =>
  harness.topic('a').partitions.filter(({ leader }) => leader === id).length;
const racksOf = (harness: Harness) =>
  new Set(
    replicasOf(harness).map(replicas =>
      replicas
        .map(id => harness.broker(id).rack)
        .sort()
        .join(''),
    ),
  );
const movingIn = (harness: Harness) => harness.topic('a').partitions.filter(each => each.isReassigning);

async function reassign(
  harness: Harness,
  replicas: readonly (readonly number[] | null)[],
  moveReason = '',
  name = 'a',
) {
  const partitions = replicas.map((each, partitionIndex) => ({ partitionIndex, replicas: each, moveReason }));
  await harness.controller.alterPartitionReassignments(
    request(AlterPartitionReassignmentsRequest, { topics: [{ name, partitions }] }),
  );
}

test('a new broker gets its share of each topic and of the leaders, and later topics stay as they are', async () => {
  const harness = await clusterOf('---', inTurns(12, 3, 3));
  await harness.createAssigned('many', inTurns(48, 3, 3));
  await join(harness, 4);
  await harness.pass(DEAD_MS - 1000);
  assert.equal(countOf(harness, 4) + countOf(harness, 4, 'many'), 0);
  await settle(harness);
  assert.deepEqual([countOf(harness, 4), ledBy(harness, 4), countOf(harness, 4, 'many')], [9, 3, 36]);
  assert.equal(BROKER_SHARES.read(harness.image.configs).size, 0);
  await harness.createAssigned('later', inTurns(8, 1, 1));
  await settle(harness);
  assert.equal(countOf(harness, 1, 'later'), 8);
});

test('a new broker takes replicas only within its rack, if each rack must keep one', async () => {
  const harness = await clusterOf(
    'abb',
    inTurns(12, 1, 2).map(([id]) => [1, id! + 1]),
  );
  await join(harness, 4, { rack: 'a' });
  await settle(harness);
  assert.deepEqual(
    [1, 2, 3, 4].map(id => countOf(harness, id)),
    [6, 6, 6, 6],
  );
  assert.deepEqual(racksOf(harness), new Set(['ab']));
});

test('replicas that share a machine are spread', async () => {
  const harness = await clusterOf('-', [[1]]);
  for (const id of [2, 102]) await join(harness, id, { machine: 'm2' });
  await harness.createAssigned('shared', Array(8).fill([2, 102]));
  await settle(harness);
  assert.equal(countOf(harness, 1, 'shared'), 8);
});

test('a zone that returns gets its replicas and leaders back', async () => {
  const harness = await clusterOf('abcabc', inTurns(12, 3, 6));
  for (const id of [3, 6]) harness.kill(id);
  await settle(harness);
  assert.deepEqual(racksOf(harness), new Set(['aab', 'abb']));
  for (const id of [3, 6]) await join(harness, id, { rack: 'c', run: 1 });
  await settle(harness);
  assert.deepEqual(racksOf(harness), new Set(['abc']));
  for (const id of [3, 6]) assert.deepEqual([countOf(harness, id), ledBy(harness, id)], [6, 2]);
});

test('the next controller goes on filling a broker', async () => {
  const harness = await clusterOf('---', inTurns(40, 3, 3), 'self.healing.concurrent.moves=2');
  await join(harness, 4);
  await settle(harness, DEAD_MS + 10_000);
  assert.ok(countOf(harness, 4) > 10 && countOf(harness, 4) < 30, `${countOf(harness, 4)} replicas`);
  harness.quorum.elect(2);
  await harness.settle();
  await harness.lead();
  await settle(harness);
  assert.equal(countOf(harness, 4), 30);
});

test('nothing is balanced while a broker runs an older release, or filling is off', async () => {
  const off = await clusterOf('aab', [[1, 2]], 'self.healing.fill.enable=false');
  await settle(off);
  assert.deepEqual(racksOf(off), new Set(['aa']));
  const harness = await clusterOf('aa', [[1, 2]]);
  await join(harness, 3, { rack: 'b', release: RELEASE_0_3 });
  await settle(harness);
  assert.deepEqual(racksOf(harness), new Set(['aa']));
  harness.kill(3);
  await harness.pass(3000);
  await join(harness, 3, { rack: 'b', run: 1 });
  await settle(harness);
  assert.deepEqual(racksOf(harness), new Set(['ab']));
});

test('a drained broker stays empty until it starts again, even if it would spread the replicas', async () => {
  const harness = await clusterOf(
    'aab',
    inTurns(8, 1, 2).map(([id]) => [id!, 3]),
  );
  await reassign(harness, inTurns(8, 2, 2));
  await settle(harness);
  assert.equal(countOf(harness, 3), 0);
  harness.kill(3);
  await harness.pass(3000);
  await join(harness, 3, { rack: 'b', run: 1 });
  await settle(harness);
  assert.equal(countOf(harness, 3), 8);
});

test('a cancelled move ends the filling of its broker', async () => {
  const harness = await clusterOf('---', inTurns(40, 3, 3));
  await join(harness, 4);
  await harness.pass(DEAD_MS + 3000);
  assert.deepEqual(
    movingIn(harness).map(({ moveReason }) => moveReason),
    Array(10).fill('share'),
  );
  await reassign(harness, Array(40).fill(null));
  await settle(harness);
  assert.equal(countOf(harness, 4), 0);
});

test("an operator's running move is neither changed nor cancelled, and a rebalance makes the controller wait", async () => {
  for (const reason of ['', 'bytes']) {
    const harness = await clusterOf('---', inTurns(12, 2, 3));
    await reassign(harness, [[3, 2]], reason);
    await join(harness, 4);
    await harness.pass(3 * DEAD_MS);
    assert.deepEqual(harness.partition('a').replicas, [3, 2, 1]);
    assert.equal(movingIn(harness).length > 1, reason === '');
  }
});

test('a partition that would refuse writes during a move stays', async () => {
  const harness = await clusterOf('-', inTurns(4, 1, 1));
  await harness.createAssigned('strict', inTurns(4, 1, 1), { 'min.insync.replicas': '2' });
  await join(harness, 2);
  await settle(harness);
  assert.deepEqual([countOf(harness, 2), countOf(harness, 2, 'strict')], [2, 0]);
});

test('a nearly full disk is relieved once, although it shows the room only later', async () => {
  const harness = await clusterOf('--', inTurns(30, 1, 1));
  let storedOnFirst = 30;
  harness.disks = (id, logs) => ({
    directories: [
      { totalBytes: 1000, usableBytes: 1000 - 31 * (id === 1 ? storedOnFirst : countOf(harness, 2)) },
    ],
    logBytes: new Map([...(logs.get('a') ?? [])].map(index => [`a-${index}`, 31])),
  });
  await settle(harness, 130_000);
  assert.equal(countOf(harness, 2), 3, '93 % are used, and 85 % is the aim');
  storedOnFirst = 28;
  await settle(harness, 300_000);
  assert.equal(countOf(harness, 2), 3, '87 % is between the thresholds');
});

test('a full disk is relieved although its replicas have fallen out of sync', async () => {
  const harness = await clusterOf('---', Array(10).fill([2, 1]));
  harness.disks = (id, logs) => ({
    directories: [{ totalBytes: 1000, usableBytes: id === 1 ? 0 : 1000 }],
    logBytes: new Map([...(logs.get('a') ?? [])].map(index => [`a-${index}`, 100])),
  });
  harness.kill(1);
  await harness.pass(3000);
  await join(harness, 1, { run: 1 });
  await harness.pass(70_000);
  assert.deepEqual(
    movingIn(harness).map(({ isr, removingReplicas }) => [isr, removingReplicas]),
    Array(2).fill([[2], [1]]),
  );
});

test('partitions that are added during a move get the number of replicas of their topic', async () => {
  const harness = await clusterOf('---', [[1, 2]]);
  await reassign(harness, [[1, 3]]);
  const topics = [{ name: 'a', count: 2, assignments: null }];
  await harness.controller.createPartitions(
    request(CreatePartitionsRequest, { topics, timeoutMs: 1000, validateOnly: false }),
  );
  assert.equal(harness.partition('a', 1).replicas.length, 2);
});

test("the filling of a broker goes on when another one's leaderships are drained, and does not undo that", async () => {
  const harness = await clusterOf('---', inTurns(24, 3, 3));
  const names = ['a', 'b', 'c', 'd'];
  // The plan gives broker 1 leaderships of these.
  for (const name of names.slice(1)) await harness.createAssigned(name, Array(12).fill([2, 3, 1]));
  await harness.createAssigned('single', [[1]]);
  await join(harness, 4);
  await harness.pass(DEAD_MS + 3000);
  for (const name of names) {
    const drained = harness.topic(name).partitions.map(({ isr, leader, targetReplicas }) => {
      const next = targetReplicas.find(id => id !== 1 && isr.includes(id))!;
      return leader === 1 || targetReplicas[0] === 1
        ? [...new Set([next, ...targetReplicas])]
        : targetReplicas;
    });
    await reassign(harness, drained, '', name);
  }
  await settle(harness);
  assert.equal(countOf(harness, 4), 18);
  const firsts = names.flatMap(name => replicasOf(harness, name).map(([first]) => first));
  assert.deepEqual(
    [1, 4].map(id => firsts.filter(first => first === id).length),
    [0, 20],
  );
});
