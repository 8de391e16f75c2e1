import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
} from '../../src/messages/45_alter_partition_reassignments.ts';
import { OWN_RELEASE } from '../../src/metadata/capabilities.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { answered, Harness, request } from './harness.ts';

const DEAD_MS = 10_000;
const SETTINGS = [
  `self.healing.dead.ms=${DEAD_MS}`,
  'self.healing.interval.ms=1000',
  'auto.leader.rebalance.enable=false',
];

async function clusterOf(
  racks: Readonly<Record<number, string | undefined>>,
  settings: readonly string[] = [],
): Promise<Harness> {
  const harness = await new Harness({ settings: [...SETTINGS, ...settings] }).lead();
  for (const [id, rack] of Object.entries(racks))
    await harness.start([Number(id)], rack === undefined ? {} : { rack });
  return harness;
}

const NO_RACKS = { 1: undefined, 2: undefined, 3: undefined, 4: undefined };

const replicasOf = (harness: Harness, name: string) =>
  harness.topic(name).partitions.map(({ replicas }) => [...replicas]);
const movesOf = (harness: Harness, name: string) =>
  harness
    .topic(name)
    .partitions.map(({ addingReplicas, removingReplicas }) => [[...removingReplicas], [...addingReplicas]]);

test('replicas of a broker that stays dead are rebuilt on other brokers', async () => {
  const harness = await clusterOf(NO_RACKS);
  await harness.createAssigned('a', [
    [1, 2, 3],
    [2, 3, 1],
    [4, 1, 2],
  ]);
  harness.kill(3);
  await harness.pass(DEAD_MS);
  assert.deepEqual(movesOf(harness, 'a'), [
    [[], []],
    [[], []],
    [[], []],
  ]);
  await harness.pass(6000);
  assert.deepEqual(movesOf(harness, 'a'), [
    [[3], [4]],
    [[3], [4]],
    [[], []],
  ]);
  await harness.catchUp('a');
  assert.deepEqual(replicasOf(harness, 'a'), [
    [1, 2, 4],
    [2, 4, 1],
    [4, 1, 2],
  ]);
  await harness.pass(20_000);
  assert.deepEqual(movesOf(harness, 'a'), [
    [[], []],
    [[], []],
    [[], []],
  ]);
});

test('a broker that comes back in time keeps its replicas', async () => {
  const harness = await clusterOf(NO_RACKS);
  await harness.createAssigned('a', [[1, 2, 3]]);
  harness.kill(3);
  await harness.pass(DEAD_MS - 2000);
  await harness.start([3]);
  await harness.pass(3 * DEAD_MS);
  assert.deepEqual(movesOf(harness, 'a'), [[[], []]]);
});

test('a move is cancelled when the old replica is in sync again before the new one', async () => {
  const harness = await clusterOf(NO_RACKS);
  await harness.createAssigned('a', [[1, 2, 3]]);
  harness.kill(3);
  await harness.pass(DEAD_MS + 6000);
  assert.deepEqual(movesOf(harness, 'a'), [[[3], [4]]]);
  harness.kill(4);
  await harness.pass(3000);
  await harness.start([3]);
  await harness.catchUp('a');
  await harness.pass(2000);
  assert.deepEqual(movesOf(harness, 'a'), [[[], []]]);
  assert.deepEqual(replicasOf(harness, 'a'), [[1, 2, 3]]);
});

test('a move that a request cancels starts again only while the broker is dead', async () => {
  const harness = await clusterOf(NO_RACKS);
  await harness.createAssigned('a', [[1, 2, 3]]);
  harness.kill(3);
  await harness.pass(DEAD_MS + 6000);
  const cancel = request(AlterPartitionReassignmentsRequest, {
    topics: [{ name: 'a', partitions: [{ partitionIndex: 0, replicas: null }] }],
  });
  const answer = answered(
    AlterPartitionReassignmentsResponse,
    await harness.controller.alterPartitionReassignments(cancel),
  );
  assert.equal(answer.responses[0]!.partitions[0]!.errorCode, 0);
  await harness.settle();
  assert.deepEqual(replicasOf(harness, 'a'), [[1, 2, 3]]);
  await harness.start([3]);
  await harness.pass(5000);
  assert.deepEqual(movesOf(harness, 'a'), [[[], []]]);
});

