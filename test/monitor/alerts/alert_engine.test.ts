import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_ALERTS_OF_RULE } from '../../../src/model/limits.ts';
import type { Evaluation, Finding } from '../../../src/monitor/alerts/alert.ts';
import { AlertEngine, withoutStaleWaits } from '../../../src/monitor/alerts/alert_engine.ts';

const FINDING: Finding = { labels: { topic: 't' }, value: 1, summary: 'Something.', command: 'odradek x' };

interface Rule {
  readonly forMs?: number;
  readonly keepFiringForMs?: number;
}

const evaluation = (isFound: boolean | 'unknown', rule: Rule = {}): Evaluation => ({
  name: 'Rule',
  severity: 'warning',
  forMs: rule.forMs ?? 0,
  keepFiringForMs: rule.keepFiringForMs ?? 0,
  findings: isFound === 'unknown' ? undefined : isFound ? [FINDING] : [],
});

/** Whether the problem is found at a time (undefined: the rule is off), and the state of the alert after it. */
type Step = readonly [atMs: number, isFound: boolean | 'unknown' | undefined, state: string | undefined];

const TABLE: readonly { readonly what: string; readonly rule?: Rule; readonly steps: readonly Step[] }[] = [
  {
    what: 'fires at once if its rule has no delay',
    steps: [
      [0, false, undefined],
      [1, true, 'firing'],
    ],
  },
  {
    what: 'is pending until the problem has lasted long enough',
    rule: { forMs: 100 },
    steps: [
      [0, true, 'pending'],
      [99, true, 'pending'],
      [100, true, 'firing'],
      [101, true, 'firing'],
    ],
  },
  {
    what: 'starts over when the problem was gone meanwhile',
    rule: { forMs: 100 },
    steps: [
      [0, true, 'pending'],
      [50, false, undefined],
      [60, true, 'pending'],
      [110, true, 'pending'],
      [160, true, 'firing'],
    ],
  },
  {
    what: 'stays in the list for 15 minutes after it resolved',
    steps: [
      [0, true, 'firing'],
      [10, false, 'resolved'],
      [900_009, false, 'resolved'],
      [900_010, false, undefined],
    ],
  },
  {
    what: 'keeps firing for the keepFiringForMs of its rule',
    rule: { keepFiringForMs: 100 },
    steps: [
      [0, true, 'firing'],
      [99, false, 'firing'],
      [100, false, 'resolved'],
    ],
  },
  {
    what: 'keeps its state while its rule lacks data',
    rule: { forMs: 10 },
    steps: [
      [0, true, 'pending'],
      [5, 'unknown', 'pending'],
      [10, true, 'firing'],
      [1000, 'unknown', 'firing'],
      [1001, false, 'resolved'],
    ],
  },
  {
    what: 'resolves when its rule is switched off',
    steps: [
      [0, true, 'firing'],
      [1, undefined, 'resolved'],
    ],
  },
  {
    what: 'is pending again when its problem returns',
    rule: { forMs: 10 },
    steps: [
      [0, true, 'pending'],
      [10, true, 'firing'],
      [20, false, 'resolved'],
      [30, true, 'pending'],
      [40, true, 'firing'],
    ],
  },
  {
    what: 'fires when the clock was set back, instead of waiting for the old time',
    rule: { forMs: 100 },
    steps: [
      [1_000_000, true, 'pending'],
      [999_900, true, 'pending'],
      [5, true, 'firing'],
    ],
  },
  {
    what: 'resolves when the clock was set back',
    rule: { keepFiringForMs: 100 },
    steps: [
      [1_000_000, true, 'firing'],
      [5, false, 'resolved'],
    ],
  },
];

for (const { what, rule, steps } of TABLE) {
  test(`an alert ${what}`, () => {
    const engine = new AlertEngine();
    for (const [atMs, isFound, state] of steps) {
      engine.step(atMs, isFound === undefined ? [] : [evaluation(isFound, rule)]);
      assert.equal(engine.alerts[0]?.state, state, `at ${atMs} ms`);
    }
  });
}

test('an alert has the times when its problem was first and last found', () => {
  const engine = new AlertEngine();
  engine.step(5, [evaluation(true, { forMs: 10 })]);
  engine.step(15, [evaluation(true, { forMs: 10 })]);
  assert.deepEqual(
    engine.alerts.map(({ sinceMs, foundMs, labels }) => ({ sinceMs, foundMs, labels })),
    [{ sinceMs: 5, foundMs: 15, labels: { topic: 't', alertname: 'Rule', severity: 'warning' } }],
  );
});

test('a jump of the clock does not shorten the wait of a pending alert', () => {
  const engine = new AlertEngine();
  const stateAt = (nowMs: number) => {
    engine.step(nowMs, [evaluation(true, { forMs: 10 })]);
    return engine.alerts[0]!.state;
  };
  stateAt(0);
  engine.shift(5_000);
  assert.deepEqual([stateAt(5_009), stateAt(5_010)], ['pending', 'firing']);
});

test('a pending alert of the last process goes on after a short downtime only, and a firing one after any', () => {
  const evaluations = [evaluation(true, { forMs: 10 })];
  const engine = new AlertEngine();
  const keptAt = (nowMs: number) => withoutStaleWaits(engine.alerts, evaluations, nowMs).length;
  engine.step(0, evaluations);
  assert.deepEqual([9, 10, -3_600_000].map(keptAt), [1, 0, 0]);
  engine.step(10, evaluations);
  assert.equal(keptAt(3_600_000), 1);
});

test('findings with different labels are different alerts', () => {
  const engine = new AlertEngine();
  const findings = ['a', 'b'].map(topic => ({ ...FINDING, labels: { topic } }));
  engine.step(0, [{ ...evaluation(true), findings }]);
  engine.step(1, [{ ...evaluation(true), findings: findings.slice(1) }]);
  assert.deepEqual(
    engine.alerts.map(({ labels, state }) => [labels['topic'], state]),
    [
      ['a', 'resolved'],
      ['b', 'firing'],
    ],
  );
});

test('one more alert counts the findings beyond the limit of a rule', () => {
  const engine = new AlertEngine();
  const findings = Array.from({ length: MAX_ALERTS_OF_RULE + 7 }, (_, index) => ({
    ...FINDING,
    labels: { partition: String(index) },
  }));
  engine.step(0, [{ ...evaluation(true), findings }]);
  assert.equal(engine.alerts.length, MAX_ALERTS_OF_RULE + 1);
  assert.match(engine.alerts.at(-1)!.annotations['summary']!, /^Rule has 7 more alerts/);
});

test('an engine continues with the alerts of another one', () => {
  const first = new AlertEngine();
  first.step(0, [evaluation(true, { forMs: 100 })]);
  const second = new AlertEngine();
  second.load(first.alerts);
  second.step(100, [evaluation(true, { forMs: 100 })]);
  assert.equal(second.alerts[0]!.state, 'firing');
  assert.equal(second.alerts[0]!.sinceMs, 0);
});
