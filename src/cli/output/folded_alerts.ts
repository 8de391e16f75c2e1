import type { Alert } from '../../console/api/alerts.ts';

/** Alerts about a broker that leaves the in-sync replicas on purpose. */
const DEMOTIONS: ReadonlySet<string> = new Set(['BrokerDemoted', 'DiskFull']);

interface FoldedAlert extends Alert {
  /** A sentence that counts the alerts which this one inhibits or causes; empty if there are none. */
  readonly effects: string;
}

/**
 * Replaces inhibited alerts, and pending ones that a demotion explains, by counts at their causes. An alert whose cause
 * is not listed stays.
 */
export function foldInhibited(alerts: readonly Alert[]): FoldedAlert[] {
  const firing = (name: string) => alerts.filter(each => each.state === 'firing' && each.name === name);
  const [allDown, down] = [firing('BrokersDown'), firing('BrokerDown')];
  const demotions = alerts.filter(({ name, state }) => DEMOTIONS.has(name) && state !== 'resolved');
  const demotionsOf = (brokers: readonly number[]): Alert[] => {
    const found = brokers.flatMap(
      id => demotions.find(({ labels }) => labels['broker'] === String(id)) ?? [],
    );
    return found.length === brokers.length ? found : [];
  };
  const causesOf = ({ causes, muted, name, state }: Alert): readonly Alert[] => {
    if (muted !== 'inhibited')
      return name === 'UnderReplicatedPartitions' && state === 'pending' ? demotionsOf(causes ?? []) : [];
    // Older releases do not name the causes.
    return allDown.length > 0
      ? allDown
      : down.filter(({ labels }) => causes?.includes(Number(labels['broker'])) ?? true);
  };
  const counts = new Map<Alert, Map<string, number>>();
  for (const alert of alerts.filter(({ state }) => state !== 'resolved')) {
    for (const cause of causesOf(alert)) {
      const byName = counts.get(cause) ?? new Map<string, number>();
      const count = alert.labels['more'] === 'true' ? alert.value : 1;
      counts.set(cause, byName.set(alert.name, (byName.get(alert.name) ?? 0) + count));
    }
  }
  return alerts
    .filter(alert => causesOf(alert).length === 0)
    .map(alert => {
      const effects = Array.from(counts.get(alert) ?? [], ([name, count]) => `${count} ${name}`).join(', ');
      const verb = DEMOTIONS.has(alert.name) ? 'causes' : 'inhibits';
      return { ...alert, effects: effects && `It ${verb} ${effects}.` };
    });
}
