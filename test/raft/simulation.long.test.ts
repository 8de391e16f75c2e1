import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type FaultOptions, type FaultReport, simulateFaults } from '../support/quorum_faults.ts';

/*
 * Runs a quorum with faults; test/support/quorum_checker.ts checks it after every event. A failure names its seed.
 * `QUORUM_SEEDS=1000-5000 npm test -- raft/simulation` runs other seeds.
 */

const CLUSTER = 'MDEyMzQ1Njc4OWFiY2RlZg';
const [first = 1, last = first + 99] = (process.env['QUORUM_SEEDS'] ?? '')
  .split('-')
  .filter(Boolean)
  .map(Number);

/** The options of each kind of run. */
const KINDS: Record<string, (seed: number) => Partial<FaultOptions>> = {
  'voters that create their cluster': seed => ({
    autoJoin: seed % 3 === 0,
    changesVoters: true,
    losesDisk: true,
  }),
  'static voters': () => ({ formattedAs: CLUSTER, losesDisk: true }),
  'logs in files': () => ({ hasFiles: true, changesVoters: true, losesDisk: true }),
};
/** The kinds of four runs in a row. */
const SCHEDULE = [
  'voters that create their cluster',
  'voters that create their cluster',
  'static voters',
  'logs in files',
];

async function simulate(seed: number): Promise<FaultReport> {
  const kind = SCHEDULE[seed % SCHEDULE.length]!;
  return await simulateFaults({ seed, voters: 3 + 2 * (seed % 2), observers: 2, ...KINDS[kind]!(seed) });
}

test(`no committed record is lost in ${last - first + 1} runs with faults, and every quorum recovers`, async () => {
  const totals: Record<string, number> = {};
  for (let seed = first; seed <= last; seed++) {
    const { elections, committed, counts } = await simulate(seed);
    for (const [what, count] of Object.entries({ elections, committed, ...counts })) {
      totals[what] = (totals[what] ?? 0) + count;
    }
  }
  // The runs prove something only if all of this happens in them.
  const expected = [
    'elections',
    'committed',
    'crashed',
    'killed',
    'paused',
    'cut',
    'snapshot',
    'disk lost',
    'removed',
    'added',
  ];
  for (const what of expected) assert((totals[what] ?? 0) > 0, `nothing was ${what} in all runs`);
});

test('the same seed gives the same run', async () => {
  assert.deepEqual(await simulate(4), await simulate(4));
  assert.deepEqual(await simulate(7), await simulate(7));
});
