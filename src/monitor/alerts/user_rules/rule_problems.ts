import { nearestName } from '../../../settings/known_keys.ts';
import type { MetricFamily } from '../../metric.ts';
import { matchesAll } from '../delivery/matchers.ts';
import type { UserRule } from './user_rules.ts';

/** The names that expressions can use for the samples of these families. */
export function metricNames(families: Iterable<MetricFamily>): ReadonlySet<string> {
  const names = new Set<string>();
  for (const { name, type } of families) {
    if (type === 'counter') names.add(`${name}_total`);
    else names.add(name);
    if (type === 'summary') for (const suffix of ['_count', '_sum']) names.add(name + suffix);
  }
  return names;
}

/** Why a rule can never fire: there is no such metric, or it lacks a label. Undefined for a rule that can. */
export function ruleProblem(
  { expression: { matchers, metric } }: UserRule,
  metrics: ReadonlySet<string>,
  labels: ReadonlySet<string> | undefined,
): string | undefined {
  if (!metrics.has(metric)) {
    const near = metrics.has(`${metric}_total`) ? `${metric}_total` : nearestName(metric, [...metrics]);
    return `There is no metric ${metric}${near === undefined ? '' : `: did you mean ${near}?`}`;
  }
  // The metric may get labels later.
  if (labels === undefined || labels.size === 0) return undefined;
  const missing = matchers.find(matcher => !labels.has(matcher.name) && !matchesAll({}, [matcher]));
  if (missing === undefined) return undefined;
  return `The metric ${metric} has no label ${missing.name}: it has ${[...labels].sort().join(', ')}`;
}
