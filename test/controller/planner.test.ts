import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrokerFacts, PartitionFacts } from '../../src/controller/placement/layout.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { planNow } from '../support/drawn_layouts.ts';

function planMoves(
  partitions: readonly PartitionFacts[],
  request: { readonly brokers: readonly Omit<BrokerFacts, 'stance'>[]; readonly replicationFactor?: number },
) {
  const open = request.brokers.map((each): BrokerFacts => ({ ...each, stance: 'open' }));
  return planNow({ ...request, brokers: open, partitions, upTo: 'missing' }).moves;
}

const placed = (index: number, replicas: readonly number[]) => ({
  topic: 'events',
  partition: asPartitionIndex(index),
  replicas,
});
const brokers = (...ids: readonly number[]) => ids.map(id => ({ id, rack: null, machine: null }));
const shown = (moves: ReturnType<typeof planMoves>) =>
  Object.fromEntries(moves.map(({ partition, replicas }) => [partition, replicas]));

test('replicas on allowed brokers stay, and the others go to the brokers with the fewest', () => {
  const partitions = [placed(0, [1, 2]), placed(1, [2, 3]), placed(2, [3, 1])];
  assert.deepEqual(planMoves(partitions, { brokers: brokers(1, 2, 3) }), []);
  assert.deepEqual(shown(planMoves(partitions, { brokers: brokers(1, 2, 4) })), {
    1: [2, 4],
    2: [4, 1],
  });
});

test('more and fewer replicas', () => {
  const partitions = [placed(0, [1]), placed(1, [2]), placed(2, [3])];
  const more = planMoves(partitions, { brokers: brokers(1, 2, 3), replicationFactor: 3 });
  for (const { before, replicas } of more) {
    assert.equal(replicas[0], before[0], 'the leader stays');
    assert.deepEqual([...replicas].sort(), [1, 2, 3]);
  }
  const fewer = planMoves([placed(0, [2, 1, 3])], { brokers: brokers(1, 2, 3), replicationFactor: 2 });
  assert.deepEqual(shown(fewer), { 0: [2, 1] });
});

test('the leaders and replicas of a removed broker are distributed evenly', () => {
  const partitions = Array.from({ length: 12 }, (_, index) => placed(index, [1, 2 + (index % 3)]));
  const moves = planMoves(partitions, { brokers: brokers(2, 3, 4) });
  assert.equal(moves.length, 12);
  const leaders = [2, 3, 4].map(id => moves.filter(({ replicas }) => replicas[0] === id).length);
  const replicas = [2, 3, 4].map(id => moves.filter(move => move.replicas.includes(id)).length);
  assert.deepEqual(leaders, [4, 4, 4]);
  assert.ok(Math.max(...replicas) - Math.min(...replicas) <= 1, `replicas ${replicas}`);
  for (const move of moves) assert.equal(new Set(move.replicas).size, 2);
});

test('replicas go to different racks if possible', () => {
  const racked = [
    { id: 1, rack: 'a', machine: null },
    { id: 2, rack: 'a', machine: null },
    { id: 3, rack: 'b', machine: null },
  ];
  const moves = planMoves([placed(0, [1]), placed(1, [2])], { brokers: racked, replicationFactor: 2 });
  assert.deepEqual(shown(moves), { 0: [1, 3], 1: [2, 3] });
});

test('replicas go to different machines, even in a rack that has one already', () => {
  const brokersOf = [
    { id: 1, rack: 'a', machine: 'm1' },
    { id: 2, rack: 'a', machine: 'm1' },
    { id: 3, rack: 'b', machine: 'm2' },
    { id: 4, rack: 'b', machine: 'm3' },
  ];
  const moves = planMoves([placed(0, [1])], { brokers: brokersOf, replicationFactor: 3 });
  assert.deepEqual(shown(moves), { 0: [1, 3, 4] });
});

test('a nearly full disk is relieved down to the lower threshold, with few bytes', () => {
  const sizes = [400, 60, 30, 20, 5];
  const planAt = (usedBytes: number) =>
    planNow({
      brokers: brokers(1, 2).map(
        (each): BrokerFacts => ({
          ...each,
          stance: 'open',
          disks: [{ totalBytes: 1000, usableBytes: each.id === 1 ? 1000 - usedBytes : 1000 }],
        }),
      ),
      partitions: sizes.map((sizeBytes, index) => ({ ...placed(index, [1]), sizeBytes })),
      upTo: 'safety',
      maxDiskUsage: 0.85,
    }).moves.map(({ partition, reason }) => `${sizes[partition]} ${reason}`);
  assert.deepEqual(planAt(895), []);
  assert.deepEqual(planAt(928), ['5 disk', '20 disk', '60 disk']);
});

test('traffic is evened out by changing leaders, if that is enough', () => {
  const partitions = [100, 100, 0, 0].map((megabytes, index) => ({
    ...placed(index, index < 2 ? [1, 2] : [2, 1]),
    traffic: megabytes * 1e6,
    sizeBytes: 1e9,
  }));
  const open = brokers(1, 2).map((each): BrokerFacts => ({ ...each, stance: 'open' }));
  assert.deepEqual(planNow({ brokers: open, partitions, upTo: 'counts' }).moves, []);
  const { after, moves } = planNow({ brokers: open, partitions, upTo: 'load' });
  assert.deepEqual(
    moves.map(({ reason }) => reason),
    ['traffic', 'traffic'],
  );
  assert.deepEqual(after.get(1), after.get(2));
});