test('a broker in another rack is preferred to one with fewer replicas, and any broker to none', async () => {
  const harness = await clusterOf({ 1: 'a', 2: 'b', 3: 'c', 4: 'a', 5: 'c' }, [
    'self.healing.fill.enable=false',
  ]);
  await harness.createAssigned('a', [
    [1, 2, 3],
    [1, 2, 5],
    [5, 2, 1],
  ]);
  harness.kill(3);
  await harness.pass(DEAD_MS + 6000);
  assert.deepEqual(movesOf(harness, 'a')[0], [[3], [5]]);
  harness.kill(5);
  await harness.catchUp('a');
  await harness.pass(DEAD_MS + 6000);
  assert.deepEqual(movesOf(harness, 'a').slice(1), [
    [[5], [4]],
    [[5], [4]],
  ]);
});

/** Two brokers on each machine: 1 and 101 on the first, 2 and 102 on the second. */
async function pairsOf(machines: readonly number[]): Promise<Harness> {
  const harness = await new Harness({ settings: SETTINGS }).lead();
  for (const id of machines) await harness.start([id, 100 + id], { machine: `m${id}` });
  return harness;
}

const machinesOf = (harness: Harness, name: string) =>
  replicasOf(harness, name).map(replicas => replicas.map(id => harness.broker(id).machine).sort());

test('a lost replica is rebuilt on a machine that has none, and never beside another one', async () => {
  const harness = await pairsOf([1, 2, 3]);
  await harness.createAssigned('a', [
    [1, 2],
    [1, 2],
  ]);
  await harness.createAssigned('b', [[1, 2, 3]]);
  await harness.createAssigned('c', [[1, 3, 102]]);
  harness.kill(2);
  harness.kill(102);
  await harness.pass(DEAD_MS + 6000);
  await harness.catchUp('a');
  await harness.catchUp('b');
  assert.deepEqual(machinesOf(harness, 'a'), [
    ['m1', 'm3'],
    ['m1', 'm3'],
  ]);
  assert.deepEqual(replicasOf(harness, 'b'), [[1, 2, 3]]);
  await harness.start([2], { machine: 'm2' });
  await harness.pass(DEAD_MS + 6000);
  await harness.catchUp('c');
  assert.deepEqual(replicasOf(harness, 'c'), [[1, 3, 2]], 'another broker of the same machine takes it');
});

test('a broker that an older controller registered names its machine in a heartbeat', async () => {
  const harness = await clusterOf({ 1: undefined });
  await harness.heartbeat(1, { machine: 'm1' });
  await harness.settle();
  assert.equal(harness.broker(1).machine, 'm1');
  const { lastOffset } = harness.image;
  await harness.heartbeat(1, { machine: 'm1' });
  await harness.heartbeat(1);
  assert.deepEqual([harness.broker(1).machine, harness.image.lastOffset], ['m1', lastOffset]);
});

test('without another broker or without a leader, nothing moves', async () => {
  const harness = await clusterOf({ 1: undefined, 2: undefined, 3: undefined });
  await harness.createAssigned('a', [[1, 2, 3]]);
  await harness.createAssigned('b', [[3]]);
  harness.kill(3);
  await harness.pass(3 * DEAD_MS);
  assert.deepEqual(movesOf(harness, 'a'), [[[], []]]);
  assert.deepEqual(movesOf(harness, 'b'), [[[], []]]);
});

