import { MAX_ALERTS_OF_RULE } from '../../../model/limits.ts';
import { Pacer } from '../../../model/pacer.ts';
import type { Clock } from '../../../model/ports.ts';
import { FirstOfMany } from '../../first_of_many.ts';
import { type Labels, type MetricFamily, sampleName } from '../../metric.ts';
import type { Evaluation, Finding } from '../alert.ts';
import { matchesAll } from '../delivery/matchers.ts';
import { type Change, compares } from './metric_expression.ts';
import type { UserRule } from './user_rules.ts';

interface Point {
  readonly atMs: number;
  readonly value: number;
}

interface Series {
  readonly labels: Labels;
  readonly value: number;
}

/** Samples of a counter that are kept for the window of a `rate` or `increase`. */
const POINTS_A_WINDOW = 60;
/** Series of one rule for which samples are kept. */
const MAX_SERIES = 2_000;
/** The suffixes that samples can add to the name of their family. */
const SUFFIXES = ['', '_total', '_count', '_sum'];

/** Evaluates users' rules, and keeps samples of the counters in `rate` and `increase`. */
export class UserRuleEvaluator {
  readonly #clock: Clock;
  /** By rule, then series. */
  readonly #points = new Map<UserRule, Map<string, Point[]>>();
  /** The names of the labels of each metric that a rule uses. */
  readonly #labels = new Map<string, Set<string>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The names of the labels that a metric had in the last evaluation; undefined if it had no series. */
  labelsOf(metric: string): ReadonlySet<string> | undefined {
    return this.#labels.get(metric);
  }

  /** Evaluates the rules with rests for the event loop: a metric may have a series for each partition of each group. */
  async evaluate(
    rules: readonly UserRule[],
    families: Iterable<MetricFamily>,
  ): Promise<ReadonlyMap<UserRule, Evaluation>> {
    const found = new Map(rules.map(rule => [rule, new FirstOfMany<Finding>(MAX_ALERTS_OF_RULE)]));
    for (const rule of this.#points.keys()) if (!found.has(rule)) this.#points.delete(rule);
    this.#labels.clear();
    if (rules.length > 0) await this.#look(families, found);
    return new Map(
      Array.from(found, ([rule, { first, more }]) => [
        rule,
        { ...evaluationOf(rule), findings: first, more },
      ]),
    );
  }

  async #look(
    families: Iterable<MetricFamily>,
    found: ReadonlyMap<UserRule, FirstOfMany<Finding>>,
  ): Promise<void> {
    const pacer = new Pacer(this.#clock);
    const byMetric = new Map<string, UserRule[]>();
    for (const rule of found.keys()) {
      const { metric } = rule.expression;
      byMetric.set(metric, [...(byMetric.get(metric) ?? []), rule]);
    }
    for (const family of families) {
      if (!SUFFIXES.some(suffix => byMetric.has(family.name + suffix))) continue;
      for (const sample of family.samples) {
        if (pacer.step()) await pacer.rest();
        const name = sampleName(family, sample);
        const asking = byMetric.get(name);
        if (asking === undefined) continue;
        this.#noteLabels(name, sample.labels);
        const series = { labels: sample.labels, value: Number(sample.value) };
        for (const rule of asking) {
          const value = this.#valueOf(rule, series);
          if (value !== undefined) found.get(rule)!.add(findingOf(rule, series.labels, value));
        }
      }
    }
  }

  #noteLabels(metric: string, labels: Labels): void {
    let names = this.#labels.get(metric);
    if (names === undefined) {
      names = new Set();
      this.#labels.set(metric, names);
    }
    for (const name in labels) names.add(name);
  }

  /** The value that the rule compares; undefined when the rule does not hold for the series. */
  #valueOf(rule: UserRule, series: Series): number | undefined {
    const { matchers, change, comparison, threshold } = rule.expression;
    if (!matchesAll(series.labels, matchers)) return undefined;
    const value = change === undefined ? series.value : this.#change(rule, series, change);
    return value !== undefined && compares(value, comparison, threshold) ? value : undefined;
  }

  /** The growth of a counter within the window, in total or per second; undefined until there are two samples. */
  #change(rule: UserRule, { labels, value }: Series, { windowMs, kind }: Change): number | undefined {
    const nowMs = this.#clock.monotonicMs();
    let ofRule = this.#points.get(rule);
    if (ofRule === undefined) {
      ofRule = new Map();
      this.#points.set(rule, ofRule);
    }
    const key = JSON.stringify(labels);
    let points = ofRule.get(key);
    if (points === undefined) {
      if (ofRule.size >= MAX_SERIES) return undefined;
      points = [];
      ofRule.set(key, points);
    }
    while (points.length > 0 && nowMs - points[0]!.atMs > windowMs) points.shift();
    const last = points.at(-1);
    const grown = growth(points, value);
    const first = points[0];
    if (last === undefined || nowMs - last.atMs >= windowMs / POINTS_A_WINDOW) {
      points.push({ atMs: nowMs, value });
    }
    if (first === undefined || nowMs === first.atMs) return undefined;
    return kind === 'increase' ? grown : grown / ((nowMs - first.atMs) / 1000);
  }
}

/** A counter that fell was reset to 0, and has grown by its new value. */
function growth(points: readonly Point[], current: number): number {
  let grown = 0;
  for (const [index, { value }] of points.entries()) {
    const next = points[index + 1]?.value ?? current;
    grown += next >= value ? next - value : next;
  }
  return grown;
}

/** The evaluation of a rule without results. */
export function evaluationOf({
  name,
  severity,
  forMs,
  keepFiringForMs,
  labels,
  annotations,
}: UserRule): Evaluation {
  const { summary: _, command: __, ...own } = annotations;
  return { name, severity, forMs, keepFiringForMs, labels, annotations: own, findings: undefined };
}

function findingOf({ name, text, annotations }: UserRule, labels: Labels, value: number): Finding {
  const fill = (template: string) => filled(template, labels, value);
  const of = Object.entries(labels)
    .map(([key, each]) => `${key} ${each}`)
    .join(', ');
  const summary = annotations['summary'] ?? annotations['description'];
  return {
    labels,
    value,
    summary:
      summary === undefined
        ? `${name}: ${text}${of === '' ? '' : ` for ${of}`}. The value is ${value}.`
        : fill(summary),
    command: fill(annotations['command'] ?? 'odradek alert list'),
  };
}

/** Fills in `{{ $labels.topic }}` and `{{ $value }}`, as Prometheus does. */
function filled(template: string, labels: Labels, value: number): string {
  return template
    .replace(/\{\{\s*\$labels\.([a-zA-Z_][a-zA-Z0-9_]*)\s*\}\}/g, (_, name: string) => labels[name] ?? '')
    .replace(/\{\{\s*\$value\s*\}\}/g, String(value));
}
