import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planLeaders, planRemoval } from '../../src/cli/moves/plan_drain.ts';
import type { TopicMetadata } from '../../src/client/cluster_metadata.ts';

/** A topic with one partition, whose first replica leads. */
function topic(replicas: readonly number[], isr = replicas): TopicMetadata {
  const partition = { partition: 0, leader: replicas[0], replicas, isr };
  return { name: 'events', partitions: [partition] } as unknown as TopicMetadata;
}

const others = (...ids: readonly number[]) => ids.map(id => ({ id, machine: null, rack: null }));

test('the obstacle of a partition names what is missing', () => {
  const ofLeaders = (from: TopicMetadata, ...ids: readonly number[]) =>
    planLeaders(1, [from], others(...ids))[0]!.obstacle;
  assert.equal(ofLeaders(topic([1, 2]), 2), null);
  assert.match(ofLeaders(topic([1, 2], [1]), 2)!, /no other replica is in sync/);
  assert.match(ofLeaders(topic([1]), 2)!, /the only replica: use --replicas/);
  assert.match(ofLeaders(topic([1]))!, /the only replica: no other broker is running/);
});

test('replicas stay where they are if there are too few brokers', () => {
  const plan = (...ids: readonly number[]) => planRemoval(1, [topic([1, 2, 3])], others(...ids))[0]!;
  assert.deepEqual([plan(2, 3, 4).replicas, plan(2, 3, 4).obstacle], [[2, 3, 4], null]);
  assert.deepEqual(plan(2, 3).replicas, [1, 2, 3]);
  assert.equal(plan(2, 3).obstacle, 'needs 3 other brokers, and 2 are running');
});
