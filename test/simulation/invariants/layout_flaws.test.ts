import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findCrowding,
  findLack,
  type Locations,
} from '../../../src/simulation/invariants/layout/layout_flaws.ts';

/** Brokers from 1 on. `a1` is machine 1 of rack a. */
function at(...machines: string[]): Locations {
  return new Map(machines.map((machine, index) => [index + 1, { machine, rack: machine[0]! }]));
}

function topicOf(...partitions: number[][]) {
  return partitions.map((replicas, index) => ({ name: `t-${index}`, replicas }));
}

test('a partition is crowded if a broker that may get replicas has a further rack or machine', () => {
  const partition = { name: 't-0', replicas: [1, 2, 3] };
  assert.match(findCrowding(at('a1', 'a2', 'b1', 'c1'), partition, [4])!, /2 of 3 possible racks/);
  assert.match(findCrowding(at('a1', 'a1', 'b1', 'b2'), partition, [4])!, /2 of 3 possible machines/);
  assert.equal(findCrowding(at('a1', 'a2', 'b1', 'b2'), partition, [4]), undefined);
  assert.equal(findCrowding(at('a1', 'a2', 'b1', 'c1'), partition, []), undefined);
});

test('a broker lacks replicas only as far as the racks allow', () => {
  const locations = at('a1', 'b1', 'a2');
  assert.match(
    findLack(locations, topicOf([1, 2], [2, 1]), 3)!,
    /has 0 replicas.* from broker 1, which has 2/,
  );
  assert.equal(findLack(locations, topicOf([1, 2], [2, 1], [2, 3], [3, 2]), 3), undefined);
});

test('a broker lacks leaders if it follows one that has two more', () => {
  const locations = at('a1', 'b1');
  assert.match(findLack(locations, topicOf([1, 2], [1, 2]), 2)!, /has 0 leaders/);
  assert.equal(findLack(locations, topicOf([1, 2], [1, 2], [2, 1]), 2), undefined);
});
