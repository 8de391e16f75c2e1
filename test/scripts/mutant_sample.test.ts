import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QUICK_MUTANTS, sampleMutants } from '../../scripts/mutants/sample.ts';
import { MUTANTS } from '../../src/simulation/mutants/mutants.ts';

test('every mutant that a sample can have exists', () => {
  assert.deepEqual(
    QUICK_MUTANTS.filter(name => MUTANTS.every(mutant => mutant.name !== name)),
    [],
  );
});

test('a key always gives the same three mutants, and many keys give all', () => {
  assert.deepEqual(sampleMutants('1f0c'), sampleMutants('1f0c'));
  assert.equal(new Set(sampleMutants('1f0c')).size, 3);
  const samples = Array.from({ length: 100 }, (_, key) => sampleMutants(String(key)));
  assert.deepEqual(new Set(samples.flat()), new Set(QUICK_MUTANTS));
});
