import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../src/simulation/run/plan.ts';
import { PROFILES, THREE } from '../../src/simulation/run/profiles.ts';
import { BRANCHES, type Branch } from '../../src/simulation/world/branches.ts';
import { runProfile } from './run_profile.ts';

/** A change of the product shifts all seeds, so a search goes on until it has its branches. */
const MAX_SEEDS = 30;
const CHAOS_SECONDS = 20;
const SMALL: Profile = {
  shapes: [THREE],
  settings: ['tuned'],
  scenarios: [],
  faultEveryMs: [1_000],
  stretch: [1],
};

/** Worlds in which some branches are probable. */
const SEARCHES: readonly (readonly [Profile, ...Branch[]])[] = [
  [
    {
      scenarios: ['trims'],
      faults: [{ kill: 1, ambush: 3 }],
      load: { writeEveryMs: 300, adminEveryMs: 100 },
    },
    'a follower dies while it deletes all its records',
  ],
  [
    { scenarios: ['tables', 'groups'], faults: [{ kill: 1 }], faultEveryMs: [4_000] },
    'a follower copies its log again after tombstones have expired',
    'a consumer group becomes a classic one',
  ],
  [
    {
      scenarios: ['transactions'],
      faults: [{ blackout: 1, 'power cut': 3, partition: 1 }],
      faultEveryMs: [2_000],
    },
    'a transaction exceeds its timeout',
  ],
  [PROFILES.forks, 'a follower gives up committed records'],
  [
    { faults: [{ 'bit flips': 5, 'metadata flips': 1 }] },
    'damaged records are repaired',
    'damaged metadata is repaired',
  ],
  [
    { faults: [{ 'empty disk': 1 }], load: { adminEveryMs: 500 } },
    'a voter is replaced after the loss of its disk',
    'a node is so far behind that it fetches a snapshot',
  ],
  [
    PROFILES.stranded,
    'a lost disk had the last copy, and is found',
    'a lost disk had the last copy, and is given up',
  ],
  [
    {
      directories: [2],
      faults: [{ 'hung disk': 2, 'failed directory': 1 }],
      faultEveryMs: [3_000],
      stretch: [2],
    },
    'a broker is demoted',
    'a log directory fails',
    'the leader of the quorum resigns for its slow disk',
  ],
  [
    {
      scenarios: ['undo'],
      faults: [{ 'starved disk': 1, 'no inodes': 1 }],
      faultEveryMs: [4_000],
      stretch: [3],
    },
    'a node runs out of its reserve',
    'a log is restored from the trash',
    'the trash gives way to a full disk',
  ],
  [
    { shapes: [[0, 1, 5]], scenarios: ['rebuild'], faults: [{}] },
    'the replicas of a dead broker are rebuilt',
  ],
  [
    { scenarios: ['clocks', 'voters'], faults: [{ resets: 1 }], faultEveryMs: [5_000] },
    'a clock is in doubt',
    'the leader of the quorum loses its vote',
  ],
  [
    { scenarios: ['backup', 'tier'], faults: [{ kill: 1, pause: 1 }], faultEveryMs: [4_000] },
    'a restore point fails',
    'a partial restore point is checked',
    'a task of the tier fails',
    'the catalog of the tier is trimmed',
  ],
  [{ shapes: [[1, 0, 0]], scenarios: ['lone'], faults: [{}] }, 'a damaged object of a backup is replaced'],
];

test('every counted branch is searched for', () => {
  assert.deepEqual(SEARCHES.flatMap(([, ...branches]) => branches).sort(), Object.keys(BRANCHES).sort());
});

for (const [profile, ...branches] of SEARCHES) {
  test(`the invariants hold when ${branches.join(', and when ')}`, async () => {
    const missing = new Set(branches);
    for (let seed = 1; seed <= MAX_SEEDS && missing.size > 0; seed++) {
      const report = await runProfile({ ...SMALL, ...profile }, seed, CHAOS_SECONDS);
      for (const branch of report.branches.keys()) missing.delete(branch);
    }
    assert.deepEqual([...missing], []);
  });
}