test('the number of moves is limited, and partitions with the fewest in-sync replicas come first', async () => {
  const harness = await clusterOf({ ...NO_RACKS, 5: undefined }, ['self.healing.concurrent.moves=2']);
  await harness.createAssigned('a', [
    [1, 2, 3],
    [1, 2, 3],
    [1, 2, 3],
    [1, 4, 3],
  ]);
  harness.kill(3);
  harness.kill(4);
  await harness.pass(DEAD_MS + 6000);
  const moving = () => movesOf(harness, 'a').map(([removing]) => removing!.length > 0);
  assert.equal(moving().filter(Boolean).length, 2);
  assert.ok(moving()[3]);
  await harness.catchUp('a');
  await harness.pass(2000);
  assert.equal(moving().filter(Boolean).length, 2);
});

test('self-healing can be disabled', async () => {
  const harness = await clusterOf(NO_RACKS, ['self.healing.enable=false']);
  await harness.createAssigned('a', [[1, 2, 3]]);
  harness.kill(3);
  await harness.pass(3 * DEAD_MS);
  assert.deepEqual(movesOf(harness, 'a'), [[[], []]]);
});

/** All logs have the same size. Only broker 4 can get copies. */
function fill(harness: Harness, usableBytes: number, logBytes: number): void {
  harness.disks = (broker, logs) => ({
    directories: [
      { totalBytes: 1000, usableBytes: 1000 },
      { totalBytes: 1000, usableBytes: broker === 4 ? usableBytes : 0 },
    ],
    logBytes: new Map(
      [...logs].flatMap(([topic, partitions]) =>
        [...partitions].map(index => [`${topic}-${index}`, broker === 4 ? 0 : logBytes] as const),
      ),
    ),
  });
}

const movingOf = (harness: Harness) =>
  movesOf(harness, 'a').filter(([removing]) => removing!.length > 0).length;

test('no copy starts that would fill a disk above the limit, including running copies', async () => {
  const harness = await clusterOf(NO_RACKS);
  fill(harness, 200, 30);
  await harness.createAssigned('a', [
    [1, 2, 3],
    [1, 2, 3],
    [1, 2, 3],
  ]);
  harness.kill(3);
  await harness.pass(DEAD_MS + 30_000);
  assert.equal(movingOf(harness), 1, '80 % of the disk are used, and each copy adds 3 %');
  assert.match(
    harness.controller.healingObstacle ?? '',
    /^2 partitions keep replicas on dead brokers: .* to more than 85 %/,
  );
  await harness.catchUp('a');
  fill(harness, 170, 30);
  await harness.pass(90_000);
  assert.equal(movingOf(harness), 0, 'the finished copy uses the room that was reserved for it');
  fill(harness, 400, 30);
  await harness.pass(90_000);
  assert.equal(movingOf(harness), 2);
  assert.equal(harness.controller.healingObstacle, undefined);
});

test('a broker that does not report its disk usage gets no copies, unless there is no limit', async () => {
  const answers = {
    'no answer': () => new Failure(Errors.NETWORK_EXCEPTION, 'no answer'),
    'no numbers': () => ({
      directories: [{ totalBytes: -1, usableBytes: -1 }],
      logBytes: new Map([['a-0', 5]]),
    }),
    'no directory': () => ({ directories: [], logBytes: new Map([['a-0', 5]]) }),
  };
  for (const [what, answer] of Object.entries(answers)) {
    for (const settings of [[], ['self.healing.max.disk.usage=1']]) {
      const harness = await clusterOf(NO_RACKS, settings);
      const { disks } = harness;
      harness.disks = (broker, logs) => (broker === 4 ? answer() : disks(broker, logs));
      await harness.createAssigned('a', [[1, 2, 3]]);
      harness.kill(3);
      await harness.pass(DEAD_MS + 20_000);
      assert.equal(movingOf(harness), settings.length, what);
      const obstacle = harness.controller.healingObstacle;
      if (settings.length > 0) assert.equal(obstacle, undefined, what);
      else assert.match(obstacle ?? '', /a replica on dead brokers: .* do not report their disk usage/, what);
    }
  }
});

