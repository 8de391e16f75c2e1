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

export function ruleSettings(settings: BrokerSettings, rule: AlertRuleName): RuleSettings {
  const values = settings as unknown as Readonly<Record<string, unknown>>;
  const of = (what: string) => values[camelCase(`alert.${rule}.${what}`)];
  return {
    severity: of('severity') as SeveritySetting,
    forMs: of('for.ms') as number,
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
  for (const { name, setting, keepFiringForMs = 0, find } of rules) {
    const { severity, forMs, threshold } = ruleSettings(settings, setting);
    if (severity === 'off') continue;
    evaluations.push({ name, severity, forMs, keepFiringForMs, ...findingsOf(find(view, threshold)) });
  }
  return evaluations;
}
