import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../src/simulation/run/plan.ts';
import { Simulation, SimulationFailure } from '../../src/simulation/run/simulation.ts';

export async function runProfile(profile: Profile, seed: number, chaosSeconds: number) {
  try {
    return await new Simulation({ seed, profile, chaosMs: 1_000 * chaosSeconds }).run();
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error;
    return assert.fail(
      `seed ${seed} (${error.plan}): ${error.message}\n${error.transcript.slice(-40).join('\n')}`,
    );
  }
}

/** Makes a test of each seed. */
export function testProfile(
  name: string,
  profile: Profile,
  seeds: readonly number[],
  chaosSeconds: number,
): void {
  for (const seed of seeds) {
    test(`the invariants hold in ${name} seed ${seed}`, async () => {
      const report = await runProfile(profile, seed, chaosSeconds);
      assert.ok(report.acknowledged > 0, 'nothing was acknowledged');
      assert.ok(report.read >= report.acknowledged);
    });
  }
}
