import type { Sickness } from '../invariants/sickness_invariants.ts';
import type { Profile } from '../run/plan.ts';
import { PROFILES, THREE } from '../run/profiles.ts';
import type { Mutant } from './mutant.ts';

/** Small clusters with quick settings run through the most in the same time. */
const CHEAPEST: Profile = {
  shapes: [THREE],
  directories: [1],
  settings: ['lag limit'],
  scenarios: [],
  faultEveryMs: [1_500, 4_000],
  stretch: [1],
};

/** The worlds in which a mutant is hunted. */
export function profileOf({ profile }: Mutant): Profile {
  return { ...CHEAPEST, ...profile };
}

/* The narrower worlds that several mutants share. */

export const CLOCKS: Profile = {
  shapes: [THREE, [1, 0, 0]],
  scenarios: ['clocks'],
  faults: [{}, { kill: 1, pause: 1, restart: 1, partition: 2 }],
  faultEveryMs: [10_000],
};
export const CRASHES: Profile = {
  faults: [{ kill: 3, 'power cut': 3, blackout: 1, pause: 2, restart: 2, 'empty disk': 1 }],
};
export const DAMAGE: Profile = {
  scenarios: ['transactions'],
  faults: [{ 'bit flips': 16, 'metadata flips': 5, kill: 1, 'power cut': 1, partition: 1, blackout: 0.3 }],
  faultEveryMs: [700, 1_500],
};
export const TORN: Profile = {
  faults: [{ 'slow disk': 5, 'power cut': 4 }],
  faultEveryMs: [1_500],
  load: { writeEveryMs: 150 },
};
export const TRIMS: Profile = {
  scenarios: ['trims'],
  faults: [{ kill: 3, ambush: 3, 'power cut': 3, 'empty disk': 2, restart: 1, pause: 1, resets: 1 }],
  faultEveryMs: [1_500],
};
export const QUICK_SWITCHES: Profile = {
  ...PROFILES.switches,
  shapes: [[1, 0, 0]],
  faults: [{ resets: 1 }],
  faultEveryMs: [20_000],
  chaosMs: 3_000,
};
export const SICK_DISKS_AND_LINKS: Profile = {
  ...sickWith('hung disk', 'hung disk', 'crawling disk', 'crawling link', 'short stall', 'all disks slow'),
  shapes: [THREE, THREE, [0, 3, 3]],
  chaosMs: 120_000,
};

export function sickWith(...sicknesses: readonly Sickness[]): Profile {
  return {
    ...PROFILES.sick,
    shapes: [THREE],
    settings: ['tuned'],
    chaosMs: 20_000,
    plot: { kind: 'sickness', sicknesses },
  };
}
