import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Placement } from '../../src/admin/read_placement.ts';
import { planLeaders, planRemoval } from '../../src/cli/moves/plan_drain.ts';
import type { TopicMetadata } from '../../src/client/cluster_metadata.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

/** A topic with one partition, whose first replica leads. */
function topic(replicas: readonly number[], isr = replicas): TopicMetadata {
  const partition = { partition: 0, leader: replicas[0], replicas, isr };
  return { name: 'events', partitions: [partition] } as unknown as TopicMetadata;
}

/** @param target the replicas after the running move */
function placementOf(from: TopicMetadata, brokers: readonly number[], target?: readonly number[]): Placement {
  const replicas = target ?? from.partitions[0]!.replicas;
  return {
    brokers: brokers.map(id => ({ id, machine: null, rack: null, hindrance: undefined })),
    topics: [from],
    partitions: [{ topic: 'events', partition: asPartitionIndex(0), replicas, isAtRest: true }],
    maxDiskUsage: 1,
    concurrentMoves: 1,
  };
}

test('the obstacle of a partition names what is missing', () => {
  const ofLeaders = (from: TopicMetadata, ...ids: readonly number[]) =>
    planLeaders(1, placementOf(from, [1, ...ids]))[0]!.obstacle;
  assert.equal(ofLeaders(topic([1, 2]), 2), null);
  assert.match(ofLeaders(topic([1, 2], [1]), 2)!, /no other replica is in sync/);
  assert.match(ofLeaders(topic([1]), 2)!, /the only replica: use --replicas/);
  assert.match(ofLeaders(topic([1]))!, /the only replica: no other broker is running/);
});

test('a drain of leaders keeps the target of a running move', () => {
  const placement = placementOf(topic([1, 4, 3, 2], [1, 2, 3]), [1, 2, 3, 4], [1, 4, 3]);
  assert.deepEqual(planLeaders(1, placement)[0]!.replicas, [3, 4, 1]);
});

async function removalOf(
  replicas: readonly number[],
  brokers: readonly number[],
  target?: readonly number[],
) {
  const clock = new SimulatedClock(new SimulatedTime());
  const steps = await planRemoval(1, placementOf(topic(replicas), brokers, target), clock);
  return steps.map(step => [step.replicas, step.obstacle]);
}

test('replicas stay where they are if there are too few brokers', async () => {
  assert.deepEqual(await removalOf([1, 2, 3], [1, 2, 3, 4]), [[[4, 2, 3], null]]);
  assert.deepEqual(await removalOf([1, 2, 3], [1, 2, 3]), [
    [[1, 2, 3], 'needs 3 other brokers, and 2 are running'],
  ]);
});

test('a second drain waits for the moves of the first', async () => {
  assert.deepEqual(await removalOf([4, 2, 3, 1], [1, 2, 3, 4, 5], [4, 2, 3]), [[[4, 2, 3], null]]);
});
