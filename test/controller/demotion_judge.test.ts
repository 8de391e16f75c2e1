import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DemotionJudge } from '../../src/controller/demotion/demotion_judge.ts';
import type { BrokerCondition } from '../../src/messages/63_broker_heartbeat.ts';
import type { BrokerRegistration } from '../../src/metadata/image/broker_registration.ts';
import { IMPAIRMENTS, type Impairment } from '../../src/metadata/impairments.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { verdictOf, WAIT_TICK_MS, WaitGauge } from '../../src/model/stalls.ts';

const ID = 'abcdefghijklmnopqrstuA';
const disk = (ms: number, oldestMs = 0) => ({
  disks: [{ directory: ID, oldestMs, sustainedMs: ms, recentMs: Math.max(ms, oldestMs) }],
});
const HUNG = disk(0, 3_000);

/** @returns a function that lets brokers report for some seconds (null: not at all), and lists the demotions */
function cluster(size: number) {
  const judge = new DemotionJudge();
  const brokers = new Map(
    Array.from({ length: size }, (_, index) => {
      const id = asNodeId(index + 1);
      return [
        id,
        { id, incarnationId: ID, machine: null, directories: [ID] } as unknown as BrokerRegistration,
      ];
    }),
  );
  let current: readonly Impairment[] = [];
  let nowMs = 0;
  return (seconds: number, reports: Record<number, Partial<BrokerCondition> | null> = {}) => {
    for (const endMs = nowMs + seconds * 1000; nowMs < endMs; nowMs += 500) {
      for (const broker of brokers.values()) {
        const report = reports[broker.id];
        if (report === null) continue;
        judge.report(
          broker,
          { declared: [], slowFollowers: [], silentBrokers: [], hasLagLimit: false, ...disk(2), ...report },
          nowMs,
        );
      }
      current = IMPAIRMENTS.decode(
        IMPAIRMENTS.encode(judge.judge(current, { brokers, nowMs, maxAgeMs: 1_200 })),
      );
    }
    return current.map(({ brokerId, reason }) => `${brokerId} ${reason}`).join();
  };
}

test('a disk is demoted only if most peers are known to be far faster', () => {
  assert.equal(cluster(3)(1, { 1: disk(800) }), '1 disk-slow');
  assert.equal(cluster(3)(60, { 1: disk(800), 2: disk(300), 3: disk(300) }), '');
  assert.equal(cluster(3)(60, { 1: disk(400) }), '');
  assert.equal(cluster(3)(60, { 1: disk(0, 60_000), 2: HUNG }), '');
  assert.equal(cluster(3)(60, { 1: HUNG, 2: null }), '');
  assert.equal(cluster(1)(60, { 1: HUNG }), '');
});

test('two of five machines are demoted, but not three', () => {
  assert.equal(cluster(5)(60, { 1: HUNG, 2: HUNG }), '1 disk-stalled,2 disk-stalled');
  assert.equal(cluster(5)(60, { 1: HUNG, 2: HUNG, 3: HUNG }), '');
});

test('a machine on probation gives way to a sick one', () => {
  const run = cluster(5);
  run(60, { 1: HUNG });
  assert.equal(run(1), '1 disk-stalled');
  assert.equal(run(1, { 2: HUNG }), '2 disk-stalled');
});

test('a disk that is calm again after a stall gives way to one that still hangs', () => {
  const run = cluster(5);
  run(10, { 1: HUNG, 2: HUNG });
  assert.equal(run(2, { 2: HUNG }), '1 disk-stalled,2 disk-stalled');
  assert.equal(run(2, { 2: HUNG }), '2 disk-stalled');
  run(1, { 1: HUNG, 2: HUNG });
  // Its next probation is a whole one, or a disk that stalls again and again would be let in each time.
  run(1);
  assert.equal(run(28, { 2: HUNG }), '2 disk-stalled,1 disk-stalled');
  assert.equal(run(2, { 2: HUNG }), '2 disk-stalled');
});

