import assert from 'node:assert/strict';
import { test } from 'node:test';
import { copyPauseMs } from '../../src/backup/write/copy_pace.ts';

/** The sum of the pauses in a round that takes `workMs` for each megabyte. */
function pausedMs(megabytes: number, { last = megabytes, intervalMs = 5_000, workMs = 0 } = {}): number {
  let sum = 0;
  for (let done = 1; done <= megabytes; done++) {
    const elapsedMs = sum + done * workMs;
    sum += copyPauseMs({ copiedBytes: done * 1e6, elapsedMs, intervalMs, lastRoundBytes: last * 1e6 });
  }
  return sum;
}

test('a steady load is copied within a part of the interval, and a small one sooner', () => {
  assert.equal(pausedMs(100), 2_000);
  assert.equal(pausedMs(50, { last: 100 }), 1_000);
  assert.equal(pausedMs(10, { intervalMs: 1_000 }), 400);
  assert.equal(pausedMs(3), 300);
});

test('a sudden backlog is delayed by two seconds at most', () => {
  assert.equal(pausedMs(5_000, { last: 0, intervalMs: 3_600_000 }), 2_000);
});

test('a copy to a slow store never pauses', () => {
  assert.equal(pausedMs(100, { workMs: 20 }), 0);
});
