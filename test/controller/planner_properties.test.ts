import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partitionKey } from '../../src/client/topic_partition.ts';
import type { BrokerFacts } from '../../src/controller/placement/layout.ts';
import type { Plan } from '../../src/controller/placement/planner.ts';
import { groupBy } from '../../src/model/group_by.ts';
import {
  carriedOut,
  copiedBytesOf,
  type DrawnLayout,
  drawLayout,
  planNow,
} from '../support/drawn_layouts.ts';
import fc from '../support/properties.ts';

const forSeeds = (numRuns: number, check: (seed: number) => void) =>
  fc.assert(fc.property(fc.noShrink(fc.nat()), check), { numRuns });
const gapOf = (counts: readonly number[]) => Math.max(...counts) - Math.min(...counts);

function placesOf(
  brokers: readonly BrokerFacts[],
  replicas: readonly number[],
  kind: 'rack' | 'machine',
): number {
  return new Set(replicas.map(id => brokers[id]![kind] ?? brokers[id]!.machine)).size;
}

/** Each move on its own is safe, and so are the disks if all copies end before any replica is deleted. */
function assertSafe({ brokers, partitions }: DrawnLayout, { moves }: Plan): void {
  const facts = new Map(partitions.map(each => [partitionKey(each), each]));
  const incoming = new Map<string, number>();
  for (const { before, replicas, ...move } of moves) {
    const { isFixed, sizeBytes } = facts.get(partitionKey(move))!;
    assert.notEqual(isFixed, true);
    assert.equal(new Set(replicas).size, before.length);
    for (const kind of ['machine', 'rack'] as const)
      assert.ok(
        placesOf(brokers, replicas, kind) >= placesOf(brokers, before, kind),
        `${kind}s of ${before} and ${replicas}`,
      );
    for (const id of replicas.filter(each => !before.includes(each))) {
      const { disks, machine, stance } = brokers[id]!;
      assert.equal(stance, 'open');
      incoming.set(machine!, (incoming.get(machine!) ?? 0) + sizeBytes!);
      const [{ totalBytes, usableBytes }] = disks as [NonNullable<typeof disks>[number]];
      assert.ok(usableBytes - incoming.get(machine!)! >= totalBytes * 0.149_999, `the disk of ${id}`);
    }
  }
}

for (const upTo of ['safety', 'counts', 'load'] as const) {
  test(`plans up to ${upTo} are safe, and a second one is empty unless the first has lacked room`, () => {
    forSeeds(40, seed => {
      let layout = drawLayout(seed);
      const newcomers = [layout.brokers.length - 1];
      let hadRoom = false;
      for (let round = 1; ; round++) {
        const plan = planNow({ ...layout, upTo, newcomers });
        if (plan.moves.length === 0) break;
        assert.ok(!hadRoom && round < 30, `plan ${round} has ${plan.moves.length} moves`);
        assertSafe(layout, plan);
        hadRoom = plan.cramped.length === 0;
        layout = carriedOut(layout, plan);
      }
    });
  });
}

test('with room, replicas end in as many racks as possible, and a second plan is empty', () => {
  forSeeds(40, seed => {
    const layout = drawLayout(seed, { isPlain: true });
    const after = carriedOut(layout, planNow({ ...layout, upTo: 'load' }));
    const racks = placesOf(
      layout.brokers,
      layout.brokers.map(({ id }) => id),
      'rack',
    );
    for (const { replicas } of after.partitions)
      assert.equal(placesOf(after.brokers, replicas, 'rack'), Math.min(racks, replicas.length));
    assert.deepEqual(planNow({ ...after, upTo: 'load' }).moves, []);
  });
});

test("without racks, each topic's replicas and leaders end even", () => {
  forSeeds(40, seed => {
    const layout = drawLayout(seed, { isPlain: true, rackCount: 0 });
    const { brokers, partitions } = carriedOut(layout, planNow({ ...layout, upTo: 'load' }));
    for (const ofTopic of groupBy(partitions, ({ topic }) => topic).values()) {
      const countsOf = (has: (replicas: readonly number[], id: number) => boolean) =>
        brokers.map(({ id }) => ofTopic.filter(({ replicas }) => has(replicas, id)).length);
      assert.ok(gapOf(countsOf((replicas, id) => replicas.includes(id))) <= 1);
      assert.ok(gapOf(countsOf((replicas, id) => replicas[0] === id)) <= 1);
    }
  });
});

test('a new broker gets its share of each topic, for at most 1.2 times its share of the bytes, and nothing else is copied', () => {
  forSeeds(40, seed => {
    const drawn = drawLayout(seed, {
      isPlain: true,
      rackCount: 0,
      brokerCount: 3 + (seed % 10),
      partitionCount: 400,
    });
    const even = carriedOut(drawn, planNow({ ...drawn, upTo: 'counts' }));
    const id = even.brokers.length;
    const layout = {
      ...even,
      brokers: [...even.brokers, { id, machine: 'new', rack: null, stance: 'open' as const }],
    };
    const plan = planNow({ ...layout, upTo: 'safety', newcomers: [id] });
    for (const { before, replicas } of plan.moves)
      assert.ok(replicas.every(each => each === id || before.includes(each)));
    for (const ofTopic of groupBy(carriedOut(layout, plan).partitions, ({ topic }) => topic).values()) {
      const all = ofTopic.flatMap(({ replicas }) => replicas);
      assert.ok(all.filter(each => each === id).length >= Math.floor(all.length / (id + 1)));
    }
    const totalBytes = [...plan.before.values()].reduce((sum, { bytes }) => sum + bytes, 0);
    assert.ok(copiedBytesOf(layout, plan) <= (1.2 * totalBytes) / (id + 1));
  });
});
