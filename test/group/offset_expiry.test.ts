import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestConsumer } from './consumer_member.ts';
import { GroupWorld, MINUTE_MS } from './group_world.ts';
import { StreamsClient } from './streams/streams_client.ts';

const RETENTION_MS = 10 * MINUTE_MS;

type Member = TestConsumer | StreamsClient;

const KINDS: Readonly<Record<string, (world: GroupWorld) => Member>> = {
  consumer: world => new TestConsumer(world, { id: 'a' }),
  streams: world => new StreamsClient(world, { id: 'a' }),
};

/** A group whose member has run for longer than the retention since the last commit. */
async function quietGroup(make: (world: GroupWorld) => Member) {
  const world = await GroupWorld.start({
    offsetsRetentionMinutes: RETENTION_MS / MINUTE_MS,
    offsetsRetentionCheckIntervalMs: 1_000,
  });
  await world.commit();
  const member = make(world);
  for (let ms = 0; ms <= RETENTION_MS + MINUTE_MS; ms += MINUTE_MS / 2) {
    await member.beat();
    await world.time.advance(MINUTE_MS / 2);
  }
  return { world, member };
}

/** Checks that the offset lasts for the retention from now on, and no longer, whichever broker coordinates it. */
async function assertFullRetention(world: GroupWorld): Promise<void> {
  await world.time.advance(RETENTION_MS / 2);
  assert.equal(await world.committed(), 42);
  await world.restart();
  await world.time.advance(RETENTION_MS / 2 - 5_000);
  assert.equal(await world.committed(), 42);
  await world.time.advance(MINUTE_MS);
  assert.equal(await world.committed(), -1);
}

for (const [kind, make] of Object.entries(KINDS)) {
  test(`the offsets of a ${kind} group expire counting from the leaving of its last member`, async () => {
    const { member, world } = await quietGroup(make);
    await member.leave();
    await assertFullRetention(world);
  });

  test(`an offset that is committed to an empty ${kind} group lasts for the whole retention`, async () => {
    const { member, world } = await quietGroup(make);
    await member.leave();
    await world.time.advance(RETENTION_MS / 2);
    await world.commit();
    await assertFullRetention(world);
  });

  test(`the offsets of a ${kind} group last while a classic member has only asked for its id`, async () => {
    const { member, world } = await quietGroup(make);
    await member.leave();
    await world.join({ version: 5 });
    await assertFullRetention(world);
  });
}

test('the offsets of a static member that stays away expire counting from the end of its session', async () => {
  const { member, world } = await quietGroup(each => new TestConsumer(each, { id: 'a', instance: 'one' }));
  await member.send({ memberEpoch: -2 });
  await world.time.advance(15_000);
  await assertFullRetention(world);
});

test('offsets last while the topics of a returned member with a pattern are not known yet', async () => {
  const { member, world } = await quietGroup(KINDS.consumer!);
  await member.leave();
  const joined = new TestConsumer(world, { id: 'b', topics: [], regex: 'eve.*' }).beat();
  await Promise.all([world.coordinator.expireOffsets(), joined]);
  assert.equal(await world.committed(), 42);
});

test('a restart does not prolong the offsets of a group that has never had members', async () => {
  const world = await GroupWorld.start({
    offsetsRetentionMinutes: RETENTION_MS / MINUTE_MS,
    offsetsRetentionCheckIntervalMs: 1_000,
  });
  await world.commit();
  await assertFullRetention(world);
});
