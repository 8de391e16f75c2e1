import assert from 'node:assert/strict';
import { test } from 'node:test';
import { placeReplicas } from '../../src/controller/placement/new_replicas.ts';
import type { BrokerInRack } from '../../src/controller/placement/spread.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { asNodeId, type NodeId } from '../../src/model/ids.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import fc from '../support/properties.ts';

type PlaceableBroker = BrokerInRack & { readonly id: NodeId; readonly fenced: boolean };

function tryPlace(
  all: readonly PlaceableBroker[],
  count: number,
  replicationFactor: number,
  seed: number,
  existing: number[][] = [],
) {
  const facts = all.map(each => ({
    ...each,
    stance: each.fenced ? ('reluctant' as const) : ('open' as const),
  }));
  return placeReplicas({ brokers: facts, count, replicationFactor, existing }, new SeededRandom(seed));
}

function brokers(count: number, rackCount = 0): PlaceableBroker[] {
  return Array.from({ length: count }, (_, index) => ({
    id: asNodeId(index + 1),
    rack: rackCount === 0 ? null : `r${index % rackCount}`,
    machine: null,
    fenced: false,
  }));
}

function place(all: readonly PlaceableBroker[], partitions: number, factor: number, seed = 1): NodeId[][] {
  const placed = tryPlace(all, partitions, factor, seed);
  assert.ok(!(placed instanceof Failure), String(placed));
  return placed;
}

function countBy<T>(items: Iterable<T>): Map<T, number> {
  const counts = new Map<T, number>();
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1);
  return counts;
}

function spread(counts: Iterable<number>): number {
  const all = [...counts];
  return Math.max(...all) - Math.min(...all);
}

const cluster = fc
  .record({
    racks: fc.integer({ min: 0, max: 4 }),
    fenced: fc.array(fc.boolean(), { minLength: 1, maxLength: 12 }),
  })
  .map(({ racks, fenced }) =>
    brokers(fenced.length, racks).map((broker, index) => ({ ...broker, fenced: fenced[index]! })),
  )
  .filter(all => all.some(broker => !broker.fenced));

test('replicas are on different brokers and, if possible, racks, and no leader is fenced', () => {
  fc.assert(
    fc.property(cluster, fc.integer({ min: 1, max: 12 }), fc.integer(), (all, factor, seed) => {
      const racks = new Set(all.map(broker => broker.rack)).size;
      const placed = tryPlace(all, 20, factor, seed);
      if (placed instanceof Failure) {
        assert.equal(placed.code, Errors.INVALID_REPLICATION_FACTOR);
        assert.ok(factor > all.length);
        return;
      }
      for (const replicas of placed) {
        const chosen = replicas.map(id => all.find(broker => broker.id === id)!);
        assert.equal(new Set(replicas).size, factor);
        assert.equal(new Set(chosen.map(broker => broker.rack)).size, Math.min(racks, factor));
        assert.equal(chosen[0]?.fenced, false);
        for (const fenced of chosen.filter(broker => broker.fenced)) {
          const neighbours = all.filter(broker => broker.rack === fenced.rack && !broker.fenced);
          assert.ok(
            neighbours.every(broker => replicas.includes(broker.id)),
            'a fenced broker before one that is up',
          );
        }
      }
    }),
    { numRuns: 300 },
  );
});

test('no two replicas share a machine while another one is free, and they are in as many racks', () => {
  const machines = fc.array(
    fc.record({ rack: fc.constantFrom('a', 'b', 'c'), brokers: fc.integer({ min: 1, max: 4 }) }),
    { minLength: 1, maxLength: 6 },
  );
  fc.assert(
    fc.property(machines, fc.integer({ min: 1, max: 5 }), fc.integer(), (layout, factor, seed) => {
      const all = layout.flatMap(({ rack, brokers: count }, machine) =>
        Array.from({ length: count }, () => ({ rack, machine: `m${machine}`, fenced: false })),
      );
      const numbered = all.map((broker, index) => ({ ...broker, id: asNodeId(index) }));
      fc.pre(factor <= all.length);
      for (const replicas of place(numbered, 10, factor, seed)) {
        const chosen = replicas.map(id => numbered[id]!);
        const distinct = (values: readonly string[]) => new Set(values).size;
        assert.equal(distinct(chosen.map(({ machine }) => machine)), Math.min(factor, layout.length));
        const racks = distinct(layout.map(({ rack }) => rack));
        assert.equal(distinct(chosen.map(({ rack }) => rack)), Math.min(factor, racks));
      }
    }),
    { numRuns: 200 },
  );
});

test('leaders and replicas spread evenly, with and without racks', () => {
  for (const [count, racks] of [
    [3, 0],
    [6, 3],
    [9, 3],
    [5, 0],
    [4, 2],
    [12, 4],
  ] as const) {
    for (let seed = 0; seed < 10; seed++) {
      const placed = place(brokers(count, racks), count * 10, 3, seed);
      const leaders = countBy(placed.map(replicas => replicas[0]!));
      assert.equal(leaders.size, count);
      assert.ok(spread(leaders.values()) <= 1, `${count} brokers, ${racks} racks: leaders ${[...leaders]}`);
      const replicas = countBy(placed.flat());
      assert.ok(
        spread(replicas.values()) <= 3,
        `${count} brokers, ${racks} racks: replicas ${[...replicas]}`,
      );
    }
  }
});

test('when a broker fails, all others take over some of its partitions', () => {
  const placed = place(brokers(6), 300, 3);
  const successors = countBy(placed.filter(replicas => replicas[0] === 1).map(replicas => replicas[1]!));
  assert.equal(successors.size, 5);
  assert.ok(spread(successors.values()) <= 4, `${[...successors]}`);
});

test('a single broker gets all replicas', () => {
  assert.deepEqual(place(brokers(1), 3, 1), [[1], [1], [1]]);
});

test('the same random numbers give the same placement', () => {
  assert.deepEqual(place(brokers(5, 2), 20, 3, 7), place(brokers(5, 2), 20, 3, 7));
});

test('too few brokers are an error', () => {
  const fenced = brokers(3).map(broker => ({ ...broker, fenced: true }));
  const table = [
    [brokers(2), /Cannot place 3 replicas: only 2 registered brokers/],
    [[], /none of the 0 registered brokers is active/],
    [fenced, /none of the 3 registered brokers is active/],
  ] as const;
  for (const [all, text] of table) {
    const failure = tryPlace(all, 1, 3, 1);
    assert.ok(failure instanceof Failure);
    assert.equal(failure.code, Errors.INVALID_REPLICATION_FACTOR);
    assert.match(failure.message, text);
  }
});

test('added partitions go to the brokers that have the fewest of their topic', () => {
  for (let seed = 0; seed < 10; seed++) {
    const added = tryPlace(brokers(4), 2, 2, seed, [
      [1, 2],
      [2, 1],
    ]) as NodeId[][];
    assert.deepEqual(added.toSorted(), [
      [3, 4],
      [4, 3],
    ]);
  }
});
