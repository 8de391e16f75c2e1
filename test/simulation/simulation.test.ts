import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runProfile, testProfile } from './run_profile.ts';

/* Fixed seeds and short runs. profiles.long.test.ts has more, and `npm run sim` the long ones. */

testProfile('single', [1], 40);
testProfile('mixed', [4], 40);

test('a seed always gives the same run, and another seed another one', async () => {
  const [first, again, other] = [
    await runProfile('mixed', 8, 20),
    await runProfile('mixed', 8, 20),
    await runProfile('mixed', 10, 20),
  ];
  assert.deepEqual(again, first);
  assert.notEqual(other.hash, first.hash);
});
