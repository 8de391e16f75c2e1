import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseDuration, parseExpression } from '../../../src/monitor/alerts/user_rules/metric_expression.ts';
import { metricNames, ruleProblem } from '../../../src/monitor/alerts/user_rules/rule_problems.ts';
import { UserRuleEvaluator } from '../../../src/monitor/alerts/user_rules/user_rule_evaluator.ts';
import { parseUserRules, type UserRule } from '../../../src/monitor/alerts/user_rules/user_rules.ts';
import { counters, gauges, type MetricFamily } from '../../../src/monitor/metric.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';

const matcher = (name: string, value: string, more = {}) => ({
  name,
  value,
  isRegex: false,
  isEqual: true,
  ...more,
});

const EXPRESSIONS: readonly (readonly [text: string, expected: object | RegExp])[] = [
  ['up > 1', { metric: 'up', matchers: [], change: undefined, comparison: '>', threshold: 1 }],
  ['  up==-1.5e3 ', { metric: 'up', comparison: '==', threshold: -1500 }],
  ['up{} != 0', { metric: 'up', matchers: [], comparison: '!=', threshold: 0 }],
  [
    'kafka_consumergroup_lag{topic="orders", consumergroup=~"a|b",} >= 1000',
    {
      metric: 'kafka_consumergroup_lag',
      matchers: [matcher('topic', 'orders'), matcher('consumergroup', 'a|b', { isRegex: true })],
      comparison: '>=',
      threshold: 1000,
    },
  ],
  ['x{a!="b > c"} <= 5', { matchers: [matcher('a', 'b > c', { isEqual: false })], threshold: 5 }],
  ['x{a!~"\\"q"} < 5', { matchers: [matcher('a', '"q', { isEqual: false, isRegex: true })] }],
  ['rate(x_total{a="b"}[5m]) > 2', { metric: 'x_total', change: { kind: 'rate', windowMs: 300_000 } }],
  ['increase( x_total [1m30s] ) > 0', { change: { kind: 'increase', windowMs: 90_000 } }],
  ['', /must end in a comparison/],
  ['up', /must end in a comparison/],
  ['up > high', /must end in a comparison/],
  ['sum(up) > 1', /must be a metric/],
  ['up{a} > 1', /is not a matcher/],
  ['up{a="b" c="d"} > 1', /is not a matcher/],
  ['up{a=~"("} > 1', /is not a valid regular expression/],
  ['rate(x[5y]) > 1', /must be a duration from 10s to 1h/],
  ['rate(x[1s]) > 1', /must be a duration from 10s to 1h/],
  [`${'x'.repeat(1000)} > 1`, /longer than 1000 characters/],
];

for (const [text, expected] of EXPRESSIONS) {
  test(`"${text.slice(0, 60)}" ${expected instanceof RegExp ? 'is refused' : 'is read'}`, () => {
    const parsed = parseExpression(text);
    if (expected instanceof RegExp) assert.match(String(parsed), expected);
    else {
      assert.ok(typeof parsed !== 'string', String(parsed));
      assert.deepEqual({ ...parsed, ...expected }, parsed);
    }
  });
}

test('durations are read as Prometheus writes them', () => {
  assert.deepEqual(['500ms', '90s', '5m', '1h30m', '2d', '0', '5', '-5m', 'm', ''].map(parseDuration), [
    500,
    90_000,
    300_000,
    5_400_000,
    172_800_000,
    0,
    undefined,
    undefined,
    undefined,
    undefined,
  ]);
});

const rulesOf = (text: string): readonly UserRule[] => {
  const rules = parseUserRules(text);
  assert.ok(!('problems' in rules), JSON.stringify(rules));
  return rules;
};

test('rules are read in the format of Prometheus', () => {
  const rules = rulesOf(`
groups:
  - name: mine
    rules:
      - alert: OrdersLag
        expr: kafka_consumergroup_lag{topic="orders"} > 1000
        for: 5m
        keep_firing_for: 1m
        labels: { severity: critical, team: shop }
        annotations: { summary: "{{ $labels.consumergroup }} is {{ $value }} behind" }
      - { alert: Two, expr: "up > 1", severity: info }
`);
  const [first, second] = rules;
  assert.equal(rules.length, 2);
  assert.deepEqual(
    { ...first, expression: undefined },
    {
      name: 'OrdersLag',
      text: 'kafka_consumergroup_lag{topic="orders"} > 1000',
      expression: undefined,
      forMs: 300_000,
      keepFiringForMs: 60_000,
      severity: 'critical',
      labels: { team: 'shop' },
      annotations: { summary: '{{ $labels.consumergroup }} is {{ $value }} behind' },
    },
  );
  assert.equal(second!.severity, 'info');
  assert.deepEqual(rulesOf(''), []);
});

