import assert from 'node:assert/strict';
import { test } from 'node:test';
import { STATUS } from '../../../src/group/streams/status.ts';
import { GROUP, GroupWorld } from '../group_world.ts';
import {
  createMissing,
  StreamsClient,
  settle,
  statusesOf,
  subtopology,
  topicInfo,
  WORD_COUNT,
} from './streams_client.ts';

const ALL_TASKS = ['0_0', '0_1', '0_2', '0_3', '1_0', '1_1', '1_2', '1_3'];

const tasksOf = (...clients: readonly StreamsClient[]) => clients.flatMap(({ active }) => [...active]).sort();

test('a group gets its tasks when its internal topics exist and the initial delay is over', async () => {
  const world = await GroupWorld.start();
  const client = new StreamsClient(world, { id: 'a' });
  const first = await client.beat();
  assert.deepEqual(statusesOf(first), [STATUS.ASSIGNMENT_DELAYED, STATUS.MISSING_INTERNAL_TOPICS]);
  assert.deepEqual(
    client.missing.map(({ name, partitions }) => [name, partitions]),
    [
      ['words', 4],
      ['counts', 4],
    ],
  );
  createMissing(world, client);
  assert.deepEqual(statusesOf(await client.beat()), [STATUS.ASSIGNMENT_DELAYED]);
  assert.deepEqual(tasksOf(client), []);
  await world.time.advance(3_000);
  assert.deepEqual(statusesOf(await client.beat()), []);
  assert.deepEqual(tasksOf(client), ALL_TASKS);
});

test('members share the tasks, and go on with those of one that left', async () => {
  const world = await GroupWorld.start();
  const [first, second] = ['a', 'b'].map(id => new StreamsClient(world, { id })) as [
    StreamsClient,
    StreamsClient,
  ];
  await settle(world, first);
  assert.deepEqual(tasksOf(first), ALL_TASKS);
  await settle(world, first, second);
  assert.deepEqual([first.active.size, second.active.size], [4, 4]);
  assert.deepEqual(tasksOf(first, second), ALL_TASKS);
  await first.leave();
  await settle(world, second);
  assert.deepEqual(tasksOf(second), ALL_TASKS);
});

test('standby tasks are in other processes than the active ones, and take over', async () => {
  const world = await GroupWorld.start();
  world.groupConfigs = new Map([['streams.num.standby.replicas', '1']]);
  const clients = ['a', 'b'].map(id => new StreamsClient(world, { id }));
  await settle(world, ...clients);
  const [first, second] = clients as [StreamsClient, StreamsClient];
  const stateful = (names: Iterable<string>) => [...names].filter(name => name.startsWith('1_')).sort();
  assert.deepEqual(stateful(first.active), [...second.standby].sort());
  assert.deepEqual(stateful(second.active), [...first.standby].sort());
  await first.leave();
  await settle(world, second);
  assert.deepEqual(tasksOf(second), ALL_TASKS);
  assert.equal(second.standby.size, 0);
});

test('the group goes on at the next coordinator', async () => {
  const world = await GroupWorld.start();
  const clients = ['a', 'b'].map(id => new StreamsClient(world, { id }));
  await settle(world, ...clients);
  const before = clients.map(client => [...client.active].sort());
  const epochs = clients.map(({ epoch }) => epoch);
  await world.restart();
  await settle(world, ...clients);
  assert.deepEqual(
    clients.map(client => [...client.active].sort()),
    before,
  );
  assert.deepEqual(
    clients.map(({ epoch }) => epoch),
    epochs,
  );
});

test('a missing source topic and wrong numbers of partitions are told, and end when somebody corrects them', async () => {
  const world = await GroupWorld.start();
  const topology = {
    epoch: 0,
    subtopologies: [
      subtopology('0', {
        sourceTopics: ['events', 'others'],
        copartitionGroups: [{ sourceTopics: [0, 1], sourceTopicRegex: [], repartitionSourceTopics: [] }],
      }),
    ],
  };
  const client = new StreamsClient(world, { id: 'a', topology });
  await settle(world, client);
  assert.deepEqual(statusesOf(await client.beat()), [STATUS.MISSING_SOURCE_TOPICS]);
  world.topics.set('others', 'T1000000000000000000AA');
  world.partitionCounts.set('others', 3);
  world.coordinator.topicsChanged();
  assert.deepEqual(statusesOf(await client.beat()), [STATUS.INCORRECTLY_PARTITIONED_TOPICS]);
  world.partitionCounts.set('others', 4);
  world.coordinator.topicsChanged();
  await client.beat();
  assert.deepEqual(tasksOf(client), ['0_0', '0_1', '0_2', '0_3']);
});