test('a broker gets no copies into the room that its unfinished replicas will need', async () => {
  const harness = await clusterOf({ 1: undefined, 2: undefined, 3: undefined, 4: undefined, 5: undefined }, [
    'self.healing.fill.enable=false',
  ]);
  fill(harness, 800, 500);
  await harness.createAssigned('b', [[1, 2, 4]]);
  await harness.createAssigned('a', [[1, 2, 3]]);
  harness.kill(4);
  await harness.pass(3000);
  await harness.start([4]);
  harness.kill(3);
  harness.kill(5);
  await harness.pass(DEAD_MS + 20_000);
  assert.equal(movingOf(harness), 0, 'b-0 will need 500 of the 650 usable bytes');
  await harness.catchUp('b');
  await harness.pass(70_000);
  assert.equal(movingOf(harness), 1);
});

test('new topics prefer emptier disks, spread evenly over similar ones, and are never refused for full disks', async () => {
  const harness = await clusterOf({ 1: undefined, 2: undefined, 3: undefined, 4: undefined });
  const usedBytes = [0, 100, 250, 500, 990];
  harness.disks = broker => ({
    directories: [{ totalBytes: 1000, usableBytes: 1000 - usedBytes[broker]! }],
    logBytes: new Map(),
  });
  await harness.pass(70_000);
  await harness.createTopics([{ name: 'two', numPartitions: 10, replicationFactor: 2 }]);
  const countOf = (id: number) =>
    replicasOf(harness, 'two').filter(replicas => replicas.includes(id as never)).length;
  assert.deepEqual([1, 2, 3, 4].map(countOf), [10, 10, 0, 0]);
  const [three, four] = await harness.createTopics([
    { name: 'three', numPartitions: 2, replicationFactor: 3 },
    { name: 'four', replicationFactor: 4 },
  ]);
  assert.deepEqual([three?.errorCode, four?.errorCode], [0, 0]);
  assert.deepEqual(
    replicasOf(harness, 'three').map(replicas => replicas.toSorted()),
    [
      [1, 2, 3],
      [1, 2, 3],
    ],
  );
});

test('a move whose target dies is given up, and the replica is rebuilt on another broker', async () => {
  const harness = await clusterOf({ ...NO_RACKS, 5: undefined }, ['self.healing.concurrent.moves=1']);
  await harness.createAssigned('a', [[1, 2, 3]]);
  harness.kill(3);
  await harness.pass(DEAD_MS + 6000);
  const target = movesOf(harness, 'a')[0]![1]![0]!;
  harness.kill(target);
  await harness.pass(DEAD_MS + 8000);
  assert.deepEqual(movesOf(harness, 'a'), [[[3], [target === 4 ? 5 : 4]]]);
});

test('a dead target stays while its partition has no leader, since it may have the last copy', async () => {
  const harness = await clusterOf(NO_RACKS);
  await harness.createAssigned('a', [[1, 2, 3]]);
  harness.kill(3);
  await harness.pass(DEAD_MS + 6000);
  for (const id of [4, 2, 1]) harness.kill(id);
  await harness.pass(DEAD_MS + 8000);
  assert.deepEqual(movesOf(harness, 'a'), [[[3], [4]]]);
});

test('a move ends, and the next begins, after an unclean election of its target', async () => {
  const harness = await clusterOf(NO_RACKS, ['unclean.leader.election.enable=true']);
  await harness.createAssigned('a', [[1, 2]]);
  harness.kill(2);
  await harness.pass(DEAD_MS + 6000);
  const target = movesOf(harness, 'a')[0]![1]![0]!;
  harness.kill(1);
  await harness.pass(DEAD_MS + 8000);
  assert.equal(harness.partition('a').leader, target);
  assert.deepEqual(movesOf(harness, 'a'), [[[1], [target === 3 ? 4 : 3]]]);
});

