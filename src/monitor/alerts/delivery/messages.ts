import type { Labels } from '../../metric.ts';
import type { Alert } from '../alert.ts';
import type { Notification } from './notifier.ts';
import { formatTime } from './rfc3339.ts';

/** A POST request with a body of JSON. */
export interface HttpMessage {
  readonly url: string;
  readonly body: unknown;
}

export interface MailMessage {
  readonly subject: string;
  readonly text: string;
}

export interface MessageContext {
  /** `alerts.external.url`: the console's address for people; empty when it is not set. */
  readonly externalUrl: string;
  readonly clusterId: string;
  /** Wall clock. */
  readonly nowMs: number;
}

/** Alertmanager's form of a missing time. */
const NO_TIME = '0001-01-01T00:00:00Z';
/** Messages for people list at most this many alerts. */
const MOST_LISTED = 20;
/** Alertmanager resolves an alert that has not been repeated for this time. */
const ALERTMANAGER_KEPT_MS = 240_000;

/**
 * The body of a webhook in the format of Alertmanager, version 4.
 * @param most lists no more alerts than this
 */
export function webhookBody(
  notification: Notification,
  context: MessageContext,
  most = notification.alerts.length,
): unknown {
  const { groupKey, groupLabels, hasOldKey } = notification;
  const alerts = notification.alerts.slice(0, most);
  return {
    version: '4',
    groupKey: hasOldKey ? groupKey : groupKey.replace('{}', `{}/{cluster="${context.clusterId}"}`),
    truncatedAlerts: notification.alerts.length - alerts.length,
    status: statusOf(notification),
    receiver: 'odradek',
    groupLabels,
    commonLabels: common(alerts.map(({ labels }) => labels)),
    commonAnnotations: common(alerts.map(({ annotations }) => annotations)),
    externalURL: context.externalUrl,
    alerts: alerts.map(alert => ({
      status: alert.state,
      labels: alert.labels,
      annotations: annotationsOf(alert),
      startsAt: formatTime(alert.sinceMs),
      endsAt: alert.resolvedMs === undefined ? NO_TIME : formatTime(alert.resolvedMs),
      generatorURL: context.externalUrl,
      fingerprint: alert.fingerprint,
    })),
  };
}

/** The body of Alertmanager's `POST /api/v2/alerts`, which identifies alerts by their labels. */
export function alertmanagerBody(
  alerts: readonly Alert[],
  { clusterId, externalUrl, nowMs }: MessageContext,
): unknown {
  return alerts.map(alert => ({
    labels: { cluster: clusterId, ...alert.labels },
    annotations: annotationsOf(alert),
    startsAt: formatTime(alert.sinceMs),
    endsAt: formatTime(alert.resolvedMs ?? nowMs + ALERTMANAGER_KEPT_MS),
    ...(externalUrl !== '' && { generatorURL: externalUrl }),
  }));
}

/** The body for an incoming webhook of Slack. */
export function slackBody(notification: Notification, context: MessageContext, most?: number): unknown {
  const { title, lines } = forPeople(notification, context, most);
  return {
    text: title,
    attachments: [
      {
        color: colorOf(notification),
        fallback: title,
        text: lines.map(escapeSlack).join('\n'),
        ...(context.externalUrl !== '' && { title: 'Odradek', title_link: context.externalUrl }),
      },
    ],
  };
}

/** An event for PagerDuty's Events API v2. The cluster's id and the group's key identify the incident. */
export function pagerdutyBody(
  notification: Notification,
  routingKey: string,
  context: MessageContext,
  most?: number,
): unknown {
  const { title, lines } = forPeople(notification, context, most);
  const severity = notification.groupLabels['severity'];
  return {
    routing_key: routingKey,
    event_action: statusOf(notification) === 'firing' ? 'trigger' : 'resolve',
    dedup_key: `${context.clusterId}/${notification.groupKey}`,
    payload: {
      summary: title.slice(0, 1024),
      source: `odradek ${context.clusterId}`,
      severity: severity === 'critical' || severity === 'warning' ? severity : 'info',
      timestamp: formatTime(notification.alerts[0]!.sinceMs),
      group: notification.groupLabels['alertname'],
      custom_details: { alerts: lines },
    },
    ...(context.externalUrl !== '' && { links: [{ href: context.externalUrl, text: 'Odradek' }] }),
  };
}

export function mailOf(notification: Notification, context: MessageContext): MailMessage {
  const { title, lines } = forPeople(notification, context);
  const link = context.externalUrl === '' ? '' : `\n${context.externalUrl}\n`;
  return { subject: title, text: `${lines.join('\n\n')}\n${link}` };
}

/** The alert in words: the problem, since when it exists, and the command that helps. */
export function sentenceOf(alert: Alert): string {
  const { annotations, sinceMs, resolvedMs } = alert;
  const ended = resolvedMs === undefined ? '' : `, resolved at ${formatTime(resolvedMs)}`;
  const summary = annotations['summary'] ?? '';
  const stop = /[.!?]$/.test(summary) ? '' : '.';
  return `${summary}${stop} Since ${formatTime(sinceMs)}${ended}. See: ${annotations['command']}`;
}

function statusOf({ alerts }: Notification): 'firing' | 'resolved' {
  return alerts.some(({ state }) => state === 'firing') ? 'firing' : 'resolved';
}

function annotationsOf(alert: Alert): Labels {
  return { ...alert.annotations, description: sentenceOf(alert) };
}

function forPeople(notification: Notification, { clusterId }: MessageContext, most = MOST_LISTED) {
  const listed = Math.min(most, MOST_LISTED);
  const { alerts, groupLabels } = notification;
  const firing = alerts.filter(({ state }) => state === 'firing').length;
  const status = firing > 0 ? `FIRING:${firing}` : 'RESOLVED';
  const title = `[${status}] ${groupLabels['alertname']} (${groupLabels['severity']}, cluster ${clusterId})`;
  const lines = alerts
    .slice(0, listed)
    .map(alert => `${alert.state === 'resolved' ? 'Resolved: ' : ''}${sentenceOf(alert)}`);
  if (alerts.length > listed) lines.push(`And ${alerts.length - listed} more.`);
  return { title, lines };
}

function colorOf(notification: Notification): string {
  if (statusOf(notification) === 'resolved') return 'good';
  return notification.groupLabels['severity'] === 'critical' ? 'danger' : 'warning';
}

function escapeSlack(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}

/** The labels that are the same in all. */
function common(all: readonly Labels[]): Labels {
  const [first = {}, ...others] = all;
  return Object.fromEntries(
    Object.entries(first).filter(([name, value]) => others.every(each => each[name] === value)),
  );
}
