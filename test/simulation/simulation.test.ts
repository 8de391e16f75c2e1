import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FAULT_KINDS } from '../../src/simulation/faults/fault_kinds.ts';
import { clusterOptions } from '../../src/simulation/run/cluster_options.ts';
import { drawPlan, findConflict, type Profile } from '../../src/simulation/run/plan.ts';
import { THREE } from '../../src/simulation/run/profiles.ts';
import { Simulation } from '../../src/simulation/run/simulation.ts';
import { CONFLICTS, DRAWN_SCENARIOS, type ScenarioName } from '../../src/simulation/scenarios/scenarios.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { runProfile } from './run_profile.ts';

const PLANS = Array.from({ length: 1_000 }, (_, seed) => drawPlan({}, new SeededRandom(seed)));

test('seeds combine each scenario with each other one, except for conflicts', () => {
  const names = [...Object.keys(DRAWN_SCENARIOS), 'racks'] as ScenarioName[];
  const meet = (one: ScenarioName, other: ScenarioName) =>
    PLANS.some(({ scenarios }) => scenarios.includes(one) && scenarios.includes(other));
  const apart = names.flatMap((one, at) =>
    names.slice(at).flatMap(other => (meet(one, other) ? [] : [[one, other]])),
  );
  assert.equal(apart.length, CONFLICTS.length);
  for (const pair of apart) assert.ok(findConflict(pair) !== undefined, `${pair}`);
});

test('a fifth of the seeds have racks, unless a profile names its scenarios or shapes', () => {
  const share = PLANS.filter(({ scenarios }) => scenarios.includes('racks')).length / PLANS.length;
  assert.ok(Math.abs(share - 0.2) < 0.05, `${share}`);
  for (const profile of [{ scenarios: [] }, { shapes: [THREE] }]) {
    for (let seed = 0; seed < 50; seed++)
      assert.ok(!drawPlan(profile, new SeededRandom(seed)).scenarios.includes('racks'));
  }
});

test('several of the 20 default seeds have racks', () => {
  const plans = Array.from({ length: 20 }, (_, at) => new Simulation({ seed: at + 1, profile: {} }).plan);
  assert.ok(plans.filter(({ scenarios }) => scenarios.includes('racks')).length >= 3);
});

test('seeds have each kind of fault, and run without it too', () => {
  for (const kind of FAULT_KINDS) {
    const share = PLANS.filter(({ faults }) => kind in faults.weights).length / PLANS.length;
    assert.ok(share > 0.2 && share < 0.8, `${kind}: ${share}`);
  }
});

test('half of the seeds keep the default settings', () => {
  const plain = PLANS.filter(({ settings }) => settings === 'default');
  assert.ok(Math.abs(plain.length / PLANS.length - 0.5) < 0.05);
  const bare = { ...plain[0]!, scenarios: [], faults: { ...plain[0]!.faults, weights: { kill: 1 } } };
  assert.deepEqual(clusterOptions(bare, new SeededRandom(1)).world.properties, []);
});

test('a seed always gives the same run, and another seed another one', async () => {
  const small: Profile = { shapes: [THREE], settings: ['lag limit'], scenarios: [], faultEveryMs: [1_500] };
  const [first, again, other] = [
    await runProfile(small, 1, 8),
    await runProfile(small, 1, 8),
    await runProfile(small, 2, 8),
  ];
  assert.ok(first.acknowledged > 0 && first.faults.size > 0);
  assert.deepEqual(again, first);
  assert.notEqual(other.hash, first.hash);
});