test('a move to fewer replicas ends after an unclean election of its target', async () => {
  const harness = await clusterOf(NO_RACKS, ['unclean.leader.election.enable=true']);
  await harness.createAssigned('a', [[1, 2]]);
  const topics = [{ name: 'a', partitions: [{ partitionIndex: 0, replicas: [3] }] }];
  await harness.controller.alterPartitionReassignments(
    request(AlterPartitionReassignmentsRequest, { topics }),
  );
  harness.kill(1);
  harness.kill(2);
  await harness.pass(DEAD_MS + 8000);
  assert.deepEqual([harness.partition('a').leader, harness.partition('a').replicas], [3, [3]]);
});

test('a move to fewer replicas does not wait for a dead one that it keeps', async () => {
  for (const [dead, expected] of [
    [[2], [1, 3]],
    [
      [2, 3],
      [1, 4],
    ],
  ] as const) {
    const harness = await clusterOf(NO_RACKS);
    await harness.createAssigned('a', [[1, 2, 3]]);
    for (const id of dead) harness.kill(id);
    await harness.pass(5000);
    const topics = [{ name: 'a', partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }];
    await harness.controller.alterPartitionReassignments(
      request(AlterPartitionReassignmentsRequest, { topics }),
    );
    await harness.pass(DEAD_MS + 8000);
    await harness.catchUp('a');
    assert.deepEqual([replicasOf(harness, 'a'), movesOf(harness, 'a')], [[expected], [[[], []]]]);
  }
});

/** A cluster with the catalog of the tier, by default on broker 3 alone, and the topic `tiered`. */
async function clusterWithCatalog(limit: number, tiered: number[][], catalog = [3]): Promise<Harness> {
  const harness = await clusterOf({}, [
    `self.healing.concurrent.moves=${limit}`,
    'remote.log.storage.system.enable=true',
    'remote.log.storage.url=s3://tier',
  ]);
  await harness.start([1, 2, 3, 4], { release: OWN_RELEASE });
  await harness.createAssigned('__remote_log_metadata', [catalog], {
    'min.insync.replicas': String(catalog.length),
    'retention.ms': '-1',
    'retention.bytes': '-1',
  });
  await harness.createAssigned('tiered', tiered, { 'remote.storage.enable': 'true' });
  return harness;
}

const leaversOf = (harness: Harness, topic: string) => movesOf(harness, topic).map(([from]) => from);

test('moves that wait for the catalog of the tier hold up no other rebuild', async () => {
  const harness = await clusterWithCatalog(1, [
    [1, 3],
    [2, 3],
  ]);
  await harness.createAssigned('plain', [[1, 2, 3]]);
  harness.kill(3);
  await harness.pass(DEAD_MS + 9000);
  assert.deepEqual(movesOf(harness, 'plain'), [[[3], [4]]]);
  assert.deepEqual(leaversOf(harness, 'tiered'), [[3], []]);
});

test('a catalog with too few in-sync replicas is rebuilt while moves wait for it', async () => {
  const harness = await clusterWithCatalog(1, [[2, 1]], [4, 3]);
  harness.kill(1);
  await harness.pass(DEAD_MS + 9000);
  assert.deepEqual(leaversOf(harness, 'tiered'), [[1]]);
  harness.kill(harness.partition('tiered').addingReplicas[0] === 3 ? 4 : 3);
  await harness.pass(DEAD_MS + 9000);
  assert.deepEqual(harness.partition('__remote_log_metadata').addingReplicas, [2]);
});

test('moves that wait for the catalog of the tier keep to the limit', async () => {
  const harness = await clusterWithCatalog(2, [
    [2, 3],
    [1, 2],
    [2, 1],
  ]);
  harness.kill(3);
  await harness.pass(DEAD_MS + 9000);
  assert.deepEqual(leaversOf(harness, 'tiered'), [[3], [], []]);
  harness.kill(1);
  await harness.pass(DEAD_MS + 9000);
  assert.equal(leaversOf(harness, 'tiered').flat().length, 2);
});
