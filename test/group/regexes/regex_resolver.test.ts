import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ConsumerOptions, settle, TestConsumer } from '../consumer_member.ts';
import { GroupWorld } from '../group_world.ts';

function addTopics(world: GroupWorld, ...names: readonly string[]): void {
  for (const name of names) world.topics.set(name, `T${name.padEnd(20, '_').replace('.', '-')}A`);
  world.coordinator.topicsChanged();
}

/** The topics of which a member has partitions. */
function topicsOf(world: GroupWorld, member: TestConsumer): string[] {
  const names = [...world.topics];
  return member.owned.map(({ topicId }) => names.find(([, id]) => id === topicId)![0]).sort();
}

function subscriber(world: GroupWorld, regex: string, options: Partial<ConsumerOptions> = {}): TestConsumer {
  return new TestConsumer(world, { id: 'a', topics: [], regex, ...options });
}

test('a member gets the topics whose whole name matches, within a second', async () => {
  const world = await GroupWorld.start();
  addTopics(world, 'old-events', 'events.eu', 'orders');
  const member = subscriber(world, 'events.*');
  const { assignment } = await member.beat();
  assert.deepEqual(assignment, { topicPartitions: [] });
  await world.time.advance(500);
  await member.beat();
  assert.deepEqual(topicsOf(world, member), ['events', 'events.eu']);
});

test('names and regular expression of a member add up', async () => {
  const world = await GroupWorld.start();
  addTopics(world, 'orders', 'other');
  const member = subscriber(world, 'ev.*', { topics: ['orders'] });
  await settle(world, member);
  assert.deepEqual(topicsOf(world, member), ['events', 'orders']);
});

test('a search through many topics leaves the event loop to others every few milliseconds', async () => {
  const world = await GroupWorld.start();
  addTopics(world, ...Array.from({ length: 1000 }, (_, at) => `events-${at}`));
  // Each topic takes a millisecond.
  let spentMs = 0;
  const { clock, time } = world;
  const monotonicMs = clock.monotonicMs.bind(clock);
  clock.monotonicMs = () => monotonicMs() + spentMs;
  let longestMs = 0;
  let atStartMs = 0;
  time.onEvent = () => {
    longestMs = Math.max(longestMs, spentMs - atStartMs);
    atStartMs = spentMs;
  };
  const mayDescribe = () => ++spentMs > 0;
  const member = subscriber(world, 'events-.*', { mayDescribe });
  await member.beat();
  await world.time.advance(5_000);
  await member.beat();
  assert.equal(topicsOf(world, member).length, 1000);
  assert.ok(longestMs <= 16, `${longestMs} ms`);
});

test('topics that the client may not describe are left out', async () => {
  const world = await GroupWorld.start();
  addTopics(world, 'secret');
  const member = subscriber(world, '.*', { mayDescribe: topic => topic !== 'secret' });
  await settle(world, member);
  assert.deepEqual(topicsOf(world, member), ['events']);
});

test('new topics are found after ten seconds, and rights after the refresh interval', async () => {
  const world = await GroupWorld.start({ groupConsumerRegexRefreshIntervalMs: 60_000 });
  let asked = 0;
  const mayDescribe = () => ++asked > 0;
  const member = subscriber(world, 'e.*', { mayDescribe });
  await settle(world, member);
  assert.equal(asked, 1);
  addTopics(world, 'events.eu');
  await settle(world, member);
  assert.deepEqual(topicsOf(world, member), ['events']);
  await settle(world, member);
  assert.deepEqual(topicsOf(world, member), ['events', 'events.eu']);
  const { epoch } = member;
  for (let round = 0; round < 12; round++) await settle(world, member);
  assert.equal(asked, 5, 'the third search is due after a minute');
  assert.equal(member.epoch, epoch, 'the same topics need no new assignment');
});

test('the topics of a regular expression are known after a change of the coordinator', async () => {
  const world = await GroupWorld.start();
  const member = subscriber(world, 'e.*');
  await settle(world, member);
  const { epoch } = member;
  await world.restart();
  await settle(world, member);
  assert.deepEqual([member.epoch, topicsOf(world, member)], [epoch, ['events']]);
});

test('a member that drops its regular expression loses its topics', async () => {
  const world = await GroupWorld.start();
  addTopics(world, 'orders');
  const member = subscriber(world, 'e.*', { topics: ['orders'] });
  await settle(world, member);
  await member.beat({ subscribedTopicRegex: '' });
  await settle(world, member);
  assert.deepEqual(topicsOf(world, member), ['orders']);
  const { epoch } = member;
  addTopics(world, 'events.eu');
  await settle(world, member);
  assert.equal(member.epoch, epoch, 'topics that only the old expression matches do not matter');
});

test('invalid regular expressions are refused, and too many different ones', async () => {
  const world = await GroupWorld.start();
  for (const regex of ['(', 'a{1001}', 'x'.repeat(20_001), '(?=look)ahead']) {
    assert.equal(await subscriber(world, regex).send(), 'INVALID_REGULAR_EXPRESSION', regex);
  }
  for (let at = 0; at < 100; at++) await subscriber(world, `topic-${at}`, { id: `member-${at}` }).beat();
  assert.equal(await subscriber(world, 'one-more').send(), 'INVALID_REGULAR_EXPRESSION');
  await subscriber(world, 'topic-1').beat();
});
