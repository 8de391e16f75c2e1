import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TransactionOrigin } from '../../src/coordinator/coordinator_shard.ts';
import type { ConsumerGroup } from '../../src/group/consumer/consumer_group.ts';
import { memberRecord } from '../../src/group/consumer/consumer_records.ts';
import { offsetRecord } from '../../src/group/group_records.ts';
import { checkTopicPattern } from '../../src/group/regexes/topic_pattern.ts';
import { ShareGroup } from '../../src/group/share/share_group.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import { asOffset, asProducerEpoch, asProducerId, asUuid } from '../../src/model/ids.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import { parseSilence } from '../../src/monitor/alerts/delivery/silences.ts';
import fc from '../support/properties.ts';
import { settle, TestConsumer } from './consumer_member.ts';
import { GROUP, GroupWorld, TOPIC_ID } from './group_world.ts';

const COUNT = 1_000;
const NEW_ID = 'T0000000000000000000BA';
const countOf = (world: GroupWorld) => world.coordinator.shards[0]!.offsetCount;

/** Gives one group many offsets. A sweep reaches partition 0 last. */
async function store(world: GroupWorld, topicId: string, offset = 7n): Promise<void> {
  const committed = {
    topicId: asUuid(topicId),
    offset: asOffset(offset),
    leaderEpoch: -1,
    metadata: '',
    commitTimestampMs: 0,
    expireTimestampMs: undefined,
  };
  world.appendRecords(
    Array.from({ length: COUNT }, (_, at) =>
      offsetRecord({ group: GROUP, topic: 'events', partition: COUNT - 1 - at }, committed),
    ),
  );
  await world.restart();
}

function discard(world: GroupWorld): void {
  const topicId = asUuid(world.topics.get('events')!);
  world.trash.set(topicId, { name: 'events', topicId, isUndeleted: false, target: '', limit: undefined });
  world.topics.delete('events');
  world.coordinator.topicsDeleted(['events']);
}

function undelete(world: GroupWorld, deletedId: string, target: string): void {
  const topicId = asUuid(deletedId.replace('T', 'R'));
  world.trash.set(deletedId, { name: 'events', topicId, isUndeleted: true, target, limit: undefined });
  world.topics.set(target, topicId);
  world.coordinator.topicsUndeleted();
}

for (const [kind, topicId] of [
  ['with', TOPIC_ID],
  ['without', ZERO_UUID],
] as const) {
  test(`offsets ${kind} a topic id go to the trash in steps, even if a new topic takes their name`, async () => {
    const world = await GroupWorld.start();
    await store(world, topicId);
    discard(world);
    world.topics.set('events', NEW_ID);
    const client = { memberId: '', groupInstanceId: null, generationIdOrMemberEpoch: -1 };
    const all = world.coordinator.fetchOffsets({
      client,
      groupId: GROUP,
      topics: null,
      requireStable: false,
    });
    assert.equal(await world.commit({ version: 2, retentionMs: 1_000_000n }), 'NONE');
    assert.deepEqual((await all).topics, []);
    await world.settle();
    undelete(world, TOPIC_ID, 'old');
    await world.settle();
    assert.deepEqual(
      [await world.committed(), await world.committed('old'), countOf(world)],
      [42, 7, COUNT + 1],
    );
    for (const { baseOffset, nextOffset } of world.log.batches.slice(1))
      assert.ok(nextOffset - baseOffset <= 600n);
  });
}

test('an undelete does not overwrite offsets that are still on their way to the trash', async () => {
  const world = await GroupWorld.start();
  await world.commit();
  discard(world);
  world.topics.set('events', NEW_ID);
  await store(world, NEW_ID);
  world.log.refusal = new Failure(Errors.NOT_ENOUGH_REPLICAS, 'too few replicas');
  discard(world);
  world.log.refusal = undefined;
  undelete(world, TOPIC_ID, 'events');
  await world.time.advance(2_000);
  undelete(world, NEW_ID, 'second');
  await world.settle();
  assert.deepEqual([await world.committed(), await world.committed('second')], [42, 7]);
});

test('a sweep starts over after a failed write, and on the next coordinator', async () => {
  for (const isMoved of [false, true]) {
    const world = await GroupWorld.start();
    await store(world, TOPIC_ID);
    world.topics.delete('events');
    world.coordinator.topicsDeleted(['events']);
    world.log.refusal = new Failure(Errors.NOT_ENOUGH_REPLICAS, 'too few replicas');
    await world.time.advance(100);
    assert.ok(countOf(world) > 0 && countOf(world) < COUNT);
    world.log.refusal = undefined;
    if (isMoved) await world.restart();
    await world.time.advance(2_000);
    assert.equal(countOf(world), 0);
  }
});

