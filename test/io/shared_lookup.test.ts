import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sharedLookup } from '../../src/io/shared_lookup.ts';

test('retries for a name that the resolver does not answer start few lookups, and see its return', () => {
  let nowMs = 0;
  const started: ((error: null, address: string) => void)[] = [];
  const answers: unknown[] = [];
  const lookup = sharedLookup(
    (_host, _options, answer) => started.push(answer),
    () => nowMs,
  );
  const ask = (host: string) => lookup(host, {}, (_error, address) => answers.push(address));
  for (; nowMs < 10_000; nowMs += 100) ask('stopped');
  assert.equal(started.length, 4);
  ask('other');
  started[3]!(null, '10.0.0.2');
  assert.deepEqual(answers, Array(100).fill('10.0.0.2'));
  ask('stopped');
  assert.equal(started.length, 6);
});
