import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_QUORUM_SETTINGS } from '../../src/raft/quorum_settings.ts';
import { BareQuorum } from '../support/bare_quorum.ts';

/** Three voters. The first follower is the one that would lead next. */
async function quorum() {
  const world = new BareQuorum({ voters: 3, settings: DEFAULT_QUORUM_SETTINGS });
  const older = new Set<number>();
  /** Current voters whose registrations have lost their releases. */
  const dropped = new Set<number>();
  for (const member of world.all) {
    const isCurrent = () => !older.has(member.id);
    member.overrides = {
      releases: {
        announced: () =>
          isCurrent() && older.size > 0 ? { version: '1', capabilities: [], topicDefaults: null } : undefined,
        whyTooOld: (id, announced) =>
          isCurrent() && !announced?.version && (older.has(id) || dropped.has(id)) ? 'too old' : undefined,
      },
    };
  }
  await world.startAll();
  await world.commit('a');
  await world.advance(100);
  const leader = world.leader!;
  const [first, second] = world.all.filter(each => each !== leader);
  const nextLeader = async (limitMs: number) => {
    await world.until(() => ![undefined, leader].includes(world.leader), limitMs);
    return world.leader!.id;
  };
  return { world, older, dropped, leader, first: first!, second: second!, nextLeader };
}

for (const [end, limitMs] of [
  ['kill', 150],
  ['shutdown', 50],
  ['crash', 5_000],
] as const) {
  test(`after the leader's ${end} the current voter wins, not the older one`, async () => {
    const { older, leader, first, second, nextLeader } = await quorum();
    older.add(first.id);
    if (end === 'shutdown') void leader.node.shutdown(5_000);
    else leader[end]();
    assert.equal(await nextLeader(limitMs), second.id);
  });
}

test('an older voter with a longer log wins at once, and is replaced when the majority is current', async () => {
  const { world, older, dropped, leader, first, second, nextLeader } = await quorum();
  older.add(first.id);
  world.partition([leader.id], [second.id]);
  leader.node.propose(leader.node.leaderAndEpoch.epoch, [Buffer.from('b')]);
  await world.advance(100);
  leader.kill();
  world.heal();
  assert.equal(await nextLeader(150), first.id);
  dropped.add(leader.id).add(second.id);
  const { epoch } = first.node.leaderAndEpoch;
  leader.isPowerOff = true;
  await world.advance(60_000);
  assert.deepEqual(second.node.leaderAndEpoch, { epoch, leaderId: first.id });
  assert.equal(second.node.whyLeaderTooOld, 'too old');
  await leader.start();
  await world.until(() => leader.leads || second.leads, 5_000);
  await world.advance(30_000);
  assert.equal(second.node.leaderAndEpoch.epoch, epoch + 1);
  assert.equal(second.node.whyLeaderTooOld, undefined);
  await world.commit('c');
  assert.deepEqual(world.values, ['a', 'b', 'c']);
});

test('an older voter wins if only it reaches a majority', async () => {
  const { world, older, leader, first, second, nextLeader } = await quorum();
  older.add(first.id);
  world.refused.add(`${second.id}>${first.id}`);
  leader.kill();
  await world.until(() => first.node.status.role === 'leader', 8_000);
  world.heal();
  assert.equal(await nextLeader(2_000), first.id);
});

test('a current voter whose release was dropped loses no vote', async () => {
  const { older, dropped, leader, first, nextLeader } = await quorum();
  older.add(leader.id);
  dropped.add(first.id);
  leader.kill();
  assert.equal(await nextLeader(100), first.id);
});