test('a sweep keeps the offset that a transaction commits for a new topic of the same name', async () => {
  const world = await GroupWorld.start();
  await store(world, TOPIC_ID);
  discard(world);
  world.topics.set('events', NEW_ID);
  const producer = { producerId: asProducerId(1n), producerEpoch: asProducerEpoch(0) };
  const partitions = [
    { partitionIndex: 0, committedOffset: 42n, committedLeaderEpoch: -1, committedMetadata: '' },
  ];
  const member = { groupId: GROUP, generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null };
  const request = {
    ...producer,
    ...member,
    transactionalId: 't',
    topics: [{ name: 'events', topicId: NEW_ID, partitions }],
  };
  const transaction = producer as TransactionOrigin;
  assert.ok(!failed(await world.coordinator.commitInTransaction(request, { apiVersion: 4, transaction })));
  undelete(world, TOPIC_ID, 'old');
  await world.settle();
  assert.deepEqual([await world.committed(), await world.committed('old')], [-1, 7]);
  world.coordinator.shards[0]!.replayTransactionEnd(
    { ...producer, offset: world.log.end, writtenMs: 0 },
    true,
  );
  assert.equal(await world.committed(), 42);
});

test('a group expires with the last of its many offsets', async () => {
  const world = await GroupWorld.start();
  await store(world, TOPIC_ID);
  await world.time.run(world.coordinator.expireOffsets());
  assert.deepEqual([countOf(world), await world.state()], [0, 'Dead']);
});

test('a stored subscription above the size limit still matches, also for new members', async () => {
  const world = await GroupWorld.start();
  const regex = `events|(${'a'.repeat(21)}){1000}`;
  assert.ok(failed(checkTopicPattern(regex)));
  await new TestConsumer(world, { id: 'a', topics: [], regex: 'none' }).beat();
  const group = [...world.coordinator.shards[0]!.groups][0] as ConsumerGroup;
  world.appendRecords([memberRecord(GROUP, { ...group.member('a')!.facts, regex })]);
  await world.restart();
  const member = new TestConsumer(world, { id: 'b', topics: [], regex });
  await settle(world, member);
  assert.deepEqual(
    member.owned.map(({ topicId }) => topicId),
    [TOPIC_ID],
  );
});

test('a silence is refused if its repetitions expand too far', () => {
  const matchers = [{ name: 'topic', value: `(${'a'.repeat(30)}){1000}`, isRegex: true }];
  assert.match(String(parseSilence({ matchers }, 0)), /repetitions expand/);
});

test('a subscription is refused if its repetitions expand too far', () => {
  const word = 'a'.repeat(30);
  const large = [
    `(${word}){1000}`,
    `((${word}){30}){2,30}`,
    `(${word}[(]\\(\\Q(\\E){900,}`,
    'a{1000}'.repeat(30),
    '\\pL'.repeat(300),
    '(?i)[B-\\x{1E942}]'.repeat(2),
  ];
  for (const regex of large) assert.match(String(checkTopicPattern(regex)), /repetitions expand/, regex);
  for (const regex of ['[a-z._-]{1,249}', `${word}{1000}`, `(${word})\\{1000}`, 'topic|'.repeat(3000)]) {
    assert.ok(!failed(checkTopicPattern(regex)), regex);
  }
});

test('a share group knows the topics of its members after any joins, changes and leaves', () => {
  const name = fc.constantFrom('a', 'b', 'c', 'd');
  fc.assert(
    fc.property(fc.array(fc.tuple(name, fc.array(name, { maxLength: 3 }))), changes => {
      const group = new ShareGroup('g');
      const model = new Map<string, string[]>();
      for (const [id, topics] of changes) {
        model.set(id, topics);
        assert.deepEqual(group.topicsAfter(id, topics), new Set([...model.values()].flat()));
        const facts = { id, rackId: null, clientId: '', clientHost: '', topics: new Set(topics) };
        group.replay({
          kind: 'member',
          groupId: 'g',
          memberId: id,
          value: topics.length > 0 ? facts : undefined,
        });
      }
    }),
  );
});
