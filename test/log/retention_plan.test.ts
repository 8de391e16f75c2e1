import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import {
  type Hold,
  NO_LIMITS,
  planRetention,
  type RetentionFacts,
} from '../../src/log/retention/retention_plan.ts';
import { asOffset } from '../../src/model/ids.ts';

/** Four segments of ten offsets and 100 bytes, written at the times 1 to 4. The first one is only in the tier. */
const SEGMENTS = [1, 2, 3, 4].map(at => ({
  endOffset: asOffset(BigInt(10 * at)),
  sizeBytes: 100,
  latestMs: at,
}));
const FACTS: RetentionFacts = {
  logStartOffset: asOffset(0n),
  remote: SEGMENTS.slice(0, 1),
  local: SEGMENTS.slice(1),
  limits: NO_LIMITS,
  localLimits: undefined,
  holds: [],
  nowMs: 10,
};

test('a plan names the limit that raises the start, and the hold that stops it', () => {
  const plan = (facts: Partial<RetentionFacts>) => planRetention({ ...FACTS, ...facts });
  const limits = { retentionMs: 6, retentionBytes: 300 };
  assert.equal(plan({}).start, undefined);
  assert.deepEqual(plan({ limits }).start, { offset: 30n, reason: 'retention.ms' });
  assert.deepEqual(plan({ limits, nowMs: undefined }).start, { offset: 10n, reason: 'retention.bytes' });
  const held = plan({ limits, holds: [{ name: 'the backup', offset: asOffset(25n), keeps: 'both' }] });
  assert.deepEqual([held.start?.offset, held.heldBy], [20n, 'the backup']);
  const unconfirmed = FACTS.local.map(segment => ({ ...segment, latestMs: undefined }));
  assert.equal(plan({ limits, local: unconfirmed }).start?.offset, 10n);
});

test('the last write dates the local copy of a segment from the future, but not its records', () => {
  const limits = { retentionMs: 6, retentionBytes: -1 };
  const local = [{ ...SEGMENTS[1]!, latestMs: 99, writtenMs: 2 }, ...SEGMENTS.slice(2)];
  const facts = { ...FACTS, local, limits, localLimits: limits };
  const { releasedEnd, start } = planRetention(facts);
  assert.deepEqual([start?.offset, releasedEnd], [10n, 30n]);
  assert.equal(planRetention({ ...facts, nowMs: undefined }).releasedEnd, 0n);
});

test('no plan crosses a hold, or ends inside a segment', () => {
  const limits = fc.record({
    retentionMs: fc.integer({ min: -1, max: 10 }),
    retentionBytes: fc.integer({ min: -1, max: 400 }),
  });
  const hold: fc.Arbitrary<Hold> = fc.record({
    name: fc.constant('hold'),
    offset: fc.bigInt(0n, 45n).map(asOffset),
    keeps: fc.constantFrom('records', 'copies', 'both'),
  });
  fc.assert(
    fc.property(fc.record({ limits, localLimits: limits, holds: fc.array(hold) }), facts => {
      const { releasedEnd, start } = planRetention({ ...FACTS, ...facts });
      for (const { keeps, offset } of facts.holds) {
        if (keeps !== 'copies') assert.ok((start?.offset ?? 0n) <= offset);
        if (keeps !== 'records') assert.ok(releasedEnd <= offset);
      }
      assert.deepEqual([(start?.offset ?? 0n) % 10n, releasedEnd % 10n], [0n, 0n]);
    }),
    { seed: 1 },
  );
});
