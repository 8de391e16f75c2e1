import type { BrokerSettings } from '../../../settings/broker_settings.ts';
import type { AlertRuleName, SeveritySetting } from '../../../settings/tables/alerts.ts';
import { camelCase } from '../../../settings/tables.ts';
import type { Evaluation, Finding } from '../alert.ts';

/** A built-in rule, which reads a `View`. */
export interface Rule<View> {
  /** `OfflinePartitions` */
  readonly name: string;
  /** Part of the names of the rule's settings: `alert.offline.partitions.severity`. */
  readonly setting: AlertRuleName;
  /** For rules about events, which don't last: how long their alerts keep firing. */
  readonly keepFiringForMs?: number;
  /** For problems that the cluster repairs after a delay: that delay, which is added to `alert.….for.ms`. */
  readonly graceMs?: (settings: BrokerSettings) => number;
  /** For rules about a node: the health of the cluster while the rule has a finding, even if its alert is off. */
  readonly health?: 'yellow' | 'red';
  /**
   * @param threshold `alert.….threshold`; NaN for a rule without one
   * @returns undefined when the view lacks the data at the moment
   */
  readonly find: (view: View, threshold: number) => Found | undefined;
}

/** All findings; or, for a rule that may have very many, the first of them and the number of the rest. */
export type Found = readonly Finding[] | { readonly first: readonly Finding[]; readonly more: number };

export function findingsOf(found: Found | undefined): Pick<Evaluation, 'findings' | 'more'> {
  return found !== undefined && 'first' in found
    ? { findings: found.first, more: found.more }
    : { findings: found };
}

/** The current settings of a rule. */
interface RuleSettings {
  readonly severity: SeveritySetting;
  readonly forMs: number;
  readonly threshold: number;
}

export function ruleSettings(
  settings: BrokerSettings,
  { graceMs, setting }: Pick<Rule<never>, 'graceMs' | 'setting'>,
): RuleSettings {
  const values = settings as unknown as Readonly<Record<string, unknown>>;
  const of = (what: string) => values[camelCase(`alert.${setting}.${what}`)];
  return {
    severity: of('severity') as SeveritySetting,
    forMs: (of('for.ms') as number) + (graceMs?.(settings) ?? 0),
    threshold: (of('threshold') as number | undefined) ?? Number.NaN,
  };
}

/** Evaluates the rules whose severity is not `off`. */
export function evaluate<View>(
  rules: readonly Rule<View>[],
  view: View,
  settings: BrokerSettings,
): Evaluation[] {
  const evaluations: Evaluation[] = [];
  for (const rule of rules) {
    const { name, keepFiringForMs = 0, find } = rule;
    const { severity, forMs, threshold } = ruleSettings(settings, rule);
    if (severity === 'off') continue;
    evaluations.push({ name, severity, forMs, keepFiringForMs, ...findingsOf(find(view, threshold)) });
  }
  return evaluations;
}
