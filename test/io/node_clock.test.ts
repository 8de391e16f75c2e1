import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { NodeClock } from '../../src/io/node_clock.ts';

test('the wall clock has whole milliseconds, and the monotonic clock advances', () => {
  const clock = new NodeClock();
  assert.ok(Number.isInteger(clock.nowMs()));
  assert.ok(Math.abs(clock.nowMs() - Date.now()) < 1_000);
  const first = clock.monotonicMs();
  assert.ok(clock.monotonicMs() >= first);
});

test('a timer fires after its delay, never at once and never early', async () => {
  const clock = new NodeClock();
  for (const delayMs of [0, 0.2, 1, 2.5, 3]) {
    const startedMs = clock.monotonicMs();
    let isSynchronous = true;
    await new Promise<void>(resolve => {
      clock.startTimer(delayMs, () => {
        assert.equal(isSynchronous, false);
        resolve();
      });
      isSynchronous = false;
    });
    assert.ok(clock.monotonicMs() >= startedMs + delayMs, `${delayMs} ms`);
  }
});

test('a cancelled timer does not fire', async () => {
  const clock = new NodeClock();
  const timer = clock.startTimer(0, () => assert.fail('cancelled'));
  timer.cancel();
  await new Promise<void>(resolve => clock.startTimer(2, resolve));
  timer.cancel();
});

test('timers can wait for months, although Node only supports weeks', () => {
  const days = 24 * 3_600_000;
  let nowMs = 0;
  const waiting: { atMs: number; callback: () => void }[] = [];
  const now = mock.method(performance, 'now', () => nowMs);
  const timeouts = mock.method(globalThis, 'setTimeout', (callback: () => void, delayMs: number) => {
    // Node's timers fire at once if the delay is too long.
    waiting.push({ atMs: nowMs + (delayMs > 2 ** 31 - 1 ? 1 : delayMs), callback });
  });
  let firedMs = 0;
  try {
    new NodeClock().startTimer(90 * days, () => {
      firedMs = nowMs;
    });
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      nowMs = next.atMs;
      next.callback();
    }
  } finally {
    now.mock.restore();
    timeouts.mock.restore();
  }
  assert.equal(firedMs, 90 * days);
  assert.equal(timeouts.mock.callCount(), 4);
});

test('timers fire in the order of their times, each after the promises of the one before', async () => {
  const clock = new NodeClock();
  const seen: string[] = [];
  const timers = [6, 2, 4, 0, 8].map(delayMs =>
    clock.startTimer(delayMs * 100, () => {
      seen.push(`timer ${delayMs}`);
      void Promise.resolve().then(() => seen.push(`promise ${delayMs}`));
      // It is due in the same turn of the event loop.
      if (delayMs === 2) timers[2]!.cancel();
    }),
  );
  const all = new Promise<void>(resolve => clock.startTimer(900, resolve));
  const laterMs = performance.now() + 1_000;
  const now = mock.method(performance, 'now', () => laterMs);
  await all;
  now.mock.restore();
  assert.deepEqual(
    seen,
    [0, 2, 6, 8].flatMap(delayMs => [`timer ${delayMs}`, `promise ${delayMs}`]),
  );
});

test('only timers that wait keep the process running, and an earlier one does not wait for a later one', async () => {
  const timeouts = () => process.getActiveResourcesInfo().filter(kind => kind === 'Timeout').length;
  const before = timeouts();
  const clock = new NodeClock();
  const late = clock.startTimer(3_600_000, () => assert.fail('cancelled'));
  await new Promise<void>(resolve => clock.startTimer(1, resolve));
  await new Promise(setImmediate);
  assert.equal(timeouts(), before + 1);
  late.cancel();
  assert.equal(timeouts(), before);
});
