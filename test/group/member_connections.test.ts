import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { settle, TestConsumer } from './consumer_member.ts';
import { errorOf, GROUP, GroupWorld } from './group_world.ts';
import { TestSharer } from './share/share_member.ts';
import { StreamsClient } from './streams/streams_client.ts';

const TIMEOUT_MS = 2_000;
const BY_CLIENT = true;

async function start(): Promise<GroupWorld> {
  const world = await GroupWorld.start();
  world.groupConfigs = new Map([['disconnect.timeout.ms', String(TIMEOUT_MS)]]);
  return world;
}

const use = (world: GroupWorld, memberId: string, connection: string) =>
  world.coordinator.connectionUsed({ groupId: GROUP, memberId }, connection);
const close = (world: GroupWorld, connection: string, isByClient = BY_CLIENT) =>
  world.coordinator.connectionClosed(connection, isByClient);
const has = (world: GroupWorld, memberId: string): boolean =>
  [...world.coordinator.shards[0]!.groups].some(group => group.instanceIdOf(memberId) !== undefined);

/** Each adds a member, and returns its id. */
const KINDS: Record<string, (world: GroupWorld, instance?: string) => Promise<string>> = {
  classic: async (world, instance) => (await world.stable(instance ? { instance } : {}))[0]!.memberId,
  async consumer(world, instance) {
    await new TestConsumer(world, { id: 'a', ...(instance && { instance }) }).beat();
    return 'a';
  },
  async streams(world, instance) {
    await new StreamsClient(world, { id: 'a', ...(instance && { instance }) }).beat();
    return 'a';
  },
  async share(world) {
    await new TestSharer(world, 'a').beat();
    return 'a';
  },
};

for (const [kind, add] of Object.entries(KINDS)) {
  test(`a member of a ${kind} group is removed when it has closed its connection and stays away`, async () => {
    const world = await start();
    const id = await add(world);
    use(world, id, 'one');
    close(world, 'one');
    await world.time.advance(TIMEOUT_MS - 1);
    assert.ok(has(world, id));
    await world.time.advance(2);
    assert.ok(!has(world, id));
  });

  if (kind === 'share') continue;
  test(`a static member of a ${kind} group keeps its session`, async () => {
    const world = await start();
    const id = await add(world, 'instance');
    use(world, id, 'one');
    close(world, 'one');
    await world.time.advance(2 * TIMEOUT_MS);
    assert.ok(has(world, id));
  });
}

const REASONS_TO_STAY: Record<string, (world: GroupWorld, id: string) => unknown> = {
  'the setting is off': world => {
    world.groupConfigs = new Map();
    close(world, 'one');
  },
  'the setting is turned off meanwhile': world => {
    close(world, 'one');
    world.groupConfigs = new Map();
  },
  'the broker has closed the connection': world => close(world, 'one', !BY_CLIENT),
  'the broker has closed one of its connections': (world, id) => {
    use(world, id, 'two');
    close(world, 'one', !BY_CLIENT);
    close(world, 'two');
  },
  'it has another connection': (world, id) => {
    use(world, id, 'two');
    close(world, 'one');
  },
  'it returns in time': async (world, id) => {
    close(world, 'one');
    await world.time.advance(TIMEOUT_MS - 1);
    use(world, id, 'two');
  },
  'the coordinator has changed': async world => {
    await world.lead();
    close(world, 'one');
  },
};

for (const [reason, happen] of Object.entries(REASONS_TO_STAY)) {
  test(`a member stays if ${reason}`, async () => {
    const world = await start();
    const id = await KINDS['consumer']!(world);
    use(world, id, 'one');
    await happen(world, id);
    await world.time.advance(5 * TIMEOUT_MS);
    assert.ok(has(world, id));
  });
}

test('the others get the partitions of a removed member, whose commits are refused', async () => {
  const world = await start();
  const [gone, other] = await world.stable({}, {});
  use(world, gone!.memberId, 'one');
  close(world, 'one');
  await world.time.advance(TIMEOUT_MS);
  assert.equal(await world.heartbeat(other!), 'REBALANCE_IN_PROGRESS');
  assert.equal(await world.commit({ member: gone! }), 'UNKNOWN_MEMBER_ID');
  const joined = await world.join({ memberId: other!.memberId });
  assert.deepEqual(
    joined.value?.members.map(({ memberId }) => memberId),
    [other!.memberId],
  );
});

test('a member whose join waits is removed too', async () => {
  const world = await start();
  const [leader] = await world.stable({}, {});
  const join = await world.join({ memberId: leader!.memberId });
  use(world, leader!.memberId, 'one');
  close(world, 'one');
  await world.time.advance(TIMEOUT_MS);
  assert.equal(errorOf(join.value!), 'UNKNOWN_MEMBER_ID');
});

test('a removal that cannot be stored is repeated', async () => {
  const world = await start();
  const [gone, other] = ['a', 'b'].map(id => new TestConsumer(world, { id }));
  await settle(world, gone!, other!);
  use(world, 'a', 'one');
  close(world, 'one');
  world.log.refusal = new Failure(Errors.NOT_ENOUGH_REPLICAS, 'too few replicas');
  await world.time.advance(2 * TIMEOUT_MS);
  world.log.refusal = undefined;
  await settle(world, other!);
  assert.deepEqual(other!.partitions, [0, 1, 2, 3]);
});

test('a member gets its time again if the coordinator stood still', async () => {
  const world = await start();
  const id = await KINDS['consumer']!(world);
  use(world, id, 'one');
  close(world, 'one');
  const monotonicMs = world.clock.monotonicMs.bind(world.clock);
  world.clock.monotonicMs = () => monotonicMs() + TIMEOUT_MS;
  await world.time.advance(2 * TIMEOUT_MS - 1);
  assert.ok(has(world, id));
  await world.time.advance(2);
  assert.ok(!has(world, id));
});

test('members are still noticed after hundreds of former ones on their connection', async () => {
  const world = await start();
  await new TestConsumer(world, { id: 'first' }).beat();
  use(world, 'first', 'one');
  for (let at = 0; at < 300; at++) {
    const consumer = new TestConsumer(world, { id: `passing ${at}` });
    await consumer.beat();
    use(world, consumer.id, 'one');
    await consumer.leave();
  }
  close(world, 'one');
  await world.time.advance(TIMEOUT_MS + 1);
  assert.ok(!has(world, 'first'));
});