test('a member that missed a response learns of its tasks again', async () => {
  const world = await GroupWorld.start({});
  world.groupConfigs = new Map([['streams.initial.rebalance.delay.ms', '0']]);
  const client = new StreamsClient(world, { id: 'a' });
  await client.beat();
  createMissing(world, client);
  // The response with the tasks is lost.
  await client.send();
  await client.beat({ activeTasks: [], standbyTasks: [], warmupTasks: [] });
  assert.deepEqual(tasksOf(client), ALL_TASKS);
});

test('a member goes on after several lost responses', async () => {
  const world = await GroupWorld.start();
  const clients = ['a', 'b', 'c'].map(id => new StreamsClient(world, { id }));
  const [first, second, third] = clients as [StreamsClient, StreamsClient, StreamsClient];
  await settle(world, first, second, third);
  await third.leave();
  await second.leave();
  for (let round = 0; round < 3; round++) {
    await world.time.advance(1_000);
    // The client says again what it has when it got no response.
    assert.ok(typeof (await first.send(first.tasks)) !== 'string');
    const joining = new StreamsClient(world, { id: `${round}` });
    await joining.beat();
    await joining.leave();
  }
  await first.beat(first.tasks);
  await settle(world, first);
  assert.deepEqual(tasksOf(first), ALL_TASKS);
});

test('one member can ask all others to stop', async () => {
  const world = await GroupWorld.start();
  const clients = ['a', 'b'].map(id => new StreamsClient(world, { id }));
  await settle(world, ...clients);
  await clients[0]!.beat({ shutdownApplication: true });
  assert.deepEqual(statusesOf(await clients[1]!.beat()), [STATUS.SHUTDOWN_APPLICATION]);
  for (const client of clients) await client.leave();
  const next = new StreamsClient(world, { id: 'c' });
  await next.beat();
  assert.ok(!statusesOf(await next.beat()).includes(STATUS.SHUTDOWN_APPLICATION));
});

test('members learn which partitions each endpoint serves', async () => {
  const world = await GroupWorld.start();
  const endpoint = { host: 'first', port: 8080 };
  const clients = [
    new StreamsClient(world, { id: 'a', endpoint }),
    new StreamsClient(world, { id: 'b' }),
  ] as const;
  await settle(world, ...clients);
  const told = await clients[1].beat({ endpointInformationEpoch: -1 });
  const [served] = told.partitionsByUserEndpoint!;
  assert.deepEqual(served!.userEndpoint, endpoint);
  const partitions = served!.activePartitions.flatMap(each => each.partitions);
  assert.equal(partitions.length, clients[0].active.size);
  assert.equal((await clients[1].beat()).partitionsByUserEndpoint, null);
});

test('another topology is refused, and an older one gets no tasks', async () => {
  const world = await GroupWorld.start();
  const first = new StreamsClient(world, { id: 'a', topology: { ...WORD_COUNT, epoch: 1 } });
  await settle(world, first);
  const other = { epoch: 1, subtopologies: [subtopology('0', { sourceTopics: ['events'] })] };
  assert.equal(await new StreamsClient(world, { id: 'b', topology: other }).send(), 'INVALID_REQUEST');
  const older = new StreamsClient(world, { id: 'c', topology: { ...other, epoch: 0 } });
  await settle(world, first, older);
  assert.deepEqual(statusesOf(await older.beat()), [STATUS.STALE_TOPOLOGY]);
  assert.deepEqual([first.active.size, older.active.size], [8, 0]);
});

test('a static member comes back to its tasks, which nobody else gets meanwhile', async () => {
  const world = await GroupWorld.start();
  const stays = new StreamsClient(world, { id: 'a' });
  const returns = new StreamsClient(world, { id: 'b', instance: 'i' });
  await settle(world, stays, returns);
  const tasks = [...returns.active].sort();
  assert.equal(await new StreamsClient(world, { id: 'c', instance: 'i' }).send(), 'UNRELEASED_INSTANCE_ID');
  await returns.send({ memberEpoch: -2, activeTasks: null, standbyTasks: null, warmupTasks: null });
  await settle(world, stays);
  assert.equal(stays.active.size, 4);
  const next = new StreamsClient(world, { id: 'c', instance: 'i' });
  await next.beat();
  assert.deepEqual([...next.active].sort(), tasks);
});

test('a member without heartbeats, and one that does not give up its tasks, are removed', async () => {
  const world = await GroupWorld.start();
  const [slow, second] = ['a', 'b'].map(id => new StreamsClient(world, { id })) as [
    StreamsClient,
    StreamsClient,
  ];
  await settle(world, slow);
  await second.beat();
  await world.time.advance(1_000);
  await second.beat();
  for (let round = 0; round < 31; round++) {
    await world.time.advance(1_000);
    // It keeps all tasks, whatever it is told.
    if (round < 29) await slow.send();
    await second.beat();
  }
  assert.equal(await slow.send(), 'UNKNOWN_MEMBER_ID');
  await settle(world, second);
  assert.deepEqual(tasksOf(second), ALL_TASKS);
  await world.time.advance(46_000);
  assert.equal(await second.send(), 'UNKNOWN_MEMBER_ID');
});

