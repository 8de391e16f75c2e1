import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JoinResponse } from '../../src/group/classic/classic_responses.ts';
import type { BrokerServices } from '../../src/handlers/broker_services.ts';
import { ofMember } from '../../src/handlers/groups/of_member.ts';
import type { RequestContext } from '../../src/handlers/request_context.ts';
import { JoinGroup } from '../../src/messages/11_join_group.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { GROUPS } from '../../src/node/features/groups.ts';
import { errorOf, GROUP, GroupWorld, REBALANCE_MS, SESSION_MS } from './group_world.ts';

test('members get their assignment when it is committed', async () => {
  const world = await GroupWorld.start({ groupInitialRebalanceDelayMs: 0 });
  const { value: member } = await world.join();
  world.log.commitsAtOnce = false;
  const synced = await world.sync(member!, { assigned: [member!.memberId] });
  assert.ok(synced.isWaiting);
  world.log.commit();
  await world.settle();
  assert.equal(synced.value?.assignment.toString(), `to ${member!.memberId}`);
});

test('all waiting members fail and rebalance when their assignment cannot be written', async () => {
  const cases: [number, string][] = [
    [Errors.NOT_ENOUGH_REPLICAS, 'COORDINATOR_NOT_AVAILABLE'],
    [Errors.NOT_LEADER_OR_FOLLOWER, 'NOT_COORDINATOR'],
    [Errors.MESSAGE_TOO_LARGE, 'UNKNOWN_SERVER_ERROR'],
  ];
  for (const [refused, told] of cases) {
    const world = await GroupWorld.start({ groupInitialRebalanceDelayMs: 1_000 });
    const joins = [await world.join(), await world.join()];
    await world.time.advance(2_000);
    const [leader, follower] = joins.map(({ value }) => value!);
    const waits = await world.sync(follower!);
    world.log.refusal = new Failure(refused as never, 'refused');
    const leads = await world.sync(leader!, { assigned: [leader!.memberId, follower!.memberId] });
    assert.deepEqual([errorOf(waits.value!), errorOf(leads.value!)], [told, told]);
    world.log.refusal = undefined;
    assert.equal(await world.state(), 'PreparingRebalance');
    const again = [
      await world.join({ memberId: leader!.memberId }),
      await world.join({ memberId: follower!.memberId }),
    ];
    assert.deepEqual(
      again.map(({ value }) => value?.generationId),
      [2, 2],
    );
  }
});

test('SyncGroup fails when the assignment is not committed in time', async () => {
  const world = await GroupWorld.start({ groupInitialRebalanceDelayMs: 0 });
  const { value: member } = await world.join();
  world.log.commitsAtOnce = false;
  const synced = await world.sync(member!, { assigned: [member!.memberId] });
  await world.time.advance(5_000);
  assert.equal(errorOf(synced.value!), 'COORDINATOR_NOT_AVAILABLE');
});

test('a group does not exist if its first record is refused, and its first member fails to join', async () => {
  const world = await GroupWorld.start();
  world.log.refusal = new Failure(Errors.NOT_ENOUGH_REPLICAS, 'refused');
  const joined = await world.join();
  assert.equal(errorOf(joined.value!), 'COORDINATOR_NOT_AVAILABLE');
  world.log.refusal = undefined;
  assert.equal(await world.state(), 'Dead');
  const [member] = await world.stable({});
  assert.equal(member!.generationId, 1);
});

test('a static member keeps its old id when its new one cannot be written', async () => {
  const world = await GroupWorld.start();
  const [member] = await world.stable({ instance: 'i1' });
  world.log.refusal = new Failure(Errors.NOT_ENOUGH_REPLICAS, 'refused');
  const back = await world.join({ instance: 'i1' });
  assert.equal(errorOf(back.value!), 'COORDINATOR_NOT_AVAILABLE');
  world.log.refusal = undefined;
  assert.equal(await world.heartbeat(member!, { instance: 'i1' }), 'NONE');
});