const BAD_FILES: readonly (readonly [what: string, text: string, problem: RegExp])[] = [
  ['invalid YAML', 'rules: [', /flow sequence/i],
  ['a no-break space', 'rules:\n  - alert:\u00a0A\n    expr: up > 1', /^line 2 has a no-break space/],
  [
    'the quotes of a word processor',
    'rules: [{alert: A, expr: "up{job=“a”} > 1"}]',
    /it has the quote “, which word processors write/,
  ],
  ['no list', 'rules: 5', /must have a list "rules"/],
  ['a rule that is not a map', 'rules: [x]', /^rule 1: a rule must be a map$/],
  ['an unknown key', 'rules: [{alert: A, expr: "up > 1", fro: 5m}]', /^rule 1 \(A\): unknown key "fro"/],
  ['an invalid name', 'rules: [{alert: "a b", expr: "up > 1"}]', /alert must be a name/],
  ['a bad expression', 'rules: [{alert: A, expr: up}]', /^rule 1 \(A\): expr up: it must end/],
  ['a bad duration', 'rules: [{alert: A, expr: "up > 1", for: soon}]', /must be durations/],
  ['a bad severity', 'rules: [{alert: A, expr: "up > 1", severity: bad}]', /severity must be one of/],
  ['a bad label', 'rules: [{alert: A, expr: "up > 1", labels: {alertname: B}}]', /labels and annotations/],
  [
    'a name twice',
    'rules: [{alert: A, expr: "up > 1"}, {alert: A, expr: "up > 2"}]',
    /^rule 2 \(A\): another rule has the same name/,
  ],
  [
    'an alias bomb',
    `a: &a [x,x,x,x,x,x,x,x,x,x]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a,*a]\nrules: [*b,*b,*b,*b,*b,*b,*b,*b,*b,*b,*b]`,
    /alias/i,
  ],
];

for (const [what, text, problem] of BAD_FILES) {
  test(`${what} is refused with its place`, () => {
    const rules = parseUserRules(text);
    assert.ok('problems' in rules);
    assert.match(rules.problems.join('\n'), problem);
  });
}

test('all problems of a file are reported at once', () => {
  const rules = parseUserRules(
    'rules: [{alert: A, expr: up}, {alert: B, expr: "up > 1"}, {alert: "?", expr: "up > 1"}]',
  );
  assert.ok('problems' in rules);
  assert.equal(rules.problems.length, 2);
});

const lag = (values: Record<string, number>): MetricFamily =>
  gauges(
    { name: 'lag', help: 'Lag.' },
    Object.entries(values).map(([topic, value]) => ({ labels: { topic }, value })),
  );
const count = (value: number): MetricFamily =>
  counters({ name: 'errors', help: 'Errors.' }, [{ labels: { kind: 'a' }, value }]);

test('a rule finds the series for which its expression holds', async () => {
  const rules = rulesOf(`rules:
  - { alert: A, expr: 'lag{topic=~"a|b"} > 5', annotations: { summary: '{{ $labels.topic }} lags by {{ $value }}' } }
  - { alert: B, expr: 'lag > 100' }`);
  const evaluator = new UserRuleEvaluator(new SimulatedClock(new SimulatedTime()));
  const evaluations = await evaluator.evaluate(rules, [lag({ a: 6, b: 5, c: 50 }), count(1)]);
  assert.deepEqual(
    Array.from(evaluations.values(), ({ name, findings }) => [name, findings]),
    [
      ['A', [{ labels: { topic: 'a' }, value: 6, summary: 'a lags by 6', command: 'odradek alert list' }]],
      ['B', []],
    ],
  );
});

test('increase and rate count the growth of a counter across its resets', async () => {
  const rules = rulesOf(`rules:
  - { alert: I, expr: 'increase(errors_total[1m]) >= 10' }
  - { alert: R, expr: 'rate(errors_total{kind="a"}[1m]) > 0.4' }`);
  const time = new SimulatedTime();
  const clock = new SimulatedClock(time);
  const evaluator = new UserRuleEvaluator(clock);
  const startedMs = clock.monotonicMs();
  const at = async (seconds: number, value: number) => {
    await time.advance(startedMs + seconds * 1000 - clock.monotonicMs());
    const evaluations = await evaluator.evaluate(rules, [count(value)]);
    return Array.from(evaluations.values(), ({ findings }) =>
      findings!.map(each => Math.round(each.value * 100) / 100),
    );
  };
  assert.deepEqual(await at(0, 100), [[], []]);
  assert.deepEqual(await at(10, 105), [[], [0.5]]);
  assert.deepEqual(await at(20, 110), [[10], [0.5]]);
  // The counter was reset, and has grown by 2 since.
  assert.deepEqual(await at(30, 2), [[12], []]);
  assert.deepEqual(await at(81, 2), [[], []]);
});

const METRICS = metricNames([lag({ a: 1 }), count(1)]);
const PROBLEMS: readonly (readonly [expression: string, problem: RegExp | undefined])[] = [
  ['lag > 1', undefined],
  ['lag{topic="a"} > 1', undefined],
  ['lag{team!="a"} > 1', undefined],
  ['rate(errors_total{kind="a"}[1m]) > 1', undefined],
  ['lagg > 1', /^There is no metric lagg: did you mean lag\?$/],
  ['errors > 1', /^There is no metric errors: did you mean errors_total\?$/],
  ['lag{topics="a"} > 1', /^The metric lag has no label topics: it has topic$/],
];

for (const [expression, problem] of PROBLEMS) {
  test(`${expression} ${problem === undefined ? 'can fire' : 'can never fire'}`, async () => {
    const [rule] = rulesOf(`rules: [{ alert: A, expr: '${expression}' }]`);
    const evaluator = new UserRuleEvaluator(new SimulatedClock(new SimulatedTime()));
    await evaluator.evaluate([rule!], [lag({ a: 1 }), count(1)]);
    const found = ruleProblem(rule!, METRICS, evaluator.labelsOf(rule!.expression.metric));
    if (problem === undefined) assert.equal(found, undefined);
    else assert.match(String(found), problem);
  });
}
