import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tallyRecords } from '../../../src/cli/drill/record_tally.ts';

test('records that were acknowledged must be read once, and others may be', () => {
  assert.deepEqual(tallyRecords([0, 1], [1, 0, 2]), { lost: 0, duplicated: 0 });
  assert.deepEqual(tallyRecords([0, 1, 2], [0, 0, 2, 0]), { lost: 1, duplicated: 2 });
});