test('the record of an empty group is written again after the log refused it', async () => {
  const world = await GroupWorld.start();
  const [one] = await world.stable({}, { sessionMs: 60_000 });
  await world.leave(one!.memberId);
  // The other member does not rejoin either.
  await world.time.advance(REBALANCE_MS - 1);
  assert.equal(await world.state(), 'PreparingRebalance');
  world.log.refusal = new Failure(Errors.NOT_ENOUGH_REPLICAS, 'refused');
  await world.time.advance(1);
  assert.equal(await world.state(), 'Empty');
  world.log.refusal = undefined;
  await world.time.advance(1_000);
  await world.restart();
  assert.equal(await world.state(), 'Empty');
});

test('waiting requests fail with NOT_COORDINATOR when the partition moves to another broker', async () => {
  const world = await GroupWorld.start();
  const [one, two] = await world.stable({}, {});
  const joins = await world.join();
  world.resign();
  await world.settle();
  assert.equal(errorOf(joins.value!), 'NOT_COORDINATOR');
  assert.equal(await world.heartbeat(one!), 'NOT_COORDINATOR');
  assert.equal(await world.commit({ member: two! }), 'NOT_COORDINATOR');

  const other = await GroupWorld.start({ groupInitialRebalanceDelayMs: 1_000 });
  const members = [await other.join(), await other.join()];
  await other.time.advance(2_000);
  const waits = await other.sync(members[1]!.value!);
  other.coordinator.close();
  await other.settle();
  assert.equal(errorOf(waits.value!), 'NOT_COORDINATOR');
});

test('the next coordinator has the members, assignments and offsets of stable groups', async () => {
  const world = await GroupWorld.start();
  const members = [{ instance: 'i1' }, {}];
  const [one, two] = await world.stable(...members);
  await world.commit({ member: one! });
  await world.commit({ group: 'simple' });
  const before = await world.describe();
  await world.restart();
  assert.deepEqual(await world.describe(), before);
  assert.equal(before.groupState, 'Stable');
  assert.deepEqual([await world.committed(), await world.committed('events', 'simple')], [42, 42]);
  assert.equal(await world.state('simple'), 'Empty');
  assert.equal(await world.heartbeat(one!, { instance: 'i1' }), 'NONE');
  assert.equal((await world.sync(two!)).value?.assignment.toString(), `to ${two!.memberId}`);
  // Session timeouts restart at the new coordinator.
  await world.time.advance(SESSION_MS - 1);
  assert.equal(await world.heartbeat(two!), 'NONE');
  await world.time.advance(1);
  assert.equal(await world.heartbeat(two!), 'REBALANCE_IN_PROGRESS');
});

test('members have to begin an unfinished rebalance again at the next coordinator', async () => {
  const world = await GroupWorld.start();
  const [one, two] = await world.stable({}, {});
  await world.join({ memberId: one!.memberId });
  await world.restart();
  assert.equal(await world.state(), 'Stable');
  const again = [
    await world.join({ memberId: one!.memberId }),
    await world.join({ memberId: two!.memberId }),
  ];
  assert.deepEqual(
    again.map(({ value }) => value?.generationId),
    [2, 2],
  );
});

test('deleted groups and offsets stay deleted after a restart', async () => {
  const world = await GroupWorld.start();
  await world.commit();
  const [deleted] = await world.time.run(world.coordinator.delete([GROUP]));
  assert.equal(errorOf(deleted!), 'NONE');
  await world.restart();
  assert.equal(await world.state(), 'Dead');
  assert.equal(await world.committed(), -1);
});

test('a group above a reduced group.max.size rebalances when it is loaded', async () => {
  const world = await GroupWorld.start();
  await world.stable({}, {}, {});
  world.settings = { ...world.settings, groupMaxSize: 2 };
  await world.restart();
  assert.equal(await world.state(), 'PreparingRebalance');
});

test('heartbeats succeed while groups are loaded, and other requests are refused as retriable', async () => {
  const world = await GroupWorld.start();
  const [one] = await world.stable({});
  let open = () => {};
  world.log.readGate = new Promise(resolve => {
    open = resolve;
  });
  await world.restart();
  assert.equal(await world.heartbeat(one!), 'NONE');
  assert.equal(await world.commit({ member: one! }), 'COORDINATOR_LOAD_IN_PROGRESS');
  assert.equal(errorOf((await world.join()).value!), 'COORDINATOR_LOAD_IN_PROGRESS');
  const listed = await world.time.run(world.coordinator.list([], []));
  assert.ok(listed instanceof Failure && listed.code === Errors.COORDINATOR_LOAD_IN_PROGRESS);
  open();
  await world.settle();
  assert.equal(await world.commit({ member: one! }), 'NONE');
});