test('two machines that displace each other keep their first probation', () => {
  const run = cluster(5);
  for (let turn = 0; turn < 10; turn++) run(3, { [1 + (turn % 2)]: HUNG });
  assert.equal(run(29), '2 disk-stalled');
  assert.equal(run(2), '');
});

test('a broker is unreachable if two better connected brokers say so', () => {
  const silent = (...silentBrokers: number[]) => ({ silentBrokers });
  assert.equal(cluster(3)(4, { 2: silent(1), 3: silent(1) }), '1 unreachable');
  assert.equal(cluster(3)(4, { 2: silent(1) }), '');
  assert.equal(cluster(3)(4, { 1: silent(2, 3), 2: silent(1, 3), 3: silent(1, 2) }), '');
  assert.equal(cluster(2)(4, { 2: silent(1) }), '1 unreachable');
  // The process is younger than the silence.
  assert.equal(cluster(3)(2, { 2: silent(1), 3: silent(1) }), '');
});

test('a disk explains the silence of a broker only until it would count as slow', () => {
  const silentWith = (own: Partial<BrokerCondition> | null) => ({
    1: own,
    2: { silentBrokers: [1] },
    3: { silentBrokers: [1] },
  });
  const run = cluster(3);
  run(10);
  assert.equal(run(4, silentWith(disk(400))), '');
  run(1);
  assert.equal(run(4, silentWith(disk(400))), '');
  assert.equal(run(2, silentWith(disk(400))), '1 unreachable');
  assert.equal(cluster(3)(60, silentWith(disk(800))), '1 disk-slow');
  assert.equal(cluster(3)(60, silentWith(HUNG)), '1 disk-stalled');
  assert.equal(cluster(3)(60, silentWith(null)), '');
});

test('the probation doubles with each relapse, until an hour has passed without one', () => {
  const run = cluster(3);
  for (const [calm, probation] of [
    [0, 30],
    [0, 60],
    [0, 120],
    [3_600, 30],
  ] as const) {
    run(calm);
    run(100, { 1: HUNG });
    assert.equal(run(probation - 1), '1 disk-stalled');
    assert.equal(run(2), '');
  }
});

test('a link is blamed at one end only, and not for a slow disk', () => {
  assert.equal(cluster(3)(20, { 1: { slowFollowers: [2] }, 2: { slowFollowers: [1] } }), '1 link-slow');
  assert.equal(cluster(3)(20, { 1: { slowFollowers: [2] }, 2: disk(0, 2_900) }), '');
  assert.equal(cluster(3)(20, { 1: { slowFollowers: [2], hasLagLimit: true } }), '');
});

test('malformed and unknown stored impairments are ignored', () => {
  assert.deepEqual(IMPAIRMENTS.decode(`,x,1:${ID}:constructor::1:0,1:${ID}:clock`), []);
});

test('one or two stalls below three seconds are no symptom, but sustained slowness is', () => {
  /** Negative times are pauses between the calls. */
  const verdicts = (...timesMs: number[]) => {
    let nowMs = 0;
    const gauge = new WaitGauge(() => nowMs);
    const seen = new Set<string | undefined>();
    for (const timeMs of timesMs) {
      const wait = timeMs < 0 ? undefined : gauge.begin();
      for (const endMs = nowMs + Math.abs(timeMs); nowMs < endMs; ) {
        nowMs += 10;
        if (nowMs % WAIT_TICK_MS === 0) gauge.tick();
        seen.add(verdictOf(gauge.waits));
      }
      if (wait !== undefined) gauge.end(wait);
    }
    return [...seen].join('');
  };
  assert.equal(verdicts(2_990, -20_000), '');
  assert.equal(verdicts(2_990, 10, -500, 2_990, 10, -20_000), '');
  assert.equal(verdicts(3_000), 'stalled');
  assert.equal(verdicts(...Array(10).fill(800)), 'slow');
  assert.equal(verdicts(...Array(5).fill([800, -1_000]).flat()), 'slow');
});
