import type { Notification } from './notifier.ts';

/**
 * Resolves the alerts of a node under the keys of an earlier release, which did not contain the node's id. The upgraded node
 * sends these once; alerts that still fire are sent again under their new keys.
 */
export function oldIncidents(
  rules: readonly { readonly name: string; readonly severity: string }[],
  nowMs: number,
): readonly Notification[] {
  return rules.map(({ name: alertname, severity }) => {
    const labels = { alertname, severity };
    const summary = `This node now sends ${alertname} under a new incident key. If the alert still fires, it arrives as a new incident.`;
    return {
      groupKey: `{}:{alertname="${alertname}", severity="${severity}"}`,
      groupLabels: labels,
      hasOldKey: true,
      alerts: [
        {
          fingerprint: '',
          labels,
          annotations: { summary, command: 'odradek alert list' },
          state: 'resolved',
          sinceMs: nowMs,
          foundMs: nowMs,
          resolvedMs: nowMs,
          value: 0,
          causes: [],
        },
      ],
    };
  });
}
