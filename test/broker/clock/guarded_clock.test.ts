import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GuardedClock } from '../../../src/broker/clock/guarded_clock.ts';
import { SimulatedClock, WORLD_START_MS } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';

const DAY_MS = 86_400_000;
const DOUBT_MS = 900_000;

class Laptop extends SimulatedClock {
  #sleptMs = 0;

  uptimeMs(): number {
    return this.monotonicMs() + this.#sleptMs;
  }

  sleep(forMs: number): void {
    this.#sleptMs += forMs;
    this.jumpWall(forMs);
  }
}

function start(aheadMs = 0) {
  const time = new SimulatedTime();
  const machine = new Laptop(time, { wallStartMs: WORLD_START_MS + aheadMs });
  const clock = new GuardedClock(machine, { current: { clockMaxSkewMs: 30_000, clockDoubtMs: DOUBT_MS } });
  clock.startedAfter(WORLD_START_MS - 60_000);
  /** Compares with peers whose clocks are ahead by these times; null for a silent one. */
  const compare = (...peers: (number | null)[]) => {
    const readings = peers.flatMap(ms => (ms === null ? [] : { baseMs: WORLD_START_MS + ms, errorMs: 1 }));
    clock.compare(readings, peers.length - readings.length);
    return clock.state;
  };
  return { clock, compare, machine, time };
}

for (const byMs of [DAY_MS, -DAY_MS]) {
  test(`a jump by ${byMs} ms is noticed at the next reading, and timestamps stay right`, () => {
    const { clock, compare, machine } = start();
    assert.equal(compare(0, null), 'trusted');
    machine.jumpWall(byMs);
    assert.deepEqual([clock.trustedNowMs(), clock.nowMs(), clock.aheadMs], [undefined, WORLD_START_MS, byMs]);
    assert.equal(compare(0, 0), 'disputed');
    machine.jumpWall(-byMs);
    assert.equal(clock.trustedNowMs(), WORLD_START_MS);
  });

  test(`a node that starts ${byMs} ms ahead takes the time of the majority`, () => {
    const { clock, compare } = start(byMs);
    assert.equal(clock.trustedNowMs(), undefined);
    assert.equal(compare(null, null), 'unconfirmed');
    assert.equal(compare(0, null), 'disputed');
    assert.equal(compare(0, 0), 'disputed');
    assert.equal(clock.nowMs(), WORLD_START_MS);
  });

  test(`a single node trusts a start or a jump ${byMs} ms ahead after clock.doubt.ms`, async () => {
    const { clock, compare, machine, time } = start(byMs);
    for (const state of [byMs > 0 ? 'unconfirmed' : 'jumped', 'jumped']) {
      await time.advance(DOUBT_MS - 1);
      assert.equal(compare(), state);
      assert.equal(clock.nowMs() > machine.nowMs(), byMs < 0, 'timestamps are never from the past');
      await time.advance(1);
      assert.equal(compare(), 'trusted');
      machine.jumpWall(byMs);
      assert.equal(clock.trustedNowMs(), undefined);
    }
  });
}

test('a node that is cut off never confirms its own jump, but a majority does', async () => {
  const { compare, machine, time } = start();
  compare(0, 0);
  machine.jumpWall(DAY_MS);
  await time.advance(10 * DOUBT_MS);
  assert.equal(compare(null, null), 'jumped');
  assert.equal(compare(DAY_MS, 0), 'trusted');
});

test('a steady clock stays trusted unless a majority agrees on another time', () => {
  const { compare } = start();
  compare(0, 0);
  assert.equal(compare(DAY_MS, null), 'trusted');
  assert.equal(compare(DAY_MS, -DAY_MS), 'trusted');
  assert.equal(compare(DAY_MS, DAY_MS), 'disputed');
});

test('sleep raises no doubt, and hides no later jump', () => {
  const { clock, compare, machine } = start();
  assert.equal(compare(), 'trusted');
  for (const forMs of [20_000, 20_000, 20_000, DAY_MS]) {
    machine.sleep(forMs);
    assert.equal(clock.trustedNowMs(), machine.nowMs());
  }
  machine.jumpWall(DAY_MS);
  assert.equal(clock.state, 'jumped');
});

test('a new single node does not trust a jump before its first comparison', () => {
  const machine = new SimulatedClock(new SimulatedTime());
  const clock = new GuardedClock(machine, { current: { clockMaxSkewMs: 30_000, clockDoubtMs: DOUBT_MS } });
  machine.jumpWall(DAY_MS);
  clock.compare([], 0);
  assert.equal(clock.trustedNowMs(), undefined);
});
