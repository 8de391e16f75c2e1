import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareCosts } from '../../scripts/bench/throughput/compare_costs.ts';

/** Rounds in which the last release needs 1 s and this build so much. */
const rounds = (...costs: readonly number[]) => costs.map(ours => ({ ours, theirs: 1 }));

test('work is called dearer if that is certain', () => {
  const steady = compareCosts(rounds(1.2, 1.25, 1.3, 1.22, 1.28, 1.24, 1.26, 1.21));
  assert.equal(steady.verdict, 'dearer');
  assert.deepEqual([steady.least, steady.most], [1.21, 1.28]);
  assert.equal(compareCosts(rounds(0.7, 1.9, 1.3, 0.8, 1.6, 1.2, 2, 0.9)).verdict, 'unclear');
  assert.equal(compareCosts(rounds(1.2, 1.3, 1.25)).verdict, 'too few');
});

test('less than 15 % more is as before, even if it is certain', () => {
  const slightly = compareCosts(rounds(1.1, 1.12, 1.11, 1.13, 1.1, 1.12, 1.11, 1.14));
  assert.equal(slightly.verdict, 'as before');
  assert.ok(slightly.least > 1);
});

test('work is called cheaper if it takes much less, and that is certain', () => {
  assert.equal(compareCosts(rounds(0.5, 0.6, 0.55, 0.52, 0.58, 0.7)).verdict, 'cheaper');
  assert.equal(compareCosts(rounds(0.5, 0.6, 0.55, 0.52, 1.2, 1.3)).verdict, 'as before');
  assert.equal(compareCosts(rounds(0.9, 0.95, 0.92, 0.93, 0.91, 0.94)).verdict, 'as before');
});
