import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { TestConsumer } from './consumer_member.ts';
import { GROUP, GroupWorld, MINUTE_MS } from './group_world.ts';
import { TestSharer } from './share/share_member.ts';
import { StreamsClient } from './streams/streams_client.ts';

const KINDS = {
  consumer: (world: GroupWorld) => new TestConsumer(world, { id: 'a' }),
  share: (world: GroupWorld) => new TestSharer(world, 'a'),
  streams: (world: GroupWorld) => new StreamsClient(world, { id: 'a' }),
};

/** Lets the sessions end, and removes the group. Share groups do not expire. */
async function removeGroup(world: GroupWorld): Promise<void> {
  await world.time.advance(11 * MINUTE_MS);
  await world.time.run(world.coordinator.delete([GROUP]));
  assert.deepEqual(await world.time.run(world.coordinator.list([], [])), []);
}

for (const [kind, make] of Object.entries(KINDS)) {
  test(`a member of a ${kind} group that is gone is unknown, and can join again`, async () => {
    const world = await GroupWorld.start();
    const member = make(world);
    await member.beat();
    await removeGroup(world);
    assert.equal(await member.send(), 'UNKNOWN_MEMBER_ID');
    assert.equal(await member.leave(), 'UNKNOWN_MEMBER_ID');
    assert.ok((await make(world).beat()).memberEpoch > 0);
  });

  test(`a member of a ${kind} group is unknown to a group of offsets that has taken its name`, async () => {
    const world = await GroupWorld.start();
    const member = make(world);
    await member.beat();
    await removeGroup(world);
    await world.commit();
    assert.equal(await member.send(), 'UNKNOWN_MEMBER_ID');
  });
}

test('a member of a group that is gone can fetch offsets, and must join again before it commits', async () => {
  const world = await GroupWorld.start();
  const [member] = await world.stable({});
  await removeGroup(world);
  assert.equal(await world.commit({ member: member!, version: 8 }), 'ILLEGAL_GENERATION');
  assert.equal(await world.commit({ member: member!, version: 9 }), 'UNKNOWN_MEMBER_ID');
  const client = { memberId: member!.memberId, groupInstanceId: null, generationIdOrMemberEpoch: 1 };
  const asked = { client, groupId: GROUP, topics: null, requireStable: true };
  assert.equal((await world.time.run(world.coordinator.fetchOffsets(asked))).errorCode, Errors.NONE);
});
