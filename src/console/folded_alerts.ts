import { counted } from '../model/counted.ts';
import type { Alert } from './api/alerts.ts';

/** The alerts about a broker that explain why partitions lack it. An earlier one takes an effect before a later one. */
const CAUSES = ['BrokerDown', 'OfflineLogDirectory', 'DiskFull', 'BrokerDemoted'];

export interface FoldedAlert extends Alert {
  /** A sentence that counts the alerts which this one causes; empty if there are none. */
  readonly effects: string;
}

/**
 * Replaces alerts by counts at their causes, for the command and the page. An alert stays if a cause is not listed, or
 * is still pending while the alert fires.
 */
export function foldEffects(alerts: readonly Alert[]): FoldedAlert[] {
  const allDown = alerts.filter(({ name, state }) => name === 'BrokersDown' && state === 'firing');
  const candidates = CAUSES.flatMap(name => alerts.filter(each => each.name === name));
  const own = (effect: Alert): readonly Alert[] => {
    const { causes = [], muted } = effect;
    if (muted === 'inhibited' && allDown.length > 0) return allDown;
    const fitting = candidates.filter(cause => mayStandFor(cause, effect));
    // Older releases do not name the causes.
    if (muted === 'inhibited' && causes.length === 0)
      return fitting.filter(({ name }) => name === 'BrokerDown');
    const found = causes.flatMap(id => fitting.find(({ labels }) => labels['broker'] === String(id)) ?? []);
    return found.length === causes.length ? found : [];
  };
  // The alert that counts those beyond a rule's limit has no causes of its own.
  const causesOf = (effect: Alert): readonly Alert[] => {
    if (effect.labels['more'] !== 'true') return own(effect);
    const listed = alerts.filter(each => each !== effect && each.name === effect.name).map(own);
    return listed.some(causes => causes.length === 0) ? own(effect) : [...new Set(listed.flat())];
  };
  const counts = new Map<Alert, Map<string, number>>();
  const shown = alerts.filter(alert => {
    const causes = causesOf(alert);
    for (const cause of alert.state === 'resolved' ? [] : causes) {
      const byName = counts.get(cause) ?? new Map<string, number>();
      const count = alert.labels['more'] === 'true' ? alert.value : 1;
      counts.set(cause, byName.set(alert.name, (byName.get(alert.name) ?? 0) + count));
    }
    return causes.length === 0;
  });
  return shown.map(alert => {
    const each = Array.from(counts.get(alert) ?? [], ([name, count]) => counted(count, `${name} alert`));
    const effects = each.length > 1 ? `${each.slice(0, -1).join(', ')} and ${each.at(-1)}` : each.join('');
    return { ...alert, effects: effects && `This problem also causes ${effects}.` };
  });
}

function mayStandFor(cause: Alert, effect: Alert): boolean {
  if (effect.state === 'resolved') return true;
  // A silence for the cause must not hide an alert that somebody is notified of.
  if (effect.state === 'firing')
    return cause.state === 'firing' && (cause.muted === null || effect.muted !== null);
  return cause.state !== 'resolved';
}
