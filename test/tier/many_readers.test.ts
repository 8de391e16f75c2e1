import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TIERED, TierWorld } from './tier_world.ts';

const TOPICS = ['a', 'b', 'c', 'd', 'e', 'f'];

test('readers that all start at the beginning share a limited number of downloads, and all get their turn', async () => {
  const world = await TierWorld.tiered(1, [
    'remote.log.reader.threads=2',
    'remote.log.reader.max.pending.tasks=2',
  ]);
  for (const topic of [...TOPICS, 'local']) {
    await world.create(topic, topic === 'local' ? {} : TIERED);
    await world.write(topic, 0, 20);
  }
  for (const topic of TOPICS) await world.offload(topic);
  const downloads: string[] = [];
  world.store.faults = {
    delayMs: (_, key) => {
      downloads.push(key);
      return 1_000;
    },
  };
  for (let reader = 0; reader < 20; reader++)
    assert.deepEqual(await world.fetch(...TOPICS, 'local'), ['local']);
  assert.equal(downloads.length, 2);
  assert.match(world.replica(1, 'f').log!.tiering.remote!.status.readProblem!, /Too many downloads/);
  for (let round = 0; round < 15; round++) {
    await world.fetch(...TOPICS);
    await world.time.advance(1_000);
  }
  assert.deepEqual(await world.fetch(...TOPICS), TOPICS);
  assert.equal(downloads.length, 3 * TOPICS.length, 'each object is downloaded once');
});
