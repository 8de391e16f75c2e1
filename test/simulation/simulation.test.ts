import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runProfile, testProfile } from './run_profile.ts';

/* Fixed seeds and short runs. `npm run sim` has the long ones. */

testProfile('single', [1, 2], 40);
testProfile('calm', [2], 10);
testProfile('mixed', [1, 4, 7], 40);
testProfile('crashes', [1], 40);
testProfile('network', [1], 40);
testProfile('flips', [4], 30);
testProfile('large', [1], 15);
testProfile('trims', [1], 20);
// A follower is killed while it deletes all its records, to continue at the start of its leader's log.
testProfile('trims', [14], 120);
// The other replicas leave the ISR before a broker that has lost its disk is fenced.
testProfile('trims', [4], 104);

test('a seed always gives the same run, and another seed another one', async () => {
  const [first, again, other] = [
    await runProfile('mixed', 8, 20),
    await runProfile('mixed', 8, 20),
    await runProfile('mixed', 10, 20),
  ];
  assert.deepEqual(again, first);
  assert.notEqual(other.hash, first.hash);
});