test('an empty classic group becomes a streams group and back, with its offsets', async () => {
  const world = await GroupWorld.start();
  await world.commit();
  const client = new StreamsClient(world, { id: 'a' });
  await settle(world, client);
  assert.equal(await world.committed(), 42);
  assert.equal((await world.join()).value!.errorCode, 23);
  await client.leave();
  await world.stable({});
  assert.equal(await world.committed(), 42);
  assert.equal(await client.send(), 'UNKNOWN_MEMBER_ID');
  assert.equal(await new StreamsClient(world, { id: 'b' }).send(), 'GROUP_ID_NOT_FOUND');
  await world.restart();
  assert.equal(await world.state(), 'Stable');
});

test('commits are judged by the epoch of the active task', async () => {
  const world = await GroupWorld.start();
  const [first, second] = ['a', 'b'].map(id => new StreamsClient(world, { id })) as [
    StreamsClient,
    StreamsClient,
  ];
  await settle(world, first);
  const before = first.epoch;
  await settle(world, first, second);
  const commit = (client: StreamsClient, generationId: number) =>
    world.commit({ member: { memberId: client.id, generationId } as never, version: 9 });
  const [owner, other] = first.active.has('0_0') ? [first, second] : [second, first];
  assert.equal(await commit(owner, owner.epoch), 'NONE');
  assert.equal(await commit(first, before), owner === first ? 'NONE' : 'STALE_MEMBER_EPOCH');
  assert.equal(await commit(other, other.epoch - 1), 'STALE_MEMBER_EPOCH');
  assert.equal(await commit(owner, owner.epoch + 1), 'STALE_MEMBER_EPOCH');
});

test('requests that can not be right are refused', async () => {
  const world = await GroupWorld.start();
  const client = new StreamsClient(world, { id: 'a' });
  const refused = async (change: Parameters<StreamsClient['send']>[0]) => await client.send(change);
  assert.equal(await refused({ memberId: '' }), 'INVALID_REQUEST');
  assert.equal(await refused({ topology: null }), 'INVALID_REQUEST');
  assert.equal(await refused({ rebalanceTimeoutMs: -1 }), 'INVALID_REQUEST');
  assert.equal(await refused({ activeTasks: null }), 'INVALID_REQUEST');
  assert.equal(await refused({ activeTasks: [{ subtopologyId: '0', partitions: [1] }] }), 'INVALID_REQUEST');
  const tooMany = { subtopologyId: '0', partitions: Array.from({ length: 20_001 }, (_, at) => at) };
  assert.equal(await refused({ memberEpoch: 1, topology: null, activeTasks: [tooMany] }), 'INVALID_REQUEST');
  assert.equal(await refused({ memberEpoch: 1, topology: null }), 'UNKNOWN_MEMBER_ID');
  const topologies = [
    [subtopology('0', { sourceTopics: ['events'], stateChangelogTopics: [topicInfo('state', 3)] })],
    [subtopology('0', { sourceTopics: ['events'], repartitionSourceTopics: [topicInfo('unwritten')] })],
    [
      subtopology('0', { repartitionSourceTopics: [topicInfo('x')], repartitionSinkTopics: ['y'] }),
      subtopology('1', { repartitionSourceTopics: [topicInfo('y')], repartitionSinkTopics: ['x'] }),
    ],
    [subtopology('0', {})],
    [subtopology('0', { sourceTopics: ['events'] }), subtopology('0', { sourceTopics: ['events'] })],
    [subtopology('0', { sourceTopics: Array.from({ length: 60_000 }, (_, at) => `topic-${at}`) })],
    Array.from({ length: 501 }, (_, at) => subtopology(`${at}`, { sourceTopics: ['events'] })),
    Array.from({ length: 2 }, (_, at) =>
      subtopology(`${at}`, {
        sourceTopics: ['events'],
        repartitionSinkTopics: ['x'],
        repartitionSourceTopics: [topicInfo('x', 10_001)],
      }),
    ),
  ];
  for (const subtopologies of topologies) {
    assert.equal(await refused({ topology: { epoch: 0, subtopologies } }), 'STREAMS_INVALID_TOPOLOGY');
  }
  assert.deepEqual(await world.coordinator.list([], []), []);
  await client.beat();
  const [listed] = (await world.coordinator.list([], ['streams'])) as readonly { groupId: string }[];
  assert.equal(listed!.groupId, GROUP);
});
