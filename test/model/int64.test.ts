import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { highHalf, int64Of, lowHalf } from '../../src/model/int64.ts';

const EDGES = [0n, -1n, 2n ** 31n, 2n ** 32n - 1n, 2n ** 32n, 2n ** 63n - 1n, -(2n ** 63n)];

test("the halves of an int64 are those of Buffer's bytes, and give the number back", () => {
  const bytes = Buffer.alloc(8);
  fc.assert(
    fc.property(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }), value => {
      bytes.writeBigInt64BE(value);
      const [high, low] = [bytes.readInt32BE(0), bytes.readInt32BE(4)];
      assert.equal(int64Of(high, low), value);
      assert.deepEqual([highHalf(value), lowHalf(value)], [high, low]);
    }),
    // So many runs also reach V8's optimized code.
    { seed: 1, numRuns: 50_000, examples: EDGES.map(value => [value] as [bigint]) },
  );
});