test("a member's request waits for its group to be loaded, but only for a moment", async () => {
  const world = await GroupWorld.start();
  const [one] = await world.stable({});
  let open = () => {};
  world.log.readGate = new Promise(resolve => {
    open = resolve;
  });
  await world.restart();
  const answers: string[] = [];
  const ask = async () => {
    const groups = world.coordinator;
    const request = { groupId: GROUP, memberId: one!.memberId };
    const describe = ofMember(() => groups.describe([GROUP], false));
    const [group] = await describe(request, { client: { connectionId: 'a' } } as RequestContext, { groups });
    answers.push(errorOf(group!)!);
  };
  void ask();
  await world.time.advance(400);
  void ask();
  assert.deepEqual(answers, []);
  await world.time.advance(200);
  assert.deepEqual(answers, ['COORDINATOR_LOAD_IN_PROGRESS']);
  open();
  await world.settle();
  assert.deepEqual(answers, ['COORDINATOR_LOAD_IN_PROGRESS', 'NONE']);
});

test("a member's join waits for a load for up to its rebalance timeout or 20 s, but a newcomer's does not", async () => {
  const world = await GroupWorld.start();
  const [member] = await world.stable({});
  let open = () => {};
  world.log.readGate = new Promise(resolve => {
    open = resolve;
  });
  await world.restart();
  const { handle } = GROUPS.apis.find(({ api }) => api === JoinGroup)!;
  const services = { groups: world.coordinator, authorizer: { isEnabled: false } } as BrokerServices;
  const context = { apiVersion: 3, clientId: 'client', client: { connectionId: 'a' } } as RequestContext;
  const startMs = world.time.nowMs;
  const answers: string[] = [];
  const join = async (rebalanceTimeoutMs: number, memberId = member!.memberId) => {
    const request = {
      groupId: GROUP,
      memberId,
      groupInstanceId: null,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs,
      reason: null,
    };
    const response = (await handle(request, context, services)) as JoinResponse;
    answers.push(`${errorOf(response)} at ${world.time.nowMs - startMs}`);
  };
  void join(REBALANCE_MS, '');
  // Version 0 has only a session timeout.
  for (const rebalanceTimeoutMs of [3_000, -1, 300_000]) void join(rebalanceTimeoutMs);
  await world.time.advance(15_000);
  void join(REBALANCE_MS);
  await world.time.advance(15_000);
  open();
  await world.settle();
  assert.deepEqual(answers, [
    ...[500, 3_000, SESSION_MS, 20_000].map(ms => `COORDINATOR_LOAD_IN_PROGRESS at ${ms}`),
    'NONE at 30000',
  ]);
});

test('a member can go back at once on a connection that has outlasted two changes of the coordinator', async () => {
  const world = await GroupWorld.start();
  const [member] = await world.stable({});
  const commit = (offset: bigint) => {
    world.coordinator.connectionUsed({ groupId: GROUP, memberId: member!.memberId }, 'kept');
    return world.commit({ member: member!, offset });
  };
  assert.equal(await commit(9n), 'NONE');
  await world.lead();
  await world.lead();
  assert.equal(await commit(5n), 'NONE');
  assert.equal(await world.committed(), 5);
});

test('records of unknown types and invalid records are skipped', async () => {
  const world = await GroupWorld.start();
  await world.commit();
  const unknown = Buffer.from([0x7f, 0xff, 1]);
  const broken = Buffer.from([0, 1, 0]);
  world.appendRecords([
    { key: unknown, value: Buffer.from('x') },
    { key: broken, value: Buffer.from('x') },
    { key: Buffer.from([0, 2, 0, 1, 0x67]), value: Buffer.from([0, 99]) },
    { key: Buffer.alloc(0), value: null },
  ]);
  await world.restart();
  assert.equal(await world.committed(), 42);
  assert.equal(world.logger.lines.filter(({ level }) => level === 'error').length, 2);
});
