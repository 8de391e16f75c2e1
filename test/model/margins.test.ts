import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countedProducerId, epochBeyond, producerIdBeyond } from '../../src/model/margins.ts';

test('the margins leave epochs and producer ids within their types', () => {
  assert.equal(epochBeyond(7), 100_007);
  assert.equal(epochBeyond(2 ** 31 - 50_000), 2 ** 31 - 1);
  assert.equal(countedProducerId(7n), 7n);
  assert.ok(producerIdBeyond(countedProducerId(2n ** 63n - 1n), 1) <= 2n ** 62n);
});
