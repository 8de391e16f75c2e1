import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeLevelling, MIN_SAMPLES } from '../../chaos/soak/levelling.ts';
import { ALLOWANCES } from '../../chaos/soak/quantities.ts';

const MB = 1_000_000;
/** Two hours, with a sample every ten seconds. */
const SAMPLES = 720;

function isLevel(heapAt: (index: number) => number): boolean | undefined {
  const samples = Array.from({ length: SAMPLES }, (_, index) => heapAt(index));
  return judgeLevelling(samples, ALLOWANCES['heap bytes'])?.isLevel;
}

const sawtooth = (index: number) => (index % 7) * MB;

test('a heap that gains 3 MB an hour has not levelled off, also under a larger sawtooth', () => {
  const leak = (index: number) => 40 * MB + (index / 360) * 3 * MB;
  assert.equal(isLevel(leak), false);
  assert.equal(
    isLevel(index => leak(index) + sawtooth(index)),
    false,
  );
});

test('growth that begins in the second half is noticed', () => {
  assert.equal(
    isLevel(index => 40 * MB + Math.max(0, index - 480) * 20_000),
    false,
  );
});

test('a cache that fills in the first third, a sawtooth, peaks and a fall count as level', () => {
  assert.equal(
    isLevel(index => Math.min(index, 240) * MB),
    true,
  );
  assert.equal(
    isLevel(index => 40 * MB + sawtooth(index)),
    true,
  );
  assert.equal(
    isLevel(index => (index > 700 ? 400 : 40) * MB),
    true,
  );
  assert.equal(
    isLevel(index => (1_000 - index) * MB),
    true,
  );
});

test('the allowance is an amount plus a share of the earlier median', () => {
  const endingWith = (last: number) =>
    judgeLevelling([0, 0, 0, 100, 100, 100, last, last, last], { amount: 5, share: 0.1 });
  assert.deepEqual(endingWith(115), { earlier: 100, later: 115, allowed: 15, isLevel: true });
  assert.equal(endingWith(116)?.isLevel, false);
});

test('too few samples get no verdict', () => {
  assert.equal(judgeLevelling(Array(MIN_SAMPLES - 1).fill(1), { amount: 1, share: 0 }), undefined);
});
