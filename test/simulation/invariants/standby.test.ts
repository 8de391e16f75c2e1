import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QUICK_SWITCHES } from '../../../src/simulation/mutants/hunting_grounds.ts';
import { Simulation } from '../../../src/simulation/run/simulation.ts';

test('the invariants also watch the second site', async ({ mock }) => {
  const simulation = new Simulation({ seed: 1, profile: QUICK_SWITCHES });
  const addSite = mock.method(simulation.world, 'addSite');
  simulation.world.time.schedule(1_000, () => {
    const node = addSite.mock.calls[0]!.result!.node(1);
    node.wipe();
    node.start();
  });
  await assert.rejects(simulation.run(), /west-1 (received|has|voted)/);
});
