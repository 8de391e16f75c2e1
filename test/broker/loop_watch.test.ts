import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { LoopWatch } from '../../src/broker/loop_watch.ts';
import type { Clock } from '../../src/model/ports.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

let time: SimulatedTime;
/** A simulated clock, on which time also passes in {@link take}. */
let clock: Clock;
let logger: SimulatedLogger;
let watch: LoopWatch;
let tookMs: number;
let totalBusyMs: number;

/** Blocks the event loop. @param busyMs the part of the time in which the process is busy */
function take(ms: number, busyMs = ms): void {
  tookMs += ms;
  totalBusyMs += busyMs;
}

beforeEach(() => {
  time = new SimulatedTime();
  tookMs = 0;
  totalBusyMs = 0;
  const simulated = new SimulatedClock(time);
  clock = {
    nowMs: () => simulated.nowMs() + tookMs,
    trustedNowMs: () => simulated.nowMs(),
    monotonicMs: () => simulated.monotonicMs() + tookMs,
    afterTurn: callback => simulated.afterTurn(callback),
    startTimer: (delayMs, callback) => simulated.startTimer(delayMs, callback),
  };
  logger = new SimulatedLogger(simulated);
  watch = new LoopWatch({ clock, logger, busyMs: () => totalBusyMs });
  watch.start();
});

const warnings = () => logger.lines.map(({ fields }) => fields);

test('a timer that blocks the event loop is named', async () => {
  watch.watched(clock).startTimer(1_000, () => take(200));
  watch.watched(clock).startTimer(2_000, () => take(201));
  await time.advance(5_000);
  assert.equal(warnings().length, 1);
  assert.equal(warnings()[0]!['heldMs'], 201);
  assert.match(String(warnings()[0]!['timer']), /take\(201\)/);
  assert.deepEqual([watch.holds, watch.heldMs], [1, 201]);
});

test('a request that blocks the event loop is named, at its start and after a wait', async () => {
  await time.advance(1_000);
  watch.begun(clock.monotonicMs());
  take(300);
  watch.ended(clock.monotonicMs(), { description: { request: 'Fetch' } });
  await time.advance(2_000);
  take(400);
  watch.ended(clock.monotonicMs(), { description: { request: 'ListOffsets' } });
  assert.deepEqual(
    warnings().map(fields => fields['request']),
    ['Fetch', 'ListOffsets'],
  );
});

test('all requests in flight are named if it is unclear which one blocked the event loop', async () => {
  watch.underWay = () => [{ request: 'JoinGroup' }];
  await time.advance(1_000);
  take(300);
  await time.advance(100);
  assert.deepEqual(warnings(), [{ heldMs: 350, busyMs: 300, underWay: [{ request: 'JoinGroup' }] }]);
});

test('a pause of the whole process is no block of the event loop', async () => {
  await time.advance(1_000);
  take(60_000, 99);
  await time.advance(60_000);
  assert.deepEqual(warnings(), []);
  assert.equal(watch.holds, 0);
});

test('all blocks are counted, and at most one a second is logged', async () => {
  for (let count = 0; count < 10; count++) watch.watched(clock).startTimer(count, () => take(250));
  await time.advance(100);
  assert.equal(watch.holds, 10);
  assert.equal(warnings().length, 3);
  watch.stop();
  assert.equal(time.pendingCount, 0);
});

/** A watch that knows how long the event loop waits for events: always, except in {@link take}. */
function watchIdleLoop(): number[] {
  const delays: number[] = [];
  watch.stop();
  watch = new LoopWatch({
    clock,
    logger,
    busyMs: () => totalBusyMs,
    idleMs: () => clock.monotonicMs() - tookMs,
    ticked: lateMs => delays.push(lateMs),
  });
  watch.start();
  return delays;
}

test('a quiet node is woken five times a second, and a busy one twenty times', async () => {
  const delays = watchIdleLoop();
  await time.advance(1_050);
  assert.deepEqual(delays.splice(0), [0, 0, 0, 0, 0, 0]);
  take(100);
  await time.advance(200);
  for (let count = 0; count < 3; count++) {
    take(30);
    await time.advance(50);
  }
  assert.deepEqual(delays, [100, 30, 30, 30]);
  assert.deepEqual(warnings(), []);
});

test('the waits of a quiet node do not count as a block, and do not hide one', async () => {
  watchIdleLoop();
  await time.advance(1_240);
  take(150);
  await time.advance(2_000);
  assert.deepEqual(warnings(), []);
  await time.advance(1_000);
  watch.begun(clock.monotonicMs());
  take(210);
  watch.ended(clock.monotonicMs(), { description: { request: 'Fetch' } });
  await time.advance(2_000);
  take(220);
  await time.advance(200);
  assert.deepEqual(warnings(), [
    { heldMs: 210, busyMs: 210, request: 'Fetch' },
    { heldMs: 220, busyMs: 220, underWay: [] },
  ]);
});

test('events count as delayed from a standstill until a second after it', async () => {
  await time.advance(1_000);
  assert.equal(watch.hasJustStood, false);
  take(1_500, 0);
  assert.equal(watch.hasJustStood, true);
  await time.advance(900);
  assert.equal(watch.hasJustStood, true);
  await time.advance(400);
  assert.equal(watch.hasJustStood, false);
});
