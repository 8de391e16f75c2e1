import { MAX_ALERTS_OF_RULE } from '../../model/limits.ts';
import type { Labels } from '../metric.ts';
import { type Alert, alertName, type Evaluation, type Finding, fingerprintOf } from './alert.ts';
import { hasPassed } from './state/wall_time.ts';

/** Time for which a resolved alert stays in the list. */
const RESOLVED_KEPT_MS = 900_000;

/** Derives the states of alerts ({@link AlertState}) from the findings of the rules. */
export class AlertEngine {
  readonly #alerts = new Map<string, Alert>();

  /** Includes alerts that resolved in the last {@link RESOLVED_KEPT_MS}. */
  get alerts(): readonly Alert[] {
    return [...this.#alerts.values()];
  }

  /** Replaces all alerts by those of another engine. */
  load(alerts: Iterable<Alert>): void {
    this.#alerts.clear();
    for (const alert of alerts) this.#alerts.set(alert.fingerprint, alert);
  }

  /** To be called when the wall clock has jumped, so that no pending alert fires early or late. */
  shift(jumpMs: number): void {
    for (const alert of this.alerts.filter(({ state }) => state === 'pending'))
      this.#alerts.set(alert.fingerprint, { ...alert, sinceMs: alert.sinceMs + jumpMs });
  }

  /**
   * Updates the alerts to what the rules found now. Alerts of rules that are missing in `evaluations` are resolved.
   * @param nowMs wall clock
   */
  step(nowMs: number, evaluations: readonly Evaluation[]): void {
    const rules = new Map(evaluations.map(each => [each.name, each]));
    const found = new Set<string>();
    for (const evaluation of evaluations) {
      for (const finding of bounded(evaluation)) found.add(this.#found(nowMs, evaluation, finding));
    }
    for (const alert of this.alerts) {
      if (!found.has(alert.fingerprint)) this.#notFound(nowMs, alert, rules.get(alertName(alert)));
    }
  }

  #found(nowMs: number, evaluation: Evaluation, finding: Finding): string {
    const { name, severity, forMs } = evaluation;
    const labels: Labels = { ...evaluation.labels, ...finding.labels, alertname: name, severity };
    const fingerprint = fingerprintOf(labels);
    const before = this.#alerts.get(fingerprint);
    const isNew = before === undefined || before.state === 'resolved';
    const sinceMs = isNew ? nowMs : before.sinceMs;
    const isFiring = before?.state === 'firing' || hasPassed(forMs, { nowMs, sinceMs });
    this.#alerts.set(fingerprint, {
      fingerprint,
      labels,
      annotations: { summary: finding.summary, command: finding.command, ...evaluation.annotations },
      state: isFiring ? 'firing' : 'pending',
      sinceMs,
      foundMs: nowMs,
      resolvedMs: undefined,
      value: finding.value,
      causes: finding.causes ?? [],
    });
    return fingerprint;
  }

  #notFound(nowMs: number, alert: Alert, evaluation: Evaluation | undefined): void {
    const { fingerprint, state, foundMs, resolvedMs } = alert;
    if (state === 'resolved') {
      if (hasPassed(RESOLVED_KEPT_MS, { nowMs, sinceMs: resolvedMs! })) this.#alerts.delete(fingerprint);
      return;
    }
    if (evaluation !== undefined && evaluation.findings === undefined) return;
    if (state === 'pending') this.#alerts.delete(fingerprint);
    else if (hasPassed(evaluation?.keepFiringForMs ?? 0, { nowMs, sinceMs: foundMs })) {
      this.#alerts.set(fingerprint, { ...alert, state: 'resolved', resolvedMs: nowMs });
    }
  }
}

/** Drops the pending alerts whose whole wait would pass in a downtime, or by a wrong clock. They begin again if they are found. */
export function withoutStaleWaits(
  alerts: readonly Alert[],
  evaluations: readonly Evaluation[],
  nowMs: number,
): Alert[] {
  const waits = new Map(evaluations.map(({ forMs, name }) => [name, forMs]));
  return alerts.filter(
    alert =>
      alert.state !== 'pending' ||
      !hasPassed(waits.get(alertName(alert)) ?? 0, { nowMs, sinceMs: alert.foundMs }),
  );
}

/** Limits the findings of a rule. One more finding says how many there are beyond the limit. */
function bounded({ findings = [], more: unlisted = 0, name }: Evaluation): readonly Finding[] {
  const more = unlisted + Math.max(0, findings.length - MAX_ALERTS_OF_RULE);
  if (more === 0) return findings;
  const rest: Finding = {
    labels: { more: 'true' },
    value: more,
    summary: `${name} has ${more} more alerts, which are not listed one by one.`,
    command: 'odradek cluster health',
  };
  return [...findings.slice(0, MAX_ALERTS_OF_RULE), rest];
}
