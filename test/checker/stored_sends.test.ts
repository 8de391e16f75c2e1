import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareSends } from '../../src/checker/stored_sends.ts';

const NOTHING = { lost: [], duplicated: [], reordered: [], unsent: [] };

/** Capitals are sends that failed. Each text of `partitions` has the values of one partition. */
const compare = (sends: string, ...partitions: string[]) =>
  compareSends(
    [...sends].map(value => ({ value, isAcknowledged: value === value.toLowerCase() })),
    partitions.flatMap((values, partition) => [...values].map(value => ({ topic: 't', partition, value }))),
  );

test('records may be spread over partitions, and a failed send may be missing or late', () => {
  assert.deepEqual(compare('aBcDe', 'ceB', 'a'), NOTHING);
});

test('a record that takes the place of another is found as a loss and a duplicate', () => {
  assert.deepEqual(compare('abc', 'abb'), { ...NOTHING, lost: ['c'], duplicated: ['b'] });
});

test('a retry in another partition is a duplicate', () => {
  assert.deepEqual(compare('aB', 'aB', 'B'), { ...NOTHING, duplicated: ['B'] });
});

test('overtaken and foreign records are found', () => {
  assert.deepEqual(compare('abc', 'caxb'), { ...NOTHING, reordered: ['a', 'b'], unsent: ['x'] });
});
