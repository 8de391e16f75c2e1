import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileTopicPattern } from '../../src/group/regexes/topic_pattern.ts';
import { ShareGroup } from '../../src/group/share/share_group.ts';
import { failed } from '../../src/model/failure.ts';
import fc from '../support/properties.ts';
import { GroupWorld } from './group_world.ts';

test('many offsets of a deleted topic go in steps, and a new topic of its name keeps only its own', async () => {
  const world = await GroupWorld.start();
  const count = () => world.coordinator.shards.reduce((sum, shard) => sum + shard.offsetCount, 0);
  for (let group = 0; group < 800; group++) await world.commit({ group: `g${group}` });
  await world.commit({ group: 'without topic id', version: 2, retentionMs: 1_000_000n });
  world.topics.set('events', 'T0000000000000000000BA');
  world.coordinator.topicsDeleted(['events']);
  assert.ok(count() > 0 && count() < 800, `${count()} offsets are left after the first step`);
  await world.commit({ group: 'g799' });
  await world.time.advance(100);
  assert.equal(count(), 1);
  assert.equal(await world.committed('events', 'g799'), 42);
});

test('a subscription is refused if its repetitions expand too far', () => {
  const word = 'a'.repeat(30);
  const large = [
    `(${word}){1000}`,
    `((${word}){30}){2,30}`,
    `(${word}[(]\\(\\Q(\\E){900,}`,
    'a{1000}'.repeat(30),
  ];
  for (const regex of large) assert.match(String(compileTopicPattern(regex)), /repetitions expand/, regex);
  for (const regex of ['[a-z._-]{1,249}', `${word}{1000}`, `(${word})\\{1000}`, 'topic|'.repeat(1600)]) {
    assert.ok(!failed(compileTopicPattern(regex)), regex);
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
